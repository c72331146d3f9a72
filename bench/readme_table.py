"""Generate the README's table of downtimes from bench/results."""

import re
import statistics
from collections.abc import Sequence

import msgspec
from alternatives import Series
from origin import RESULTS, Origin
from results import SIDES, Measured
from scenarios import Row

HEAD = "| compared with | event | settings | Paceline | the other |\n|---|---|---|---|---|\n"
SERVICE_ROWS = (
    # Paceline's contender in web_service.py, the figure, the event, the settings.
    ("stateless", "move", "planned move", "**the commands above**, virtual machines"),
    ("stateless", "hang_second", "the second node hangs", ""),
    ("stateless", "hang_first", "the first node hangs", ""),
    ("stateless", "plug", "a node and its BMC lose power", ""),
    ("virtual", "hang_second", "the second node hangs", "`--warm` in place of `--stateless`"),
    ("virtual", "hang_first", "the first node hangs (fence delay)", ""),
)  # fmt: skip
PACEMAKER_ROWS = (
    # The scenario, its figure, the event, the settings.
    ("crash-fenced-tuned", "worker2", "the active node hangs and is fenced", ""),
    ("crash-fenced", "worker2", "", "each side's defaults for bare metal"),
    ("crash", "coordinator", "power cut, no fencing", ""),
    ("stop", "outage", "the active node is stopped cleanly", ""),
)
OTHER_ROWS = (
    # The product, the suffix of both contenders, the figure, the event, the settings.
    ("keepalived", "-tuned", "power_cut", "power cut, virtual IP only", "tightest"),
    ("Patroni", "", "power_cut", "power cut of the PostgreSQL primary", "defaults"),
    ("Patroni", "-synchronous", "power_cut", "", "tightest, synchronous replication"),
    ("Patroni", "-synchronous", "switchover", "switchover", "tightest, synchronous replication"),
)


class NotMeasuredError(Exception):
    """The README shows a figure that the results lack."""


def with_table(readme: str) -> str:
    """Return the README with its table up to date. Raises NotMeasuredError."""
    try:
        rows = [_service_row(*row) for row in SERVICE_ROWS]
        rows += [_pacemaker_row(*row) for row in PACEMAKER_ROWS]
        rows += [_other_row(*row) for row in OTHER_ROWS]
    except (FileNotFoundError, KeyError) as error:
        raise NotMeasuredError(f"the README's table needs a missing result: {error}") from error
    lines = []
    for number, (product, *cells) in enumerate(rows):
        is_repeated = number > 0 and product == rows[number - 1][0]
        lines.append(f"| {' | '.join(['' if is_repeated else product, *cells])} |\n")
    before, rest = readme.split(HEAD)
    return before + HEAD + "".join(lines).replace("  ", " ") + re.sub(r"\A(\|.*\n)*", "", rest)


def _service_row(contender: str, figure: str, event: str, settings: str) -> list[str]:
    found = msgspec.json.decode((RESULTS / "web_service.json").read_bytes(), type=dict[str, Series])
    medians = [_median(found[side].rows, figure, side) for side in (contender, "keepalived")]
    return [_with_version("keepalived", found["keepalived"]), event, settings, *medians]


def _pacemaker_row(scenario: str, figure: str, event: str, settings: str) -> list[str]:
    one = msgspec.json.decode((RESULTS / f"{scenario}.json").read_bytes(), type=Measured)
    medians = [_median(one.rows[side], figure, f"{side} in {scenario}") for side in SIDES]
    settings = settings or f"the same timers, {one.timers['pacemaker']} ms"
    return [_with_version("Pacemaker", one), event, settings, *medians]


def _other_row(product: str, suffix: str, figure: str, event: str, settings: str) -> list[str]:
    name = product.lower()
    found = msgspec.json.decode((RESULTS / f"{name}.json").read_bytes(), type=dict[str, Series])
    sides = (f"paceline{suffix}", f"{name}{suffix}")
    medians = [_median(found[side].rows, figure, f"{side} in {name}") for side in sides]
    return [_with_version(product, found[sides[1]]), event, settings, *medians]


def _with_version(product: str, origin: Origin) -> str:
    versions = dict(each.split() for each in origin.software.split(", "))
    return f"{product} {versions[product.lower()]}"


def _median(rows: Sequence[Row], figure: str, what: str) -> str:
    values = [row[figure] for row in rows if figure in row]
    if not values:
        raise KeyError(what)
    median = statistics.median(values)
    return f"{median:.1f}" if median >= 0.1 else f"{median:.2f}"
