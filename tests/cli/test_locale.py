"""Letters that the locale lacks end no program."""

import subprocess
import sys
from pathlib import Path

import pytest
from tests.commands.command_line import EMPTY


@pytest.mark.parametrize("line", ["pcs -f cib.xml cluster cib", "cibadmin -Q"])
def test_they_are_printed_as_escapes(line: str, tmp_path: Path) -> None:
    (tmp_path / "cib.xml").write_bytes(EMPTY.replace("worker1", "büro").encode())
    program, *words = line.split()
    environment = {"PYTHONIOENCODING": "ascii", "CIB_file": "cib.xml"}
    command = [str(Path(sys.executable).with_name(program)), *words]
    assert rb"b\xfcro" in subprocess.check_output(command, cwd=tmp_path, env=environment)
