"""New values of `cibsecret` parameters: take them out of a change, and give them to the nodes."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field

from msgspec.structs import replace

from paceline.cib.access.stashed_parameters import exposed_pairs
from paceline.cib.diff.preserve import with_comments
from paceline.cib.tree import parse_cib
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.secrecy.secret_names import is_password
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.model.status import NodeKind
from paceline.ports.cib_store import CibSnapshot, VersionMovedError
from paceline.ports.node import Node
from paceline.ports.node_calls import Done, File, FileName, NodeRequest, PutFiles, secret_instance
from paceline.ports.peers import PeerProblem, Peers


@dataclass(frozen=True, slots=True, kw_only=True)
class NewValue:
    """The value that a change gives a parameter which was a secret."""

    resource: str
    parameter: str
    is_device: bool
    value: str = field(repr=False)

    @property
    def name(self) -> str:
        """How messages name the parameter."""
        return f"'{self.parameter}' of '{self.resource}'"

    @property
    def command(self) -> str:
        """The command that changes the secret itself."""
        return f"cibsecret set {self.resource} {self.parameter} VALUE"

    @property
    def file(self) -> File:
        """The file that holds the value on a node."""
        instance = secret_instance(self.resource, self.parameter)
        return File(name=FileName.RESOURCE_SECRET, content=self.value.encode(), instance=instance)


@dataclass(frozen=True, slots=True, kw_only=True)
class SecretChange:
    """A new configuration without the values in `kept`. It contains those in `exposed`."""

    document: bytes = field(repr=False)
    kept: tuple[NewValue, ...]
    exposed: tuple[NewValue, ...]

    @contextmanager
    def storing(
        self, read: CibSnapshot, open_node: Callable[[], Node], open_peers: Callable[[], Peers]
    ) -> Iterator[list[str]]:
        """Give the kept values to all members, and yield a warning for each that did not get them.

        If the change is refused, the old values are put back. Raises InvalidRequestError.
        """
        if not self.kept:
            yield []
            return
        nodes = read.status.nodes if read.status else ()
        members = [str(each.name) for each in nodes if each.kind is NodeKind.MEMBER]
        new = [each.file for each in self.kept]
        try:
            files, peers = open_node().files, open_peers()
            contents = [(each, files.read(each.name, each.instance)) for each in new]
            missed = _send(peers, members, new)
        except (InvalidRequestError, OSError) as error:
            raise self._refusal(str(error)) from error
        old = [replace(each, content=content) for each, content in contents if content is not None]
        try:
            if not members or any(map(peers.is_local, missed)):
                raise self._refusal("the API service of this node did not store it")
            yield [
                f"{name} did not get the new secret, and still uses the old one. When it is back, "
                f"run on {peers.local_name()}:  cibsecret sync"
                for name in missed
            ]
        except (InvalidRequestError, VersionMovedError):
            _send(peers, [name for name in members if name not in missed], old)
            raise

    def _refusal(self, why: str) -> InvalidRequestError:
        first = self.kept[0]
        return refusal(
            "secret-not-stored",
            f"{first.name} is a secret, and its new value cannot be stored on the nodes: {why}",
            advice=f"  To change it, run as root:  {first.command}",
        )

    def notices(self) -> Iterator[str]:
        """Yield what has become of the kept values."""
        for each in self.kept:
            then = f"To restart the resource with it, run:  pcs resource restart {each.resource}"
            if each.is_device:
                then = f"If the device has failed, run:  pcs stonith cleanup {each.resource}"
            yield f"The new {each.name} is stored as a secret, outside the configuration. {then}"

    def forecasts(self) -> Iterator[str]:
        """Yield what a dry run adds to its forecast, which knows only the configuration."""
        for each in self.kept:
            yield (
                f"{each.name} stays a secret: its new value will be stored on the nodes, and not "
                "in the configuration. That alone restarts nothing, and cannot be undone."
            )

    def exposures(self) -> Iterator[str]:
        """Yield a warning for each value that the configuration shows."""
        for each in self.exposed:
            yield (
                f"{each.name} was a secret, and this change puts its value into the configuration "
                "as plain text. To make it a secret again, run on the cluster:  "
                f"cibsecret stash {each.resource} {each.parameter}"
            )


def find_change(before: bytes, after: bytes, is_kept: Callable[[str], bool]) -> SecretChange | None:
    """Return what a change does to secrets, if anything. `is_kept` is asked about a parameter.

    Only a password is kept. An agent may need the old value of any other parameter to find its
    running copy, and a change of the configuration stops that copy first.
    """
    try:
        old, root = parse_cib(before), parse_cib(after)
    except InvalidRequestError:  # A damaged file may be replaced.
        return None
    kept, exposed = list[NewValue](), list[NewValue]()
    for primitive, pair in exposed_pairs(old, root):
        new = NewValue(
            resource=primitive.get("id", ""),
            parameter=pair.get("name", ""),
            is_device=primitive.get("class") == "stonith",
            value=pair.get("value", ""),
        )
        if is_kept(new.parameter) and is_password(new.parameter, new.value):
            kept.append(new)
            pair.set("value", SECRET_WORD)
        else:
            exposed.append(new)
    if not kept and not exposed:
        return None
    document = with_comments(root, after) if kept else after
    return SecretChange(document=document, kept=tuple(kept), exposed=tuple(exposed))


def _send(peers: Peers, nodes: Sequence[str], files: Sequence[File]) -> list[str]:
    """Return the nodes that did not store the files."""
    asked: list[tuple[str, NodeRequest]] = [
        (name, PutFiles(files=tuple(files))) for name in nodes if files
    ]
    return sorted(name for name, x in peers.ask(asked, Done) if isinstance(x, PeerProblem))
