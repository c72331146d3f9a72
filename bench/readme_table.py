"""Generate the README's table of downtimes from bench/results. Each row can be read alone."""

import re
import statistics
from collections.abc import Sequence

import msgspec
from alternatives import Series
from origin import RESULTS, Origin
from results import SIDES, Measured
from scenarios import Row

HEAD = "| what fails | Paceline | compared with | measured on |\n|---|---|---|---|\n"


class NotMeasuredError(Exception):
    """The README shows a figure that the results lack."""


def with_table(readme: str) -> str:
    """Return the README with its table up to date. Raises NotMeasuredError."""
    try:
        rows = _rows()
    except (FileNotFoundError, KeyError) as error:
        raise NotMeasuredError(f"the README's table needs a missing result: {error}") from error
    before, rest = readme.split(HEAD)
    return before + HEAD + "".join(rows) + re.sub(r"\A(\|.*\n)*", "", rest)


def _rows() -> list[str]:
    web, address, database = map(_series, ("web_service", "keepalived", "patroni"))
    fenced = msgspec.json.decode((RESULTS / "crash-fenced-tuned.json").read_bytes(), type=Measured)
    ours, pacemaker = (_median(fenced.rows[side], "worker2") for side in SIDES)
    return [
        _row(
            "A web server's node and its BMC lose power",
            f"{_median(web['stateless'].rows, 'plug')} with the three commands above",
            f"{_peer('keepalived', web['keepalived'], 'plug')} with its defaults",
            web["stateless"],
        ),
        _row(
            "A web server's node hangs, and must be fenced first",
            f"{_median(web['virtual'].rows, 'hang_first')} with `--warm` in place of"
            " `--stateless`, on the node that takes longer to fence",
            f"{_peer('keepalived', web['keepalived'], 'hang_first')} with its defaults,"
            " and no fencing",
            web["virtual"],
        ),
        _row(
            "The node with a virtual IP loses power",
            f"{_median(address['paceline-tuned'].rows, 'power_cut')} with fencing,"
            " after `paceline tune`",
            f"{_peer('keepalived', address['keepalived-tuned'], 'power_cut')} with its fastest"
            " settings",
            address["paceline-tuned"],
        ),
        _row(
            "A node with Apache hangs, and is fenced",
            f"{ours} after `paceline tune`",
            f"{pacemaker} for {_with_version('Pacemaker', fenced)} with the same timers",
            fenced,
        ),
        _row(
            "A PostgreSQL primary loses power",
            f"{_median(database['paceline'].rows, 'power_cut')} with its defaults",
            f"{_peer('Patroni', database['patroni'], 'power_cut')} with its defaults,"
            " and no fencing",
            database["paceline"],
        ),
    ]


def _series(name: str) -> dict[str, Series]:
    return msgspec.json.decode((RESULTS / f"{name}.json").read_bytes(), type=dict[str, Series])


def _row(event: str, ours: str, theirs: str, origin: Origin) -> str:
    return f"| {event} | {ours} | {theirs} | Paceline {origin.code.partition('+')[0]} |\n"


def _peer(product: str, series: Series, figure: str) -> str:
    return f"{_median(series.rows, figure)} for {_with_version(product, series)}"


def _with_version(product: str, origin: Origin) -> str:
    versions = dict(each.split() for each in origin.software.split(", "))
    return f"{product} {versions[product.lower()]}"


def _median(rows: Sequence[Row], figure: str) -> str:
    values = [row[figure] for row in rows if figure in row]
    if not values:
        raise KeyError(figure)
    median = statistics.median(values)
    return f"**{median:.{1 if median >= 0.1 else 2}f} s**"
