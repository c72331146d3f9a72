"""RESULTS.md, made anew of all that was ever measured: each benchmark keeps its own figures."""

from pathlib import Path

HERE = Path(__file__).resolve().parent
INTRODUCTION = """\
# Benchmark results

This page is generated from `bench/results`. Each section ends with the command that measures it
again, the date, and the number of processor cores. A dash means "not measured".

**Hardware.** Each benchmark ran on a single Linux machine; its processor model was not recorded.
All nodes of a cluster are [lab](../docs/guide/lab.md) nodes on that machine, so they share its
processors and have no real network between them. Expect other absolute times on real servers.

**Method.** Comparisons are with Pacemaker 2.1.5 and pcs 0.11.5. Unless a section lists separate
commands for the two, they ran alternately in the same run. Memory is the proportional set size
(PSS) where nodes are compared. Memory figures dated before 2026-12-25 do not include the
[history process](#cost-of-the-history-and-of-monitoring), which did not exist then.
Pacemaker's memory figures dated before 2026-12-27 include Corosync.
"""


def rewrite_report(folder: Path = HERE) -> None:
    """Write RESULTS.md into `folder`."""
    (folder / "RESULTS.md").write_text(report(folder), encoding="utf-8")


def report(folder: Path = HERE) -> str:
    """Return the text: of the fail-overs in `folder`/results, and everybody's sections."""
    # Imported late: a list of the benchmarks needs none of them.
    import agreement
    import false_alarms
    import foresee
    import keepalived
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
    import machines
    import scheduler

    sections = (
        INTRODUCTION,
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
                soak,
                agreement,
            )
        ),
        # Figures that their commands only print; this file is updated by hand.
        (HERE / "results/other.md").read_text(encoding="utf-8"),
    )
    return "\n".join(section for section in sections if section)
