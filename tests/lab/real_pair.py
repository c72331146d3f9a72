"""Play a history of `sim --pair` on real nodes, and record it for the same judge.

The lab's public network is the history's switch, and the client is also the gateway. Without a
direct link, the private network fails together with the public one.
"""

import sys
import time
from collections import deque

from paceline.lab.cluster import PASSWORD
from paceline.lab.lab import Lab
from paceline.lab.layout import CLIENT, PRIVATE, PUBLIC, address, controller_of
from paceline.lab.machines import controller
from paceline.sim.pair.history import (
    NETWORK_FAULTS,
    NODES,
    POWER_FAULTS,
    Fault,
    Fencing,
    History,
    Kind,
    Service,
)
from paceline.sim.pair.record import Record, Scene

WORKERS = dict(zip(NODES, ("worker1", "worker2"), strict=True))
FENCINGS, SERVICES = (Fencing.NONE, Fencing.BMC), (Service.STATELESS, Service.WARM)
KINDS = set(Kind) - {Kind.COROSYNC, Kind.WITNESS}
"""Lab nodes have no systemd that would start Corosync again."""
VIRTUAL_IP, GATEWAY, CHECK = "192.168.222.30", "192.168.222.254", "/etc/check-site"
LOOK_S = 0.1
CLIENT_PROGRAM = f"""
import http.client, time
last = None
while True:
    began = time.time()
    try:
        server = http.client.HTTPConnection("{VIRTUAL_IP}", timeout=0.9)
        server.request("GET", "/")
        answer = server.getresponse()
        node = answer.read().decode().strip() if answer.status == 200 else ""
    except (OSError, http.client.HTTPException):
        node = ""
    if node != last:
        print(began, last := node, flush=True)
    time.sleep(0.2)
"""
PREPARE = f"""set -e
echo hacluster:{PASSWORD} | chpasswd; systemctl enable --now paceline-api
cat >/etc/httpd/conf.d/errors.conf <<'END'
<If "-f '/run/errors' && %{{REQUEST_URI}} != '/server-status'">
  Redirect 502 /
</If>
END
printf '#!/bin/sh\\nexec curl -fsm 2 http://%s/\\n' $OWN >{CHECK}; chmod 755 {CHECK}
"""
RULES = {
    Kind.HEARTBEAT: "udp dport 5405-5412 drop",
    Kind.FIREWALL: "iifname != lo tcp dport 80 drop",
    Kind.HANG: "ip daddr != 127.0.0.1 tcp dport 80 tcp flags & psh == psh drop",
}
FILES = {Kind.ERRORS: "/run/errors", Kind.NO_START: "/etc/httpd/conf.d/broken.conf"}


class RealPair:
    """A lab with BMCs whose boots are held."""

    def __init__(self, lab: Lab, history: History) -> None:
        self._lab, self._history, self._setup = lab, history, history.setup
        self._faults: list[Fault] = []
        self._cuts: dict[str, set[str]] = {}
        self._boots_s: dict[str, float] = {}

    def set_up(self) -> None:
        lab, setup = self._lab, self._setup
        self._rewire()
        for node, worker in WORKERS.items():
            page = f"echo {node} >/var/www/html/index.html"
            lab.node(worker).shell(f"OWN={address(worker, PUBLIC)}\n{PREPARE}{page}").check()
        bmcs = ",".join(f"{x}={address(controller_of(x), PUBLIC)}" for x in WORKERS.values())
        fencing = f"ipmi --fence-address {bmcs} --fence-user {controller.USER}"
        fencing += " --fence-password-file /root/bmc"
        add = f"paceline service add web --address {VIRTUAL_IP}/24 --sync-files no"
        add += " --stateless" if setup.service is Service.STATELESS else " --warm"
        if setup.has_commands:
            add += f" --check-command {CHECK} --on-active /bin/true --on-standby /bin/true"
        if setup.preferred:
            add += f" --prefer {WORKERS[setup.preferred]}"
        lab.node("worker1").shell(
            f"set -e; echo {PASSWORD} >/root/password; echo {controller.PASSWORD} >/root/bmc\n"
            "paceline init worker1 worker2 --password-file /root/password"
            f" --fencing {fencing if setup.fencing.has_bmcs else 'none'}\n"
            f"{add}; paceline service verify web",
            timeout_s=600,
        ).check()

    def play(self, end_ms: int) -> Record:
        self._lab.client.write_text("/root/client.py", CLIENT_PROGRAM)
        self._lab.client.shell(f"setsid -f {sys.executable} /root/client.py >/root/seen 2>&1")
        time.sleep(2)
        faults, zero_s = self._history.faults, time.time()
        changes = [(x.at_ms, self._begin, x) for x in faults]
        changes += [(x.end_ms, self._repair, x) for x in faults]
        due = deque(sorted(changes, key=lambda each: each[0]))
        while (now_ms := 1000 * (time.time() - zero_s)) < end_ms:
            while due and due[0][0] <= now_ms:
                _, change, fault = due.popleft()
                change(fault)
            self._boot_what_is_due()
            time.sleep(LOOK_S)
        return self._record(zero_s, end_ms)

    def _record(self, zero_s: float, end_ms: int) -> Record:
        seen = (line.split(" ") for line in self._lab.client.read_text("/root/seen").splitlines())
        scenes = [(max(int(1000 * (float(at) - zero_s)), 0), Scene(serving=x)) for at, x in seen]
        nodes = {worker: node for node, worker in WORKERS.items()}
        switched = (x for x in self._lab.ledger() if x.verb == "off" and x.is_done)
        return Record(
            scenes=tuple(scenes),
            end_ms=end_ms,
            resets=tuple((x.ended_ms - int(1000 * zero_s), nodes[x.plug]) for x in switched),
            left_out=frozenset(x for x in NODES if self._run(x, "paceline status") is not True),
        )

    def _has(self, node: str, *kinds: Kind) -> bool:
        return any(each.kind in kinds and each.concerns(node) for each in self._faults)

    def _power(self, member: str) -> str:
        return self._lab.state.power(member)

    def _run(self, node: str, script: str) -> bool | None:
        """Return None if the node is off or paused."""
        if self._power(WORKERS[node]) != "on":
            return None
        return self._lab.node(WORKERS[node]).shell(script).is_ok

    def _begin(self, fault: Fault) -> None:
        self._faults.append(fault)
        node, worker = fault.node, WORKERS.get(fault.node, "")
        if fault.kind in (Kind.CRASH, Kind.UNPLUG):
            self._boots_s.pop(node, None)
            self._lab.crash(worker)
        elif fault.kind is Kind.PAUSE and self._power(worker) == "on":
            self._lab.hang(worker)
        self._rewire()
        script = {
            Kind.REBOOT: "poweroff",
            Kind.DAEMON: "pkill -KILL -of 'bin/paceline-daemon'",
            Kind.SERVER_DIES: "pkill -KILL -x 'httpd|apache2'",
            Kind.NO_START: "pkill -KILL -x 'httpd|apache2'",
            Kind.CHANGE: f"pcs node attribute {worker} changed={fault.at_ms}",
            Kind.MOVE: f"paceline service move web {worker}",
        }.get(fault.kind)
        if script:
            self._run(node, f"setsid -f {script} </dev/null >/dev/null 2>&1")

    def _repair(self, fault: Fault) -> None:
        self._faults.remove(fault)
        is_woken = fault.kind is Kind.PAUSE and not self._has(fault.node, Kind.PAUSE)
        if is_woken and self._power(WORKERS[fault.node]) == "frozen":
            self._lab.thaw(WORKERS[fault.node])
        self._rewire()

    def _boot_what_is_due(self) -> None:
        for node, worker in WORKERS.items():
            if self._has(node, *POWER_FAULTS) or self._power(worker) != "off":
                continue
            due_s = self._boots_s.setdefault(node, time.time() + self._setup.boot_ms / 1000)
            if time.time() >= due_s:
                del self._boots_s[node]
                self._lab.boot(worker)
                self._rewire()

    def _rewire(self) -> None:
        """Derive the state of the cables, filters and files from the faults in force."""
        links = {PUBLIC.device} if self._setup.has_direct_link else {PUBLIC.device, PRIVATE.device}
        for node, worker in WORKERS.items():
            is_bmc_away = self._has(node, Kind.UNPLUG, Kind.RACK, Kind.BMC)
            self._set_cuts(worker, links if self._has(node, *NETWORK_FAULTS) else set())
            self._set_cuts(controller_of(worker), {PUBLIC.device} if is_bmc_away else set())
            if self._power(worker) in ("on", "frozen"):
                self._lab.set_cable(worker, is_plugged=not self._has(node, Kind.CABLE))
            self._run(node, self._local_faults(node))
        verb = "del" if self._has("", Kind.GATEWAY) else "add"
        self._lab.node(CLIENT).shell(f"ip address {verb} {GATEWAY}/24 dev {PUBLIC.device}")

    def _set_cuts(self, member: str, devices: set[str]) -> None:
        if devices != self._cuts.get(member, set()):
            self._cuts[member] = devices
            self._lab.heal(member)
            for device in devices:
                self._lab.cut(member, device=device)

    def _local_faults(self, node: str) -> str:
        rules = "".join(f"{rule}; " for kind, rule in RULES.items() if self._has(node, kind))
        chain = f"chain input {{ type filter hook input priority 0; {rules}}}"
        files = (
            f"echo broken >{path}" if self._has(node, kind) else f"rm -f {path}"
            for kind, path in FILES.items()
        )
        return "\n".join((
            f"nft 'table inet faults; delete table inet faults; table inet faults {{ {chain}; }}'",
            f"ip route replace default via {GATEWAY}",
            *files,
        ))  # fmt: skip
