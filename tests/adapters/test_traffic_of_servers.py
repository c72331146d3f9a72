"""The traffic meter tells a busy Apache or nginx from one that answers nobody."""

import http.client
import os
import signal
import ssl
import subprocess
import threading
import time
from contextlib import ExitStack, closing, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from tests.harness.namespaces import hosts
from tests.harness.waiting import wait_until

from paceline.adapters.host.traffic import TrafficMeter

pytestmark = [pytest.mark.lab, pytest.mark.long]

SERVICE, CLIENT = "198.51.100.30", "198.51.100.7"
VISITORS, PAGE_S = 20, 2
MODULES = ("mpm_event", "authz_core", "ssl", "proxy", "proxy_http")
APACHE = "".join(f"LoadModule {x}_module /usr/lib/apache2/modules/mod_{x}.so\n" for x in MODULES)
APACHE += """
ServerName site
User www-data
Group www-data
PidFile pid
ErrorLog log
ServerLimit 1
ThreadsPerChild 12
MaxRequestWorkers 12
Listen 80
Listen 443
ProxyPass / http://127.0.0.1:8001/
<VirtualHost *:443>
SSLEngine on
SSLCertificateFile site.pem
SSLCertificateKeyFile site.key
</VirtualHost>
"""
NGINX = """
daemon off; pid pid; events {}
http { access_log off; server {
    listen 80; listen 443 ssl; ssl_protocols TLSv1.3;
    ssl_certificate site.pem; ssl_certificate_key site.key;
    location / { proxy_pass http://127.0.0.1:8001; }
} }
"""
SERVERS = {
    "apache": (APACHE, "apache2 -d {0} -f {0}/conf -DFOREGROUND"),
    "nginx": (NGINX, "nginx -p {0} -c {0}/conf -e {0}/log"),
}
CERTIFICATE = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=s -keyout site.key -out site.pem"


class Site:
    """A server before a slow backend, and its visitors."""

    def __init__(self, stack, folder, server):
        make_host = stack.enter_context(hosts())
        node, self.outside = make_host(), make_host()
        node.connect("eth0", self.outside)
        node.run(f"ip address add {SERVICE}/24 dev eth0; cd {folder}; {CERTIFICATE} 2>&1")
        self.outside.run(f"ip address add {CLIENT}/24 dev eth0")
        stack.enter_context(node.entered())
        self.ended, self.patience_s = threading.Event(), 3 * PAGE_S
        self._start_backend(stack)
        text, command = SERVERS[server]
        (folder / "conf").write_text(text)
        started = subprocess.Popen(command.format(folder).split(), start_new_session=True)
        self.pid = stack.enter_context(started).pid
        stack.callback(os.killpg, self.pid, signal.SIGKILL)
        stack.callback(self.ended.set)
        wait_until(lambda: ":443" in node.run("ss -ltn"), "the server listens")

    def _start_backend(self, stack):
        site = self

        class Page(BaseHTTPRequestHandler):
            def do_GET(self):
                site.ended.wait(PAGE_S)
                if not site.ended.is_set():
                    with suppress(OSError):
                        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nok")

        backend = stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 8001), Page))
        backend.socket.listen(VISITORS)
        threading.Thread(target=backend.serve_forever, daemon=True).start()
        stack.callback(backend.shutdown)

    def invite(self, scheme, connection):
        with self.outside.entered():
            for _ in range(VISITORS):
                threading.Thread(target=self._visit, args=(scheme, connection), daemon=True).start()

    def _visit(self, scheme, connection):
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        while not self.ended.wait(0.05):
            link = (
                http.client.HTTPSConnection(SERVICE, timeout=self.patience_s, context=tls)
                if scheme == "https"
                else http.client.HTTPConnection(SERVICE, timeout=self.patience_s)
            )
            with closing(link), suppress(OSError, http.client.HTTPException):
                while not self.ended.is_set():
                    link.request("GET", "/", headers={"Connection": connection})
                    link.getresponse().read()


def watch(meter, seconds):
    for _ in range(seconds):
        time.sleep(1)
        print(traffic := meter.measure([SERVICE], [80, 443], ()))
        if traffic:
            yield traffic


@pytest.mark.parametrize("connection", ["close", "keep-alive"])
@pytest.mark.parametrize("scheme", ["http", "https"])
@pytest.mark.parametrize("server", SERVERS)
def test_waiting_requests_are_seen(tmp_path, server, scheme, connection):
    with ExitStack() as stack:
        site, meter = Site(stack, tmp_path, server), TrafficMeter()
        site.invite(scheme, connection)
        assert any(each.working >= 10 for each in watch(meter, 30))


def test_frozen_server_has_a_queue_and_no_requests_in_progress(tmp_path):
    with ExitStack() as stack:
        site = Site(stack, tmp_path, "apache")
        os.killpg(site.pid, signal.SIGSTOP)
        site.patience_s = 0.7
        site.invite("http", "close")
        *_, last = watch(TrafficMeter(), 3)
        assert (last.new_clients, last.working) == ((), 0)
        assert last.queued >= VISITORS
