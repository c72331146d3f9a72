"""Generate RESULTS.md from the figures that the benchmarks store in bench/results."""

from collections import Counter
from pathlib import Path

import readme_table
from origin import CHECKOUT, FOLDER, IS_DRAFT, Origin, read_origins
from readme_table import NotMeasuredError

README = CHECKOUT / "README.md"
NEVER_MEASURED: tuple[str, ...] = ()
"""New benchmarks, whose sections may be empty. Remove a name when its results are recorded."""
INTRODUCTION = """\
# Benchmark results

This page is generated from `bench/results`, and `./dev bench all` [measures it again](README.md).
Each section ends with its own command, date and version. A dash means "not measured".

**Code and machine.** {setting}
All nodes of a cluster are [lab](../docs/guide/lab.md) nodes on one machine, so they share its
processors and have no real network between them. Expect other absolute times on real servers.

**Method.** The other products are Debian's packages, and run in turn with Paceline in the same run.
Memory is the proportional set size (PSS) where nodes are compared.
"""


def rewrite_report(folder: Path = FOLDER) -> None:
    """Write RESULTS.md into `folder`, and with the committed results also the README's table."""
    (folder / "RESULTS.md").write_text(report(folder), encoding="utf-8")
    if folder == FOLDER and not IS_DRAFT:
        try:
            README.write_text(readme_table.with_table(README.read_text("utf-8")), "utf-8")
        except NotMeasuredError as error:
            print(f"README.md is left as it is: {error}")


def find_problems() -> list[str]:
    """Return what lint objects to: a section without figures, or a page that is out of date."""
    measure, generate = "run './dev bench all'", "run './dev bench report'"
    problems = [
        f"bench/RESULTS.md: the section of '{name}' is empty; {measure}"
        for name, text in _sections(FOLDER).items()
        if "Measured with" not in text and name not in NEVER_MEASURED
    ]
    if report() != (FOLDER / "RESULTS.md").read_text(encoding="utf-8"):
        problems.append(f"bench/RESULTS.md does not match bench/results; {generate}")
    page = README.read_text(encoding="utf-8")
    try:
        if readme_table.with_table(page) != page:
            problems.append(f"README.md: its table does not match bench/results; {generate}")
    except NotMeasuredError as error:
        problems.append(f"{error}; {measure}")
    return problems


def report(folder: Path = FOLDER) -> str:
    """Return the page, with the failover figures of `folder`/results."""
    paths = {path.name: path for each in (FOLDER, folder) for path in each.glob("results/*.json")}
    origins = [origin for path in paths.values() for origin in read_origins(path)]
    return with_introduction("\n".join(filter(None, _sections(folder).values())), origins)


def _sections(folder: Path) -> dict[str, str]:
    # Imported late: a list of the benchmarks needs none of them.
    import addresses
    import agreement
    import batch
    import commits
    import false_alarms
    import file_sync
    import foresee
    import idle_commands
    import idle_services
    import keepalived
    import monitoring
    import patroni
    import remote_nodes
    import resolver
    import results
    import ring
    import scale
    import simulation
    import small_files
    import soak
    import web
    import web_service

    import cli
    import history
    import machines
    import scheduler

    parts = (
        keepalived, addresses, resolver, patroni, commits, false_alarms, machines, scale, ring,
        scheduler, remote_nodes, small_files, simulation, batch, foresee, cli, web, history,
        monitoring, idle_services, idle_commands, file_sync, soak, agreement,
    )  # fmt: skip
    failover = results.report(results.read_all(folder / "results"))
    first = {"web_service": web_service.section(), "failover": failover}
    return first | {part.__name__: part.section() for part in parts}


def with_introduction(sections: str, origins: list[Origin]) -> str:
    """Name the most common machine once, at the top. Any other stays in its section."""
    known = [each for each in origins if each.code]
    setting = "Each section names them."
    if known:
        counts = Counter(each.setting for each in known)
        usual = max(known, key=lambda each: (counts[each.setting], each.date, each.setting))
        sections = sections.replace(usual.setting, f", Paceline {usual.code}")
        setting = (
            f"Paceline {usual.code} (the version, and a digest of the product's source)\n"
            f"on {usual.machine}, with {usual.software}."
        )
        if any(each.setting != usual.setting for each in origins):
            setting += "\n**Some figures are from other code or another machine**, named in bold."
    return f"{INTRODUCTION.format(setting=setting)}\n{sections}"
