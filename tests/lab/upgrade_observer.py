"""A client outside the cluster: repeats a request, polls the health routes, takes alerts.

It runs in a node, with the system's Python. Its arguments are the request, as a command line, and
the routes. Each observation is a line `KIND TIME ...` on stdout.
"""

import http.client
import http.server
import shlex
import ssl
import subprocess
import sys
import threading
import time

PAUSE_S = 0.2


def note(kind: str, text: str) -> None:
    print(f"{kind} {time.time():.1f} {' '.join(text.split())}\n", end="", flush=True)


def repeat(request: list[str]) -> None:
    while True:
        done = subprocess.run(request, capture_output=True, text=True, check=False)
        note("request", "ok" if done.returncode == 0 else f"failed {done.stderr}")
        time.sleep(PAUSE_S)


def poll(node: str, routes: list[str]) -> None:
    context = ssl._create_unverified_context()
    for number in range(10**9):
        route, began_s = routes[number % len(routes)], time.monotonic()
        link = http.client.HTTPSConnection(node, 2224, timeout=60, context=context)
        try:
            link.request("GET", route)
            answer = link.getresponse()
            status, body = answer.status, answer.read().decode()
            if route == "/metrics":
                alarms = ("paceline_service_down", "paceline_daemon_up 0", "paceline_problem{")
                lines = (x for x in body.splitlines() if x.startswith(alarms))
                body = " ".join(x for x in lines if "warning" not in x and "busy" not in x)
        except (OSError, http.client.HTTPException) as error:
            status, body = 0, repr(error)
        link.close()
        note("route", f"{node} {route} {status} {time.monotonic() - began_s:.1f} {body}")
        time.sleep(PAUSE_S)


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        note("alert", self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


if __name__ == "__main__":
    threading.Thread(target=repeat, args=(shlex.split(sys.argv[1]),)).start()
    for name in ("worker1", "worker2"):
        threading.Thread(target=poll, args=(name, sys.argv[2:])).start()
    http.server.ThreadingHTTPServer(("", 8080), Webhook).serve_forever()
