"""What `init` finds on a machine, from a copy of /sys and /dev and from scripted programs."""

from pathlib import Path

import pytest

from paceline.adapters.setup.hardware import find_disks, whole_disk_of
from paceline.adapters.setup.machine import LocalMachineSetup
from paceline.model.errors import InvalidRequestError

PORTS = ("2224/tcp", "5405-5412/udp")
UFW_STATUS = "Status: active\n\nTo  Action  From\n--  ------  ----\n2224/tcp  ALLOW IN  Anywhere\n"


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def machine(root: Path, **scripts: str) -> LocalMachineSetup:
    """Return a machine whose programs are these scripts; the others fail. All log their calls."""
    for name in ("ipmitool", "ufw", "firewall-cmd"):
        script = scripts.get(name.replace("-", "_"), "exit 1")
        write(root / "bin" / name, f'#!/bin/sh\necho "{name} $*" >>{root}/calls\n{script}\n')
        (root / "bin" / name).chmod(0o755)
    return LocalMachineSetup({"PATH": str(root / "bin"), "PACELINE_STATE_DIR": str(root)}, root)


def test_server_reports_its_uuid_and_its_bmc(tmp_path):
    write(tmp_path / "sys/class/dmi/id/product_uuid", "4c4c4544-0042-3510-8052-b4c04f384d32\n")
    write(tmp_path / "sys/class/dmi/id/sys_vendor", "Dell Inc.\n")
    write(tmp_path / "sys/firmware/dmi/entries/38-0/type", "38")
    lan = "IP Address Source       : Static Address\nIP Address              : 10.0.0.7\n"
    found = machine(tmp_path, ipmitool=f"printf '{lan}'").read_machine(PORTS)
    assert (found.uuid[:8], found.vendor, found.bmc_address) == (
        "4c4c4544",
        "Dell Inc.",
        "10.0.0.7",
    )


def test_bare_machine_has_nothing(tmp_path):
    write(tmp_path / "sys/class/dmi/id/product_uuid", "00000000-0000-0000-0000-000000000000\n")
    found = machine(tmp_path, ufw="echo Status: inactive").read_machine(PORTS)
    assert (found.uuid, found.has_bmc, found.firewall, found.closed_ports) == ("", False, "", ())


def test_each_disk_is_listed_once_by_its_best_name(tmp_path):
    folder = tmp_path / "dev/disk/by-id"
    folder.mkdir(parents=True)
    links = {"scsi-36": "sdb", "wwn-0x6": "sdb", "wwn-0x6-part1": "sdb1", "virtio-a": "vdb"}
    for name, device in links.items():
        (folder / name).symlink_to(f"../../{device}")
    assert [Path(each).name for each in find_disks(tmp_path)] == ["wwn-0x6", "virtio-a"]


def test_ufw_gets_the_missing_rule_in_its_own_syntax(tmp_path):
    setup = machine(tmp_path, ufw=f"printf '{UFW_STATUS}'")
    found = setup.read_machine(PORTS)
    assert (found.firewall, found.closed_ports) == ("ufw", ("5405-5412/udp",))
    setup.open_ports(found.closed_ports)
    assert (tmp_path / "calls").read_text().endswith("ufw allow 5405:5412/udp\n")


@pytest.mark.parametrize(
    ("rule", "is_open"),
    [
        ("80,443/tcp (WWW Full)  ALLOW IN  Anywhere", True),
        ("80  ALLOW IN  Anywhere", True),
        ("70:90/tcp  ALLOW IN  10.0.0.0/8", True),
        ("Default: allow (incoming), allow (outgoing)", True),
        ("80/tcp  ALLOW OUT  Anywhere", False),
        ("80/udp  ALLOW IN  Anywhere", False),
        ("8080/tcp  ALLOW IN  Anywhere", False),
        ("80/tcp (v6)  ALLOW IN  Anywhere (v6)", False),
    ],
)
def test_ufw_rule_counts_only_if_it_lets_clients_in(tmp_path, rule, is_open):
    setup = machine(tmp_path, ufw=f"echo 'Status: active'; echo '{rule}'")
    assert setup.read_machine(("80/tcp",)).closed_ports == (() if is_open else ("80/tcp",))


def test_firewalld_service_opens_only_its_own_ports(tmp_path):
    script = 'case "$*" in --state | *=high-availability) exit 0;; esac; exit 1'
    found = machine(tmp_path, firewall_cmd=script).read_machine((*PORTS, "80/tcp"))
    assert found.closed_ports == ("80/tcp",)


def test_firewalld_port_that_is_not_permanent_counts_as_closed(tmp_path):
    setup = machine(tmp_path, firewall_cmd='case "$*" in --permanent\\ --query*) exit 1;; esac')
    assert setup.read_machine(PORTS).closed_ports == PORTS
    setup.open_ports(PORTS[:1])
    assert (tmp_path / "calls").read_text().splitlines()[-2:] == [
        "firewall-cmd --add-port=2224/tcp",
        "firewall-cmd --permanent --add-port=2224/tcp",
    ]


def test_only_ports_can_be_opened(tmp_path):
    with pytest.raises(InvalidRequestError, match="is not a port"):
        machine(tmp_path, ufw=f"printf '{UFW_STATUS}'").open_ports(("ssh",))


def test_partition_and_link_lead_to_their_whole_disk(tmp_path):
    (disk := tmp_path / "sys/devices/sdq/sdq1").mkdir(parents=True)
    (disk / "partition").touch()
    (block := tmp_path / "sys/class/block").mkdir(parents=True)
    (block / "sdq1").symlink_to(disk)
    (block / "sdq").symlink_to(disk.parent)
    (tmp_path / "by-id").symlink_to("/dev/sdq")
    assert {whole_disk_of(tmp_path, x) for x in ("/dev/sdq1", str(tmp_path / "by-id"))} == {"sdq"}
