"""The command line's half of the conformance run: the kit's own oracle against this checkout.

The oracle starts one process per command. So that a run takes seconds, each of them only hands its
words to a server here that forks a warm interpreter, which runs them in place as `pcs` would.
"""

import contextlib
import io
import json
import os
import signal
import socket
import stat
import subprocess
import sys
import tempfile
import time
import traceback
from datetime import UTC, datetime
from importlib import import_module
from pathlib import Path

CLIENT = """#!{python} -SE
import _socket, json, os, sys
link = _socket.socket(1, 1)
link.connect({address!r})
words = {{"words": sys.argv[1:], "cwd": os.getcwd(), "environment": dict(os.environ)}}
link.sendall(json.dumps(words).encode() + b"\\n")
answer = b""
while chunk := link.recv(1 << 16):
    answer += chunk
status, out, err = json.loads(answer)
sys.stdout.write(out)
sys.stderr.write(err)
sys.exit(status)
"""
BACKLOG = 64
KIT_DATE = datetime(2026, 11, 1, tzinfo=UTC)
"""The commands run on this day. The kit's answers say which of its rules had expired in 2026."""
COMPARED = {
    "0.11": {
        "exit status and state": ("rc", "state"),
        "stdout": ("stdout",),
        "stderr": ("stderr",),
    },
    "0.9": {"exit status": ("rc",)},
}
"""By dialect of pcs: what is compared, and in which fields. Each command runs once."""


def run(kit: Path, failures: int) -> dict[str, dict[str, bool]]:
    """Print the commands that do not agree; return each one's verdict, by what was compared.

    Where the kit is missing nothing is returned.
    """
    if not (kit / "diff_cli.py").exists():
        print("The command line's conformance kit is not here; nothing to compare.")
        return {}
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch)
        subprocess.run([sys.executable, str(kit / "agents" / "make_root.py"), scratch], check=True)
        server = _start_server(folder)
        try:
            return _compare(kit, folder, failures)
        finally:
            os.kill(server, signal.SIGTERM)
            os.waitpid(server, 0)


def _compare(kit: Path, folder: Path, failures: int) -> dict[str, dict[str, bool]]:
    verdicts: dict[str, dict[str, bool]] = {}
    scenarios = sorted(str(path) for path in (kit / "scenarios").glob("*.scn"))
    # The kit's agents, so that the figures are the same whatever this machine has installed.
    environment = {
        **os.environ,
        "PATH": f"{os.environ['PATH']}:{folder / 'sbin'}",
        "PACELINE_CACHE_DIR": str(folder / "cache"),
        "OCF_ROOT": str(folder / "ocf"),
    }
    results = folder / "results.jsonl"
    for dialect, compared in COMPARED.items():
        required = ",".join(field for fields in compared.values() for field in fields)
        command = [
            sys.executable, str(kit / "diff_cli.py"), "check", "--candidate", str(folder / "pcs"),
            "--require", required, "--dialect", dialect, "--min", "0", "--quiet",
            "--json", str(results), *scenarios,
        ]  # fmt: skip
        subprocess.run(command, env=environment, stdout=subprocess.DEVNULL, check=True)
        steps = {
            f"{step['scenario']} #{step['n']}": step
            for step in map(json.loads, results.read_text().splitlines())
        }
        for title, fields in compared.items():
            agrees = verdicts[f"pcs: {title} ({dialect})"] = {
                name: all(step["result"][field] != "differs" for field in fields)
                for name, step in steps.items()
            }
            print(f"{f'{title} ({dialect})':32s} {sum(agrees.values())}/{len(agrees)}")
            for name in [name for name in agrees if not agrees[name]][:failures]:
                print(f"    {name}: {steps[name]['cmd']}")
    return verdicts


def _start_server(folder: Path) -> int:
    """Fork the server, write the client beside its socket, and return the server's pid."""
    address = str(folder / "socket")
    client = folder / "pcs"
    client.write_text(CLIENT.format(python=sys.executable, address=address))
    client.chmod(client.stat().st_mode | stat.S_IXUSR)
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(address)
    listener.listen(BACKLOG)
    pid = os.fork()
    if pid == 0:
        _serve(listener)
    listener.close()
    return pid


def _serve(listener: socket.socket) -> None:
    """Answer for ever: each request in a process of its own."""
    from paceline.commands.dispatch.table import all_commands

    import_module("paceline.cli.local")
    all_commands()
    offset_ns = int(KIT_DATE.timestamp()) * 10**9 - time.monotonic_ns()
    time.time_ns = lambda: time.monotonic_ns() + offset_ns
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    while True:
        link, _address = listener.accept()
        if os.fork() == 0:
            _answer(link)
            os._exit(0)
        link.close()


def _answer(link: socket.socket) -> None:
    from paceline.cli.local import run_locally

    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    asked = json.loads(link.makefile().readline())
    os.chdir(asked["cwd"])
    os.environ.clear()
    os.environ.update(asked["environment"])
    out, err = io.StringIO(), io.StringIO()
    with contextlib.redirect_stdout(out), contextlib.redirect_stderr(err):
        try:
            status = run_locally("pcs", asked["words"])
        except Exception:
            traceback.print_exc()
            status = 99
    link.sendall(json.dumps([status, out.getvalue(), err.getvalue()]).encode())
