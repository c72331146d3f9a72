"""The options and packages of benchmarks that compare with Pacemaker, and its pcsd."""

import argparse
import subprocess
from pathlib import Path

from usage import PCSD_PROGRAMS

from paceline.lab import Member
from paceline.lab.pacemaker import START_SECONDS_MAX

_INSTALLER = Path(__file__).resolve().parents[1] / "tools" / "install-packages.sh"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the options of a benchmark that compares with Pacemaker."""
    parser.add_argument("--without-peer", action="store_true", help="measure only Paceline")


def install(packages: str = "--pacemaker") -> None:
    """Install these lists of tools/install-packages.sh and the lab's needs, or exit."""
    if subprocess.run(["sh", str(_INSTALLER), *packages.split()], check=False).returncode:
        raise SystemExit("Error: the benchmark's packages could not be installed")


def start_pcsd(node: Member) -> None:
    """Start both services of pcsd, as systemd would."""
    node.shell("mkdir -p /var/log/pcsd /var/lib/pcsd").check()
    for program in PCSD_PROGRAMS:
        line = f"setsid -f {program} </dev/null >>/var/log/lab/pcsd.log 2>&1"
        node.shell(f"set -a; . /etc/default/pcsd; {line}").check()
    wait = "until [ -S /run/pcsd-ruby.socket ] && ss -Hltn sport 2224 | grep -q .; do sleep 1; done"
    node.shell(wait, timeout_s=START_SECONDS_MAX).check()
