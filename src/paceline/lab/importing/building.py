"""Read a cluster, tell what its twin will be, and bring that up."""

import argparse
import getpass
import json
import os
from collections.abc import Iterator

from paceline.cib.tree import serialize
from paceline.commands import foresee
from paceline.commands.dispatch.run import Places, Session
from paceline.foresight.survey.steady import Steady
from paceline.lab import cluster
from paceline.lab.importing.breaking import remember
from paceline.lab.importing.stand_ins import STAND_IN, SWITCH, agent_text
from paceline.lab.importing.twin import Twin, at_first, make_twin
from paceline.lab.lab import Lab, LabError
from paceline.lab.layout import LAB_NAME_DEFAULT, NETWORKS, OCF_AGENTS, LabSpec
from paceline.model.errors import InvalidRequestError
from paceline.model.plan import Agent
from paceline.model.text.safe_output import safe_output
from paceline.runtime.wiring import make_ports

SETTLING_S = 600
"""Stand-ins start as slowly as what they stand for."""
_CIB_IN_NODE = "/root/imported.xml"


def run(words: argparse.Namespace) -> int:
    """Carry out `paceline lab import`. Raises LabError; then no lab is left."""
    steady, twin = _read(words)
    spec = LabSpec(name=words.name, nodes=len(twin.plugs), token_ms=steady.ring.token_ms)
    if problems := spec.problems():
        raise LabError("\n".join(problems))
    is_text = words.output_format == "text"
    if is_text:
        print(safe_output("\n".join(_lines(twin))), flush=True)
    if not words.dry_run:
        lab = Lab(spec.name, nodes=spec.nodes, token_ms=spec.token_ms)
        lab.up()
        try:
            if is_text:
                print("\nThe nodes are up; starting the cluster and its services ...", flush=True)
            _build(lab, steady, twin)
        except BaseException:
            lab.down()
            raise
        if is_text:
            print(safe_output("\n".join(_next_steps(lab, twin))))
    if not is_text:
        print(json.dumps(_record(twin)))
    return 0


def _read(words: argparse.Namespace) -> tuple[Steady, Twin]:
    places = Places(
        command=foresee.COMMANDS[0],
        session=Session(
            program="paceline", user=getpass.getuser(), cwd=os.getcwd(), environment=os.environ
        ),
        cib_file=words.file,
        corosync_conf=words.corosync_conf,
    )
    try:
        document, steady = foresee.read_steady(
            make_ports(places),
            words.file,
            has_conf=words.corosync_conf is not None,
            times=words.times,
        )
        return steady, make_twin(document, steady, _is_installed)
    except InvalidRequestError as error:
        told = (line for each in error.reports for line in (each.message, each.advice) if line)
        raise LabError("\n".join(told)) from error


def _is_installed(agent: Agent) -> bool:
    return os.access(OCF_AGENTS / agent.provider / agent.agent_type, os.X_OK)


def _build(lab: Lab, steady: Steady, twin: Twin) -> None:
    ours = [name for name, (_, each) in twin.resources.items() if each.agent in (STAND_IN, SWITCH)]
    remember(lab, twin.plugs, ours)
    shape = cluster.Shape(
        names=twin.plugs,
        networks=NETWORKS[: len(steady.ring.links) or None],
        options=("quorum", "auto_tie_breaker=1") if steady.ring.tie_breakers else (),
    )
    cluster.set_up(lab, lambda _line: None, shape)
    node = lab.nodes[0]
    for ticket in steady.snapshot.status.tickets:
        if ticket.is_granted:
            node.run(["crm_ticket", f"--ticket={ticket.ticket}", "--grant", "--force"]).check()
    for root in (at_first(twin, steady), twin.root):
        node.write_text(_CIB_IN_NODE, serialize(root).decode())
        node.run(["pcs", "cluster", "cib-push", _CIB_IN_NODE, "--config"]).check()
        # A cluster that does not come to rest is worth looking at, too.
        node.run(["pcs", "status", "wait", str(SETTLING_S)], timeout_s=2 * SETTLING_S)


def _lines(twin: Twin) -> Iterator[str]:
    yield "Nodes keep their names:"
    yield from (f"  {name} is {worker} in the lab" for name, worker in twin.plugs.items())
    yield "Resources:"
    yield from (f"  {name} ({was}): {each.text}" for name, (was, each) in twin.resources.items())
    yield "Differences from the real cluster:"
    yield from (f"  {each}" for each in twin.differences)


def _next_steps(lab: Lab, twin: Twin) -> Iterator[str]:
    option = "" if lab.spec.name == LAB_NAME_DEFAULT else f" --name {lab.spec.name}"
    node = next(iter(twin.plugs))
    yield lab.nodes[0].run(["pcs", "status", "resources"]).out
    yield f"Lab '{lab.spec.name}' is up. Next:"
    for words in (f"shell {node}", f"crash {node}", f"break RESOURCE {node}", "down"):
        yield f"  paceline lab {words}{option}"


def _record(twin: Twin) -> dict[str, object]:
    return {
        "nodes": twin.plugs,
        "resources": [
            {"id": name, "was": was, "agent": agent_text(each.agent), "parameters": each.parameters}
            for name, (was, each) in twin.resources.items()
        ],
        "differences": twin.differences,
        "cib": serialize(twin.root).decode(),
    }
