"""A client outside the cluster: commits through HAProxy, polls the health routes, takes alerts.

It runs in a node, with the system's Python. Each observation is a line `KIND TIME ...` on stdout.
"""

import http.client
import http.server
import ssl
import subprocess
import threading
import time

ROUTES = ("/health", "/promoted/db", "/replica/db", "/resource/db", "/metrics")
PAUSE_S = 0.2
COMMIT = ("psql", "postgresql://app:app@127.0.0.1:5000/postgres", "-c", "insert into t values (1)")


def note(kind: str, text: str) -> None:
    print(f"{kind} {time.time():.1f} {' '.join(text.split())}\n", end="", flush=True)


def commit() -> None:
    while True:
        done = subprocess.run(COMMIT, capture_output=True, text=True, check=False)
        note("commit", "ok" if done.returncode == 0 else f"failed {done.stderr}")
        time.sleep(PAUSE_S)


def poll(node: str) -> None:
    context = ssl._create_unverified_context()
    for number in range(10**9):
        route, began_s = ROUTES[number % len(ROUTES)], time.monotonic()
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
    threading.Thread(target=commit).start()
    for name in ("worker1", "worker2"):
        threading.Thread(target=poll, args=(name,)).start()
    http.server.ThreadingHTTPServer(("", 8080), Webhook).serve_forever()
