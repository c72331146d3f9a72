"""Generate RESULTS.md from the figures that the benchmarks store in bench/results."""

from collections import Counter
from pathlib import Path

from origin import Origin, read_origins

HERE = Path(__file__).resolve().parent
INTRODUCTION = """\
# Benchmark results

This page is generated from `bench/results`, and `./dev bench all` [measures it again](README.md).
Each section ends with its own command and date. A dash means "not measured".

**Code and machine.** {setting}
All nodes of a cluster are [lab](../docs/guide/lab.md) nodes on one machine, so they share its
processors and have no real network between them. Expect other absolute times on real servers.

**Method.** The other products are Debian's packages, and run in turn with Paceline in the same run.
Memory is the proportional set size (PSS) where nodes are compared.
"""


def rewrite_report(folder: Path = HERE) -> None:
    """Write RESULTS.md into `folder`."""
    (folder / "RESULTS.md").write_text(report(folder), encoding="utf-8")


def report(folder: Path = HERE) -> str:
    """Return the page, with the failover figures of `folder`/results."""
    # Imported late: a list of the benchmarks needs none of them.
    import agreement
    import false_alarms
    import foresee
    import keepalived
    import monitoring
    import patroni
    import remote_nodes
    import results
    import ring
    import scale
    import simulation
    import small_files
    import soak
    import web

    import cli
    import history
    import machines
    import scheduler

    sections = (
        results.report(results.read_all(folder / "results")),
        *(
            part.section()
            for part in (
                keepalived,
                patroni,
                false_alarms,
                machines,
                scale,
                ring,
                scheduler,
                remote_nodes,
                small_files,
                simulation,
                foresee,
                cli,
                web,
                history,
                monitoring,
                soak,
                agreement,
            )
        ),
    )
    paths = {path.name: path for each in (HERE, folder) for path in each.glob("results/*.json")}
    origins = [origin for path in paths.values() for origin in read_origins(path)]
    return with_introduction("\n".join(filter(None, sections)), origins)


def with_introduction(sections: str, origins: list[Origin]) -> str:
    """Name the most common code and machine once, at the top. Any other stays in its section."""
    known = [each for each in origins if each.code]
    setting = "Each section names them."
    if known:
        counts = Counter(each.setting for each in known)
        usual = max(known, key=lambda each: (counts[each.setting], each.date, each.setting))
        sections = sections.replace(usual.setting, "")
        setting = (
            f"Paceline {usual.code} (the version, and a digest of the product's source)\n"
            f"on {usual.machine}, with {usual.software}."
        )
        if any(each.setting != usual.setting for each in origins):
            setting += "\n**Some figures are from other code or another machine**, named in bold."
    return f"{INTRODUCTION.format(setting=setting)}\n{sections}"
