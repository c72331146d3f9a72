"""`paceline lab rehearse PACKAGE`: the README's three commands on two machines, then six faults.

The machines begin with nothing of Paceline, and with what a fresh Debian has: Corosync's example.
"""

import argparse
import shutil
import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from paceline.lab import layout
from paceline.lab.demo.scene import ACTIVE, CLIENT, NODES, PASSIVE, VIRTUAL_ADDRESS
from paceline.lab.demo.stage import Stage, StepFailedError
from paceline.lab.lab import Completed, Lab, LabError
from paceline.lab.machines import controller
from paceline.lab.ssh import allow_ssh
from paceline.model.corosync.corosync_conf import is_package_example

_PAGE = f"http://{VIRTUAL_ADDRESS}/"
_FETCH = f"curl -s -m 2 {_PAGE}"
FAULTS = {
    "crash": "Power loss",
    "plug": "Pulled plug",
    "panic": "Kernel panic",
    "hang": "Kernel hang",
    "cut": "Network cables unplugged",
    "reboot": "Reboot",
}
_PASSWORD_FILE = "/root/bmc-password"
_INIT_LINES_MAX = 120
_STEP_SECONDS = 600
_POLL_SECONDS = 1.5
_PROBE_INTERVAL_MS = 100
"""Asking more often would take much of a machine's one processor."""
_COROSYNC_CONF = Path("/etc/corosync/corosync.conf")


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the command's words."""
    parser.add_argument("package", type=Path, help="the .deb package to install on the machines")
    parser.add_argument(
        "--fault", action="append", choices=FAULTS, help="inject only this fault; may be repeated"
    )


def run(words: argparse.Namespace) -> int:
    """Carry out the command; return 0 only if every step held."""
    began = time.monotonic()
    try:
        stage = rehearse(words.name, words.package, faults=words.fault or tuple(FAULTS))
    except StepFailedError as failure:
        print(failure.report, file=sys.stderr)
        return 1
    stage.chapter("Summary")
    stage.table()
    stage.say(f"{stage.steps_done} steps passed in {time.monotonic() - began:.0f} s.")
    return 0


def rehearse(
    name: str, package: Path, *, rounds: int = 1, faults: Sequence[str] = tuple(FAULTS)
) -> Stage:
    """Play it in a lab of this name, the faults `rounds` times; return the stage with its figures.

    Raises StepFailedError, and LabError.
    """
    if not package.is_file():
        raise LabError(f"there is no package {package}; build one with './dev package'")
    print("Booting two machines, their BMCs and a client ...", flush=True)
    with Lab(name, machines=True, is_installed=False) as lab:

        def run_in_node(node: str, command: str, typed: str, _seconds: float) -> Completed:
            return lab.node(node).run(["bash", "-c", command], text=typed, timeout_s=_STEP_SECONDS)

        stage = Stage(run_in_node=run_in_node, poll_seconds=_POLL_SECONDS)
        _install(stage, lab, package)
        _make_cluster(stage, lab)
        _add_service(stage, lab)
        for fault in [*faults] * rounds:
            if fault == "reboot":
                _reboot(stage, lab)
            elif fault == "plug":
                _pull_plug(stage, lab)
            else:
                _lose(stage, lab, FAULTS[fault], getattr(lab, fault))
    return stage


def _install(stage: Stage, lab: Lab, package: Path) -> None:
    stage.chapter("Install")
    example = _COROSYNC_CONF.read_text() if _COROSYNC_CONF.is_file() else ""
    if is_package_example(example):
        for node in lab.nodes:
            node.write_text(str(_COROSYNC_CONF), example)
        lab.shell_everywhere("systemctl enable --now corosync")
        stage.say(
            "As on any new Debian system, Corosync runs with the example configuration of its"
            " package."
        )
    for name in NODES:
        shutil.copyfile(package, lab.paths.run(name) / "paceline.deb")
    install = f"apt-get install -qy {layout.NODE_RUN}/paceline.deb"
    with lab.node(PASSIVE).start(["bash", "-c", install]) as meanwhile:
        stage.shell(ACTIVE, install, shown_lines_max=9)
        meanwhile.communicate("", timeout_s=_STEP_SECONDS).check()
    stage.means(f"The same was done on {PASSIVE}.")


def _make_cluster(stage: Stage, lab: Lab) -> None:
    stage.chapter("Create the cluster, and test its fencing")
    allow_ssh(lab.node(ACTIVE), [lab.node(PASSIVE)])
    lab.node(ACTIVE).write_text(_PASSWORD_FILE, f"{controller.PASSWORD}\n", mode="0600")
    stage.say(
        f"""
        Root on {ACTIVE} has ssh access to {PASSIVE}, and the BMCs' password is in {_PASSWORD_FILE}.
        On a terminal, init would ask for what the options say here.
        """
    )
    bmcs = ",".join(f"{node}={layout.controller_of(node)}" for node in NODES)
    stage.shell(
        ACTIVE,
        f"paceline init {' '.join(NODES)} --fencing ipmi --fence-address {bmcs}"
        f" --fence-user {controller.USER} --fence-password-file {_PASSWORD_FILE} --test-fencing",
        expect=(f"{PASSIVE}: fencing works", f"https://{ACTIVE}:2224/"),
        shown_lines_max=_INIT_LINES_MAX,
    )


def _add_service(stage: Stage, lab: Lab) -> None:
    stage.chapter("A virtual IP and Apache")
    lab.shell_everywhere("hostname >/var/www/html/index.html")
    stage.say("Each machine's web page shows its host name.")
    stage.shell(ACTIVE, f"paceline service add web --address {VIRTUAL_ADDRESS}/24 --stateless")
    # A lab's power cut may follow sooner than the kernel writes the page.
    lab.shell_everywhere("sync")
    _wait_until_whole(stage, ACTIVE)


def _lose(stage: Stage, lab: Lab, what: str, fault: Callable[[str], object]) -> None:
    """Lose the machine that serves: the other takes the address over, and fences it."""
    stage.chapter(what)
    lost, other = _who_serves(stage)
    earlier = len(lab.ledger())
    lab.node(other).shell("pcs stonith history cleanup").check()
    with stage.fail_over(what, lambda: lab.client.probe(_PAGE, interval_ms=_PROBE_INTERVAL_MS)):
        stage.outside(f"paceline lab {fault.__name__} {lost}")
        fault(lost)
        stage.until(CLIENT, _FETCH, expect=(other,), seconds=_STEP_SECONDS)
    fenced = (f"was able to reboot node {lost}",)
    stage.until(other, "pcs stonith history", expect=fenced, seconds=_STEP_SECONDS, is_shown=False)
    # One that was off already is not switched before it gets its power back.
    switched = {name for name, power in lab.state.members if power in ("off", "booting")}
    switched |= {entry.plug for entry in lab.ledger()[earlier:] if entry.is_done}
    stage.hold("who was fenced", switched == {lost}, expected=lost, came=str(sorted(switched)))
    stage.means(f"{other} has fenced {lost}, which is rebooting.")
    lab.heal()
    _wait_until_whole(stage, other)


def _pull_plug(stage: Stage, lab: Lab) -> None:
    """The active machine loses power with its BMC. It cannot be fenced, and its address moves."""
    stage.chapter(FAULTS["plug"])
    lost, other = _who_serves(stage)
    unplugged = (layout.controller_of(lost), lost)
    with stage.fail_over(
        FAULTS["plug"], lambda: lab.client.probe(_PAGE, interval_ms=_PROBE_INTERVAL_MS)
    ):
        for name in unplugged:
            stage.outside(f"paceline lab crash {name}")
            lab.crash(name)
        stage.until(CLIENT, _FETCH, expect=(other,), seconds=_STEP_SECONDS)
    advice = (f"paceline stonith confirm {lost}",)
    stage.until(other, "paceline overview; true", expect=advice, seconds=_STEP_SECONDS)
    stage.means(f"{other} serves the site. Anything with data would wait for that confirmation.")
    for name in unplugged:
        lab.boot(name)
    _wait_until_whole(stage, other)


def _reboot(stage: Stage, lab: Lab) -> None:
    stage.chapter("Reboot")
    going, other = _who_serves(stage)
    earlier = lab.ledger()
    with stage.fail_over("Reboot", lambda: lab.client.probe(_PAGE, interval_ms=_PROBE_INTERVAL_MS)):
        stage.shell(going, "(sleep 1; systemctl reboot) &>/dev/null &")
        stage.until(CLIENT, _FETCH, expect=(other,), seconds=_STEP_SECONDS)
    gone = (rf"OFFLINE: \[ {going} \]",)
    stage.until(other, "paceline status", expect=gone, seconds=_STEP_SECONDS, is_shown=False)
    _wait_until_whole(stage, other)
    stage.hold("who was fenced", lab.ledger() == earlier, expected="nobody", came=str(lab.ledger()))


def _who_serves(stage: Stage) -> tuple[str, str]:
    """Return the machine whose page the client gets, and the other."""
    page = stage.until(CLIENT, _FETCH, expect=("^worker",), seconds=_STEP_SECONDS)
    return NODES if page == NODES[0] else (NODES[1], NODES[0])


def _wait_until_whole(stage: Stage, node: str) -> None:
    online = (r"Online: \[ worker1 worker2 \]",)
    stage.until(node, "paceline status", expect=online, seconds=_STEP_SECONDS, is_shown=False)
    stage.shell(
        node,
        "paceline status wait >/dev/null; paceline status",
        expect=(r"web-ip.*Started", r"Started: \[ worker1 worker2 \]"),
        unexpected=("Stopped", "FAILED", "UNCLEAN", "Failed Resource"),
    )
