"""Reach each machine without changing it, and authenticate the machines once they are accepted.

This machine is asked in place, and one that is already authenticated with its token. Any other is
asked through ssh, or else with a token from a password. That token is only borrowed, and always
revoked again, so a dry run or a refused machine leaves nothing behind.
"""

import shlex
from collections.abc import Sequence
from functools import partial
from ipaddress import ip_interface

import msgspec

from paceline.commands.init.call import CallResult
from paceline.commands.init.nodes import Machine
from paceline.commands.init.ssh_failure import SshFailure, explain_ssh_failure
from paceline.commands.peers.introducing import introduce
from paceline.commands.peers.trouble import report_problem
from paceline.commands.request.contract import Ports, Request, UsageError
from paceline.commands.request.questions import ask_secret
from paceline.commands.request.steps import Steps
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.host.packages import OWN_PACKAGE, install_advice, parse_os_release
from paceline.model.reports import Report
from paceline.model.text.plain_text import one_line
from paceline.model.values.node_name import find_name
from paceline.ports.node_calls import (
    CALLS,
    ControlServices,
    Done,
    IssueTokens,
    KnownHost,
    NodeFacts,
    NodeRequest,
    PeersSeen,
    ProbePeers,
    ReadFacts,
    ReadServices,
    RevokeTokens,
    Service,
    ServiceAction,
    ServicesRead,
    TokensIssued,
)
from paceline.ports.peers import AnswerT, Greeting, PeerProblem, Place, Trouble
from paceline.ports.setup import SshResult
from paceline.ports.setup_calls import MachineRead, ReadMachine

CALL_MS_MAX = 180_000
"""Looking for a UUID among a hypervisor's machines takes the longest."""
_START_API = ("systemctl", "enable", "--now", "paceline-api")
_CALL_NAMES = {request: name for name, request, _, _ in CALLS}
LOGINS_MAX = 3
_SSH_FAILED = 255
_NOT_INSTALLED = 66
"""An exit status that neither ssh, sudo nor a shell gives."""
_FIND_PACELINE = (
    "sh", "-c", f"command -v paceline || {{ cat /etc/os-release; exit {_NOT_INSTALLED}; }}",
)  # fmt: skip
_CLOSED = (Trouble.REFUSED, Trouble.REJECTED, Trouble.SILENT)
_HOLDER_BYTES = 4
_OUTPUT_BEGINS = "-- output --"
"""A login script may print something before it."""


class Access:
    """The way to each machine."""

    def __init__(
        self, request: Request, ports: Ports, steps: Steps, *, password: str | None = None
    ) -> None:
        """Begin with none. With a `password`, ssh is not tried. Raises UsageError."""
        if request.has("ssh-user") and (request.has("user") or request.has("password-file")):
            raise UsageError("--ssh-user cannot be used with --user or --password-file")
        self._request, self._ports, self._steps = request, ports, steps
        self._peers = ports.open_peers()
        self._ssh_user = request.value("ssh-user") or "root"
        sudo_user = request.environment.get("SUDO_USER", "")
        self._sudo_user = "" if sudo_user == "root" else sudo_user
        self._places: dict[str, Place] = {}
        self._by_ssh: dict[str, str] = {}
        """For each machine, the local user whose keys open it; "" for root."""
        self._without_paceline: dict[str, str] = {}
        """The same for machines that take only shell commands."""
        self._ssh_failures: dict[str, SshFailure] = {}
        self._borrowed: dict[str, KnownHost] = {}
        # A holder of its own, so that revoking it can never hit the token of a real node.
        self._holder = f"init-{ports.open_node().random_bytes(_HOLDER_BYTES).hex()}"
        self._password = password
        has_login = request.has("user") or request.has("password-file")
        self.tries_ssh = password is None and not has_login
        self.local = ""
        """This machine's name among the nodes."""

    def find_local(self, places: Sequence[Place]) -> None:
        """Note which of the nodes this machine is. Raises InvalidRequestError if it is none."""
        found = [place for place in places if self._peers.is_local(place.name)]
        if not found:
            look = self._ports.open_node().look
            interfaces = look.facts(()).interfaces
            own = {str(ip_interface(text).ip) for each in interfaces for text in each.addresses}
            found = [at for at in places if own & set(look.resolve(at.address or at.name))]
        if not found:
            raise refusal(
                "not-a-node",
                f"this machine ({self._peers.local_name()}) is not one of the nodes",
                advice="  run the command on one of them",
            )
        self.local = found[0].name

    def connect(
        self, places: Sequence[Place], *, reinstalled: str = "", may_ask: bool = True
    ) -> None:
        """Find a way to each machine; only `reinstalled` may have a new key.

        Without `may_ask`, no password is asked for. Raises InvalidRequestError.
        """
        self._places |= {place.name: place for place in places}
        missing = self._without_token([at for at in places if at.name != self.local], reinstalled)
        if self.tries_ssh:
            missing = [place for place in missing if not self._try_ssh(place)]
            if missing and self._sudo_user:
                self._request.progress(
                    "To use your own ssh login and sudo instead of a password, run this command "
                    f"with --ssh-user {shlex.quote(self._sudo_user)}"
                )
        if missing and not (may_ask or self._password or self._request.has("password-file")):
            raise refusal("no-access", f"{', '.join(at.name for at in missing)} cannot be reached")
        if missing:
            self._log_in(missing)

    def connect_without_paceline(self, name: str) -> bool:
        """Say whether ssh reaches the machine, and it has no Paceline. `run_script` then works."""
        place = Place(name=name)
        if not self.tries_ssh or not self._without_token([place], ""):
            return False
        done, local_user = self._look_for_paceline(place)
        if done.status == _NOT_INSTALLED:
            self._without_paceline[name] = local_user
            self._say_reached(name, local_user)
        return name in self._without_paceline

    def run_script(
        self, name: str, purpose: str, script: str, words: Sequence[str], stdin: bytes
    ) -> str:
        """Return the output of a script for `sh`, run as root. Raises InvalidRequestError."""
        argv = ("sh", "-c", f"echo {_OUTPUT_BEGINS}\n{script}", "sh", *words)
        local_user = self._without_paceline[name]
        done = self._ports.open_ssh().run(self._ssh_user, name, argv, stdin, local_user)
        if done.status != 0:
            said = one_line(done.err.strip()) or f"exit status {done.status}"
            raise refusal("ssh-failed", f"{name}: cannot {purpose} through ssh: {said}")
        return done.out.partition(f"{_OUTPUT_BEGINS}\n")[2]

    def examine(self, names: Sequence[str], ports: tuple[str, ...]) -> dict[str, Machine]:
        """Return what the machines say about themselves. `ports` are looked up in the firewall."""
        facts = self.get_each(names, ReadFacts(), NodeFacts)
        found = self.get_each(names, ReadMachine(ports=ports), MachineRead)
        return {name: Machine(name=name, facts=facts[name], has=found[name]) for name in names}

    def ask_each(
        self, names: Sequence[str], call: NodeRequest, answer: type[AnswerT]
    ) -> dict[str, AnswerT | PeerProblem]:
        """Make the same call to several machines."""
        direct = [name for name in names if name not in self._by_ssh]
        asked = [(self._peers.local_name() if n == self.local else n, call) for n in direct]
        hosts = tuple(self._borrowed.values())
        coming = self._peers.ask(asked, answer, hosts=hosts, wait_ms_max=CALL_MS_MAX)
        found = {name: self._ask_by_ssh(name, call, answer) for name in names if name not in direct}
        found |= {name: done for name, (_, done) in zip(direct, coming, strict=True)}
        return {name: found[name] for name in names}

    def get_each(
        self, names: Sequence[str], call: NodeRequest, answer: type[AnswerT]
    ) -> dict[str, AnswerT]:
        """Like `ask_each`, but raise InvalidRequestError unless all answer."""
        found = self.ask_each(names, call, answer)
        failed = [
            report_problem(n, one) for n, one in found.items() if isinstance(one, PeerProblem)
        ]
        if failed:
            raise InvalidRequestError(*failed)
        return {name: one for name, one in found.items() if not isinstance(one, PeerProblem)}

    def get(self, name: str, call: NodeRequest, answer: type[AnswerT]) -> AnswerT:
        """Return one machine's answer. Raises InvalidRequestError."""
        return self.get_each((name,), call, answer)[name]

    def authenticate(self, machines: Sequence[Machine], *, is_witness: bool = False) -> None:
        """Start the API services, and let all machines that were connected manage each other.

        A witness is managed by the others, and gets no token for them.
        """
        for machine in machines:
            state = next(s for s in machine.facts.services if s.service is Service.NODE_SERVICE)
            if (state.active, state.enabled) != ("active", "enabled"):
                start = partial(self._start_api, machine.name)
                self._steps.do(f"{machine.name}: {' '.join(_START_API)}", start)
        is_known = find_name(self.local, (host.name for host in self._peers.known_hosts()))
        if is_known and not (self._by_ssh or self._borrowed):
            return
        words = [word for place in self._places.values() for word in _host_words(place)]
        remark = "    # with tokens from ssh" if self._by_ssh else ""
        outsiders = [machine.name for machine in machines if is_witness]
        introducing = partial(self._introduce, outsiders)
        self._steps.do(f"pcs host auth {' '.join(words)}{remark}", introducing)

    def release(self) -> None:
        """Revoke the tokens that were only borrowed."""
        revoke = RevokeTokens(holders=(self._holder,))
        for name, done in self.ask_each(tuple(self._borrowed), revoke, Done).items():
            if isinstance(done, PeerProblem):
                message = f"a token was left on {name}; run there: pcs pcsd deauth {self._holder}"
                self._request.findings.warn("token-not-revoked", message)
        self._borrowed.clear()

    def _without_token(self, places: Sequence[Place], reinstalled: str) -> list[Place]:
        answers = self.ask_each([place.name for place in places], ReadServices(), ServicesRead)
        missing = []
        for place in places:
            answer = answers[place.name]
            if isinstance(answer, PeerProblem):
                if answer.trouble is Trouble.OTHER_KEY and place.name != reinstalled:
                    raise InvalidRequestError(report_problem(place.name, answer))
                missing.append(place)
        return missing

    def _look_for_paceline(self, place: Place) -> tuple[SshResult, str]:
        """Return the result, and the local user whose keys were tried last."""
        host, ssh, local_user = place.address or place.name, self._ports.open_ssh(), ""
        done = ssh.run(self._ssh_user, host, _FIND_PACELINE)
        if done.status == _SSH_FAILED and self._sudo_user and self._request.has("ssh-user"):
            # Under sudo, ssh has root's keys and known hosts, and not those of who typed this.
            local_user = self._sudo_user
            done = ssh.run(self._ssh_user, host, _FIND_PACELINE, b"", local_user)
        return done, local_user

    def _say_reached(self, name: str, local_user: str) -> None:
        keys = f", with the keys of {local_user}" if local_user else ""
        self._request.progress(f"{name}: reached with ssh as {self._ssh_user}{keys}")

    def _try_ssh(self, place: Place) -> bool:
        host, (done, local_user) = place.address or place.name, self._look_for_paceline(place)
        if done.status == 0:
            self._by_ssh[place.name] = local_user
            self._say_reached(place.name, local_user)
            return True
        if done.status == _NOT_INSTALLED:
            install = install_advice(parse_os_release(done.out), (OWN_PACKAGE,))
            raise refusal(
                "not-installed",
                f"{place.name}: Paceline is not installed",
                advice=f"  on {place.name}:  {install}",
            )
        failure = explain_ssh_failure(
            done.err,
            user=self._ssh_user,
            host=host,
            is_under_sudo=bool(self._sudo_user) and not local_user,
            lacks_agent=bool(local_user) and "SSH_AUTH_SOCK" not in self._request.environment,
        )
        why = f"{place.name}: no ssh access as {self._ssh_user} ({failure.cause})"
        if self._request.has("ssh-user"):
            raise refusal("ssh-failed", why, advice=failure.advice)
        self._request.progress(f"{why}\n{failure.advice}" if failure.is_about_key else why)
        self._ssh_failures[place.name] = failure
        return False

    def _ask_by_ssh(
        self, name: str, call: NodeRequest, answer: type[AnswerT]
    ) -> AnswerT | PeerProblem:
        words = ("paceline", "host", "call", _CALL_NAMES[type(call)])
        out = self._run_by_ssh(name, words, msgspec.json.encode(call) + b"\n")
        try:  # A login script may have printed something first.
            result = msgspec.json.decode(out.strip().rpartition("\n")[2], type=CallResult)
            if (refused := result.refused) is None:
                return msgspec.json.decode(result.answer, type=answer)
        except msgspec.DecodeError as error:
            message = f"{name}: '{' '.join(words)}' printed no valid answer"
            raise refusal("ssh-failed", message) from error
        return PeerProblem(trouble=Trouble.REFUSED_CALL, code=refused.code, detail=refused.message)

    def _run_by_ssh(self, name: str, words: Sequence[str], stdin: bytes = b"") -> str:
        host = self._places[name].address or name
        done = self._ports.open_ssh().run(self._ssh_user, host, words, stdin, self._by_ssh[name])
        if done.status != 0:
            said = done.err.strip().rpartition("\n")[2]
            raise refusal(
                "ssh-failed",
                f"{name}: '{' '.join(words)}' failed through ssh: {said}",
                advice="  check that all machines have the same release:  paceline --version",
            )
        return done.out

    def _log_in(self, places: Sequence[Place], attempts: int = LOGINS_MAX) -> None:
        request, user = self._request, self._request.value("user") or "hacluster"
        greetings = [self._greet(place) for place in places]
        names = ", ".join(place.name for place in places)
        is_asked = (
            self._password is None and request.is_terminal and not request.has("password-file")
        )
        if self._password is None:
            question = f"Password of {user} on {names}"
            self._password = ask_secret(request, self._ports, "password-file", question)
        answers = self._peers.authenticate(
            greetings, user=user, password=self._password, holder=self._holder
        )
        refused = []
        for place, (greeting, answer) in zip(places, answers, strict=True):
            hint = f"If {user} has no password yet, run on {place.name}:  passwd {user}"
            if not isinstance(answer, PeerProblem):
                self._borrowed[place.name] = _known_host(place, answer.token, greeting.fingerprint)
            elif answer.code == "wrong-password" and is_asked and attempts > 1:
                request.progress(f"{place.name}: the password is wrong. {hint}")
                refused.append(place)
            else:
                report = report_problem(place.name, answer)
                is_wrong = answer.code == "wrong-password"
                request.findings.add(
                    msgspec.structs.replace(report, advice=f"  {hint}") if is_wrong else report
                )
        if refused and not request.findings.has_errors():
            self._password = None
            self._log_in(refused, attempts - 1)
        request.findings.refuse_if_errors()

    def _greet(self, place: Place) -> Greeting:
        ((_, greeting),) = self._peers.greet([place])
        if isinstance(greeting, PeerProblem):
            raise InvalidRequestError(self._report_no_greeting(place.name, greeting))
        return greeting

    def _report_no_greeting(self, name: str, problem: PeerProblem) -> Report:
        """A closed port is normal on a new machine: through ssh, `init` opens it by itself."""
        failure = self._ssh_failures.get(name)
        if failure and failure.has_answered and problem.trouble in _CLOSED:
            return Report(
                code="ssh-failed",
                message=f"{name}: ssh as {self._ssh_user} has failed: {failure.cause}",
                advice=f"{failure.advice}\n  then run this command again\n"
                f"  to use a password instead, {name} must accept connections on port "
                f"{problem.port}/tcp; see:  pcs doctor {name}",
            )
        is_down = failure is not None and failure.is_unreachable
        is_down = is_down and problem.trouble is not Trouble.REFUSED
        return report_problem(name, problem, suspects_firewall=not is_down)

    def _start_api(self, name: str) -> None:
        if name in self._by_ssh:
            self._run_by_ssh(name, _START_API)
            return
        for action in (ServiceAction.ENABLE, ServiceAction.START):
            self.get(name, ControlServices(action=action, services=(Service.NODE_SERVICE,)), Done)

    def _introduce(self, outsiders: Sequence[str]) -> None:
        hosts = {host.name: host for host in self._peers.known_hosts()}
        own_key = self._verified_key(self.local)
        hosts[self.local] = _known_host(self._places[self.local], "", own_key)
        keys = {name: self._verified_key(name) for name in sorted(self._by_ssh)}
        issue = IssueTokens(holders=(self._holder,), keys=(own_key,))
        for name, issued in self.get_each(tuple(keys), issue, TokensIssued).items():
            for _, token in issued.tokens:
                self._borrowed[name] = _known_host(self._places[name], token, keys[name])
        hosts |= self._borrowed
        self._by_ssh.clear()
        chosen = [host for name, host in hosts.items() if find_name(name, self._places)]
        # It gives this node lasting tokens too.
        introduce(self._request, self._peers, chosen, outsiders)
        self.release()
        self._request.findings.refuse_if_errors()

    def _verified_key(self, name: str) -> str:
        """Return the key on a machine's port 2224, if the machine confirms that it is its own."""
        place = self._places[name]
        greeting = self._greet(place)
        probe = ProbePeers(targets=((name, "127.0.0.1", place.port),))
        if self.get(name, probe, PeersSeen).seen[0].key != greeting.fingerprint:
            raise refusal(
                "other-key",
                f"{name}: another machine answers at {greeting.address} port {place.port}/tcp",
                advice=f"  check the address:  getent hosts {name}",
            )
        return greeting.fingerprint


def _known_host(place: Place, token: str, key: str) -> KnownHost:
    address = place.address or place.name
    return KnownHost(
        name=place.name, address=address, port=place.port, token=token, fingerprint=key
    )


def _host_words(place: Place) -> tuple[str, ...]:
    return (place.name, f"addr={place.address}") if place.address else (place.name,)
