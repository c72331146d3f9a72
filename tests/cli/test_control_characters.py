"""Control characters in the configuration steer no terminal, and programs read exact values."""

import json
import os
import pty
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from lxml import etree
from tests.commands.command_line import CommandLine
from tests.commands.status_cib import CIB

from paceline.display.metrics.families import gauge, metric_lines

PROGRAMS = Path(sys.executable).parent
TEXT = "harmless\r  Meta: forged\x9b8m\x7f\u2028\u202e"
SHOWN = r"harmless\x0d  Meta: forged\x9b8m\x7f\u2028\u202e"
EXACT = (
    "crm_attribute -N web1 -n note -G -q",
    "crm_resource -r Address --meta -g note",
    "pcs -f cib.xml resource config Address --output-format=cmd",
)


@pytest.fixture(scope="module")
def pcs() -> CommandLine:
    pcs, text = CommandLine(CIB.decode()), shlex.quote(TEXT)
    pcs.ok(f"cib element description Address {text}")
    pcs.ok(f"resource meta Address note={text}")
    pcs.ok(f"node attribute web1 note={text}")
    pcs.ok(f"resource defaults update note={text}")
    pcs.ok(f"alert create path=/bin/true description={text}")
    return pcs


def run(pcs: CommandLine, folder: Path, line: str, stdout: int = subprocess.PIPE) -> str:
    (folder / "cib.xml").write_bytes(pcs.cib.document)
    program, *arguments = line.split()
    environment = {**os.environ, "CIB_file": "cib.xml", "LC_ALL": "C.UTF-8"}
    done = subprocess.run(
        [PROGRAMS / program, *arguments], cwd=folder, env=environment, stdout=stdout, check=True
    )
    return (done.stdout or b"").decode()


@pytest.mark.parametrize(
    "line", ["resource config Address", "node attribute", "resource defaults", "alert"]
)
def test_listing_shows_them_escaped(pcs: CommandLine, line: str) -> None:
    shown = pcs.ok(line)
    assert SHOWN in shown
    assert shown.replace("\n", "").isprintable()


def test_error_shows_them_escaped(pcs: CommandLine) -> None:
    status, _, error = pcs(f"resource disable {shlex.quote(TEXT)}")
    assert status == 1
    assert SHOWN in error


def test_listing_of_a_tool_shows_them_escaped(pcs: CommandLine, tmp_path: Path) -> None:
    assert f"value={SHOWN}\n" in run(pcs, tmp_path, "crm_attribute -N web1 -n note -G")


def test_xml_and_json_are_both_safe_and_exact(pcs: CommandLine, tmp_path: Path) -> None:
    for xml in (pcs.ok("cluster cib"), run(pcs, tmp_path, "cibadmin -Q")):
        assert xml.replace("\n", "").isprintable()
        assert etree.fromstring(xml).xpath("//primitive/@description") == [TEXT]
    text = pcs.ok("resource config Address --json")
    assert text.strip().isprintable()
    assert json.loads(text)["primitives"][0]["description"] == TEXT


@pytest.mark.parametrize("line", EXACT)
def test_value_or_script_is_exact_in_a_pipe(pcs: CommandLine, tmp_path: Path, line: str) -> None:
    assert TEXT in run(pcs, tmp_path, line)


@pytest.mark.parametrize("line", EXACT)
def test_value_or_script_is_escaped_on_a_terminal(
    pcs: CommandLine, tmp_path: Path, line: str
) -> None:
    screen, terminal = pty.openpty()
    try:
        run(pcs, tmp_path, line, stdout=terminal)
        shown = os.read(screen, 65536).decode()
    finally:
        os.close(screen)
        os.close(terminal)
    assert SHOWN in shown
    assert "\x9b" not in shown


def test_label_of_a_metric_has_none() -> None:
    *_, line = metric_lines([gauge("m", "Help.", [({"value": "a\r\x9b\n"}, 1)])])
    assert line == r'm{value="a\\x0d\\x9b\n"} 1'
