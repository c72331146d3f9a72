"""What a user types and what he sees: each file in `sessions` is a story about one thing.

A line with `$` is typed, and its answer follows: `! ` stands before what goes to standard error,
and the exit status is there in brackets where it is not 0. Of a usage only its beginning is kept.
`> ` is what the daemon is asked meanwhile, or what happens to services on the nodes.

Stories in `live` are about the running cluster of `status_cib`, those in `cluster` about the nodes
n1 and n2 of a stopped one, all others about a file. What is behind a hyphen in the file's name is
the style.

Where an answer was changed on purpose, run this file with PACELINE_SESSIONS=write: it writes the
stories anew, with lines that were added after a `$`. Read the difference, for it is the test.
"""

import json
import os
from pathlib import Path

import pytest
from tests.commands.cluster_line import ClusterLine, make_cluster
from tests.commands.command_line import CommandLine
from tests.commands.nodes_in_memory import ContentEngine
from tests.commands.status_cib import CIB

from paceline.model.values.json import JsonRecord
from paceline.ports.daemon import Daemon

SESSIONS = Path(__file__).with_name("sessions")


class WillingDaemon(Daemon):
    """Does whatever it is asked, and notes it."""

    def __init__(self, asked: list[str]) -> None:
        self._asked = asked

    def ask(self, request: JsonRecord, *, timeout_ms: int = 0) -> JsonRecord:
        self._asked.append(json.dumps(request, sort_keys=True))
        return {"ok": True, "is_reached": True, "node": "web1", "pid": 4711, "stamp": "9f3a1c22"}


class TalkingEngine(ContentEngine):
    """Corosync's tools where it runs; what they change is noted."""

    def __init__(self, effects: list[str]) -> None:
        self._effects = effects

    def members_text(self) -> str:
        return "Membership information\n"

    def quorum_text(self) -> str:
        return "Quorum information\n"

    def reload(self) -> None:
        self._effects.append("corosync reads its configuration")

    def set_expected_votes(self, votes: int) -> None:
        self._effects.append(f"corosync expects {votes} votes")


def prompt_for(session: Path) -> tuple[CommandLine | ClusterLine, list[str]]:
    """Return a prompt like the one at which the session was, and where its effects are noted."""
    style = session.stem.partition("-")[2]
    match session.parent.name:
        case "cluster":
            network = make_cluster("n1", "n2", others=("n3",))
            engine = TalkingEngine(network.log)
            return ClusterLine(network, "n1", open_engine_tools=lambda: engine), network.log
        case "live":
            effects: list[str] = []
            pcs = CommandLine(CIB.decode(), style=style, settles=True)
            pcs.daemon = WillingDaemon(effects)  # type: ignore[assignment]  # not the patient one
            return pcs, effects
    return CommandLine(style=style), []


def play(text: str, session: Path) -> str:
    """Type the lines of a session; return it with today's answers."""
    pcs, effects = prompt_for(session)
    typed = [line.removeprefix("$ pcs ") for line in text.splitlines() if line.startswith("$ ")]
    seen: list[str] = []
    for line in typed:
        effects.clear()
        status, out, err = pcs(line)
        if "\nUsage: " in err:
            err = err[: err.index("\nUsage: ")] + "\nUsage: ..."
        seen += [f"$ pcs {line}", *(f"> {each}" for each in effects), *out.splitlines()]
        seen += [f"! {each}" for each in err.splitlines()]
        seen += [f"[{status}]"] if status else []
    return "".join(f"{line}\n" for line in seen)


@pytest.mark.parametrize(
    "session",
    sorted(SESSIONS.glob("**/*.txt")),
    ids=lambda path: str(path.relative_to(SESSIONS).with_suffix("")),
)
def test_user_sees_what_he_saw_before(session: Path) -> None:
    text = session.read_text()
    played = play(text, session)
    if os.environ.get("PACELINE_SESSIONS") == "write":
        session.write_text(played)
    else:
        assert played == text
