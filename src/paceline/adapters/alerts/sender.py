"""Sends what ready alerts say, each message by a short process (`worker`)."""

import sys
import time
from collections.abc import Iterator
from pathlib import Path

import msgspec

import paceline
from paceline.adapters.alerts.agents import alert_environment, read_recipients, run_program
from paceline.adapters.process.run_command import CHUNK_BYTES, run_bounded
from paceline.cib.features.builtin_alerts import Receiver, find_fault
from paceline.model.health.alert_message import AlertMessage
from paceline.model.identifiers import NodeName
from paceline.model.text.plain_text import one_line
from paceline.ports.alerts import EXIT_REFUSED, refused
from paceline.replica.effects import RaiseAlert

WORKER_MODULE = "paceline.adapters.alerts.worker"
SEND_MS_MAX = 45_000
PROBLEM_LENGTH_MAX = 300


class LocalAlerts:
    """Tells from this node."""

    def send(self, receiver: Receiver, message: AlertMessage) -> str:
        """Return why the message was not taken; "" where it was."""
        if fault := find_fault(receiver):
            return fault
        job = msgspec.json.encode((receiver, message))
        if len(job) >= CHUNK_BYTES:
            return refused("its options are too long", is_final=True)
        environment = {"PYTHONPATH": str(Path(paceline.__file__).parents[1])}
        done = run_bounded((sys.executable, "-Pm", WORKER_MODULE), environment, SEND_MS_MAX, job)
        if done.has_timed_out:
            return f"delivery timed out after {SEND_MS_MAX // 1000} s"
        said = one_line(done.err.decode(errors="replace").strip())[-PROBLEM_LENGTH_MAX:]
        if done.rc == EXIT_REFUSED:
            is_final, retry_s = msgspec.json.decode(done.out, type=tuple[bool, int])
            return refused(said, is_final=is_final, retry_s=retry_s)
        return "" if done.rc == 0 else said or f"the sender process exited with status {done.rc}"

    def try_program(self, cib: bytes, alert_id: str, node: str) -> Iterator[tuple[str, str]]:
        """Run it as the daemon would, for each recipient."""
        alert = RaiseAlert(
            kind="node", node=NodeName(node), facts=(("desc", "member"),), position=0
        )
        for each in read_recipients(cib):
            if each.alert_id == alert_id:
                now_ms = time.time_ns() // 1_000_000
                environment = alert_environment(
                    alert, each, number=0, wall_ms=now_ms, version=paceline.__version__
                )
                yield each.value or each.path, run_program(each, environment)
