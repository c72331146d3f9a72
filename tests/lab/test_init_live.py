"""`paceline init` on real nodes with the lab's BMCs: wrong answers, a terminal, and `--add`.

The tests share one lab, and build on each other in this order.
"""

from collections.abc import Iterator
from contextlib import closing, contextmanager

import pytest
from real_things import need_programs, run
from terminal_screen import Terminal
from tests.harness.labs import CheckedLab
from tests.harness.waiting import WAIT_SECONDS_MAX

from paceline.lab.cluster import PASSWORD, set_password
from paceline.lab.lab import Lab, Member
from paceline.lab.machines import controller
from paceline.lab.ssh import allow_ssh

pytestmark = [pytest.mark.lab, pytest.mark.large]

LOGIN = "--fence-user admin --fence-password-file /root/bmc"
INIT = (
    "paceline init worker1 worker2 --password-file /root/password --fencing ipmi "
    f"--fence-address worker1=bmc1,worker2=bmc2 {LOGIN}"
)
ADD = f"paceline init --add worker3 --fence-address bmc3 {LOGIN}"


@pytest.fixture(scope="module")
def hosts() -> Iterator[Lab]:
    need_programs("/usr/sbin/fence_ipmilan", "/usr/bin/ipmi_sim", "/usr/sbin/sshd")
    with CheckedLab("init", nodes=3, controllers=True) as lab:
        set_password(lab)
        for name, text in (("password", PASSWORD), ("bmc", controller.PASSWORD), ("bad", "wrong")):
            lab.nodes[0].write_text(f"/root/{name}", text)
        yield lab


def init(lab: Lab, line: str, *, status: int = 0) -> str:
    done = lab.nodes[0].shell(line, timeout_s=2 * WAIT_SECONDS_MAX)
    assert done.code == status, done.out + done.err
    return done.out + done.err


def remains(node: Member) -> str:
    """Return the files of a cluster that a node has, and the services that it would start."""
    files = "/etc/corosync/authkey /etc/corosync/corosync.conf /var/lib/paceline/cluster/*"
    return node.shell(f"ls {files}; systemctl is-enabled paceline corosync | grep -x enabled").out


@contextmanager
def closed(node: Member, port: str) -> Iterator[None]:
    chain = "chain input { type filter hook input priority 0; " + f"{port} reject; }}"
    run(node, f"echo 'table inet test {{ {chain}; }}' | nft -f -")
    try:
        yield
    finally:
        run(node, "nft delete table inet test")


@pytest.mark.parametrize(
    ("old", "new", "error"),
    [
        ("/root/password", "/root/bad", "worker2: Username and/or password is incorrect"),
        ("worker2 --", "worker2 addr=192.168.222.1 --", "192.168.222.1 port 2224/tcp: connection"),
        ("/root/bmc", "/root/bad", "cannot use the BMC at bmc1: the user name or the password"),
        ("=bmc1", "=client", "cannot use the BMC at client: no answer to IPMI on port 623/udp"),
        ("=bmc2", "=bmc1", "cannot fence worker2: the BMC at bmc1 is that of worker1"),
    ],
    ids=["password", "address", "bmc-password", "bmc-address", "plug"],
)
def test_wrong_answer_is_named_and_leaves_no_cluster(hosts: Lab, old, new, error) -> None:
    assert error in init(hosts, INIT.replace(old, new), status=1)
    assert [remains(node) for node in hosts.nodes[:2]] == ["", ""]


@pytest.mark.parametrize(("protocol", "port"), [("tcp", 2224), ("udp", 5405)])
def test_closed_port_is_named_with_the_command_that_opens_it(hosts: Lab, protocol, port) -> None:
    with closed(hosts.nodes[1], f"{protocol} dport {port}"):
        assert f"ufw allow {port}/{protocol}" in init(hosts, INIT, status=1)
    assert [remains(node) for node in hosts.nodes[:2]] == ["", ""]


@pytest.mark.smoke
def test_questions_on_a_terminal_make_a_cluster_and_show_no_password(hosts: Lab) -> None:
    run(hosts.nodes[0], "pcs host deauth")
    dialogue = (
        ("Password of hacluster on worker2:", PASSWORD),
        (r"Fencing method \(ipmi, .*\):", "ilo"),
        ("Invalid answer: 'ilo' is not one of", "ipmi"),
        ("Address of the BMC of worker1:", "bmc1"),
        ("Address of the BMC of worker2:", "bmc2"),
        ("User name on the BMC:", "admin"),
        ("Password of admin on bmc1:", controller.PASSWORD),
        (r"Password of admin on bmc2 \[the same\]:", ""),
        (r"Test fencing now\? This reboots worker2. \[y/N\]", None),
    )
    with closing(
        Terminal(hosts.nodes[0], "trap : INT; paceline init worker1 worker2", "xterm")
    ) as tty:
        for prompt, answer in dialogue:
            tty.sees(prompt)
            tty.press("\x03" if answer is None else f"{answer}\n")
        tty.sees("ended 130 icanon")
    assert controller.PASSWORD.encode() not in tty.sent.replace(b"cibsecret", b"")
    assert f'"{controller.PASSWORD}"' not in run(hosts.nodes[0], "pcs cluster cib")
    assert not [entry for entry in hosts.ledger() if entry.verb == "off"]


@pytest.mark.smoke
@pytest.mark.expects("node loss")
@pytest.mark.in_order
def test_interrupted_run_continues_with_the_fencing_test(hosts: CheckedLab) -> None:
    with hosts.booting_at_once():
        said = init(hosts, "paceline init worker1 worker2 --test-fencing")
    test, *rest = [line for line in said.splitlines() if line.startswith("+ ")]
    assert test == "+ pcs stonith test worker2 --yes"
    assert "so worker1 needs a lead of" in said
    assert all(line.startswith("+ pcs stonith update fence-worker1 pcmk_delay_") for line in rest)
    assert "fence-race" not in hosts.nodes[0].shell("paceline foresee --single --json").out
    assert [entry.plug for entry in hosts.ledger() if entry.verb == "off"] == ["worker2"]
    assert "Web UI: https://worker1:2224/" in said
    assert "Fencing of worker1 was never tested" in said


@pytest.mark.in_order
def test_node_is_added_through_ssh_once_its_port_is_open(hosts: Lab) -> None:
    first, _, new = hosts.nodes
    allow_ssh(first, [new])
    run(new, "systemctl disable --now paceline-api")
    with closed(new, "udp dport 5405"):
        said = init(hosts, ADD, status=1)
    assert "+ worker3: systemctl enable --now paceline-api" in said
    assert "nothing from worker1 arrives on Corosync's port 5405/udp" in said
    assert (remains(new), "worker3" in run(first, "pcs cluster corosync")) == ("", False)

    init(hosts, ADD)
    assert run(new, "cibsecret get fence-worker3 password").strip() == controller.PASSWORD
    assert "pcmk_delay_base" not in run(new, "pcs stonith config")
    refused = init(hosts, "paceline init worker1 worker2", status=1)
    assert "worker1 already belongs to the cluster 'cluster-worker1'" in refused
