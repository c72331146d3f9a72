"""What `--timer` relies on in a real systemd: the target that the cluster starts and stops."""

from pathlib import Path

import pytest
from tests.harness.labs import CheckedSystemdNode
from tests.harness.waiting import wait_until

from paceline.commands.service.builtin.timers import target_text

pytestmark = pytest.mark.lab

UNITS = f"""set -e
cd /etc/systemd/system
cat >own.target <<END
{target_text("job.timer", "job.service")}END
printf '[Timer]\\nOnActiveSec=0\\nAccuracySec=1ms\\n' >job.timer
cat >job.service <<END
[Service]
Type=oneshot
ExecStart=sh -c 'trap "sleep 1; touch /run/ended; exit" TERM; touch /run/began; sleep 1000 & wait'
END
systemctl daemon-reload"""


def test_stop_waits_for_the_job_and_a_broken_timer_fails_nothing(tmp_path: Path) -> None:
    with CheckedSystemdNode(tmp_path) as node:

        def states(script: str) -> list[str]:
            shown = node.run(f"{script} && systemctl is-active own.target job.timer job.service")
            return shown.stdout.split()

        assert states(f"{UNITS}; systemctl start own.target")[:2] == ["active", "active"]
        wait_until(lambda: not node.run("test -e /run/began").returncode, "the job's start")
        assert "active" not in (left := states("systemctl stop own.target && test -e /run/ended"))
        assert len(left) == 3
        assert states("systemctl start own.target && systemctl stop job.timer")[0] == "active"
        gone = "rm /etc/systemd/system/job.*; systemctl daemon-reload; systemctl restart own.target"
        assert states(f"systemctl stop own.target; {gone}")[:2] == ["active", "inactive"]
