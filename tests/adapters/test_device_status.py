"""Reading the connection from corosync-qdevice's status socket."""

import asyncio

import pytest

from paceline.adapters.corosync import device_status
from paceline.adapters.corosync.device_status import read_connection

CONNECTED = b"OK\nState:\t\t\tConnected\nTLS active:\t\tNo\nConnected since:\t2027-01-09T10:00:01\n"


def read_from(path, answer):
    async def serve(reader, writer):
        if await reader.readline() == b"status verbose\n" and answer is not None:
            writer.write(answer)
        else:
            await reader.read()
        writer.close()

    async def read():
        async with await asyncio.start_unix_server(serve, path):
            return await read_connection(path)

    return asyncio.run(read())


@pytest.mark.parametrize(
    ("answer", "connection"),
    [
        (CONNECTED + b"Echo reply received:\t2027-01-09T10:00:09\n", "2027-01-09T10:00:01"),
        (CONNECTED.replace(b"\tConnected", b"\tDisconnected"), ""),
        (b"OK\nState:\t\t\tConnect failed\n", ""),
        (b"", ""),
    ],
)
def test_only_a_working_connection_has_a_name(tmp_path, answer, connection):
    assert read_from(tmp_path / "s", answer) == connection


def test_client_that_hangs_or_does_not_run_is_an_error(tmp_path, monkeypatch):
    monkeypatch.setattr(device_status, "ANSWER_S_MAX", 0.05)
    with pytest.raises(TimeoutError):
        read_from(tmp_path / "s", None)
    with pytest.raises(FileNotFoundError):
        asyncio.run(read_connection(tmp_path / "none"))
