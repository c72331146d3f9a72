"""The fencing test of `init` leaves its nodes ready for the next command."""

from pathlib import Path

import pytest
from tests.commands.init.test_init import IPMI, Bare

pytestmark = [
    pytest.mark.large,
    pytest.mark.skipif(not Path("/usr/sbin/fence_pve").exists(), reason="needs fence-agents"),
]


@pytest.mark.parametrize("is_late", [True, False])
def test_api_service_of_a_rebooted_node_is_awaited(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_late: bool
) -> None:
    bare = Bare(tmp_path)
    ask = bare.ask

    def pause(wait_ms: int) -> None:
        bare.replicas.tick(wait_ms * 20)
        if is_late:
            bare.network.silent.clear()

    def ask_and_reboot(request, **options):
        if request["do"] == "fence":
            bare.network.silent.add(request["node"])
        return ask(request, **options)

    monkeypatch.setattr(bare, "ask", ask_and_reboot)
    monkeypatch.setattr(bare, "_pause", pause)
    said = bare(f"{IPMI} --test-fencing")
    assert bare.network.silent == (set() if is_late else {"node2"})
    assert ("API service of node2 does not answer" in said) != is_late
