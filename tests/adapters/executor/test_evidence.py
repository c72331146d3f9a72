"""The lines that explain a failure travel with its result, and the log has them too."""

import asyncio
import os
import socket

import pytest
from executor_site import OperationMaker, Site

from paceline.adapters.executor import inspection
from paceline.model.operation import Operation
from paceline.model.status import HistoryEntry

FLOOD = "seq -f 'INFO: line %g of a long story' 9000"


@pytest.fixture(autouse=True)
def patient_inspection(monkeypatch: pytest.MonkeyPatch) -> None:
    """A late inspection is dropped, and this machine may be loaded and have many processes."""
    monkeypatch.setattr(inspection, "SECONDS_MAX", 120.0)
    monkeypatch.setattr("executor_site.WAIT_SECONDS_MAX", 120)


def run(site: Site, operation: Operation) -> HistoryEntry:
    async def play() -> None:
        executor = site.executor()
        executor.execute(operation)
        await site.wait_for(1)
        await executor.close(wait_ms_max=10_000)

    asyncio.run(play())
    return site.events[0].result.entry


def test_every_exit_reason_of_a_long_output_is_kept_and_the_last_is_the_exit_reason(
    site: Site, make_operation: OperationMaker
) -> None:
    reasons = ("first reason", "second reason", "last reason")
    site.agent("agent", "".join(f"echo ocf-exit-reason:{x}; {FLOOD}\n" for x in reasons) + "exit 1")
    entry = run(site, make_operation("monitor", interval_ms=0))
    assert (entry.exit_reason, entry.evidence) == ("last reason", reasons)
    log = (site.folder / "agents.log").read_text()
    assert all(each in log for each in reasons)


def test_the_first_error_survives_a_timeout(site: Site, make_operation: OperationMaker) -> None:
    site.agent("agent", f"echo 'ERROR: the moon is wrong'; {FLOOD}; sleep 100")
    entry = run(site, make_operation("stop", timeout_ms=3000))
    assert entry.exit_reason == "no answer within 3s"
    assert entry.evidence == ("ERROR: the moon is wrong",)


def test_secrets_are_masked(site: Site, make_operation: OperationMaker) -> None:
    site.agent("agent", 'echo "bad $OCF_RESKEY_password, and password=other-secret1"; exit 1')
    entry = run(site, make_operation("stop", parameters=(("password", "hunter2-xyz"),)))
    (line,) = entry.evidence
    assert line.startswith("bad ")
    assert "hunter2" not in line
    assert "other-secret1" not in line


def test_a_probe_that_finds_nothing_running_has_no_evidence(
    site: Site, make_operation: OperationMaker
) -> None:
    site.agent("agent", "echo 'ERROR: not running'; exit 7")
    assert run(site, make_operation("monitor")).evidence == ()


def test_the_holder_of_a_port_is_named(site: Site, make_operation: OperationMaker) -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        site.agent("agent", f"echo 'bind 127.0.0.1:{port}: Address already in use'; exit 1")
        entry = run(site, make_operation("start"))
    assert entry.evidence[1].startswith(f"paceline: port {port} is held by ")
    assert entry.evidence[1].endswith(f"(pid {os.getpid()})")


def test_a_missing_program_is_found_when_the_agent_is_silent(
    site: Site, make_operation: OperationMaker
) -> None:
    site.agent("agent", "exit 1")
    parameters = (("binfile", "/nowhere/app"), ("pidfile", "/nowhere/app.pid"))
    entry = run(site, make_operation("start", parameters=parameters))
    assert entry.evidence[0] == "paceline: the program /nowhere/app does not exist"
    assert "app.pid" not in repr(entry.evidence)


def test_a_file_that_cannot_be_parsed_may_be_missing(
    site: Site, make_operation: OperationMaker
) -> None:
    site.agent("agent", "echo 'Cannot parse config file'; exit 6")
    entry = run(site, make_operation("start", parameters=(("configfile", "/nowhere/a.conf"),)))
    assert "paceline: the file /nowhere/a.conf does not exist" in entry.evidence


@pytest.mark.parametrize(
    ("text", "mode", "fault"),
    [
        (b"#!/bin/sh\n", 0o644, "is not executable (to fix it: chmod +x {})"),
        (
            b"#!/bin/sh\r\n",
            0o755,
            r"has Windows line endings, CRLF (to fix it: sed -i 's/\r$//' {})",
        ),
        (b"#!/no/sh\n", 0o755, "names an interpreter that cannot run: /no/sh is not installed"),
    ],
)
def test_an_agent_that_cannot_be_started_is_explained(
    site: Site, make_operation: OperationMaker, text: bytes, mode: int, fault: str
) -> None:
    path = site.agent("agent", "")
    path.write_bytes(text)
    path.chmod(mode)
    entry = run(site, make_operation("start"))
    assert (entry.rc, entry.exit_reason) == (5, f"cannot run {path}: it {fault.format(path)}")
