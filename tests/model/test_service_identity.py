"""Which definitions may be one service, and what their fingerprints leave out."""

import pytest

from paceline.model.plan import Agent
from paceline.model.service_identity import Service, fingerprint_of, is_redefined, may_be_same


def service(text):
    name, *pairs = text.split()
    agent_class, *provider, agent_type = (
        name.split(":") if ":" in name else ("ocf", "heartbeat", name)
    )
    agent = Agent(agent_class=agent_class, provider="".join(provider), agent_type=agent_type)
    return Service(agent, fingerprint_of(pair.split("=", 1) for pair in pairs))


@pytest.mark.parametrize(
    ("one", "other", "is_same"),
    [
        ("IPaddr2 ip=192.0.2.1 cidr_netmask=24", "IPaddr2 ip=192.0.2.1 nic=eth1", True),
        ("IPaddr2 ip=192.0.2.1 nic=eth1", "IPaddr2 ip=192.0.2.2 nic=eth1", False),
        ("IPaddr ip=192.0.2.1", "IPaddr2 ip=192.0.2.1", True),
        ("Filesystem device=/dev/a directory=/a", "Filesystem device=/dev/a directory=/b", True),
        ("Filesystem device=/dev/a directory=/a/", "Filesystem device=X directory=/a", True),
        ("Filesystem device=/dev/a fstype=xfs", "Filesystem device=/dev/b fstype=xfs", False),
        ("systemd:nginx", "systemd:nginx.service", True),
        ("lsb:nginx", "systemd:nginx", True),
        ("nginx port=80", "systemd:nginx", True),
        ("systemd:db@a", "systemd:db@b", False),
        ("Dummy", "Dummy", False),
        ("Dummy state=/a", "Dummy state=/a", True),
        ("apache", "apache", True),
        ("apache", "apache configfile=/etc/apache2/apache2.conf", True),
        ("own tenant=a user=www", "own tenant=b user=www", True),
        ("own tenant=a", "own tenant=b", False),
        ("own tenant=a", "other tenant=a", False),
        ("pgsql pgdata=/a", "pgsqlms pgdata=/a", True),
        ("pgsql pgdata=/a", "pgsqlms pgdata=/b", False),
    ],
)
def test_services_are_the_same_unless_something_tells_them_apart(one, other, is_same):
    first, second = service(one), service(other)
    assert may_be_same(first, second) is may_be_same(second, first) is is_same
    assert not is_same or set(first.traits) & set(second.traits)


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        ("IPaddr2 ip=192.0.2.1", "IPaddr2 ip=192.0.2.1 nic=eth1", False),
        ("IPaddr2 ip=192.0.2.1", "IPaddr2 ip=192.0.2.2", True),
        ("Dummy fake=1", "Dummy fake=2", False),
        ("own tenant=a", "own tenant=b", True),
        ("own tenant=a", "other tenant=a", True),
    ],
)
def test_resource_is_redefined_unless_its_identity_is_known_to_stay(before, after, expected):
    assert is_redefined(service(before), service(after)) is expected


@pytest.mark.parametrize(
    "pair",
    ["passwd=x", "api_token=x", "ip=lrm://", "options=ro,password=x", "url=https://me:x@host/"],
)
def test_fingerprint_has_nothing_of_a_secret(pair):
    assert service(f"own {pair}").fingerprint == ()
