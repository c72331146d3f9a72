"""A client that tries to commit a row on each server every 50 ms, until it is killed.

    python commit_client.py CONNECTION_STRING ...

It prints a line for each acknowledged commit: the server's position among the arguments, the time,
and the row's id. An attempt never waits for an earlier one, so the client's own timeouts add
nothing to a downtime. It needs only libpq.
"""

import ctypes
import os
import sys
import threading
import time
import uuid

INTERVAL_SECONDS = 0.05
_COMMAND_OK = 1
_CONNECTION_OK = 0


def load_libpq() -> ctypes.CDLL:
    """Return the library, with the types of the functions that are used here."""
    libpq = ctypes.CDLL("libpq.so.5")
    libpq.PQconnectdb.restype = libpq.PQexec.restype = ctypes.c_void_p
    libpq.PQexec.argtypes = (ctypes.c_void_p, ctypes.c_char_p)
    for function in (libpq.PQstatus, libpq.PQfinish, libpq.PQresultStatus, libpq.PQclear):
        function.argtypes = (ctypes.c_void_p,)
    return libpq


def attempt(libpq: ctypes.CDLL, number: int, server: str, idle: list[int]) -> None:
    """Insert one row, on an idle connection if there is one."""
    try:
        connection = idle.pop()
    except IndexError:
        connection = libpq.PQconnectdb(server.encode())
    row = uuid.uuid4()
    result = libpq.PQexec(connection, f"insert into commits (id) values ('{row}')".encode())
    if libpq.PQresultStatus(result) == _COMMAND_OK:
        os.write(1, f"{number} {time.time():.3f} {row}\n".encode())
    libpq.PQclear(result)
    # One is enough: after a fault, each stale connection would waste an attempt.
    if libpq.PQstatus(connection) == _CONNECTION_OK and not idle:
        idle.append(connection)
    else:
        libpq.PQfinish(connection)


def main(servers: list[str]) -> None:
    """Write for ever."""
    libpq = load_libpq()
    idle: list[list[int]] = [[] for _ in servers]
    while True:
        for number, server in enumerate(servers):
            arguments = (libpq, number, server, idle[number])
            threading.Thread(target=attempt, args=arguments, daemon=True).start()
        time.sleep(INTERVAL_SECONDS)


if __name__ == "__main__":
    main(sys.argv[1:])
