"""The benchmarks' report, the origin of its figures, and `./dev bench all`."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

BENCH = Path(__file__).resolve().parents[2] / "bench"
# `all` with three parts whose benchmark records its figure, and then fails if a file says so.
ALL_WITH_SMALL_PARTS = """
import sys, pathlib, everything as e
e.RESULTS, e.LOGS = (pathlib.Path(sys.argv[1], n) for n in ("results", "logs"))
e.PARTS = (e._part("a", 1), e._part("b", 1), e._part("c", 1, is_long=True))
e.peer.install = lambda packages: None
e.RUNNER = (sys.executable, "-c", '''
import sys, pathlib, msgspec, origin
folder, name = pathlib.Path(sys.argv[1]), sys.argv[2]
if name != "report":
    print(name, end="", file=(folder / "ran").open("a"), flush=True)
    (origin.RESULTS / f"{name}.json").write_bytes(msgspec.json.encode([origin.origin_now(name)]))
    sys.exit((folder / f"break-{name}").exists())
''', sys.argv[1])
print("status", e.main(sys.argv[2:]))
"""


def run_in_bench(code: str, *arguments: str) -> str:
    # A process of its own: the benchmarks' modules have names that others have too.
    words = [sys.executable, "-c", code, *arguments]
    made = subprocess.run(words, cwd=BENCH, capture_output=True, text=True, check=False)
    assert made.returncode == 0, made.stderr
    return made.stdout


def run_all(folder: Path, *arguments: str) -> tuple[str, int]:
    """Return the names of the parts that ran, and the exit status."""
    (folder / "results").mkdir(exist_ok=True)
    (folder / "ran").write_text("")
    status = int(run_in_bench(ALL_WITH_SMALL_PARTS, str(folder), *arguments).split()[-1])
    return (folder / "ran").read_text(), status


def test_report_is_made_of_the_results_that_are_kept() -> None:
    made = run_in_bench("import whole_report; print(whole_report.report(), end='')")
    assert made == (BENCH / "RESULTS.md").read_text(encoding="utf-8")


def test_every_file_of_results_is_measured_again_by_a_part() -> None:
    code = "import everything as e; print(*(x.name for part in e.PARTS for x in part.paths))"
    assert {path.name for path in (BENCH / "results").iterdir()} <= {*run_in_bench(code).split()}


def test_report_names_the_version_in_each_section_and_the_usual_machine_once() -> None:
    page = run_in_bench(
        "from whole_report import Origin, with_introduction\n"
        "all = [Origin(command=x, code=x[:3], machine='m') for x in ('old', 'new1', 'new2')]\n"
        "print(with_introduction('\\n'.join(each.sentence for each in all), all))"
    )
    assert all("Paceline new" in line for line in page.splitlines()[-2:])
    assert not any(" on m" in line for line in page.splitlines()[-2:])
    assert "Some figures are from other code" in page
    assert "**Paceline old on m**" in page.splitlines()[-3]


def test_digest_changes_with_the_product_and_with_nothing_else(tmp_path: Path) -> None:
    def digest_after_writing(name: str) -> str:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(name)
        code = "import origin, pathlib, sys; print(origin.code_now(pathlib.Path(sys.argv[1])))"
        return run_in_bench(code, str(tmp_path))

    first = digest_after_writing("package-requirements.txt")
    for name in ("docs/a.md", *(f"src/paceline/{x}/a.py" for x in ("lab", "sim", "__pycache__"))):
        assert digest_after_writing(name) == first
    assert digest_after_writing("src/paceline/daemon/main.py") != first


@pytest.mark.long
def test_all_goes_on_after_a_failure_and_then_repeats_only_that_part(tmp_path: Path) -> None:
    (tmp_path / "break-a").touch()
    assert run_all(tmp_path) == ("abc", 1)
    (tmp_path / "break-a").unlink()
    assert run_all(tmp_path) == ("a", 0)
    assert run_all(tmp_path) == ("", 0)
    assert run_all(tmp_path, "--again", "--skip", "long") == ("ab", 0)


@pytest.mark.long
def test_all_repeats_a_part_whose_results_are_of_other_code(tmp_path: Path) -> None:
    run_all(tmp_path)
    path = tmp_path / "results/b.json"
    path.write_text(path.read_text().replace('"code":"', '"code":"other'))
    assert run_all(tmp_path) == ("b", 0)


@pytest.mark.long
def test_trial_leaves_the_results_as_they_were_and_counts_as_nothing_done(tmp_path: Path) -> None:
    run_all(tmp_path, "a")
    kept = tmp_path / "results/a.json"
    kept.write_text(before := f" {kept.read_text()}")
    assert run_all(tmp_path, "--trial") == ("abc", 0)
    assert {path: path.read_text() for path in kept.parent.iterdir()} == {kept: before}
    assert run_all(tmp_path) == ("bc", 0)


@pytest.mark.long
def test_part_that_fails_keeps_its_old_results(tmp_path: Path) -> None:
    run_all(tmp_path)
    paths = sorted((tmp_path / "results").iterdir())
    for path in paths:
        path.write_text("[]")
    (tmp_path / "break-a").touch()
    assert run_all(tmp_path, "--again") == ("abc", 1)
    assert [path.read_text() == "[]" for path in paths] == [True, False, False]


@pytest.mark.long
@pytest.mark.parametrize(
    ("spoil", "problem"),
    [
        ("rm crash* stop* move* kill.json coldstart.json", "the section of 'failover' is empty"),
        ("rm ring.json", "the section of 'ring' is empty"),
        ("rm web_service.json", "the README's table needs a missing result"),
        ('sed -i \'s/"code": "/&1/\' web_service.json', "README.md: its table does not"),
        ("sed -i 's/\"plug\": /&1/' web_service.json", "README.md: its table does not match"),
    ],
)
def test_lint_names_missing_and_stale_figures(tmp_path, monkeypatch, spoil, problem) -> None:
    shutil.copytree(BENCH / "results", tmp_path / "results")
    subprocess.run(["sh", "-c", spoil], cwd=tmp_path / "results", check=True)
    monkeypatch.setenv("PACELINE_BENCH_DRAFT", str(tmp_path))
    code = "import whole_report as w; w.rewrite_report(); print(*w.find_problems())"
    assert problem in run_in_bench(code)
