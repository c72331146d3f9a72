"""RESULTS.md, made anew of all that was ever measured: each benchmark keeps its own figures."""

from pathlib import Path

HERE = Path(__file__).resolve().parent


def rewrite_report(folder: Path = HERE) -> None:
    """Write RESULTS.md into `folder`."""
    (folder / "RESULTS.md").write_text(report(folder), encoding="utf-8")


def report(folder: Path = HERE) -> str:
    """Return the text: of the fail-overs in `folder`/results, and everybody's sections."""
    # Imported late: a list of the benchmarks needs none of them.
    import agreement
    import false_alarms
    import foresee
    import remote_nodes
    import results
    import ring
    import scale
    import simulation
    import small_files

    import cli
    import machines
    import scheduler

    sections = (
        results.report(results.read_all(folder / "results")),
        *(
            part.section()
            for part in (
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
                agreement,
            )
        ),
    )
    return "\n".join(section for section in sections if section)
