"""The agent's names, and the permanent node attributes of a database, each after "RESOURCE-"."""

from paceline.model import elections

AGENT = "ocf:paceline:postgresql"
AGENTS = (AGENT, "ocf:paceline:paf")
"""Services of release 0.3.0 know the same agent by the second name."""
VERSION_MIN = 14
"""The first in which a standby can insist on a primary (`target_session_attrs=primary`)."""

ELECTION = elections.ELECTION
"""The last `Election` that this node won."""
GUARANTEE = elections.GUARANTEE
"""The last `Guarantee` that this node gave as the primary."""
REJOINED = "rejoined"
"""How this node was last rebuilt, how much WAL it gave up, and where its old data is."""
ERA = elections.ERA
"""The era of the configuration in which this node was last the primary, unless that is 0."""
MAY_REJOIN = "may-rejoin"
"""Set by the user: this node may be rebuilt if it cannot catch up, once."""
REPLACE_DATA = "replace-data"
"""Set by the user: the next start moves this node's data aside and takes a base backup."""
MAY_LOSE = elections.MAY_LOSE
"""Set by the user: this node may be promoted although commits may be lost, once."""
MAY_DISCARD = "discard-old-data"
"""Set by the user: a base backup that has no room beside the old data may delete that, once."""
MAY_BEGIN = "may-begin"
"""Set by the user: the first primary may have a database that was never elected, or a new one."""
PERMISSIONS = (MAY_REJOIN, REPLACE_DATA, MAY_LOSE, MAY_DISCARD, MAY_BEGIN)
PERMANENT = (ELECTION, GUARANTEE, REJOINED, ERA, *PERMISSIONS)

FIRST_START = "first-start"
"""Not an attribute, but the constraint that exists while `service add` starts the first primary."""

CALL, VOTE = "election-call", "election-vote"
"""Private attributes: a candidate's request for votes, and a node's `Vote`."""
PRIMARY_POSITION = "primary-position"
"""A private attribute of the standbys, so that it outlives the primary: its last known position."""

ELECTION_FILE = "paceline.election"
"""In the data directory: the last `Election` that this copy, or its source, won. It outlives the
node attributes, which a cluster that is rebuilt from a backup lacks."""


def find_recorded_database(name: str, value: str) -> str | None:
    """Return the database whose election or guarantee a node attribute is, if it is one."""
    resource, _, kind = name.rpartition("-")
    return resource if kind in (ELECTION, GUARANTEE) and value.startswith("timeline=") else None
