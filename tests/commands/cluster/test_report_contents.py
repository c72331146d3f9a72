"""What is in a report of `cluster report`: state and logs, and no secret of any of them."""

import io
import tarfile
from dataclasses import replace

import pytest
from tests.commands.command_line import NOW_MS, CommandLine
from tests.commands.status_cib import CIB

from paceline.commands.dispatch.run import Places
from paceline.commands.request.contract import Ports
from paceline.model.identifiers import NodeName
from paceline.model.status import ClusterStatus, NodeStatus
from paceline.model.values.json import JsonRecord
from paceline.ports.daemon import Daemon

PASSWORD = "hunter2"
SECRETS = f"""<primitive id="Address" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="Address-i"><nvpair id="p" name="password" value="{PASSWORD}"/>
<nvpair id="q" name="ip" value="10.0.0.1"/></instance_attributes></primitive>"""


class Reporting(CommandLine, Daemon):
    """A prompt of a running cluster where a resource and a node have a password."""

    def __init__(self) -> None:
        plain = '<primitive id="Address" class="ocf" provider="heartbeat" type="IPaddr2"/>'
        document = CIB.decode().replace(plain, SECRETS)
        document = document.replace('name="pingd" value="100"', f'name="passwd" value="{PASSWORD}"')
        super().__init__(document, settles=True)
        self.daemon = self  # type: ignore[assignment]  # it answers one question only
        self.times: list[tuple[int, int]] = []
        self.written: dict[str, bytes] = {}

    def ask(self, request: JsonRecord, *, timeout_ms: int = 0) -> JsonRecord:
        assert request == {"do": "internals"}
        return {"ok": True, "internals": {"engine": "connected"}}

    def collect(self, since_ms: int, until_ms: int) -> tuple[tuple[str, bytes], ...]:
        self.times.append((since_ms, until_ms))
        return (("var/log/a.log", b"words"),)

    def write(self, path: str, content: bytes, *, replaces: bool = False) -> None:
        if path in self.written and not replaces:
            raise FileExistsError(path)
        self.written[path] = content

    def read(self, path: str, *, bytes_max: int) -> bytes:
        raise AssertionError(f"a report needs no {path}")

    def _ports(self, places: Places) -> Ports:
        return replace(super()._ports(places), open_report_files=lambda: self)


def contents(pcs: Reporting) -> dict[str, str]:
    """Have a report made; return what is in it."""
    assert "/tmp/r.tar.xz" in pcs.ok("cluster report /tmp/r")
    with tarfile.open(fileobj=io.BytesIO(pcs.written["/tmp/r.tar.xz"])) as archive:
        assert {entry.mode for entry in archive} == {0o600}
        parts = {entry.name: archive.extractfile(entry) for entry in archive}
        return {name: part.read().decode() for name, part in parts.items() if part is not None}


def test_report_has_state_and_logs_and_no_secret() -> None:
    pcs = Reporting()
    texts = contents(pcs)
    assert pcs.times == [(NOW_MS - 86_400_000, NOW_MS)]
    assert sorted(texts) == [
        "r/cib.xml", "r/crm_mon.txt", "r/internals.txt", "r/var/log/a.log", "r/version",
    ]  # fmt: skip
    assert PASSWORD not in "".join(texts.values())
    assert "10.0.0.1" in texts["r/cib.xml"]
    assert "Started web1" in texts["r/crm_mon.txt"]
    assert texts["r/internals.txt"] == "engine: connected\n"


def test_live_status_in_a_report_has_no_secret(monkeypatch: pytest.MonkeyPatch) -> None:
    pcs = Reporting()
    attributes = (("password", PASSWORD), ("rack", "r7"))
    node = NodeStatus(
        name=NodeName("web1"), is_member=True, is_online=True, is_expected=True,
        attributes=attributes,
    )  # fmt: skip
    status = ClusterStatus(
        now_ms=NOW_MS, is_quorate=True, coordinator="web1", local_node="web1", nodes=(node,)
    )
    live = pcs.cib.read()._replace(status=status)
    monkeypatch.setattr(pcs.cib, "read", lambda: live)
    texts = contents(pcs)
    assert PASSWORD not in "".join(texts.values())
    assert "r7" in texts["r/cib.xml"]


def test_report_replaces_another_only_by_force() -> None:
    pcs = Reporting()
    pcs.ok("cluster report r")
    assert "'r.tar.xz' already exists, use --force" in pcs("cluster report r")[2]
    pcs.ok("cluster report r --force")


def test_times_of_a_report_are_in_order() -> None:
    pcs = Reporting()
    pcs.ok("cluster report r --from 2026-01-02 --to 2026-01-03")
    ((since_ms, until_ms),) = pcs.times
    assert until_ms - since_ms == 86_400_000
    assert (
        "--from is later than --to" in pcs("cluster report r --from 2026-01-02 --to 2026-01-01")[2]
    )
