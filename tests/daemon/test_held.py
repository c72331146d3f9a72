"""While the cluster moves from or to Pacemaker, only `adopt` ends maintenance."""

import asyncio
from pathlib import Path

import pytest
from tests.cib.test_hold import HELD
from tests.daemon.test_server import Echo, ask, talk

from paceline.daemon.notes import NoteLog


@pytest.mark.parametrize(("client", "code"), [("cibadmin", "held"), ("adopt", "")])
def test_force_does_not_end_the_hold(tmp_path: Path, client: str, code: str) -> None:
    change = {"do": "configure", "based_on": "7", "configuration": "<cib><good/></cib>"}

    async def say(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, _: NoteLog) -> None:
        answer = await ask(reader, writer, {**change, "client": client, "force": True})
        assert answer["code"] == code

    replica = Echo()
    replica.configuration = HELD
    talk(tmp_path, say, replica)
