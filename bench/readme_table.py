"""Fill in the README's table of downtimes from bench/results. These commands measure its rows:

./dev bench web_service stateless virtual keepalived --pairs 3
./dev bench patroni paceline-witness patroni-witness --pairs 3
"""

import re
import statistics
from collections.abc import Mapping, Sequence

import msgspec
from alternatives import Series
from origin import RESULTS, Origin
from scenarios import Row

HEAD = "| what happens to the active node | set-up | Paceline | keepalived |\n|---|---|---|---|\n"
WEB, DATABASE = ("web_service", "keepalived"), ("patroni", "patroni-witness")
"""A benchmark, and the contender in it that Paceline is compared with."""
ROWS = {
    ("It loses power, together with its BMC", "stateless"): (*WEB, "stateless", "plug"),
    ("It hangs", "stateless"): (*WEB, "stateless", "hang_first"),
    ("Its programs hang, but its kernel answers", "stateless"): (*WEB, "stateless", "freeze"),
    ("It hangs, and must be fenced first", "fenced, with `--warm`"): (
        *WEB,
        "virtual",
        "hang_first",
    ),
    ("You move the service away from it", "stateless"): (*WEB, "stateless", "move"),
    ("A database's primary loses power", "with a witness"): (*DATABASE, "paceline-witness", "plug"),
}
"""By the event and the set-up in the README's first columns: where a row's figures come from."""
PEERS = {WEB[1]: "keepalived", DATABASE[1]: "Patroni"}


class NotMeasuredError(Exception):
    """The README shows a figure that the results lack."""


def with_table(readme: str) -> str:
    """Return the README with its table up to date. Raises NotMeasuredError."""
    before, rest = readme.split(HEAD)
    rows, _, after = rest.partition("\n\n")
    try:
        table = _table(re.findall(r"(?m)^\| (.*?) \| (.*?) \|", rows))
    except (FileNotFoundError, KeyError) as error:
        raise NotMeasuredError(f"the README's table needs a missing result: {error}") from error
    return before + HEAD + table + re.sub(r"\AMeasured .*\n", "", after)


def _table(named: Sequence[tuple[str, str]]) -> str:
    lines, shown, peers = [], [], {}
    for event, set_up in named:
        benchmark, peer, contender, figure = ROWS[event, set_up]
        path = RESULTS / f"{benchmark}.json"
        found = msgspec.json.decode(path.read_bytes(), type=dict[str, Series])
        ours, theirs = _median(found[contender].rows, figure), _median(found[peer].rows, figure)
        other = "" if peer == WEB[1] else f"{PEERS[peer]}: "
        lines.append(f"| {event} | {set_up} | {ours} | {other}{theirs} |\n")
        shown.append(found[contender])
        peers[PEERS[peer]] = found[peer]
    return "".join(lines) + f"\n{_describe_origin(shown, peers)}\n"


def _describe_origin(ours: Sequence[Origin], peers: Mapping[str, Origin]) -> str:
    """Say what was measured. It must not claim one run after only some were measured again."""
    runs = {each.sentence for each in (*ours, *peers.values())}
    versions = " and ".join(sorted({each.code.partition("+")[0] for each in ours}))
    *products, last = (
        f"Paceline {versions}",
        *(_with_version(name, origin) for name, origin in peers.items()),
    )
    when = "one run" if len(runs) == 1 else "several runs"
    return f"Measured in {when}, with {', '.join(products)} and {last}."


def _with_version(product: str, origin: Origin) -> str:
    versions = dict(each.split() for each in origin.software.split(", "))
    return f"{product} {versions[product.lower()]}"


def _median(rows: Sequence[Row], figure: str) -> str:
    values = [row[figure] for row in rows if figure in row]
    if not values:
        raise KeyError(figure)
    median = statistics.median(values)
    return f"**{median:.{1 if median >= 0.1 else 2}f} s**"
