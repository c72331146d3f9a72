"""The witness: the host of a quorum device, with Paceline or with only ssh and corosync-qnetd.

Other clusters may use it. So its CA is made only if it has none, and qnetd is never restarted.
"""

import base64
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Protocol

from msgspec.structs import replace

from paceline.commands.init.access import Access
from paceline.commands.init.network import offer_ports
from paceline.commands.peers.firewall import offer_to_open
from paceline.commands.peers.trouble import report_problem
from paceline.commands.request.contract import Request
from paceline.commands.request.steps import Steps
from paceline.model.corosync.quorum_device import QNETD_PORT
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.host.firewall import FIREWALLD, UFW, opening_commands
from paceline.model.host.packages import install_advice, parse_os_release
from paceline.model.text.tool_output import read_arbiter_clients
from paceline.ports.node_calls import (
    ControlServices,
    DeviceKeysHandled,
    DeviceStep,
    Done,
    HandleDeviceKeys,
    ReadServices,
    Service,
    ServiceAction,
    ServicesRead,
)
from paceline.ports.peers import PORT, PeerProblem, Place
from paceline.ports.setup_calls import MachineRead, OpenPorts

_QNETD = Service.QNETD.value
"""Also the name of its program and of its package."""
_START = ("systemctl", "enable", "--now", _QNETD)
_DATABASE = "/etc/corosync/qnetd/nssdb"
_HAS_DATABASE = f"[ -e {_DATABASE}/cert9.db ] || [ -e {_DATABASE}/cert8.db ]"
_EXAMINE = f"""\
command -v {_QNETD} >/dev/null && echo installed
{_HAS_DATABASE} && echo set-up
systemctl -q is-active {_QNETD} && echo active
systemctl -q is-enabled {_QNETD} && echo enabled
firewall-cmd --state >/dev/null 2>&1 && echo {FIREWALLD}
LC_ALL=C ufw status 2>/dev/null | grep -q '^Status: active' && echo {UFW}
ls {_DATABASE} 2>/dev/null
cat /etc/os-release
true"""
_SET_UP = f"""\
said=$({_QNETD}-certutil -i 2>&1) || {{ echo "$said" >&2; exit 1; }}
if getent group coroqnetd >/dev/null; then chgrp -R coroqnetd {_DATABASE}; fi"""
"""The tool refuses if there is a database. Its output is held, so that it ends even if ssh does."""
_SIGN = f"""\
set -e
request=$(mktemp); trap 'rm -f "$request"' EXIT; cat >"$request"
exec 9<{_DATABASE}; flock 9
rm -f "{_DATABASE}/cluster-$1.crt"
{_QNETD}-certutil -s -c "$request" -n "$1" >/dev/null
base64 "{_DATABASE}/cluster-$1.crt\""""
"""The tool counts serial numbers without a lock, and succeeds even if it has written nothing."""


class Witness(Protocol):
    """What `init` does on the host. All raise InvalidRequestError."""

    name: str

    def prepare(self) -> bool:
        """Set qnetd up, and enable and start it; say whether it can be reached by now."""
        ...

    def offer_port(self) -> None:
        """Offer to open the firewall, after a node could not connect."""
        ...

    def read_clusters(self) -> Mapping[str, Sequence[str]]:
        """Return the clusters that it knows of, each with the addresses of its connected nodes."""
        ...

    def handle_keys(self, step: HandleDeviceKeys) -> bytes:
        """Give its CA's certificate, or sign a node's request."""
        ...


def reach_witness(
    request: Request, steps: Steps, access: Access, host: str, *, may_ask: bool
) -> Witness:
    """Return the witness; a password is asked for only if `may_ask`. Raises InvalidRequestError."""
    if access.connect_without_paceline(host):
        return PlainWitness(request, steps, access, host)
    try:
        access.connect([Place(name=host)], may_ask=may_ask)
    except InvalidRequestError as problem:
        if [each.code for each in problem.reports] != ["node-unreachable"]:
            raise
        (report,) = problem.reports
        unless = ", and --user and --password-file switch ssh off" * (not access.tries_ssh)
        advice = (
            f"  a witness without Paceline needs ssh access{unless}\n"
            f"  this must work without a prompt:  ssh root@{host} true\n"
            f"  if it has Paceline:\n{report.advice}"
        )
        raise InvalidRequestError(replace(report, advice=advice)) from problem
    return PacelineWitness(request, steps, access, host)


class PacelineWitness:
    """A witness that has Paceline. The nodes get tokens for it, and it gets none for them."""

    def __init__(self, request: Request, steps: Steps, access: Access, name: str) -> None:
        """`access` has connected to it."""
        self._request, self._steps, self._access, self.name = request, steps, access, name

    def prepare(self) -> bool:
        """Also offer to open its firewall, and authenticate it."""
        steps, access, name = self._steps, self._access, self.name
        (machine,) = access.examine((name,), (f"{PORT}/tcp", f"{QNETD_PORT}/tcp")).values()
        found = self._ask(DeviceStep.AUTHORITY)
        if isinstance(found, PeerProblem):
            if found.code != "arbiter-not-set-up":
                raise InvalidRequestError(report_problem(name, found))
            if _QNETD not in machine.has.programs:
                advice = f"  on {name}:  {install_advice(machine.facts, (_QNETD,))}"
                advice += "\n  and then:  pcs qdevice setup model net --enable --start"
                message = f"the quorum device is not set up on {name}"
                raise refusal("arbiter-not-set-up", message, advice=advice)
            set_up = partial(self.handle_keys, HandleDeviceKeys(step=DeviceStep.SET_UP))
            steps.do(f"{name}: pcs qdevice setup model net", set_up)
        (state,) = access.get(name, ReadServices(others=(Service.QNETD,)), ServicesRead).states
        if (state.active, state.enabled) != ("active", "enabled"):
            steps.do(f"{name}: {' '.join(_START)}", self._start)
        offer_ports(self._request, steps, access, (machine,))
        if not machine.facts.is_in_cluster:  # A token for it would open that whole cluster.
            access.authenticate((machine,), is_witness=True)
        return not steps.is_dry_run or (state.active == "active" and not machine.has.closed_ports)

    def offer_port(self) -> None:
        """Do nothing: its firewall's rules were read."""

    def read_clusters(self) -> Mapping[str, Sequence[str]]:
        """Return the connected clusters, and those for which it has ever signed a certificate."""
        found = self._ask(DeviceStep.CLIENTS)
        if isinstance(found, PeerProblem):
            raise InvalidRequestError(report_problem(self.name, found))
        return read_arbiter_clients(found.content.decode(errors="replace"))

    def handle_keys(self, step: HandleDeviceKeys) -> bytes:
        """Make the call."""
        return self._access.get(self.name, step, DeviceKeysHandled).content

    def _ask(self, step: DeviceStep) -> DeviceKeysHandled | PeerProblem:
        call = HandleDeviceKeys(step=step)
        return self._access.ask_each((self.name,), call, DeviceKeysHandled)[self.name]

    def _start(self) -> None:
        for action in (ServiceAction.ENABLE, ServiceAction.START):
            call = ControlServices(action=action, services=(Service.QNETD,))
            self._access.get(self.name, call, Done)


class PlainWitness:
    """A witness without Paceline or Python: all is done by its shell and qnetd's own tools."""

    def __init__(self, request: Request, steps: Steps, access: Access, name: str) -> None:
        """`access` has connected to it. Raises InvalidRequestError."""
        self._request, self._steps, self._access, self.name = request, steps, access, name
        text = self._shell("look for corosync-qnetd", _EXAMINE)
        self._has = frozenset(text.splitlines())
        if "installed" not in self._has:
            advice = f"  on {name}:  {install_advice(parse_os_release(text), (_QNETD,))}"
            raise refusal("not-installed", f"{_QNETD} is not installed on {name}", advice=advice)

    def prepare(self) -> bool:
        """Do what Debian's package has not done."""
        if "set-up" not in self._has:
            set_up = partial(self._shell, "create the CA", _SET_UP)
            self._steps.do(f"{self.name}: {_QNETD}-certutil -i", set_up)
        if not {"active", "enabled"} <= self._has:
            start = partial(self._shell, f"start {_QNETD}", '"$@"', *_START)
            self._steps.do(f"{self.name}: {' '.join(_START)}", start)
        return not self._steps.is_dry_run or "active" in self._has

    def offer_port(self) -> None:
        """Offer it if firewalld or ufw is active."""

        def open_ports(_name: str, call: OpenPorts) -> None:
            for words in opening_commands(firewall, call.ports):
                self._shell("open the firewall", '"$@"', *words)

        if firewall := next((each for each in (FIREWALLD, UFW) if each in self._has), ""):
            has = MachineRead(firewall=firewall, closed_ports=(f"{QNETD_PORT}/tcp",))
            offer_to_open(
                self._request, self._steps, {self.name: has}, open_ports, is_required=True
            )

    def read_clusters(self) -> Mapping[str, Sequence[str]]:
        """Return the connected clusters, and those for which it has ever signed a certificate."""
        files = (each for each in self._has if each.startswith("cluster-"))
        signed = (x.removeprefix("cluster-").removesuffix(".crt") for x in files)
        connected = read_arbiter_clients(self._shell("list its clusters", f"{_QNETD}-tool -l"))
        return {**dict.fromkeys(signed, ()), **connected}

    def handle_keys(self, step: HandleDeviceKeys) -> bytes:
        """Run qnetd's own tools."""
        if step.step is DeviceStep.SIGN:
            text = self._shell("sign a certificate", _SIGN, step.cluster, stdin=step.content)
            return base64.b64decode(text)
        return self._shell("read its CA", f"cat {_DATABASE}/qnetd-cacert.crt").encode()

    def _shell(self, purpose: str, script: str, *words: str, stdin: bytes = b"") -> str:
        return self._access.run_script(self.name, purpose, script, words, stdin)
