"""What `paceline init` needs of a machine, and ssh to reach one without an API service."""

from collections.abc import Sequence
from typing import NamedTuple, Protocol

from paceline.ports.setup_calls import (
    DisksRead,
    MachineRead,
    PlugsRead,
    PowerRead,
    ReadPlugs,
    ReadPower,
)


class MachineSetup(Protocol):
    """This machine's hardware, firewall and way to fence devices. All raise InvalidRequestError."""

    def read_machine(self, ports: Sequence[str]) -> MachineRead:
        """Return what the machine has, and which of the ports its firewall has no rule for."""
        ...

    def read_disks(self, paths: Sequence[str]) -> DisksRead:
        """Describe the disks; without paths, all that could be shared."""
        ...

    def open_ports(self, ports: Sequence[str]) -> None:
        """Open ports in the active firewall."""
        ...

    def read_plugs(self, request: ReadPlugs) -> PlugsRead:
        """Log in to a fence device and list its plugs."""
        ...

    def read_power(self, request: ReadPower) -> PowerRead:
        """Run a fence agent's `status`."""
        ...


class SshResult(NamedTuple):
    """The exit status and the output of a remote command."""

    status: int
    out: str = ""
    err: str = ""


class Ssh(Protocol):
    """The user's own ssh client, with their keys and known hosts. It never prompts."""

    def run(
        self, user: str, host: str, words: Sequence[str], stdin: bytes = b"", local_user: str = ""
    ) -> SshResult:
        """Run a command as root on a host, through `sudo` for another user.

        With `local_user`, ssh runs as that user of this machine, and so has their keys.
        """
        ...
