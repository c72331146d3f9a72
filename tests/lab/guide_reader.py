"""Types the guide's shell blocks where their markers say (`tests/guide_pages.py`)."""

import os
import subprocess
import sys
from collections.abc import Callable, Iterable
from pathlib import Path

from real_things import status
from tests.guide_pages import Block
from tests.harness.waiting import WAIT_SECONDS_MAX

from paceline.lab.cluster import PASSWORD
from paceline.lab.lab import Lab
from paceline.lab.machines import controller

COPY = "/root/copy-of-cib.xml"
TRACE = "set -eo pipefail; trap 'echo \"failed: $BASH_COMMAND\" >&2' ERR\n"
# What a reader answers at the prompts. Nor does one type `doctor` before a new link is up.
ON_NODE = f"""cd /root
passwd() {{ echo "$1:{PASSWORD}" | chpasswd; }}
answer() {{
    case "$2 $3" in
    "host auth") command "$@" -u hacluster -p {PASSWORD} ;;
    "cluster node") if [ "$4" = replace ]; then echo {PASSWORD} >/root/password
      command "$@" --password-file /root/password; else command "$@"; fi ;;
    "init "*) echo {PASSWORD} >/root/password; echo {controller.PASSWORD} >/root/bmc
        command "$@" --password-file /root/password --fencing ipmi --test-fencing \\
            --fence-address worker1=172.16.1.131,worker2=172.16.1.132 \\
            --fence-user {controller.USER} --fence-password-file /root/bmc ;;
    "stonith confirm" | "stonith test" | "quorum unblock" | "cluster destroy" | "release "* | \\
    "service sync") command "$@" --yes ;;
    "doctor "*)
        while [[ $(corosync-cfgtool -s 2>&1 || true) == *disconnected* ]]; do sleep 0.5; done
        command "$@" ;;
    *) command "$@" ;;
    esac
}}
pcs() {{ answer pcs "$@"; }}
paceline() {{ answer paceline "$@"; }}
"""
ON_FILE = f"""cd /root
[ -e {COPY} ] || pcs cluster cib {COPY}
pcs() {{ command pcs -f {COPY} "$@"; }}
paceline() {{ command paceline -f {COPY} "$@"; }}
"""
# Labs run side by side, so this one cannot have the default name.
ON_HOST = """paceline() {
    case $1 in
    lab | learn) command paceline "$1" "$2" --name "$LAB" "${@:3}" ;;
    *) command paceline "$@" ;;
    esac
}
"""


class Reader:
    """Follows the guide on the nodes of `lab`, and in `folder` on this machine."""

    def __init__(self, folder: Path, lab: Lab | None = None) -> None:
        self._folder = folder
        self._lab = lab
        self.own_lab = Lab(f"reader-{os.getpid()}")
        """The lab that blocks on this machine create; the test takes it down."""

    def follow(self, blocks: Iterable[Block], instead: Callable[[], object] = lambda: None) -> str:
        """Run the blocks, and `instead` for each that is not run; return all that they printed."""
        printed = ""
        for block in blocks:
            if not block.places:
                instead()
            for place in block.places:
                code, output = self._run(place, block.text)
                assert code == block.exit_status, (
                    f"line {block.line} ('{block.heading}') on {place}: exit status {code}\n"
                    f"{output}\n{status(self._lab) if self._lab else ''}"
                )
                printed += output
                print(output)  # pytest shows it if the test fails later, or with -s.
        return printed

    def _run(self, place: str, script: str) -> tuple[int, str]:
        if place == "host":
            path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
            ended = subprocess.run(
                ["bash", "-c", TRACE + ON_HOST + script],
                env={**os.environ, "PATH": path, "LAB": self.own_lab.spec.name},
                cwd=self._folder, input="", capture_output=True, text=True, check=False,
            )  # fmt: skip
            return ended.returncode, ended.stdout + ended.stderr
        assert self._lab is not None, f"a block for {place} needs a lab"
        node, functions = ("worker1", ON_FILE) if place == "file" else (place, ON_NODE)
        done = self._lab.node(node).shell(
            TRACE + functions + script, timeout_s=2 * WAIT_SECONDS_MAX
        )
        return done.code, done.out + done.err
