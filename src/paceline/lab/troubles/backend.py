"""The application behind the web server. Like PHP-FPM, it queues requests for its workers."""

import asyncio
import contextlib
import os
import random
import sys

from paceline.lab.troubles.catalog import MAINTENANCE_FILE, PUSH_PORT, QUEUE_MAX, SLOW_PATH, WORKERS

SLOW_S, POLL_S = 3.0, (5.0, 25.0)
_PAGE = b"HTTP/1.0 200 OK\r\nContent-Length: 7\r\n\r\nserved\n"
_MAINTENANCE = b"HTTP/1.0 503 Service Unavailable\r\nRetry-After: 600\r\nContent-Length: 0\r\n\r\n"


def _page() -> bytes:
    return _MAINTENANCE if os.path.exists(MAINTENANCE_FILE) else _PAGE


async def _serve(port: int) -> None:
    workers = asyncio.Semaphore(WORKERS[port])
    admitted = asyncio.Semaphore(WORKERS[port] + QUEUE_MAX[port])

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
            request = await reader.readuntil(b"\r\n\r\n")
            if admitted.locked():
                return  # The web server answers 502.
            async with admitted, workers:
                await asyncio.sleep(SLOW_S if SLOW_PATH.encode() in request else 0)
                writer.write(_page())

    server = await asyncio.start_server(answer, "127.0.0.1", port, backlog=1024)
    await server.serve_forever()


async def _main() -> None:
    await asyncio.gather(*map(_serve, WORKERS))


async def _push() -> None:
    """Be a separate push server, which answers each long poll after a while."""

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
            await reader.readuntil(b"\r\n\r\n")
            await asyncio.sleep(random.uniform(*POLL_S))
            writer.write(_PAGE)

    server = await asyncio.start_server(answer, "127.0.0.1", PUSH_PORT)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(_push() if sys.argv[1:] == ["push"] else _main())
