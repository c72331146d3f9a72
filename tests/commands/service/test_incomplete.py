"""A service with missing or malformed parts breaks no command, and not the API service's watch.

`pcs`, an old export or a failed command can leave any of these behind.
"""

import shlex
from collections.abc import Callable, Iterator
from copy import deepcopy
from pathlib import Path

import pytest
from tests.commands.examples.example_cluster import ExampleCluster, Terminal
from tests.commands.service import test_add, test_postgresql

from paceline.cib.features.services import parse_answers
from paceline.cib.options.service_meta import KIND, OPTIONS, RESOURCES, SERVICE
from paceline.cib.tree import Element, parse_cib, remove, serialize
from paceline.commands.dispatch.run import Session, run_words
from paceline.commands.request.snapshots import cluster_of
from paceline.commands.service.answers import NODES
from paceline.commands.service.kinds import BUILT_IN, find_recipe
from paceline.model.service.observation import Passes
from paceline.services.watch import NodeWatch

ADDS = {
    "web": "web it --address 192.168.222.30/24",
    "warm": "web it --address 192.168.222.30/24 --warm",
    "unit": "unit it --unit redis-server --address 192.168.222.40/24 --port 6379",
    "nfs": f"nfs it --address 192.168.222.50/24 --device {test_add.DISK} --format xfs "
    "--without-fencing",
    "postgresql": "postgresql it --address 192.168.222.60/24 --synchronous",
}
ODD_TEXTS = ("x y,=/:", "9" * 4400, "-1")
COMMANDS = (
    "status --full",
    "overview",
    "overview --json",
    "service list",
    "service show it",
    "service show it --json",
    "service verify",
    "service verify --local --json",
    "service availability",
    "service repair it --dry-run",
    "service update it --dry-run",
    "service restart it --dry-run",
    "service switchover it --dry-run",
    "service set it work_mem=1MB --dry-run",
    "service remove it --dry-run",
    "doctor",
    "why it",
    "monitoring metrics",
    "monitoring health",
    "cluster export",
    "config checkpoint diff 1 live",
    "config batch --dry-run 'node standby node1'",
    "config undo --dry-run",
)
CHECKED_TYPES = ("address", "addresses", "port")


def cluster_with(kind: str, folder: Path) -> ExampleCluster:
    cluster: ExampleCluster
    if kind == "postgresql":
        cluster = test_postgresql.Cluster(folder)
        test_postgresql.install_postgresql(cluster, "it")
    else:
        cluster = test_add.Cluster(folder)
        for system in map(cluster.system, test_add.NODES):
            system.interfaces = {system.addresses[0]: "eth0"}
    cluster.run(f"paceline service add {ADDS[kind]}")
    return cluster


def run(cluster: ExampleCluster, line: str) -> str:
    """Run a command that may refuse. An internal error is an exception here."""
    terminal = Terminal(None)
    session = Session(program="paceline", user="root", cwd="/", environment={})
    run_words(shlex.split(line), session=session, terminal=terminal, make_ports=cluster._ports)
    return terminal.screen


def pair_of(root: Element, name: str) -> Element:
    return root.find(f".//nvpair[@name='{name}']")


def without_resource(element: Element) -> None:
    """Remove a resource, and what would make the configuration invalid without it."""
    root, parent = element.getroottree().getroot(), element.getparent()
    if parent.tag != "resources" and len(parent.xpath("primitive|group")) == 1:
        without_resource(parent)
        return
    ids = {each.get("id") for each in element.iter()}
    remove(element)
    for constraint in root.xpath("//constraints/*"):
        if any(ids.intersection(each.values()) for each in constraint.iter()):
            remove(constraint)


def damaged_parts(whole: Element) -> Iterator[tuple[str, Element]]:
    """Yield configurations in which a resource, a constraint or a record is missing or wrong."""
    for name in whole.xpath("//primitive[starts-with(@id, 'it')]/@id"):
        without_resource((root := deepcopy(whole)).find(f".//primitive[@id='{name}']"))
        yield f"without {name}", root
        for each in (root := deepcopy(whole)).xpath(f"//*[@id='{name}']/instance_attributes"):
            remove(each)
        yield f"{name} without parameters", root
        primitive = (root := deepcopy(whole)).find(f".//primitive[@id='{name}']")
        primitive.attrib.update({"class": "ocf", "provider": "heartbeat", "type": "Dummy"})
        yield f"{name} with another agent", root
    (root := deepcopy(whole)).find(".//constraints").clear()
    yield "without constraints", root
    root = deepcopy(root)
    record = pair_of(root, SERVICE).getparent()
    root.find(".//resources")[:] = root.xpath("//primitive")
    if record.getparent().tag != "primitive":
        root.xpath("//primitive[starts-with(@id, 'it')]")[-1].append(record)
    yield "without groups and clones", root
    for kind in (*BUILT_IN, "", "unknown"):
        pair_of(root := deepcopy(whole), KIND).set("value", kind)
        yield f"of the kind '{kind}'", root
    for name in (OPTIONS, RESOURCES):
        for text in ("", "'", "it,it,nothing,,") if pair_of(whole, name) is not None else ():
            pair_of(root := deepcopy(whole), name).set("value", text)
            yield f"{name}={text}", root


def damaged_values(whole: Element) -> Iterator[tuple[str, Element]]:
    """Yield configurations in which options or parameters are missing or malformed."""
    given = parse_answers(pair_of(whole, OPTIONS).get("value"))
    recipe = find_recipe(pair_of(whole, KIND).get("value"))
    # One malformed address or choice is refused at once, and would hide the other options.
    checked = [x.name for x in recipe.options if x.choices or x.type.value in CHECKED_TYPES]
    others = [x.name for x in (*recipe.options, NODES) if x.name not in checked]
    changes = [{name: ""} for name in given] + [{name: ODD_TEXTS[0]} for name in checked]
    for change in (*changes, *(dict.fromkeys(others, text) for text in ODD_TEXTS)):
        options = shlex.join(f"{name}={text}" for name, text in (given | change).items())
        pair_of(root := deepcopy(whole), OPTIONS).set("value", options)
        yield f"options {change!r:.60}", root
    for text in ODD_TEXTS:
        root = deepcopy(whole)
        for pair in root.xpath("//primitive[starts-with(@id, 'it')]/instance_attributes/*"):
            pair.set("value", text)
        yield f"parameters {text:.9}", root


def find_crashes(cluster: ExampleCluster, root: Element) -> Iterator[str]:
    store = cluster.replicas.pcs
    store.push(serialize(root), based_on=store.read().version, is_forced=True)
    for line in (*COMMANDS, ""):
        try:
            if line:
                run(cluster, line)
            else:
                watch(cluster)
        except Exception as error:
            yield f"{line or 'watch'}: {error!r:.100}"


def watch(cluster: ExampleCluster) -> None:
    now_ms, watching = cluster.replicas.wall_ms, NodeWatch(Passes())
    watching.follow(cluster_of(cluster.replicas.pcs.read(), now_ms), now_ms)
    watching.step(now_ms=now_ms, wall_ms=now_ms)


@pytest.mark.long
@pytest.mark.parametrize("damaged", [damaged_parts, damaged_values])
@pytest.mark.parametrize("kind", ADDS)
def test_no_command_crashes(kind: str, damaged: Callable, tmp_path: Path) -> None:
    cluster = cluster_with(kind, tmp_path)
    whole = parse_cib(cluster.replicas.pcs.read().document)
    crashes = [
        f"{how}: {crash}" for how, root in damaged(whole) for crash in find_crashes(cluster, root)
    ]
    assert not crashes


def test_postgresql_service_without_parameters_can_be_made_in_a_batch(tmp_path: Path) -> None:
    cluster = test_postgresql.Cluster(tmp_path)
    commands = (
        f"resource create it ocf:paceline:paf --force --disabled meta {SERVICE}=it "
        f"{KIND}=postgresql",
        "constraint location it rule score=10 '#uname eq node1'",
        "acl role create reader read id it",
    )
    assert "config undo" in cluster.run(f"paceline config batch {shlex.join(commands)}")
    for line in COMMANDS:
        assert "Usage:" not in run(cluster, line)
    assert "no valid --address: it is missing" in run(cluster, "service verify")
    watch(cluster)
