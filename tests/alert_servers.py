"""A web server and a mail server on loopback that keep what they get.

As a program it is the web server on a given port, and prints each body as a line.
"""

import ssl
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler
from socketserver import StreamRequestHandler, TCPServer
from typing import Any


class Hook(BaseHTTPRequestHandler):
    """Answers the status that the path ends with, or 200."""

    server: Any

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.server.got.append((self.path, self.headers["Authorization"], body))
        print(body, flush=True)
        self.send_response(int(self.path[-3:]) if self.path[-3:].isdecimal() else 200)
        self.send_header("Location", "/elsewhere")
        self.end_headers()


class Smtp(StreamRequestHandler):
    """Takes mail for all but `nobody`; offers STARTTLS where the server has a certificate."""

    server: Any

    def handle(self) -> None:
        self.wfile.write(b"220 here\r\n")
        while line := self.rfile.readline():
            self.server.got.append(line)
            verb = line[:4].upper()
            if verb == b"STAR":
                self.wfile.write(b"220 go on\r\n")
                self.request = self.server.tls.wrap_socket(self.request, server_side=True)
                self.setup()
                continue
            if verb == b"EHLO":
                self.wfile.write(b"250-here\r\n250-AUTH PLAIN\r\n")
                self.wfile.write(b"250-STARTTLS\r\n" if self.server.tls else b"")
            if verb == b"DATA":
                self.wfile.write(b"354 go on\r\n")
                self.server.got.append(b"".join(iter(self.rfile.readline, b".\r\n")))
            code = 550 if b"nobody" in line else {b"AUTH": 235, b"QUIT": 221}.get(verb, 250)
            self.wfile.write(b"%d so\r\n" % code)


@contextmanager
def serving(
    handler: type, tls: ssl.SSLContext | None = None, *, is_wrapped: bool = False, port: int = 0
) -> Iterator[tuple[str, list[Any]]]:
    """Yield `HOST:PORT`, and the list of what comes."""
    server: Any = TCPServer(("127.0.0.1", port), handler)
    server.got, server.tls = [], tls
    if tls is not None and is_wrapped:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
    try:
        yield f"127.0.0.1:{server.server_address[1]}", server.got
    finally:
        server.shutdown()
        server.server_close()


if __name__ == "__main__":
    with serving(Hook, port=int(sys.argv[1])):
        threading.Event().wait()
