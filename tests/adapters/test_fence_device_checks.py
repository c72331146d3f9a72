"""`init`'s questions to fence devices, and the unchanged agents, against stand-ins on loopback."""

import shutil
import socket
import subprocess
import sys
import threading
from contextlib import contextmanager, suppress
from pathlib import Path
from types import SimpleNamespace

import bcrypt
import pytest
from tests.fence_stand_ins import PASSWORD, USER, Vm, certificate_command, make_server
from tests.harness.waiting import wait_until

from paceline.adapters.setup.machine import LocalMachineSetup
from paceline.commands.init.fencing.kinds import POWER_KINDS
from paceline.lab.machines import controller
from paceline.model.errors import InvalidRequestError
from paceline.ports.setup_calls import DeviceError, PowerAgent, ReadPlugs, ReadPower

UUIDS = [f"564d{n:04x}-1122-3344-5566-778899aabbcc" for n in range(1003)]
PLUGS = {"redfish": "/redfish/v1/Systems/1", "vmware": "web one", "proxmox": "101"}
each_kind = pytest.mark.parametrize("kind", PLUGS)


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    certificate = tmp_path_factory.mktemp("tls") / "device.pem"
    subprocess.run(certificate_command(certificate), check=True, capture_output=True)
    with make_server(("127.0.0.1", 0), certificate, []) as made:
        thread = threading.Thread(target=made.serve_forever)
        thread.start()
        yield made
        made.shutdown()
        thread.join()


@pytest.fixture
def setup(server, tmp_path):
    server.vms[:] = [Vm("other", UUIDS[0]), Vm("web one", UUIDS[1]), Vm("last", UUIDS[2])]
    folders = dict.fromkeys(("PACELINE_RUNTIME_DIR", "PACELINE_STATE_DIR"), str(tmp_path))
    return LocalMachineSetup({"PATH": "/usr/sbin:/usr/bin:/bin", **folders}, tmp_path)


def login(server, kind, **changed):
    usual = {"ip": "127.0.0.1", "ipport": str(server.server_port), "ssl_insecure": "1"}
    given = {**usual, "username": USER, "password": PASSWORD, **changed}
    return (*POWER_KINDS[kind].parameters, *((k, v) for k, v in given.items() if v))


def plugs(setup, server, kind, uuids=(), names=(), **changed):
    parameters = login(server, kind, **changed)
    call = ReadPlugs(agent=POWER_KINDS[kind].agent, parameters=parameters, uuids=uuids, names=names)
    return setup.read_plugs(call).plugs


def code_of(action):
    with pytest.raises(InvalidRequestError) as raised:
        action()
    assert PASSWORD not in str(raised.value)
    return raised.value.reports[0].code


@each_kind
def test_plug_is_found_by_its_uuid(setup, server, kind):
    found = plugs(setup, server, kind, uuids=(UUIDS[1],))
    assert [plug.id for plug in found if plug.uuid == UUIDS[1]] == [PLUGS[kind]]
    assert len(found) == 3


@pytest.mark.large
@each_kind
def test_real_agent_switches_that_plug_with_the_same_parameters(setup, server, kind):
    power = POWER_KINDS[kind]
    agent = Path("/usr/sbin", power.agent.value)
    if not agent.exists():
        pytest.skip("fence-agents is not installed")
    parameters = (*login(server, kind), (power.plug_parameter, PLUGS[kind]))
    status = ReadPower(agent=power.agent, parameters=parameters)
    assert setup.read_power(status).is_on
    lines = "".join(f"{name}={value}\n" for name, value in (*parameters, ("action", "off")))
    subprocess.run([agent], input=lines.encode(), env={}, check=True, capture_output=True)
    assert [vm.is_on for vm in server.vms] == [True, False, True]
    assert not setup.read_power(status).is_on


@each_kind
def test_wrong_password_address_and_certificate_are_told_apart(setup, server, kind):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        port = str(closed.getsockname()[1])
        assert code_of(lambda: plugs(setup, server, kind, ipport=port)) == DeviceError.UNREACHABLE
    assert code_of(lambda: plugs(setup, server, kind, password="x")) == DeviceError.LOGIN
    assert code_of(lambda: plugs(setup, server, kind, ssl_insecure="")) == DeviceError.CERTIFICATE


def test_search_ends_when_the_uuid_is_found_by_name_and_in_the_guests_byte_order(setup, server):
    seen_in_guest = "02004D56-2211-4433-5566-778899AABBCC"
    found = plugs(setup, server, "vmware", uuids=(seen_in_guest,), names=("LAST",))
    assert {plug.id: plug.uuid for plug in found} == {"last": UUIDS[2], "other": "", "web one": ""}


def test_vcenter_with_too_many_machines_is_asked_by_name(setup, server):
    server.vms[:] = [Vm(f"vm{number}", uuid) for number, uuid in enumerate(UUIDS)]
    assert [plug.uuid for plug in plugs(setup, server, "vmware", names=("vm7",))] == [UUIDS[7]]


@pytest.mark.parametrize(
    "parameter",
    [("password_script", "/bin/true"), ("pcmk_status_action", "off"), ("username", "-x")],
)
def test_call_takes_only_the_parameters_of_a_login(setup, server, parameter):
    call = ReadPower(agent=PowerAgent.VMWARE, parameters=(*login(server, "vmware"), parameter))
    assert code_of(lambda: setup.read_power(call)) == "bad-request"


def test_standalone_esxi_is_sent_to_its_agent(setup, server, monkeypatch):
    monkeypatch.setattr(server.RequestHandlerClass, "vcenter", lambda *_: (400, {}))
    with pytest.raises(InvalidRequestError, match="fence_vmware_soap"):
        plugs(setup, server, "vmware")


@pytest.mark.parametrize("role", ["ReadOnly", "Operator"])
def test_redfish_user_who_cannot_switch_the_power_is_refused(setup, server, monkeypatch, role):
    def link(path):
        return {"@odata.id": path}

    answers = {
        "/redfish/v1": (200, {"AccountService": link("/redfish/users")}),
        "/redfish/users": (200, {"Accounts": link("/redfish/all")}),
        "/redfish/all": (200, {"Members": [link("/redfish/1"), link("/redfish/2")]}),
        "/redfish/1": (403, {}),
        "/redfish/2": (200, {"UserName": USER, "RoleId": role}),
    }
    usual = server.RequestHandlerClass.redfish

    def redfish(handler, *rest):
        return answers.get(handler.path.rstrip("/")) or usual(handler, *rest)

    monkeypatch.setattr(server.RequestHandlerClass, "redfish", redfish)
    if role == "Operator":
        assert plugs(setup, server, "redfish")
    else:
        with pytest.raises(InvalidRequestError, match="has the role ReadOnly"):
            plugs(setup, server, "redfish")


def free_port(kind):
    with socket.socket(type=kind) as unused:
        unused.bind(("127.0.0.1", 0))
        return unused.getsockname()[1]


@contextmanager
def running(*words):
    with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.kill()


def wait_for_plugs(setup, call):
    def answers():
        with suppress(InvalidRequestError):
            return bool(setup.read_plugs(call))

    wait_until(answers, "the device")
    return setup.read_plugs(call)


@pytest.mark.large
def test_redfish_works_with_sushy_tools(setup, tmp_path):
    if not Path("/usr/sbin/fence_redfish").exists():
        pytest.skip("fence-agents is not installed")
    pem, users, config = (tmp_path / name for name in ("bmc.pem", "users", "sushy.conf"))
    subprocess.run(certificate_command(pem), check=True, capture_output=True)
    users.write_text(f"{USER}:{bcrypt.hashpw(PASSWORD.encode(), bcrypt.gensalt(4)).decode()}")
    systems = [
        {"uuid": each, "name": each[:8], "power_state": "On", "nics": []} for each in UUIDS[:2]
    ]
    settings = {"FAKE_SYSTEMS": systems, "STATE_DIR": str(tmp_path), "AUTH_FILE": str(users)}
    config.write_text("".join(f"SUSHY_EMULATOR_{k} = {v!r}\n" for k, v in settings.items()))
    bmc = SimpleNamespace(server_port=free_port(socket.SOCK_STREAM))
    emulator = (Path(sys.executable).with_name("sushy-emulator"), "--fake", "--config", config)
    place = (
        "-i",
        "127.0.0.1",
        "-p",
        str(bmc.server_port),
        "--ssl-certificate",
        pem,
        "--ssl-key",
        pem,
    )
    with running(*emulator, *place):
        parameters = login(bmc, "redfish")
        found = wait_for_plugs(setup, ReadPlugs(agent=PowerAgent.REDFISH, parameters=parameters))
        assert [each.uuid for each in found.plugs] == UUIDS[:2]
        assert code_of(lambda: plugs(setup, bmc, "redfish", password="x")) == DeviceError.LOGIN
        both = [(*parameters, ("systems_uri", each.id)) for each in found.plugs]
        lines = "".join(f"{name}={value}\n" for name, value in (*both[1], ("action", "off")))
        subprocess.run(["/usr/sbin/fence_redfish"], input=lines.encode(), env={}, check=True)
        states = (setup.read_power(ReadPower(agent=PowerAgent.REDFISH, parameters=x)) for x in both)
        assert [each.is_on for each in states] == [True, False]


@pytest.mark.large
def test_ipmi_operator_is_enough(tmp_path):
    """The simulator grants any level, so a wrapper refuses that of an administrator."""
    refusal = "Set Session Privilege Level to ADMINISTRATOR failed: Unknown (0x81)"
    wrapper = (
        f'case "$*" in *OPERATOR*) exec /usr/bin/ipmitool "$@";; esac; echo "{refusal}"; false'
    )
    (tmp_path / "ipmitool").write_text(f"#!/bin/sh\n{wrapper}\n")
    (tmp_path / "ipmitool").chmod(0o755)
    folders = dict.fromkeys(("PACELINE_RUNTIME_DIR", "PACELINE_STATE_DIR"), str(tmp_path))
    setup = LocalMachineSetup({"PATH": f"{tmp_path}:/usr/sbin:/usr/bin:/bin", **folders}, tmp_path)
    if not shutil.which("ipmi_sim") or not Path("/usr/sbin/fence_ipmilan").exists():
        pytest.skip("openipmi or fence-agents is not installed")
    port, settings = free_port(socket.SOCK_DGRAM), tmp_path / "lan.conf"
    (tmp_path / "power").write_text("echo power:1")
    words = controller.prepare(tmp_path, "worker1", power=f"/bin/sh {tmp_path}/power", port=port)
    settings.write_text(settings.read_text().replace("0.0.0.0", "127.0.0.1"))
    given = {"ip": "127.0.0.1", "ipport": str(port), "lanplus": "1"}
    parameters = (*given.items(), ("username", controller.USER), ("password", controller.PASSWORD))
    with running(*words):
        found = wait_for_plugs(setup, ReadPlugs(agent=PowerAgent.IPMI, parameters=parameters))
        assert ("privlvl", "operator") in found.parameters
        call = ReadPower(agent=PowerAgent.IPMI, parameters=(*parameters, *found.parameters))
        assert setup.read_power(call).is_on
