"""A Redfish BMC, a vCenter and a Proxmox VE host, written from their API documentation.

One HTTPS server answers all three, as far as the real fence agents and `paceline init` use them.
It needs only the standard library, so it also runs in a lab node, where it switches real nodes:

    fence_stand_ins.py PORT KEY_AND_CERTIFICATE NAME=UUID=NODE...
"""

import base64
import json
import re
import ssl
import subprocess
import sys
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

USER, PASSWORD = "fence@pve", "p&ss w0rd=x"
SESSION, CSRF = "b00db39f948d13ea1e59b4d6fce56389", "4EEC61E2:lwk7od06fa1"
FIRST_VMID = 100


@dataclass
class Vm:
    """A machine. `node` is the lab node that it stands for, if any."""

    name: str
    uuid: str
    node: str = ""
    is_on: bool = True

    def switch(self, is_on):
        if self.node:
            action = "on" if is_on else "off"
            subprocess.run(
                ["fence_lab"], input=f"action={action}\nplug={self.node}\n".encode(), check=True
            )
        self.is_on = is_on


class Devices(BaseHTTPRequestHandler):
    """Each API is a function from a request to a status and a body."""

    def do_GET(self):
        url = urlsplit(self.path)
        self.query, self.vms = parse_qs(url.query), self.server.vms
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        apis = {"redfish": self.redfish, "rest": self.vcenter, "api2": self.proxmox}
        status, body = apis[url.path.split("/")[1]](f"{self.command} {url.path.rstrip('/')}")
        text = b"" if body is None else json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_POST = do_DELETE = do_GET

    def log_message(self, *_):
        pass

    def has_basic_login(self):
        login = base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
        return self.headers.get("Authorization") == f"Basic {login}"

    def redfish(self, asked):
        systems = "/redfish/v1/Systems"
        if asked == "GET /redfish/v1":
            return 200, {"RedfishVersion": "1.6.0", "Systems": {"@odata.id": systems}}
        if not self.has_basic_login():
            return 401, {"error": {"code": "Base.1.0.GeneralError"}}
        if asked == f"GET {systems}":
            return 200, {"Members": [{"@odata.id": f"{systems}/{n}"} for n in range(len(self.vms))]}
        found = re.fullmatch(rf"\w+ ({systems}/(\d+))(/Actions/ComputerSystem.Reset)?", asked)
        vm = self.vms[int(found[2])]
        if found[3]:
            vm.switch({"On": True, "ForceOff": False}[json.loads(self.body)["ResetType"]])
            return 204, None
        reset = {"#ComputerSystem.Reset": {"target": f"{found[1]}/Actions/ComputerSystem.Reset"}}
        power = "On" if vm.is_on else "Off"
        return 200, {"Id": found[2], "UUID": vm.uuid, "PowerState": power, "Actions": reset}

    def vcenter(self, asked):
        def error(status, text):
            return status, {"value": {"messages": [{"default_message": text}]}}

        if asked == "POST /rest/com/vmware/cis/session" and self.has_basic_login():
            return 200, {"value": SESSION}
        if self.headers.get("vmware-api-session-id") != SESSION:
            return error(401, "Authentication required.")
        if asked == "DELETE /rest/com/vmware/cis/session":
            return 200, None
        if asked == "GET /rest/vcenter/vm":
            names = [name for key, some in self.query.items() if "names" in key for name in some]
            listed = [
                {
                    "vm": f"vm-{n}",
                    "name": vm.name,
                    "power_state": "POWERED_" + ("ON" if vm.is_on else "OFF"),
                }
                for n, vm in enumerate(self.vms)
                if not names or vm.name in names
            ]
            return (
                error(400, "Too many machines.") if len(listed) > 1000 else (200, {"value": listed})
            )
        found = re.fullmatch(r"\w+ /rest/vcenter/vm/vm-(\d+)(?:/power/(start|stop))?", asked)
        vm = self.vms[int(found[1])]
        if found[2]:
            vm.switch(found[2] == "start")
            return 200, None
        return 200, {
            "value": {"name": vm.name, "identity": {"name": vm.name, "bios_uuid": vm.uuid}}
        }

    def proxmox(self, asked):
        asked = asked.replace(" /api2/json", " ")
        if asked == "POST /access/ticket":
            if parse_qs(self.body) == {"username": [USER], "password": [PASSWORD]}:
                return 200, {"data": {"ticket": f"PVE:{SESSION}", "CSRFPreventionToken": CSRF}}
            return 401, {"data": None}
        is_forged = self.command == "POST" and self.headers.get("CSRFPreventionToken") != CSRF
        if is_forged or f"PVEAuthCookie=PVE:{SESSION}" not in self.headers.get("Cookie", ""):
            return 401, {"data": None}
        listed = [
            {"vmid": FIRST_VMID + n, "name": vm.name, "node": "pve1", "type": "qemu",
             "status": "running" if vm.is_on else "stopped"}
            for n, vm in enumerate(self.vms)
        ]  # fmt: skip
        if asked == "GET /nodes":
            return 200, {"data": [{"node": "pve1"}]}
        if asked in ("GET /cluster/resources", "GET /nodes/pve1/qemu"):
            return 200, {"data": listed}
        found = re.fullmatch(r"\w+ /nodes/pve1/qemu/(\d+)/(?:status/)?(\w+)", asked)
        number = int(found[1]) - FIRST_VMID
        if found[2] in ("start", "stop"):
            self.vms[number].switch(found[2] == "start")
            return 200, {"data": "UPID:pve1:0"}
        config = {"smbios1": f"uuid={self.vms[number].uuid},base64=1"}
        return 200, {"data": config if found[2] == "config" else listed[number]}


def make_server(address, certificate, vms):
    """Return the server; `certificate` is a file with the key and the certificate."""
    server = ThreadingHTTPServer(address, Devices)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate)
    server.socket, server.vms = tls.wrap_socket(server.socket, server_side=True), vms
    return server


def certificate_command(path):
    """Return the command that writes a self-signed certificate and its key."""
    return [
        "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
        "-subj", "/CN=stand-in", "-keyout", str(path), "-out", str(path),
    ]  # fmt: skip


if __name__ == "__main__":
    machines = [Vm(*word.split("=")) for word in sys.argv[3:]]
    make_server(("", int(sys.argv[1])), sys.argv[2], machines).serve_forever()
