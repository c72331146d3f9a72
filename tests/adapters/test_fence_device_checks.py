"""`init`'s questions to fence devices, and the unchanged agents, against stand-ins on loopback."""

import socket
import subprocess
import threading
from pathlib import Path

import pytest
from tests.fence_stand_ins import PASSWORD, USER, Vm, certificate_command, make_server

from paceline.adapters.setup.machine import LocalMachineSetup
from paceline.commands.init.fencing.kinds import POWER_KINDS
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
