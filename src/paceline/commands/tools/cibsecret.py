"""`cibsecret`: values that the configuration does not tell, in a file of root's on every node.

What it sends goes through the node services, which both sides verify. A node that is away gets its
files by `sync` when it is back.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import takewhile

from paceline.cib.tree import Element, parse_cib
from paceline.commands.peers.secrets import may_lose_copy, own_secrets
from paceline.commands.peers.trouble import report_problem
from paceline.commands.tools.contract import Facts, Said, ToolPorts
from paceline.commands.tools.crm_resource.tool import crm_resource
from paceline.commands.tools.exit_statuses import EXIT_EXISTS, EXIT_NO_SUCH, EXIT_UNSAFE, EXIT_USAGE
from paceline.commands.tools.options import HelpAsked, Option, ToolError, Usage
from paceline.commands.tools.table import HELP_WORDS
from paceline.model.identifiers import base_name
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.ports.node_calls import (
    FILES_MAX,
    INSTANCE_LENGTH_MAX,
    Done,
    File,
    FileName,
    FilesRead,
    GetFiles,
    NodeRequest,
    PutFiles,
    RemoveFiles,
    secret_instance,
)
from paceline.ports.peers import PeerProblem

EXIT_DIGEST = 104
CIBSECRET = Usage(
    "store sensitive resource parameters on the nodes instead of in the CIB",
    forms=("[-C] [--force] COMMAND RESOURCE PARAMETER [VALUE]", "[--force] sync"),
    commands=(
        ("set RESOURCE PARAMETER VALUE", "store the value as a secret on all nodes"),
        ("get RESOURCE PARAMETER", "print the value"),
        ("check RESOURCE PARAMETER", "check that all nodes have the same value"),
        ("stash RESOURCE PARAMETER", "move the value from the CIB into a secret"),
        ("unstash RESOURCE PARAMETER", "move the value back into the CIB"),
        ("delete RESOURCE PARAMETER", "delete the secret and the parameter"),
        ("sync", "copy all secrets from this node to all nodes"),
    ),
    options={
        "Options": (
            Option(
                "no-cib", "C", "", "do not read or change the CIB (with set, get, check and delete)"
            ),
            Option(
                "force",
                "",
                "",
                "change a value that is not a password while the resource is running",
            ),
        ),
    },
    examples=(
        ("stash fence-web1 password", "Move a password out of the CIB."),
        ("sync", "Copy the secrets to a node that was down."),
    ),
)
WORDS = {"set": 3, "get": 2, "check": 2, "stash": 2, "unstash": 2, "delete": 2, "sync": 0}
UNUSED = "the nodes have the value, but the configuration does not use it; repeat the command"
STILL_TOLD = (
    "older versions of the configuration on the nodes still contain the value. To be "
    "safe, change the value and store the new one with 'cibsecret set'"
)


def cibsecret(words: Sequence[str], ports: ToolPorts) -> Said:
    """Do one of the commands."""
    if not words or words[0] in HELP_WORDS:
        raise HelpAsked
    options = list(takewhile(("-C", "--no-cib", "--force").__contains__, words))
    has_cib = not {"-C", "--no-cib"}.intersection(options)
    command, *rest = words[len(options) :] or ("",)
    if len(rest) != WORDS.get(command) or (not has_cib and command.endswith("stash")):
        raise ToolError("specify a command and its arguments (see --help)", EXIT_USAGE)
    is_forced = "--force" in options
    if is_forced and command in ("get", "check"):
        raise ToolError(f"{command} changes nothing, so it takes no --force", EXIT_USAGE)
    if not ports.cib.is_live:
        raise ToolError(
            "secrets are stored on the nodes of a running cluster; unset CIB_file and CIB_shadow"
        )
    nodes = _Secrets(ports, is_forced=is_forced)
    if command == "sync":
        return nodes.sync()
    return _Secret(ports, nodes, rest[0], rest[1], has_cib=has_cib).obey(command, *rest[2:])


class _Secrets:
    """The values on the nodes."""

    def __init__(self, ports: ToolPorts, *, is_forced: bool) -> None:
        self._ports = ports
        self._is_forced = is_forced

    def find_use(self, instance: str, new: bytes | None = None, *, restarts: bool = False) -> str:
        """Return why the present value must stay, or "": an agent may need it to find its copy.

        A resource that `restarts` is stopped with its old parameters, and that may need a password.
        """
        resource, _, parameter = instance.partition(":")
        nodes = () if self._is_forced else Facts(self._ports, with_history=True).nodes
        users = [
            str(node["name"])
            for node in nodes
            if isinstance(records := node.get("activations"), list)
            and any(base_name(each["resource"]) == resource for each in records)
        ]
        if not users:
            return ""
        members = self._members()
        # A remote node gets the value from the member that holds its connection.
        holders = users if set(users) <= set(members) else members
        if not (restarts or may_lose_copy(self._ports.open_peers(), holders, instance, new)):
            return ""
        return (
            f"{resource} is running on {', '.join(users)}, and its agent may not find it without "
            f"the present value of {parameter}"
        )

    def check_unused(self, instance: str, new: bytes | None = None) -> None:
        """Raise ToolError where the present value must stay."""
        if use := self.find_use(instance, new):
            raise ToolError(
                f"{use}: it could run twice. First run 'pcs resource disable "
                f"{base_name(instance)} --wait'. If the value is only a credential, put "
                "--force before the command",
                EXIT_UNSAFE,
            )

    def sync(self) -> Said:
        """Send what this node has to all."""
        found = own_secrets(self._ports.open_node().files)
        for file in found:
            self.check_unused(file.instance, file.content)
        problems: list[str] = []
        for begin in range(0, len(found), FILES_MAX):
            chunk = tuple(found[begin : begin + FILES_MAX])
            problems += [text for _, text in self.tell(PutFiles(files=chunk))]
        return Said(err="\n".join(dict.fromkeys(problems)), status=1 if problems else 0)

    def tell(self, request: NodeRequest) -> list[tuple[str, str]]:
        """Have all nodes do something; return who did not, and why."""
        return [
            (name, report_problem(name, answer).message)
            for name, answer in self._ports.open_peers().ask(self._to_all(request), Done)
            if isinstance(answer, PeerProblem)
        ]

    def fetch(self, request: GetFiles) -> Iterator[tuple[str, FilesRead | PeerProblem]]:
        """Ask all nodes for files."""
        return self._ports.open_peers().ask(self._to_all(request), FilesRead)

    def _to_all(self, request: NodeRequest) -> list[tuple[str, NodeRequest]]:
        return [(name, request) for name in self._members()]

    def _members(self) -> list[str]:
        nodes = Facts(self._ports).nodes
        return [str(each["name"]) for each in nodes if each.get("kind") == "member"]


class _Secret:
    """One parameter of one resource."""

    def __init__(
        self, ports: ToolPorts, nodes: _Secrets, resource: str, parameter: str, *, has_cib: bool
    ) -> None:
        self._ports = ports
        self._nodes = nodes
        self._resource, self._parameter = resource, parameter
        self._instance = secret_instance(resource, parameter)
        self._has_cib = has_cib
        if len(self._instance) > INSTANCE_LENGTH_MAX or "/" in self._instance:
            raise ToolError(
                f"'{resource}' and '{parameter}' cannot be used in a file name", EXIT_USAGE
            )

    def obey(self, command: str, value: str = "") -> Said:
        """Do the command."""
        configured = self._configured() if self._has_cib else SECRET_WORD
        is_secret = configured == SECRET_WORD
        match command:
            case "set":
                if configured and not is_secret:
                    raise self._refusal("has another value in the configuration; see stash")
                return self._keep(value, is_marked=is_secret)
            case "stash":
                if is_secret or not configured:
                    raise self._refusal("is already secret" if is_secret else "is not set")
                said = self._keep(configured, is_marked=False)
                return said._replace(err="\n".join(filter(None, (said.err, STILL_TOLD))))
            case _ if not is_secret:
                raise ToolError(f"{self._name} is not a secret", EXIT_NO_SUCH)
            case "get":
                return Said(self._value(), is_exact=True)
            case "check":
                return self._check()
            case "unstash":
                return self._forget(lambda: self._configure("-v", self._value()))
        if not self._has_cib:
            self._nodes.check_unused(self._instance)
        return self._forget(self._delete if self._has_cib else Said)

    @property
    def _name(self) -> str:
        return f"parameter {self._parameter} of resource {self._resource}"

    def _refusal(self, why: str) -> ToolError:
        return ToolError(f"{self._name} {why}", EXIT_EXISTS)

    def _configured(self) -> str:
        """Return what the configuration has; "" for nothing. Raises ToolError: no such resource."""
        root = parse_cib(self._ports.cib.read().document)
        found = next((each for each in _primitives(root) if each.get("id") == self._resource), None)
        if found is None:
            raise ToolError(f"there is no resource {self._resource}", EXIT_NO_SUCH)
        pairs = found.iterfind("instance_attributes/nvpair")
        values = (each.get("value", "") for each in pairs if each.get("name") == self._parameter)
        return next(values, "")

    def _value(self) -> str:
        """Return this node's value. Raises ToolError where it has none."""
        content = self._ports.open_node().files.read(FileName.RESOURCE_SECRET, self._instance)
        if content is None:
            raise ToolError(f"this node has no value for {self._name}", EXIT_NO_SUCH)
        return content.decode()

    def _keep(self, value: str, *, is_marked: bool) -> Said:
        """Give the value to the nodes, then the mark to the configuration."""
        self._nodes.check_unused(self._instance, value.encode())
        file = File(name=FileName.RESOURCE_SECRET, content=value.encode(), instance=self._instance)
        problems = self._nodes.tell(PutFiles(files=(file,)))
        self._check_here(problems)
        done = Said() if is_marked else self._configure("-v", SECRET_WORD)
        lines = [*_later(problems), done.err, UNUSED if done.status else ""]
        return done._replace(out="", err="\n".join(filter(None, lines)))

    def _forget(self, unconfigure: Callable[[], Said]) -> Said:
        """Take the mark out of the configuration, then the value off the nodes."""
        use, done = self._nodes.find_use(self._instance, restarts=self._has_cib), unconfigure()
        if done.status:
            return done
        if use:
            return Said(
                err=f"{use}, so that value stays on the nodes. After it has restarted, run: "
                f"cibsecret -C --force delete {self._resource} {self._parameter}"
            )
        request = RemoveFiles(names=(FileName.RESOURCE_SECRET,), instance=self._instance)
        problems = self._nodes.tell(request)
        self._check_here(problems)
        return Said(err="\n".join(text for _, text in problems))

    def _check_here(self, problems: list[tuple[str, str]]) -> None:
        """Raise ToolError where even this node failed."""
        here = Facts(self._ports).local_node
        for name, text in problems:
            if name == here:
                raise ToolError(text)

    def _check(self) -> Said:
        mine = self._value().encode()
        request = GetFiles(names=(FileName.RESOURCE_SECRET,), instance=self._instance)
        other: list[str] = []
        for name, answer in self._nodes.fetch(request):
            if isinstance(answer, PeerProblem):
                other.append(report_problem(name, answer).message)
            elif not answer.files:
                other.append(f"{name}: has no value")
            elif answer.files[0].content != mine:
                other.append(f"{name}: has another value")
        return Said(err="\n".join(other), status=EXIT_DIGEST if other else 0)

    def _configure(self, *words: str) -> Said:
        return crm_resource(("-r", self._resource, "-p", self._parameter, *words), self._ports)

    def _delete(self) -> Said:
        return crm_resource(("-r", self._resource, "-d", self._parameter), self._ports)


def _later(problems: list[tuple[str, str]]) -> list[str]:
    return [f"{text}; run 'cibsecret sync' when the node is back" for _, text in problems]


def _primitives(root: Element) -> Iterator[Element]:
    return root.iterfind("configuration/resources//primitive")
