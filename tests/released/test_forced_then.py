"""What an earlier release accepted, also with --force, still opens, applies and can be edited."""

import shlex
from pathlib import Path

import pytest
from old_release import EMPTY, TODAY, Line, Release, old_release

from paceline.cib.diff.compare import things_of
from paceline.cib.tree import parse_cib

BOTH = (
    "property set stonith-enabled=false",
    "resource create A ocf:pacemaker:Dummy",
    "resource create B ocf:pacemaker:Dummy",
    "resource clone B globally-unique=false",
    "constraint colocation add A with B-clone",
    "constraint colocation add A with B-clone --force",
    "constraint order A then B --force",
    "alert create id=tell path=/usr/bin/true",
    "alert recipient add tell value=x",
    "alert recipient add tell value=x --force",
)
FIRST_ONLY = (
    "resource create app lsb:/srv/app.sh --force",
    "resource create up ocf:heartbeat:../pacemaker/Dummy --force",
    "resource create provider ocf:../other:Dummy --force",
    "resource create unit systemd:a/b --force",
    "stonith create power sub/fence_x --force",
    "resource create unique lsb:x clone globally-unique=true --force",
)
EXPORTS = ("cluster export old.sh", "cluster export old.yaml")
SECTIONS = ("resources", "alerts")


def run_all(release: Release, folder: Path, file: str, *lines: str) -> None:
    typed = [Line(program="pcs", words=("-f", file, *shlex.split(line))) for line in lines]
    for line, said in zip(lines, release.type_lines(typed, folder), strict=True):
        assert said.status == 0, f"{line}\n{said.err}"


@pytest.mark.parametrize(
    ("commit", "lines"),
    [("a33746a", BOTH + FIRST_ONLY), pytest.param("57e2e32d", BOTH, marks=pytest.mark.long)],
)
def test_configuration_and_exports_are_accepted_whole(
    tmp_path: Path, commit: str, lines: tuple[str, ...]
) -> None:
    for name in ("old.xml", "pushed.xml", "sh.xml", "yaml.xml"):
        (tmp_path / name).write_text(EMPTY)
    run_all(old_release(commit), tmp_path, "old.xml", *lines, *EXPORTS)
    then = parse_cib((tmp_path / "old.xml").read_bytes())
    for file, line in (
        ("pushed.xml", "cluster cib-push old.xml --config"),
        ("sh.xml", "cluster apply old.sh"),
        ("yaml.xml", "cluster apply old.yaml"),
    ):
        run_all(
            TODAY, tmp_path, file, line, "cluster verify", "resource disable A", "resource enable A"
        )
        now = parse_cib((tmp_path / file).read_bytes())
        assert things_of(now, SECTIONS).keys() == things_of(then, SECTIONS).keys(), line
        assert len(now.findall("configuration/constraints/*")) == 3, line
