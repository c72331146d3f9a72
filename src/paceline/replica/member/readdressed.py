"""Find the remote nodes whose connection is now configured to lead elsewhere."""

from paceline.cib.tree import parse_cib
from paceline.model.activation import address_of
from paceline.model.errors import InvalidRequestError
from paceline.model.identifiers import NodeName
from paceline.replica.log.tables import State


class Readdressed:
    """Reads the connections' addresses once for each configuration, and only if there are any."""

    def __init__(self, state: State) -> None:
        """Begin with nothing read."""
        self._state = state
        self._of = b""
        self._addresses: dict[str, str] = {}

    def find(self) -> set[NodeName]:
        """Return the nodes that were last reached at another address than the configured one."""
        reached = {
            name: row.machine.address for name, row in self._state.remotes.items() if row.machine
        }
        document = self._state.configuration.value
        if reached and self._of is not document:
            self._of, self._addresses = document, _read_addresses(document)
        return {name for name, old in reached.items() if self._addresses.get(name, old) != old}


def _read_addresses(document: bytes) -> dict[str, str]:
    try:
        root = parse_cib(document)
    except InvalidRequestError:
        return {}
    addresses = {}
    for connection in root.iterfind(".//primitive[@provider='pacemaker'][@type='remote']"):
        name = connection.get("id", "")
        pairs = connection.iterfind("instance_attributes/nvpair")
        values = {pair.get("name", ""): pair.get("value", "") for pair in pairs}
        addresses[name] = address_of(name, values)
    return addresses
