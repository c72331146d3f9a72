"""`storage gfs2`: all of it in one change, or nothing."""

from dataclasses import replace

import pytest
from tests.commands.command_line import AgentsInMemory, CommandLine

from paceline.commands.dispatch.run import Places
from paceline.commands.request.contract import Ports
from paceline.model.values.agent_name import AgentName

FENCE = "stonith create power fence_lab ip=10.0.0.1"
SHARE = "storage gfs2 web device=/dev/sdb directory=/srv/web"
PARAMETERS = {
    "controld": b"<parameters/>",
    "Filesystem": b'<parameters><parameter name="device" required="1"/><parameter name="options"/>'
    b'<parameter name="directory" required="1"/><parameter name="fstype"/></parameters>',
}


class StorageAgents(AgentsInMemory):
    def metadata(self, agent: AgentName) -> bytes:
        if agent.type not in PARAMETERS:
            return super().metadata(agent)
        dummy = super().metadata(AgentName(standard="ocf", provider="pacemaker", type="Dummy"))
        return dummy.replace(b"<parameters/>", PARAMETERS[agent.type])


class WithStorage(CommandLine):
    def _ports(self, places: Places) -> Ports:
        return replace(super()._ports(places), agents=StorageAgents())


def after(*lines: str) -> CommandLine:
    pcs = WithStorage()
    for line in lines:
        pcs.ok(line)
    return pcs


def test_one_change_does_what_five_commands_do() -> None:
    cloned = "op monitor interval=30s timeout=60s on-fail=fence clone interleave=true"
    by_hand = after(
        FENCE,
        "resource create web ocf:heartbeat:Filesystem device=/dev/sdb directory=/srv/web "
        f"fstype=gfs2 options=noatime,lockproto=lock_dlm {cloned}",
        f"resource create dlm ocf:pacemaker:controld {cloned}",
        "constraint order dlm-clone then web-clone",
        "constraint colocation add web-clone with dlm-clone",
        "property set no-quorum-policy=freeze",
    )
    pcs = after(FENCE, SHARE)
    assert pcs.cib.pushes == 2
    for shown in ("resource config", "constraint --full", "property"):
        assert pcs.ok(shown) == by_hand.ok(shown)


def test_the_dlm_that_is_there_serves_also_from_a_group() -> None:
    dlm = "resource create locks ocf:pacemaker:controld --group base"
    pcs = after(FENCE, dlm, "resource clone base", f"{SHARE} options=acl")
    assert pcs.text.count('type="controld"') == 1
    assert 'first="base-clone"' in pcs.text
    assert 'value="acl,lockproto=lock_dlm"' in pcs.text


def test_a_policy_that_somebody_chose_stays() -> None:
    pcs = after(FENCE, "property set no-quorum-policy=stop")
    status, _, err = pcs(SHARE)
    assert (status, "freeze" in err, "freeze" in pcs.text) == (0, True, False)


def test_watchdogs_are_fencing_enough() -> None:
    text = after("property set stonith-timeout=10s").text
    WithStorage(text.replace("stonith-timeout", "stonith-watchdog-timeout")).ok(SHARE)


@pytest.mark.parametrize(
    ("before", "line", "reason"),
    [
        ((), f"{SHARE} --force", "there is no fence device"),
        ((f"{FENCE} --disabled",), SHARE, "there is no fence device"),
        ((FENCE, "property set stonith-enabled=no"), SHARE, "fencing is disabled"),
        ((FENCE, "resource create d ocf:pacemaker:controld"), SHARE, "pcs resource clone d"),
        ((FENCE, SHARE), SHARE, "'web' already exists"),
        ((FENCE,), f"{SHARE} fstype=ext4", "requires fstype=gfs2"),
        ((FENCE,), f"{SHARE} options=lockproto=lock_nolock", "lockproto=lock_dlm"),
        ((FENCE,), "storage gfs2 web device=/dev/sdb", "'directory' is missing"),
        ((FENCE,), "storage gfs2 device=/dev/sdb directory=/srv", "Usage"),
    ],
)
def test_what_cannot_work_changes_nothing(before: tuple[str, ...], line: str, reason: str) -> None:
    pcs = after(*before)
    status, out, err = pcs(line)
    assert (status, pcs.cib.pushes) == (1, len(before))
    assert reason in out + err
