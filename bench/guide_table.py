"""Generate the guide's table of failover times from bench/results. Measured figures are bold."""

import re
import statistics

import msgspec
from alternatives import Series
from origin import RESULTS
from readme_table import NotMeasuredError

HEAD = (
    "| set-up | power cut | its BMC loses power too | the kernel hangs "
    "| programs hang, but the kernel answers | only the server hangs | planned move |\n"
    "|---|---|---|---|---|---|---|\n"
)
_WAITS = "until you confirm"
_LIKE_KERNEL = "as if the kernel hung"
_DATABASE_HANGS = "monitor + 10 s + start"


def with_table(page: str) -> str:
    """Return the guide's page with its table up to date. Raises NotMeasuredError."""
    try:
        rows = (_stateless(), *_fenced(), _postgresql(), *_with_witness())
    except (FileNotFoundError, KeyError) as error:
        raise NotMeasuredError(f"the guide's table needs a missing result: {error}") from error
    before, rest = page.split(HEAD)
    table = "".join(f"| {' | '.join(row)} |\n" for row in rows)
    return before + HEAD + table + re.sub(r"\A(\|.*\n)*", "", rest)


def _stateless() -> tuple[str, ...]:
    web = _figures("web_service", "stateless")
    return (
        "[stateless](services.md#a-stateless-address)",
        web["power_cut"],
        web["plug"],
        web["hang_first"],
        f"{web['freeze']} with fencing; about 8 s without",
        _figures("resolver", "paceline")["hang"],
        web["move"],
    )


def _fenced() -> list[tuple[str, ...]]:
    rows = []
    for set_up, contender, server_hangs in (
        ("[fenced](fencing.md), `--warm`, bare metal", "bare-metal", "check + 3 s"),
        ("fenced, `--warm`, virtual machines", "virtual", "check + 3 s"),
        ("fenced, cold standby, virtual machines", "cold", "30 s + start"),
    ):
        web = _figures("web_service", contender)
        hang = f"{web['hang_second']} or {web['hang_first']}"
        rows.append(
            (set_up, web["power_cut"], _WAITS, hang, web["freeze"], server_hangs, web["move"])
        )
    return rows


def _postgresql() -> tuple[str, ...]:
    database = _figures("patroni", "paceline")
    return (
        "fenced, [PostgreSQL](postgresql.md) on three nodes",
        database["power_cut"],
        _WAITS,
        "not measured",
        _LIKE_KERNEL,
        _DATABASE_HANGS,
        database["switchover"],
    )


def _with_witness() -> list[tuple[str, ...]]:
    """Without a BMC, a power cut is the same as a pulled plug."""
    rows = []
    for set_up, contender in (
        ("[witness](witness.md), PostgreSQL, bare metal", "paceline-witness"),
        ("witness and BMCs, PostgreSQL, bare metal", "paceline-witness-bmcs"),
        ("witness, PostgreSQL, virtual machines", "paceline-witness-virtual"),
    ):
        database = _figures("patroni", contender)
        power_cut = database.get("power_cut", database["plug"])
        hangs = ("about as long as a power cut", _LIKE_KERNEL, _DATABASE_HANGS)
        rows.append((set_up, power_cut, database["plug"], *hangs, database["switchover"]))
    return rows


def _figures(benchmark: str, contender: str) -> dict[str, str]:
    """Return the median of each figure of one contender, as the table shows it."""
    found = msgspec.json.decode(
        (RESULTS / f"{benchmark}.json").read_bytes(), type=dict[str, Series]
    )
    rows = found[contender].rows
    return {
        name: f"**{statistics.median(row[name] for row in rows if name in row):.1f} s**"
        for name in {name for row in rows for name in row}
    }
