"""The application behind the web server. Like PHP-FPM, it queues requests for its workers."""

import asyncio
import contextlib
import os

from paceline.lab.troubles.catalog import MAINTENANCE_FILE, SLOW_PATH, WORKERS

SLOW_S = 3.0
_PAGE = b"HTTP/1.0 200 OK\r\nContent-Length: 7\r\n\r\nserved\n"
_MAINTENANCE = b"HTTP/1.0 503 Service Unavailable\r\nRetry-After: 600\r\nContent-Length: 0\r\n\r\n"


def _page() -> bytes:
    return _MAINTENANCE if os.path.exists(MAINTENANCE_FILE) else _PAGE


async def _serve(port: int) -> None:
    workers = asyncio.Semaphore(WORKERS[port])

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
            request = await reader.readuntil(b"\r\n\r\n")
            async with workers:
                await asyncio.sleep(SLOW_S if SLOW_PATH.encode() in request else 0)
                writer.write(_page())

    server = await asyncio.start_server(answer, "127.0.0.1", port, backlog=1024)
    await server.serve_forever()


async def _main() -> None:
    await asyncio.gather(*map(_serve, WORKERS))


if __name__ == "__main__":
    asyncio.run(_main())
