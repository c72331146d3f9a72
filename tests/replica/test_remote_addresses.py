"""For which remote nodes the journal keeps activation records. Guests end with their host."""

from paceline.model.activation import Machine
from paceline.replica.log.tables import RemoteRow, State
from paceline.replica.member.remotes.remote_addresses import RemoteAddresses

REMOTE = '<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>'
GUEST = """<primitive id="vm" class="ocf" provider="heartbeat" type="Dummy">
<meta_attributes id="m"><nvpair id="n" name="remote-node" value="far"/></meta_attributes>
</primitive>"""


def configure(state, resources):
    cib = f"<cib><configuration><resources>{resources}</resources></configuration></cib>"
    state.configuration.value = cib.encode()


def reached(resources):
    state = State(b"")
    state.remotes.put("far", RemoteRow(machine=Machine(id="1", address="far port 3121")))
    configure(state, resources)
    return state, RemoteAddresses(state)


def test_remote_node_counts_as_readdressed_once_it_is_deleted():
    state, addresses = reached(REMOTE)
    assert (addresses.find_reached(), addresses.find_readdressed()) == ({"far"}, set())
    configure(state, "")
    assert addresses.find_readdressed() == {"far"}


def test_guest_does_not_count_even_after_it_was_deleted():
    state, addresses = reached(GUEST)
    assert addresses.find_reached() == set()
    configure(state, "")
    assert addresses.find_reached() == set()


def test_guest_that_becomes_a_remote_node_counts():
    state, addresses = reached(GUEST)
    assert addresses.find_reached() == set()
    configure(state, REMOTE)
    assert addresses.find_reached() == {"far"}
