"""Generate the README's table of downtimes from bench/results. One command measures all its rows:

./dev bench web_service stateless virtual keepalived --pairs 3
"""

import re
import statistics
from collections.abc import Sequence

import msgspec
from alternatives import Series
from origin import RESULTS, Origin
from scenarios import Row

HEAD = "| what happens to the active node | set-up | Paceline | keepalived |\n|---|---|---|---|\n"
PEER = "keepalived"
ROWS = (
    ("It loses power, together with its BMC", "stateless", "stateless", "plug"),
    ("It hangs", "stateless", "stateless", "hang_first"),
    ("It hangs, and must be fenced first", "fenced, with `--warm`", "virtual", "hang_first"),
    ("You move the service away from it", "stateless", "stateless", "move"),
)
"""The event and the set-up as the README names them, and their contender and figure."""


class NotMeasuredError(Exception):
    """The README shows a figure that the results lack."""


def with_table(readme: str) -> str:
    """Return the README with its table up to date. Raises NotMeasuredError."""
    try:
        table = _table()
    except (FileNotFoundError, KeyError) as error:
        raise NotMeasuredError(f"the README's table needs a missing result: {error}") from error
    before, rest = readme.split(HEAD)
    return before + HEAD + table + re.sub(r"\A(\|.*\n)*(\nMeasured .*\n)?", "", rest)


def _table() -> str:
    found = msgspec.json.decode((RESULTS / "web_service.json").read_bytes(), type=dict[str, Series])
    peer, lines = found[PEER], []
    for event, set_up, contender, figure in ROWS:
        ours, theirs = _median(found[contender].rows, figure), _median(peer.rows, figure)
        lines.append(f"| {event} | {set_up} | {ours} | {theirs} |\n")
    shown = [found[contender] for _, _, contender, _ in ROWS]
    return "".join(lines) + f"\n{_describe_origin(shown, peer)}\n"


def _describe_origin(ours: Sequence[Origin], peer: Origin) -> str:
    """Say what was measured. It must not claim one run after only some were measured again."""
    runs = {each.sentence for each in (*ours, peer)}
    versions = " and ".join(sorted({each.code.partition("+")[0] for each in ours}))
    return (
        f"Measured in {'one run' if len(runs) == 1 else 'several runs'}, with Paceline {versions}"
        f" and {_with_version(PEER, peer)}."
    )


def _with_version(product: str, origin: Origin) -> str:
    versions = dict(each.split() for each in origin.software.split(", "))
    return f"{product} {versions[product.lower()]}"


def _median(rows: Sequence[Row], figure: str) -> str:
    values = [row[figure] for row in rows if figure in row]
    if not values:
        raise KeyError(figure)
    median = statistics.median(values)
    return f"**{median:.{1 if median >= 0.1 else 2}f} s**"
