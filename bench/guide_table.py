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
        "until the node is fenced; about 8 s without fencing",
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
            (set_up, web["power_cut"], _WAITS, hang, _LIKE_KERNEL, server_hangs, web["move"])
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
        "monitor + 10 s + start",
        database["switchover"],
    )


def _with_witness() -> list[tuple[str, ...]]:
    """These waits are not measured. docs/reference/timers.md derives them."""
    return [
        (
            set_up,
            *[f"{wait} + start"] * 3,
            _LIKE_KERNEL,
            "as in the fenced rows",
            "as in the fenced rows",
        )
        for set_up, wait in (
            ("[witness and watchdogs](witness.md), bare metal", "17 s"),
            ("witness and watchdogs, virtual machines", "30 s"),
        )
    ]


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
