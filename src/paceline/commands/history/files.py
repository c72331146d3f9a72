"""`history cib`, `history export`: the past as the files that Pacemaker's programs read."""

import bz2
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime

from lxml import etree
from msgspec import to_builtins

from paceline import PACEMAKER_RELEASE
from paceline.cib.access.masking import find_secrets, secrets_of_document, secrets_of_status
from paceline.cib.diff.write_status import cib_with_status
from paceline.cib.tree import Element, parse_cib, serialize
from paceline.commands.history.show import SINCE, chosen_episodes
from paceline.commands.request.archives import archive_of
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.history import Source, get_moment
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.stashed import stashed_values
from paceline.display.history import episode_line, time_line, time_text
from paceline.history.secrets import masked_input
from paceline.model.errors import refusal
from paceline.model.history import Episode, Moment, Step
from paceline.model.rights import Right
from paceline.model.secrecy.masking import Secrets

INPUTS_MAX = 1000
"""Decisions of one archive, which is made in memory."""
ENDING = ".tar.bz2"


def show_cib(request: Request, ports: Ports) -> Outcome:
    """Print the CIB of a moment, or the input of a decision."""
    if len(request.arguments) != 1:
        raise UsageError()
    is_json = wants_json(request)
    moment = get_moment(request, ports, request.arguments[0])
    if is_json:
        configuration = moment.configuration.decode()
        return as_json({"configuration": configuration, "status": to_builtins(moment.status)})
    return Outcome(text=serialize(_as_input(moment)).decode().rstrip())


def _as_input(moment: Moment) -> Element:
    """Return a CIB with its status and, as `execution-date`, the time to decide for."""
    root = parse_cib(cib_with_status(moment.configuration, moment.status))
    root.set("execution-date", str(moment.status.now_ms // 1000))
    return root


def export(request: Request, ports: Ports) -> Outcome:
    """Write the inputs of decisions to an archive that is laid out as a report of crmsh's."""
    if len(request.arguments) != 1:
        raise UsageError()
    name = request.arguments[0].removesuffix(ENDING)
    folder = name.rpartition("/")[2]
    if not folder.strip("."):
        raise UsageError(f"'{request.arguments[0]}' is not a valid file name")
    episodes = [
        (source, whole)
        for source, head in chosen_episodes(request, ports)
        if (whole := source.past.episode(head.number)) is not None
    ]
    count = sum(len(episode.decisions) for _, episode in episodes)
    if not 0 < count <= INPUTS_MAX:
        message = (
            f"the selected period has {count} scheduler decisions, but an archive must have 1 to "
            f"{INPUTS_MAX}"
        )
        raise refusal("not-exported", message, advice="  select another period with --since")
    secrets = _secrets_of(episodes, request, ports)
    files = ((f"{folder}/{path}", content) for path, content in _files(episodes, secrets))
    content = archive_of(files, mode="w:bz2", now_ms=ports.now_ms())
    path = (name if name.startswith("/") else f"{request.cwd}/{name}") + ENDING
    try:
        ports.open_report_files().write(path, content, replaces=request.is_forced)
    except FileExistsError as problem:
        message = f"'{name}{ENDING}' already exists, use --force to override"
        raise refusal("file-exists", message) from problem
    return Outcome(text=f"{len(episodes)} incidents written to {name}{ENDING} (secrets are masked)")


def _files(
    episodes: Sequence[tuple[Source, Episode]], secrets: Secrets
) -> Iterator[tuple[str, bytes]]:
    """Yield each input in the folder of the node that decided, a log there, and the time lines."""
    logs: dict[str, str] = {}
    newest: dict[str, bytes] = {}
    told: list[str] = []
    number = 0
    yield "", b""  # crmsh takes the first name for the folder.
    for source, episode in episodes:
        name = source.name_of(episode)
        told += [f"{name}  {time_text(episode.began_ms)}  {episode_line(episode)}"]
        told += time_line(episode)
        ends_ms = [step.began_ms for step in episode.decisions[1:]] + [episode.ended_ms]
        for place, step in enumerate(episode.decisions):
            moment = source.past.decided_on(step.moment)
            if moment is None:
                continue
            number += 1
            node, file = moment.status.coordinator, f"pengine/pe-input-{number}.bz2"
            newest[node] = _masked_input(moment, secrets)
            yield f"{node}/{file}", bz2.compress(newest[node])
            told += [f"decision {name}.{place + 1}: {node}/{file}"]
            logs[node] = logs.get(node, "") + _log_lines(node, number, file, step, ends_ms[place])
        told += [""]
    for node, log in logs.items():
        yield f"{node}/cib.xml", newest[node]
        yield f"{node}/ha-log.txt", log.encode()
    yield "description.txt", secrets.mask_all("\n".join(told).encode())


def _secrets_of(
    episodes: Sequence[tuple[Source, Episode]], request: Request, ports: Ports
) -> Secrets:
    """Return the secrets of all inputs: an exit reason may outlive the password that it names."""
    values: set[str] = set()
    configuration, root = b"", etree.Element("cib")
    for source, episode in episodes:
        for moment in filter(None, (source.past.decided_on(s.moment) for s in episode.decisions)):
            if moment.configuration != configuration:
                configuration, root = moment.configuration, parse_cib(moment.configuration)
                values.update(secrets_of_document(root), stashed_values(request, ports, root))
            values.update(secrets_of_status(moment.status))
    return find_secrets(root, more=values)


def _masked_input(moment: Moment, secrets: Secrets) -> bytes:
    root = masked_input(moment, secrets)
    root.set("execution-date", str(moment.status.now_ms // 1000))
    for pair in root.iterfind(".//nvpair[@name='dc-version']"):
        # crmsh fails on a version that begins with a letter.
        pair.set("value", f"{PACEMAKER_RELEASE}-{pair.get('value')}")
    return serialize(root)


def _log_lines(node: str, number: int, file: str, decision: Step, until_ms: int) -> str:
    """crmsh finds an input by the names of Pacemaker's old daemons, and by these words."""
    began, ended = (
        datetime.fromtimestamp(each / 1000, UTC).isoformat(timespec="microseconds")
        for each in (decision.ended_ms, max(decision.ended_ms, until_ms))
    )
    counts = f"Planned={decision.actions}"  # Without any, crmsh hides a fail-over's input.
    return (
        f"{began} {node} pengine: transition {number} was decided on /{file}\n"
        f"{ended} {node} crmd: Transition {number} ({counts}, Source=/{file}): Complete\n"
    )


COMMANDS = (
    Command(
        words="history cib",
        handler=show_cib,
        needs=Needs.CLUSTER,
        right=Right.READ,
        arguments="<time> | [<node>/]<incident>[.<decision>]",
        options=(JSON,),
        help="Print the CIB at a given time, or the input of a decision, for crm_simulate -x.",
    ),
    Command(
        words="history export",
        handler=export,
        needs=Needs.CLUSTER,
        right=Right.READ,
        arguments="<file>",
        options=(SINCE, "force"),
        help="Export the history, with the input of each scheduler decision, to <file>.tar.bz2.",
        details="The inputs are pe-input-N.bz2 files for crm_simulate -x, and crmsh's history "
        "command can read the archive. Values whose names contain password, secret, key, token or "
        "credential are masked. Review the archive before you share it.",
    ),
)
