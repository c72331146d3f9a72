"""What `pcs resource restart` and `crm_resource --restart` refuse, and what they leave behind."""

import pytest
from tests.commands.command_line import CommandLine
from tests.commands.tools.test_crm_resource import CIB
from tests.commands.tools.tool_bench import Bench, FakeDaemon, FakeStore

from paceline.cib.edit.temporary import end_changes
from paceline.cib.tree import parse_cib, serialize
from paceline.commands.tools.crm_resource.tool import crm_resource
from paceline.model.errors import UnreachableError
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
