"""Good configurations, and mistakes planted in them, by the commands that make them."""

import json
from typing import Any, NamedTuple

from tests.commands.command_line import CommandLine


class Design(NamedTuple):
    """Nodes n1, n2, ...; `quorum` is what corosync.conf says in that section."""

    nodes: int
    lines: tuple[str, ...]
    quorum: str = ""
    links: int = 2
    options: str = ""

    def plus(self, *lines: str) -> "Design":
        return self._replace(lines=(*self.lines, *lines))

    def made(self) -> CommandLine:
        numbers = range(1, self.nodes + 1)
        nodes = "".join(f'<node id="{n}" uname="n{n}"/>' for n in numbers)
        pcs = CommandLine(
            f'<cib epoch="1"><configuration><crm_config>{self.options}</crm_config>'
            f"<nodes>{nodes}</nodes><resources/>"
            "<constraints/></configuration><status/></cib>"
        )
        listed = "".join(
            f"node {{\nname: n{n}\nnodeid: {n}\n"
            + "".join(f"ring{link}_addr: 10.0.{link}.{n}\n" for link in range(self.links))
            + "}\n"
            for n in numbers
        )
        pcs.files.texts["corosync.conf"] = (
            f"nodelist {{\n{listed}}}\nquorum {{\n{self.quorum}\n}}\n"
        )
        for line in self.lines:
            pcs.ok(line)
        return pcs

    def findings(self, level: str, options: str = "") -> list[dict[str, Any]]:
        status, out, err = self.made()(f"foresee --output-format=json {options}")
        told = json.loads(out or err)
        assert status == bool(told["mistakes"])
        return [each for each in told["findings"] if each["level"] == level]


def service(name: str, more: str = "") -> str:
    return f"resource create {name} ocf:pacemaker:Dummy {more}"


def device(name: str, agent: str, more: str = "") -> str:
    return f"stonith create {name} {agent} {more} --force"


def racks(*names: str) -> tuple[str, ...]:
    return tuple(f"node attribute n{n} rack={name}" for n, name in enumerate(names, start=1))


TWO = "two_node: 1"
ARBITER = "device {\nmodel: net\nnet {\nalgorithm: ffsplit\n}\n}"
WATCHDOGS = """<cluster_property_set id="options">
<nvpair id="reset" name="stonith-watchdog-timeout" value="10s"/></cluster_property_set>"""
PDU = device("pdu", "fence_apc")
BOARDS = tuple(device(f"ipmi{n}", "fence_ipmilan", f"pcmk_host_list=n{n}") for n in (1, 2))
STICKY = "resource defaults update resource-stickiness=100"
SITE = (STICKY, service("ip"), service("web"), "resource group add site ip web")
ROLES = "op monitor interval=10s role=Unpromoted monitor interval=9s role=Promoted"

GOOD = {
    "pair": Design(2, (PDU, *SITE), TWO),
    "three": Design(3, (PDU, *SITE, "constraint location site prefers n1=50"), links=1),
    "BMCs only": Design(2, (*BOARDS, *SITE), TWO),
    "levels": Design(2, (
        PDU, *BOARDS, *SITE,
        *(f"stonith level add 1 n{n} ipmi{n}" for n in (1, 2)),
        *(f"stonith level add 2 n{n} pdu" for n in (1, 2)),
        *(f"constraint location ipmi{n} avoids n{n}" for n in (1, 2)),
    ), TWO),
    "watchdogs": Design(2, (*BOARDS, *SITE), ARBITER, options=WATCHDOGS),
    "database": Design(3, (
        PDU, STICKY, service("db", f"{ROLES} promotable notify=true --force"), service("ip"),
        "constraint colocation add ip with Promoted db-clone",
        "constraint order promote db-clone then start ip",
    )),
    "capacity": Design(3, (
        PDU, STICKY, "property set placement-strategy=balanced",
        *(f"node utilization n{n} memory=16" for n in (1, 2, 3)),
        *(service(f"vm{n}") for n in (1, 2, 3)),
        *(f"resource utilization vm{n} memory=8" for n in (1, 2, 3)),
    )),
    "three racks": Design(5, (PDU, *SITE, *racks("a", "a", "b", "b", "c"))),
    "two racks": Design(4, (PDU, *SITE, *racks("a", "a", "b", "b")), ARBITER),
    "shared files": Design(3, (
        PDU, STICKY, "property set no-quorum-policy=freeze",
        service("locks", "op monitor interval=30s on-fail=fence clone interleave=true"),
        service("share"), "constraint order locks-clone then share",
        "constraint colocation add share with locks-clone",
        service("old", "--disabled"), service("older"), "resource group add retired old older",
    )),
    "uplink": Design(2, (
        PDU, *SITE, "resource create ping ocf:pacemaker:ping host_list=gate clone --force",
        "constraint location site rule score=-INFINITY 'not_defined pingd or pingd lt 1'",
        "property set start-failure-is-fatal=false",
        "resource defaults update migration-threshold=3",
    ), TWO),
}  # fmt: skip

PLANTED = {
    "endless starts": (
        GOOD["uplink"].plus("resource defaults update migration-threshold="),
        "tried-for-ever", "migration-threshold",
    ),
    "login instead of a BMC": (
        Design(2, (device("ssh", "fence_ssh"), *SITE), TWO), "fence-device-dies-too", "ssh",
    ),
    "idle node cannot be fenced": (
        Design(2, (*BOARDS, *SITE, "constraint location ipmi2 avoids n1",
                   "constraint location site prefers n1"), TWO),
        "fence-device-banned", "ipmi2",
    ),
    "fits only as it is placed now": (
        Design(3, (
            PDU, STICKY, "property set placement-strategy=utilization",
            "resource defaults update resource-stickiness=INFINITY",
            *(f"node utilization n{n} memory=16" for n in (1, 2, 3)),
            *(service(name) for name in ("big", "s1", "s2")),
            "resource utilization big memory=12",
            *(f"resource utilization s{n} memory=6" for n in (1, 2)),
            *(f"constraint location s{n} prefers n2=10" for n in (1, 2)),
        )),
        "no-capacity", '"after": ["',
    ),
    "device on the node": (
        Design(3, (device("kvm", "fence_virsh", "ip=10.0.0.2"), *SITE)),
        "fence-device-dies-too", "n2 crashes",
    ),
    "too large": (
        GOOD["capacity"].plus("resource utilization vm1 memory=12"), "no-capacity", "memory",
    ),
    "heavy rack": (
        GOOD["three racks"].plus("node attribute n5 rack=a"), "rack-holds-quorum", "rack=a",
    ),
    "no arbiter": (GOOD["two racks"]._replace(quorum=""), "rack-holds-quorum", "2 of 4"),
    "old ban": (GOOD["pair"].plus("resource ban site n1"), "left-by-move", "cli-ban-site-on-n1"),
    "old ban, two faults": (
        GOOD["three"].plus("resource ban site n3"), "left-by-move", "cli-ban-site-on-n3",
    ),
    "old move": (
        GOOD["three"].plus("resource move-with-constraint site n2"),
        "left-by-move", "n2 rejoins",
    ),
    "no fencing": (
        GOOD["pair"].plus("property set stonith-enabled=false --force"), "fencing-off",
        "loses its network",
    ),
    "no device": (Design(2, SITE, TWO), "never-runs", "no fence device"),
    "third node forgotten": (
        GOOD["three"].plus("stonith update pdu pcmk_host_list=n1,n2 --force"),
        "no-fence-device", "n3",
    ),
    "device banned": (
        GOOD["pair"].plus("constraint location pdu avoids n1"),
        "fence-device-banned", "pdu",
    ),
    "equal delays": (
        GOOD["three"].plus("property set no-quorum-policy=ignore"), "fence-duel", "delay",
    ),
    "promoted is not watched": (
        GOOD["database"].plus("resource op delete db-monitor-interval-9s"),
        "not-monitored", "role=Promoted",
    ),
    "two_node lost": (GOOD["levels"]._replace(quorum=""), "no-quorum", "1 of 2"),
    "maintenance forgotten": (
        GOOD["pair"].plus("node maintenance n1"), "settings", "without maintenance=on",
    ),
    "two settings meet": (
        GOOD["three"].plus(
            service("backup"), "constraint location backup prefers n2", "node standby n3",
            "constraint colocation add site with backup score=-INFINITY id=apart",
        ),
        "settings", "standby=`), or without constraint apart",
    ),
}  # fmt: skip
"""Each with the code of its finding, and words that it must have."""
