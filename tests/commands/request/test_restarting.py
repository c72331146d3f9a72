"""What `pcs resource restart` and `crm_resource --restart` refuse, and what they leave behind."""

import pytest
from tests.commands.command_line import CommandLine
from tests.commands.tools.test_crm_resource import CIB
from tests.commands.tools.tool_bench import Bench, FakeDaemon, FakeStore

from paceline.cib.edit.temporary import end_changes, find_temporary
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib, serialize
from paceline.commands.request.restarting import temporary_stop
from paceline.commands.tools.crm_resource.tool import crm_resource
from paceline.model.errors import UnreachableError
from paceline.model.resource_tree import own_meta, with_inner
from paceline.model.temporary_change import Owner, Purpose
from paceline.ports.cib_store import PushOutcome

INSTANCE = b'<primitive id="C" class="ocf" provider="heartbeat" type="Dummy"'


def with_meta(name: str, value: str) -> bytes:
    """Return the cluster with a meta attribute on the primitive inside the clone."""
    pair = f'<meta_attributes id="m"><nvpair id="p" name="{name}" value="{value}"/>'
    return CIB.replace(
        INSTANCE + b"/>", INSTANCE + f">{pair}</meta_attributes></primitive>".encode()
    )


@pytest.mark.parametrize(
    ("name", "value", "reason"),
    [
        ("is-managed", "false", "C is unmanaged. Run 'pcs resource manage C' first."),
        ("maintenance", "true", "C is in maintenance mode."),
    ],
)
def test_resource_that_the_cluster_would_not_stop_is_refused(
    name: str, value: str, reason: str
) -> None:
    bench = Bench()
    bench.store.document = document = with_meta(name, value)
    said = bench.run(crm_resource, "--restart", "-r", "C-clone")
    assert (said.status, bench.store.document) == (113, document)
    assert f"Cannot restart C-clone because {reason}" in said.err

    pcs = CommandLine(document.decode(), settles=True)
    status, _, err = pcs("resource restart C-clone")
    assert (status, pcs.cib.pushes) == (1, 0)
    assert reason in err


def shown(pcs: CommandLine) -> tuple[str, str]:
    return pcs.ok("resource config"), pcs.ok("constraint config")


class VanishingStore(FakeStore):
    """Takes one change, and is unreachable for the next."""

    has_changed = False

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        if self.has_changed:
            raise UnreachableError("no daemon answers")
        self.has_changed = True
        return super().push(document, based_on=based_on)


@pytest.mark.parametrize("node", [(), ("-N", "n2")])
def test_tool_says_that_the_cluster_ends_a_stop_that_it_could_not(node: tuple[str, ...]) -> None:
    bench, store, warnings = Bench(), VanishingStore(), list[str]()
    store.document = with_meta("target-role", "Started")
    before = CommandLine(store.document.decode())
    bench.ports = bench.ports._replace(cib=store, daemon=FakeDaemon(), write_err=warnings.append)
    assert bench.run(crm_resource, "--restart", "-r", "C-clone", *node).status == 102
    assert "The cluster undoes it" in warnings[0]

    root = parse_cib(store.document)
    assert shown(CommandLine(store.document.decode())) != shown(before)
    end_changes(root, lambda _: True)
    assert shown(CommandLine(serialize(root).decode())) == shown(before)


def test_restart_of_an_instance_keeps_an_existing_ban_from_the_promoted_role() -> None:
    ban = '<rsc_location id="cli-ban-C-clone-on-n2" rsc="C-clone" node="n2" role="Promoted"'
    document = CIB.decode().replace("<constraints>", f'<constraints>{ban} score="-INFINITY"/>')
    pcs = CommandLine(document, settles=True)
    pcs("resource restart C-clone n2")
    assert (pcs.cib.pushes, pcs.text.count("cli-ban-C-clone")) == (2, 1)
    assert ban in pcs.text


def test_stop_overrides_the_target_role_of_a_resource_inside() -> None:
    root = parse_cib(with_meta("target-role", "Started"))
    temporary_stop("C-clone", "").begin(Owner("n1"), root)
    roles = {x.id: own_meta(x) for x in with_inner(read_configuration(root).resources)}
    assert roles["C-clone"] == roles["C"] == {"target-role": "Stopped"}


def test_command_ends_neither_its_other_changes_nor_those_of_another_command() -> None:
    root, stop = parse_cib(CIB), temporary_stop("A", "")
    ours, theirs = Owner("n1", 1), Owner("n1", 2)
    stop._replace(purpose=Purpose.DELETE).begin(ours, root)
    for owner in (ours, theirs):
        stop.begin(owner, root)
    stop.end(ours, root)
    left = [(each.purpose, each.owner) for _, each in find_temporary(root)]
    assert left == [(Purpose.DELETE, ours), (Purpose.RESTART, theirs)]
