"""The access control lists count whether the daemon runs or not."""

from pathlib import Path

import pytest
from tests.cib.test_acl import CIB

from paceline.adapters.auth.acl_lookup import ClusterRights
from paceline.adapters.node_paths import node_paths
from paceline.model.errors import UnreachableError
from paceline.model.rights import Right
from paceline.model.values.json import JsonRecord
from paceline.ports.daemon import Daemon as DaemonPort

LISTS_OFF = CIB.replace(b'value="true"', b'value="false"')


class Daemon(DaemonPort):
    """A daemon with a configuration; without one it does not run."""

    def __init__(self, configuration: bytes | None) -> None:
        self._configuration = configuration

    def ask(self, request: JsonRecord, *, timeout_ms: int = 0) -> JsonRecord:
        if self._configuration is None:
            raise UnreachableError("it does not run")
        return {"ok": True, "configuration": self._configuration.decode()}


def _rights(folder: Path, running: bytes | None, stored: bytes | None) -> ClusterRights:
    if stored is not None:
        (folder / "cib.xml").write_bytes(stored)
    return ClusterRights(node_paths({"PACELINE_STATE_DIR": str(folder)}), Daemon(running))


@pytest.mark.parametrize(
    ("running", "stored", "is_refused"),
    [
        (CIB, None, True),
        (CIB, LISTS_OFF, True),
        (LISTS_OFF, CIB, False),
        (None, CIB, True),
        (None, LISTS_OFF, False),
        (None, None, False),
        (None, b"enable-acl, and no XML", True),
    ],
)
def test_lists_are_those_that_run_or_ran_last(
    tmp_path: Path, running: bytes | None, stored: bytes | None, is_refused: bool
) -> None:
    rights = _rights(tmp_path, running, stored)
    assert bool(rights.find_refusal(Right.EVERYTHING, "bob")) is is_refused
    assert rights.find_refusal(Right.EVERYTHING, "hacluster") == ""


def test_older_version_is_read_by_the_lists_of_today(tmp_path: Path) -> None:
    """When it ran, there may have been none."""
    shown = _rights(tmp_path, CIB, None).find_readable(LISTS_OFF, "bob")
    assert shown is not None
    assert b"web-port" in shown
    assert b"secret" not in shown
    assert _rights(tmp_path, CIB, None).find_readable(LISTS_OFF, "root") == LISTS_OFF
