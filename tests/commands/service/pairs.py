"""A pair in memory with two networks, IPv6, and on request HAProxy."""

import json

from tests.commands.service.hosts_with_servers import RUNNING
from tests.commands.service.test_add import NODES, Cluster
from tests.commands.service.test_web_stateless import ROUTES, set_routes

ADDRESS = "paceline service add address vip --address 192.168.222.30/24"
DNS = "paceline service add unit dns --unit unbound --address 192.168.222.53/24"


class Pair(Cluster):
    def __init__(self, folder, nodes=NODES):
        super().__init__(folder, nodes)
        self.systems = [self.system(each) for each in nodes]
        for number, system in enumerate(self.systems, 101):
            more = {f"10.0.0.{number}/24": "eth1", f"fd00::{number}/64": "eth0"}
            system.interfaces = {system.addresses[0]: "eth0", **more}
            system.addresses, system.listeners = tuple(system.interfaces), ()
            set_routes(system, ROUTES)

    def shown(self, name):
        return json.loads(self.run(f"paceline service show {name} --json"))

    def install_haproxy(self, configuration):
        for system in self.systems:
            system.programs.add("haproxy")
            system.units["haproxy"] = RUNNING
            system.write("/etc/haproxy/haproxy.cfg", configuration)

    def allow_nonlocal_bind(self, version=4):
        for system in self.systems:
            system.write(f"/proc/sys/net/ipv{version}/ip_nonlocal_bind", "1\n")
