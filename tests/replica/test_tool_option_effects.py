"""Each option of a low-level tool changes its outcome in a running cluster.

The tools run with their real ports, against the daemon's real `Answerer` on the test bus. The rows
are in `tool_option_effects.txt`; `test_inventory.py` compares them with the tools' declarations.
"""

import os
import re
import shlex
from contextlib import chdir
from pathlib import Path
from typing import NamedTuple
from unittest import mock

import pytest
from replica_services import NODES, clone, prefers, primitive
from replica_trial import BusDaemon, Trial
from tests.commands.nodes_in_memory import MemoryNetwork, MemoryPeers

from paceline.cib.options.known_option import Effect
from paceline.cli.inventory import ALL_TOOLS, inventory
from paceline.cli.tool_ports import named_user, tool_ports
from paceline.commands.tools.running import guard
from paceline.commands.tools.table import TOOLS, load_tool, load_usage
from paceline.ports.node_calls import FileName, KnownHost
from paceline.replica.requests import SetTicket

RESOURCES = (
    "".join(map(primitive, "abc"))
    + primitive("idle", target_role="Stopped")
    + clone("db", promotable="true")
)
CONSTRAINTS = f"""{prefers("a", "worker2")}{prefers("idle", "worker1", "-INFINITY")}
<rsc_colocation id="b-with-a" rsc="b" with-rsc="a" score="INFINITY"/>
<rsc_colocation id="c-with-b" rsc="c" with-rsc="b" score="INFINITY"/>
<rsc_ticket id="c-site" rsc="c" ticket="site" loss-policy="stop"/>
<rsc_location id="dated" rsc="c"><rule id="always" score="1">
<date_expression id="since" operation="gt" start="2020-01-01"/></rule></rsc_location>
<rsc_location id="once" rsc="a"><rule id="past" score="-INFINITY">
<date_expression id="until" operation="lt" end="2020-01-01"/>
<expression id="there" attribute="#uname" operation="eq" value="worker2"/></rule></rsc_location>"""
OTHER = """<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config/><nodes><node id="9" uname="elsewhere"/></nodes>
<resources><primitive id="x" class="ocf" provider="heartbeat" type="Svc"/></resources>
<constraints/></configuration><status/></cib>"""
ACTIONS = "".join(f'<action name="{name}"/>' for name in ("list", "monitor", "validate-all"))
METADATA = f"""echo '<resource-agent name="x"><actions>{ACTIONS}</actions></resource-agent>'"""
AGENTS = {
    "ocf/resource.d/heartbeat/Svc": f"""[ $1 = meta-data ] && {METADATA} && exit
echo the agent speaks
echo $1 $OCF_RESKEY_key $OCF_RESKEY_CRM_meta_timeout >>$LOG""",
    "fence/fence_lab": f"""options="$* $(cat)"
case $options in *metadata*) {METADATA} ;; *) echo $options >>$LOG ;; esac""",
}

FAULTS = {
    "lose": Trial.lose,
    "hang": lambda cluster, task: cluster.hanging.add(task),
    "stall": lambda cluster: setattr(cluster.bus, "_send", lambda *_: None),
}
"""Steps of a row that are no commands: a node dies, agents hang, Corosync delivers nothing."""


def authenticated_network(first, *others):
    """Return the API services of the nodes, in memory; the first has a token for each other."""
    network = MemoryNetwork()
    network.add(first, *others)
    for name, node in network.nodes.items():
        node.files[FileName.CLUSTER_CA] = b"authority"
        node.files[FileName.NODE_CERTIFICATE] = f"certificate of {name}".encode()
        host = KnownHost(name=name, address="", port=2224, token=node.issue(first), fingerprint="")
        network.nodes[first].remember((host,))
    return network


class Row(NamedTuple):
    line: str
    pattern: str

    @property
    def tried(self):
        """The inventory's kind and name of the option or variable in brackets."""
        before, option = re.match(r"(.*)\[([\w-]+)", self.line).groups()
        if not option.startswith("--"):
            return "variable", option
        tool = [word for word in before.split() if word in TOOLS][-1]
        is_declared = any(f"--{each.name}" == option for each in load_usage(tool).all_options)
        return tool if is_declared else ALL_TOOLS, option


ROWS = [
    Row(*line.split("  =>  "))
    for line in Path(__file__).with_name("tool_option_effects.txt").read_text().splitlines()
    if line and not line.startswith("#")
]


class Site:
    """worker1 of a cluster in which `a` has failed once and worker3 was fenced."""

    def __init__(self):
        self.cluster = cluster = Trial()
        cluster.ask(SetTicket(ticket="site", values=(("granted", "true"), ("color", "red"))))
        cluster.configure(RESOURCES, CONSTRAINTS, attributes={"worker1": {"rack": "left"}})
        cluster.score("db", worker1=5)
        cluster.set("worker1", "pingd", "100")
        cluster.set("worker2", "pingd", "200")
        cluster.fail("worker2")
        cluster.lose("worker3")
        for node in cluster.bus.nodes.values():
            for seen in (node.executed, node.fences, node.fence_waits):
                seen.clear()
        self.daemon = BusDaemon(cluster.bus)
        self.network = authenticated_network(*NODES)
        self.cib = self.run("cibadmin -Q")[1]

    def run(self, command):
        """Run one command; return its exit status, its output and its errors."""
        command, _, target = command.partition(" > ")
        command, _, source = command.partition(" < ")
        words, errors = shlex.split(command), []
        if words[0] in FAULTS:
            self.daemon.changes += 1
            return FAULTS[words[0]](self.cluster, *words[1:])
        # The rows describe what root gets, whoever runs the tests.
        with mock.patch.dict(os.environ), mock.patch("os.geteuid", return_value=0):
            while "=" in words[0]:
                os.environ.update([words.pop(0).split("=")])
            user = named_user(words[0], words[1:])
            ports = tool_ports(self.daemon, words[0], user=user)._replace(
                read_input=lambda: Path(source).read_bytes() if source else b"",
                write_err=errors.append,
                now_ms=self.daemon.wall_ms,
                pause=self.cluster.bus.tick,
            )
            if words[0] == "cibsecret":
                ports = ports._replace(
                    open_node=lambda: self.network.node("worker1"),
                    open_peers=lambda: MemoryPeers(self.network, "worker1"),
                )
                self.daemon.changes += 1
            said = guard(load_tool(words[0]), words[0], words[1:], ports)
        if self.daemon.changes:
            self.cluster.wait(2)
        if target:
            Path(target).write_text(said.out)
        return said.status, said.out, " ".join((*errors, said.err))

    def outcome(self, line):
        """Return the last command's answer, then all that the commands did, a line each."""
        inputs = {
            "live.xml": self.cib,
            "changed.xml": self.cib.replace('value="one"', 'value="two"', 1),
            "other.xml": OTHER,
            "new.xml": primitive("new"),
        }
        for name, text in inputs.items():
            Path(name).write_text(text)
        began_ms = self.daemon.now_ms()
        status, out, err = [self.run(command) for command in line.split("; ")][-1]
        took_s = (self.daemon.now_ms() - began_ms) // 1000
        cib = self.run("cibadmin -Q")[1] if self.daemon.changes else self.cib
        files = {str(path): path.read_text() for path in Path().rglob("*") if path.is_file()}
        nodes = self.cluster.bus.nodes.values()
        epochs = {re.search(r' epoch="(\d+)"', each)[1] for each in (cib, self.cib)}
        lines = [
            f"exit {status} out: {out} err: {err}",
            f"took {took_s} s",
            f"cib: {cib}",
            "epoch is new" * (len(epochs) > 1),
            " ".join(
                f"ran: {each.action.task} {each.action.resource} {each.node}"
                for node in nodes
                for each in node.executed
            ),
            *(f"fenced: {each.task} {each.target}" for each in self.cluster.fencings()),
            *(f"waited: {each.delay_ms}" for node in nodes for each in node.fence_waits),
            *(f"file {name}: {text}" for name, text in files.items() if text != inputs.get(name)),
        ]
        for name in files:
            Path(name).unlink()
        return "\n".join(" ".join(each.split()) for each in lines)


@pytest.fixture(scope="module")
def outcome_of(tmp_path_factory):
    """Run each command line in a fresh cluster; one that was only read is still fresh."""
    folder, work = tmp_path_factory.mktemp("node"), tmp_path_factory.mktemp("work")
    for name, script in AGENTS.items():
        (folder / name).parent.mkdir(parents=True)
        (folder / name).write_text(f"#!/bin/sh\nLOG={work}/by-hand\n{script}\n")
        (folder / name).chmod(0o755)
    own = ("PACELINE_RUNTIME_DIR", "PACELINE_STATE_DIR", "PACELINE_CACHE_DIR")
    environment = dict.fromkeys(own, str(folder)) | {
        "OCF_ROOT": f"{folder}/ocf",
        "PACELINE_FENCE_DIR": f"{folder}/fence",
        "CIB_shadow_dir": str(work),
    }
    sites = []

    def run(line):
        with chdir(work), mock.patch.dict(os.environ, environment):
            if not sites or sites[0].daemon.changes:
                sites[:] = [Site()]
            return sites[0].outcome(line)

    return run


@pytest.mark.parametrize("row", ROWS, ids=[" ".join(row.tried) for row in ROWS])
def test_option_changes_the_outcome(row, outcome_of):
    with_it = outcome_of(re.sub(r"\[(.*)\]", r"\1", row.line))
    without = outcome_of(re.sub(r"\[.*\]", "", row.line))
    pattern = row.pattern.removeprefix("not ")
    matching, other = (with_it, without) if pattern == row.pattern else (without, with_it)
    assert re.search(pattern, matching), matching
    assert not re.search(pattern, other), other
    assert "exit" in pattern or with_it.startswith("exit 0 "), with_it


@pytest.mark.parametrize(
    "line",
    [
        f"{section.kind} {option.name}=1"
        for section in inventory()
        for option in section.options
        if section.kind in TOOLS and option.effect is Effect.REFUSED
    ],
)
def test_option_that_is_listed_as_refused_is_refused(line, outcome_of):
    assert re.match(r"exit [1-9].*is refused; use: ", outcome_of(line))
