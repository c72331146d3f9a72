"""Causes as sentences: why something is stopped, moved, restarted, fenced or left alone.

Each code of a `Cause` has one sentence, with its facts in braces; a fact that is missing leaves its
part out. `{at}` is ` on NODE`, where a node is named.
"""

from collections.abc import Callable, Sequence
from shlex import quote

from paceline.display.dates import date_text
from paceline.display.reasons.fencing import FENCING_REASONS
from paceline.display.reasons.scores import contribution_text
from paceline.model.agents.exit_status import rc_text
from paceline.model.explanation import Cause, ScoreReason
from paceline.model.identifiers import base_name
from paceline.model.temporary_change import parse_temporary_id
from paceline.model.values.numbers import clamped_int

HELD = (
    "blocked", "blocked-several", "blocked-companion", "frozen", "maintenance", "maintenance-mode",
    "maintenance-node", "silent-node", "unmanaged", "no-fence-device", "removed-kept",
    "left-running", "restarting-node",
)  # fmt: skip
"""Causes that keep a resource as it is, whatever the scores say."""

_SIMPLE = {
    "removed": "It was removed from the configuration, so it will be stopped and its history"
    " deleted.",
    "removed-kept": "It was removed from the configuration, but the cluster does not stop it"
    " (stop-orphan-resources=false).",
    "surplus": "Clone {clone} has more instances than clone-max={max} allows, and this is an extra"
    " one.",
    "blocked-several": "It is active on several nodes ({nodes}) and blocked"
    " (multiple-active=block). Stop it manually where it should not run, then run `pcs resource"
    " refresh {argument}`.",
    "blocked-companion": "It is blocked because another member of group {group} is blocked.",
    "frozen": "It is frozen because its ticket was lost (loss-policy=freeze).",
    "maintenance-mode": "It is unmanaged because the cluster is in maintenance mode"
    " (maintenance-mode=true).",
    "maintenance-node": "It is unmanaged because node {node} is in maintenance mode.",
    "restarting-node": "{node} is being upgraded, so the resources there stay as they are.",
    "silent-node": "The Paceline daemon on {node} is not responding, so the resources there are"
    " unmanaged.",
    "left-running": "It was left running on {node}, which is unreachable, and fencing cannot"
    " confirm that it has stopped. The cluster is waiting for {node}.",
    "awaits-network": "It prefers {node}, and moves there when that node hears the clients'"
    " network again.",
    "awaits-server": "It prefers {node}, and moves there when {server} has started there and that"
    " node's API service has seen it answer.",
    "leaves-after-server": "It keeps serving until {server} has started on {node}, and has answered"
    " there or had the time to.",
    "maintenance": "It is unmanaged because it is in maintenance mode (maintenance=true is set on"
    " {by}).",
    "unmanaged": "It is unmanaged, so the cluster does not start, stop or recover it"
    " (is-managed=false is set on {by}).",
    "demotion-interrupted": "Its demotion on {node} was interrupted, so it may no longer work as"
    " the primary. What depends on that role stays stopped until the cluster manages it again.",
    "no-fence-device": "Fencing is enabled but no fence device is configured, so no resource is"
    " started or stopped. Create a fence device, or set stonith-enabled=false (a resource can then"
    " run on two nodes at once when a node is lost).",
    "stop-all-resources": "The cluster property stop-all-resources keeps all resources stopped.",
    "stopped-several": "It was active on {nodes}, and multiple-active=stop_only leaves it stopped.",
    "shutdown-lock": "It is locked to {node}, which was shut down, and waits for that node to"
    " return (shutdown-lock).",
    "several": "It is active on several nodes ({nodes}): multiple-active={policy}.",
    "migration-incomplete": "Its last live migration did not complete, so it will be restarted.",
    "migration-dangles": "A live migration from {node} reached its target, but the resource was"
    " not yet stopped on {node}.",
    "better": "It has a higher score on {node} ({score}) than on {source} ({source_score}).",
    "less-loaded": "It has the same score on {node} and {source}, and {node} runs fewer resources."
    " Set resource-stickiness to prevent such moves.",
    "migrates": "It will be live-migrated from {source} to {node} without being stopped.",
    "does-not-migrate": "Live migration is not possible. It requires that the resource is healthy,"
    " that {source} is online, and that no resource ordered before it restarts at the same time.",
    "parameters-changed": "Its parameters have changed{at} since it was started, so it will be"
    " restarted.",
    "reload": "Its parameters have changed{at}, so it will be reloaded without a restart.",
    "other-agent": "It last ran with a different agent{at}. That instance will be stopped and its"
    " history deleted.",
    "fenced": "Fencing {node} stops it on that node.",
    "container-restarts": "Its guest node {node} stops when container {container} stops.",
    "unfenced": "{node} must be unfenced before it can start there.",
    "waits-for-fencing": "It will start once {node} is fenced.",
    "guest-fenced": "Its guest node {node} must be fenced, which restarts the guest: {why}.",
    "no-node": "No node can run it.",
    "no-room": "{node} lacks capacity: it needs {needs}, and the node has {left} left.",
    "not-critical": "It is not critical (critical=false), so the resource that it is colocated"
    " with does not move for it.",
    "cannot-ask": "It cannot {task}{at} yet: it might be running on a node that cannot be probed.",
    "promoted": "It is {chosen} on {node} with promotion score {score}{rivals}.",
    "outranked": "It is not promoted: its promotion score on {node} is {score}, and another"
    " instance was chosen (score {rivals}).",
    "may-not-be-promoted": "It is not promoted because target-role=Unpromoted is set on {by}.",
    "none-promoted": "It is not promoted: promoted-max of {clone} is {max}.",
    "by-container": "A guest node is fenced by stopping its container, {container}.",
    "by-watchdog": "No fence device is configured, so the node's watchdog resets it. It is"
    " considered fenced after {timeout} (stonith-watchdog-timeout).",
    "watchdog-unknown": "No fence device is configured, and its watchdog does not count: the"
    " cluster may have gone on there alone, so it may be running, or have newer data.",
    "delayed": "Fencing is delayed by {delay_ms} ms because this node has the highest total"
    " resource priority (priority-fencing-delay).",
    "fencing-off": "It cannot be fenced: fencing is disabled (stonith-enabled=false).",
    "host-not-fenced": "It cannot be fenced: the host of its container is lost and cannot be"
    " fenced either.",
    "nothing-managed": "It will not be fenced because no resource is managed.",
}

_WHY_NOT = {
    "no-quorum": "there is no quorum",
    "quorum-freeze": "there is no quorum",
    "no-node": "no node can run it",
    "node-offline": "the node is offline",
    "node-unclean": "the node is unclean",
    "node-pending": "the node has not finished joining",
    "node-unheard": "it may be active on a node whose daemon has not reported yet",
    "remote-unseen": "it may be active on a remote or guest node that cannot be asked until the"
    " resource of its connection or machine is managed again",
    "recorded-elsewhere": "it is still recorded as active or promoted on another node",
    "blocked": "it is blocked by a failure",
    "unconfirmed-dependency": "it is ordered after an unmanaged resource whose guest is being"
    " fenced, or whose probe failed; run 'pcs resource cleanup' to probe that again",
    "no partner on its node": "the clone that it is ordered after has no instance on that node"
    " (interleave)",
}
_SHORT = {
    "target-role": "it is disabled (target-role=Stopped)",
    "stop-all-resources": "stop-all-resources is set",
    "on-fail-stop": "it was stopped after a failure (on-fail=stop)",
    "blocked": "it is blocked by a failure",
    "blocked-several": "it is active on several nodes",
    "unmanaged": "it is unmanaged",
    "maintenance": "it is in maintenance mode",
    "maintenance-mode": "the cluster is in maintenance mode",
    "maintenance-node": "its node is in maintenance mode",
    "restarting-node": "its node is being upgraded",
    "silent-node": "the daemon on its node is not responding",
    "left-running": "it was left running on an unreachable node",
    "no-quorum": "there is no quorum",
    "ticket": "its ticket is not granted",
    "shutdown-lock": "it is locked to a node that was shut down",
    "no-fence-device": "no fence device is configured",
    "removed": "it was removed from the configuration",
    "no-node": "no node can run it",
    "surplus": "its clone has more instances than clone-max allows",
    "stopped-several": "it was active on several nodes (multiple-active=stop_only)",
}
"""Why a resource does not run, in few words."""
_STOPPING = (
    "removed", "surplus", "stop-all-resources", "target-role", "stopped-several", "on-fail-stop",
    "ticket", "shutdown-lock",
)  # fmt: skip
_LEAVES = {
    "offline": "is offline",
    "unclean": "is unclean (not fenced yet)",
    "standby": "is in standby",
    "losing-quorum": "is about to lose quorum, because other nodes are shutting down",
    "standby-after-failure": "was put in standby after a failure (on-fail=standby)",
    "maintenance": "is in maintenance mode",
    "restarting": "is being upgraded",
    "silent": "has a Paceline daemon that is not responding",
    "shutting-down": "is shutting down",
    "pending": "has not finished joining",
    "closed": "is unreachable (its connection is closed or will be closed)",
    "banned": "has a negative score for it",
    "outside": "is not its container",
    "not-allowed": "is not allowed by any location constraint (symmetric-cluster=false)",
}
"""What a node does or is that a resource cannot stay there."""
_FOLLOWED = {
    "start": "{other} is being started or restarted{order}, so this resource restarts after it",
    "running": "{other} is being started or restarted{order}, so this resource restarts after it",
    "stop": "{other} will be stopped{order}, so this resource stops first and starts again"
    " afterwards",
    "demote": "{other} will be demoted{order}, so this resource stops first and starts again"
    " afterwards",
    "promote": "{other} is being promoted{order}, so this resource restarts after it",
}


_NO_KNOWN_REASON = "node is known to be unclean"
"""The scheduler's reason for fencing a node that the status only marks as unclean."""
_VERBS = {"do_shutdown": "shut down", "on": "be unfenced"}
"""The tasks of nodes, as verbs."""
_DONE = {"running": "start", "stopped": "stop", "promoted": "promote", "demoted": "demote"}
"""What was to be done that this is so."""


def _constraint_text(name: str) -> str:
    change = parse_temporary_id(name.partition(" ")[0])
    return f"a temporary constraint ({change.describe()})" if change else name


def cause_text(cause: Cause, resource: str = "") -> str:
    """Return the sentence of a cause; `resource` is whose it is."""
    facts = {"resource": resource, **dict(cause.facts)}
    special = _SPECIAL.get(cause.code)
    if special is not None:
        return special(facts)
    text = _SIMPLE[cause.code]
    known = {"at": _at(facts), "by": "it", "argument": _argument(facts), **facts}
    if cause.code == "promoted":
        known["chosen"] = "chosen for promotion" if "is_new" in facts else "promoted"
        known["rivals"] = f" (others: {facts['rivals']})" if "rivals" in facts else ""
        if "favored_by" in facts:
            known["favored_by"] = ", ".join(map(_constraint_text, facts["favored_by"].split(", ")))
            text += " This node is favored by {favored_by}."
    return text.format(**known)


def why_stopped(causes: Sequence[Cause]) -> str:
    """Return in a few words what stops a resource whatever the scores; "" if nothing does."""
    for each in causes:
        is_of_role = each.code == "ticket" and ("role", "Promoted") in each.facts
        if each.code in _STOPPING and not is_of_role:
            return _SHORT[each.code]
    return ""


def leaving_text(why: str) -> str:
    """Return what a node is or does that a resource cannot be there."""
    return _LEAVES[why]


def failure_text(facts: dict[str, str], owner: str = "") -> str:
    """Return what failed, where and how, without a full stop: `its monitor failed on a1 with ...`.

    With an `owner`: `the monitor of OWNER failed ...`. What is only counted, because a later
    operation took its place on record, is told as that.
    """
    every = f" (every {_interval(facts['interval_ms'])})" if facts.get("interval_ms") else ""
    name = facts.get("task", "operation")
    if name == "monitor" and not every:
        name = "probe"
    task = f"the {name}{every} of {owner}" if owner else f"its {name}{every}"
    if "count" in facts:
        times = {"1": "once", "2": "twice"}.get(facts["count"], f"{facts['count']} times")
        if facts["count"] == "INFINITY":
            times = "(fail count INFINITY)"
        when = (
            f", most recently at {date_text(int(facts['when_ms']))}" if facts.get("when_ms") else ""
        )
        expired = ", but the failure has expired (failure-timeout)" if "expired" in facts else ""
        return f"{task} failed {times} on {facts['node']}{when}{expired}"
    rc = facts.get("rc", "")
    text = f"{task} failed on {facts.get('node')} with exit status {rc}"
    if rc.isdecimal() and rc_text(clamped_int(rc)):
        text += f" ({rc_text(clamped_int(rc))})"
    if facts.get("outcome") == "timed-out":
        text = f"{task} on {facts.get('node')} timed out"
    if facts.get("exit_reason"):
        text += f": {facts['exit_reason']}"
    return text


def _interval(interval_ms: str) -> str:
    seconds, rest = divmod(int(interval_ms), 1000)
    return f"{interval_ms} ms" if rest else f"{seconds} s"


def _argument(facts: dict[str, str]) -> str:
    """Return the resource as a command takes it: without the number of its instance."""
    return quote(base_name(facts["resource"]))


def _at(facts: dict[str, str]) -> str:
    return f" on {facts['node']}" if facts.get("node") else ""


def _capital(text: str) -> str:
    return text[:1].upper() + text[1:]


def _blocked(facts: dict[str, str]) -> str:
    return (
        f"It is blocked: {failure_text(facts)}, and the cluster is not allowed to recover it"
        f" (on-fail=block). Fix the cause, then run `pcs resource cleanup {_argument(facts)}`."
    )


def _disabled(facts: dict[str, str]) -> str:
    if "temporary" in facts:
        return f"{facts['temporary']}. That stop ends with the command."
    by = facts.get("by", "rsc_defaults")
    enable = f"pcs resource enable {quote(base_name(by))}"
    command = "pcs resource defaults update target-role=" if by == "rsc_defaults" else enable
    return f"It is disabled (target-role=Stopped is set on {by}). To start it, run `{command}`."


def _on_fail_stop(facts: dict[str, str]) -> str:
    what = f": {failure_text(facts)}" if "task" in facts else ""
    return (
        "It was stopped after a failure (on-fail=stop) and stays stopped until it is cleaned"
        f" up{what}."
    )


def _no_quorum(facts: dict[str, str]) -> str:
    return f"The cluster has no quorum (no-quorum-policy={facts['policy']})."


def _ticket(facts: dict[str, str]) -> str:
    is_missing = facts["state"] == "missing"
    state = "is not granted here" if is_missing else "is in standby"
    role = f" in the {facts['role']} role" if facts.get("role") else ""
    policy = f", loss-policy={facts['policy']}" if is_missing else ""
    return (
        f"Ticket {facts['ticket']} {state}, and the resource requires it to run{role} (constraint"
        f" {facts['id']}{policy})."
    )


def _failed(facts: dict[str, str]) -> str:
    return f"{_capital(failure_text(facts))} (on-fail={facts['on_fail']})."


def _failed_first(facts: dict[str, str]) -> str:
    return f"The problem began when {failure_text(facts)}."


def _inside_failed(facts: dict[str, str]) -> str:
    if "task" not in facts:
        return (
            f"{facts['inside']} failed inside this container, so the container will be restarted."
        )
    return f"It will be restarted because {failure_text(facts, facts['inside'])}."


def _fail_count(facts: dict[str, str]) -> str:
    count, node = facts["count"], facts["node"]
    limit = f" of {facts['threshold']}" if "threshold" in facts else ""
    text = f"Its fail count on {node} is {count}{limit}"
    if "reached" in facts:
        text += ", so it cannot run there (migration-threshold)"
    if "retry_ms" in facts:
        when = date_text(int(facts["retry_ms"]))
        text += f"; no other node can run its service, so it is tried again at {when}"
    elif "expires_ms" in facts:
        text += f"; the count expires at {date_text(int(facts['expires_ms']))} (failure-timeout)"
    elif "reached" in facts:
        text += f" until you run `pcs resource cleanup {_argument(facts)}`"
    return f"{text}."


def _leaves(facts: dict[str, str]) -> str:
    node = facts["node"]
    if "ban" in facts:
        reason = ScoreReason(code=facts["ban"], source=facts["source"], score=0, total=0)
        return f"It must leave {node}, where its score is negative: {contribution_text(reason)}."
    return f"It must leave {node}, which {_LEAVES[facts['why']]}."


def _not_promoted(facts: dict[str, str]) -> str:
    text = f"It is not promoted: its promotion score on {facts['node']} is {facts['score']}"
    if "ban" not in facts:
        return f"{text}."
    reason = ScoreReason(code=facts["ban"], source=facts["source"], score=0, total=0)
    return f"{text}: {contribution_text(reason)}."


def _follows(facts: dict[str, str]) -> str:
    order = f" ({facts['order']})" if "order" in facts else ""
    text = _FOLLOWED.get(facts["task"], "{other} is ordered before it{order}")
    return f"{text.format(other=facts['other'], order=order)}."


def _cannot(facts: dict[str, str]) -> str:
    why = facts.get("why", "")
    words = _WHY_NOT.get(why, why or "an action that must come first is not possible")
    if why.startswith("after "):
        words = f"it must wait for the action '{why.removeprefix('after ')}'"
    elif why.startswith("own "):
        words = f"its {why.removeprefix('own ')} must come first, and is not possible"
    return f"It cannot {_VERBS.get(facts['task'], facts['task'])}{_at(facts)} now: {words}."


def _cannot_after(facts: dict[str, str]) -> str:
    order = f" ({facts['order']})" if "order" in facts else ""
    task = _DONE.get(facts["other_task"], facts["other_task"])
    why = f": {_SHORT[facts['why']]}" if facts.get("why") in _SHORT else ""
    return (
        f"It cannot {facts['task']}{_at(facts)} now: {facts['other']} must {task} first{order},"
        f" but cannot{why}."
    )


def _cannot_after_any(facts: dict[str, str]) -> str:
    order = f" ({facts['order']})" if "order" in facts else ""
    task = _DONE.get(facts["other_task"], facts["other_task"])
    return (
        f"It cannot {facts['task']}{_at(facts)} now: one of {facts['others']} must {task}"
        f" first{order}, but none of them can."
    )


def _cannot_with(facts: dict[str, str]) -> str:
    name = f" (colocation {facts['colocation']})" if "colocation" in facts else ""
    return (
        f"It cannot {facts['task']}{_at(facts)} now: it must run with {facts['other']}{name},"
        f" which cannot {facts['other_task']} there."
    )


def _unclean(facts: dict[str, str]) -> str:
    if facts["why"] == _NO_KNOWN_REASON:
        return "It is unclean: its state is unknown until it is fenced."
    return f"It is unclean: {FENCING_REASONS.get(facts['why'], facts['why'])}."


def _failure(facts: dict[str, str]) -> str:
    return f"It is unclean: {failure_text(facts, facts['resource'])}."


_SPECIAL: dict[str, Callable[[dict[str, str]], str]] = {
    "blocked": _blocked,
    "target-role": _disabled,
    "on-fail-stop": _on_fail_stop,
    "no-quorum": _no_quorum,
    "ticket": _ticket,
    "failed": _failed,
    "failed-first": _failed_first,
    "inside-failed": _inside_failed,
    "fail-count": _fail_count,
    "leaves": _leaves,
    "promotion-score-negative": _not_promoted,
    "follows": _follows,
    "cannot": _cannot,
    "cannot-after": _cannot_after,
    "cannot-after-any": _cannot_after_any,
    "cannot-with": _cannot_with,
    "failure": _failure,
    "unclean": _unclean,
}
CODES = frozenset({*_SIMPLE, *_SPECIAL})
"""Every code that has a sentence."""

__all__ = ["CODES", "HELD", "cause_text", "failure_text", "leaving_text"]
