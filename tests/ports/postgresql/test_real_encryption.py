"""TLS between real servers, and the networks that stay closed."""

import re
import stat
from dataclasses import replace

import pytest
from tests.ports.postgresql.nodes import start_streaming
from tests.ports.postgresql.real_nodes import RealNode

from paceline.adapters.postgresql.encryption import KEY_FILE
from paceline.adapters.postgresql.files import DataDirectory
from paceline.adapters.postgresql.instance import ROLE, LocalInstance
from paceline.adapters.postgresql.queries import Psql
from paceline.ports.postgresql.settings import AgentError
from paceline.ports.postgresql.storage import Wiring

pytestmark = [pytest.mark.lab, pytest.mark.large]

STREAMS = (
    "select ssl from pg_stat_replication join pg_stat_ssl using (pid) where state = 'streaming'"
)


def without_tls(node: RealNode) -> None:
    """Leave the files as release 0.7.0 has them."""
    files = node.files
    files.configure(Wiring(standby_names=""))
    files.write("postgresql.conf", re.sub(r"(?m)^ssl.*\n", "", files.read("postgresql.conf")))
    rules = re.sub(r"(?m)^hostnossl.*\n", "", files.read("pg_hba.conf"))
    files.write("pg_hba.conf", rules.replace("hostssl", "host"))
    files.remove(KEY_FILE)


def log_in(client: RealNode, server: RealNode, options: str) -> str:
    target = f"host={server.address} dbname=postgres {options}"
    return client.instance.run("psql", "-qAtXwc", "select 1", target)


def test_running_server_gets_tls_and_neither_side_falls_back(one: RealNode, two: RealNode) -> None:
    for node in (one, two):
        without_tls(node)
    one.files.write("pg_hba.conf", f"{one.files.read('pg_hba.conf')}hostssl all all all trust\n")
    one.instance.start()
    assert "does not support SSL" in two.queries.ask(["one"])[1]["one"]
    two.has_plain_server = True
    two.start_standby(one)
    one.wait_until(lambda: one.sql(STREAMS) == "f", "a plain stream")
    started = one.sql("select pg_postmaster_start_time()")

    assert one.files.enforce(Wiring(standby_names=""), one.queries.observe().settings)
    one.wait_until(lambda: one.sql("show ssl") == "on", "the reload")
    two.has_plain_server = False
    two.follow(one)
    one.wait_until(lambda: one.sql(STREAMS) == "t", "an encrypted stream")
    assert one.sql("select pg_postmaster_start_time()") == started
    assert not one.files.enforce(Wiring(standby_names=""), one.queries.observe().settings)
    assert stat.S_IMODE((one.path / KEY_FILE).stat().st_mode) == 0o600
    with pytest.raises(AgentError, match="rejects connection"):
        log_in(two, one, f"user={ROLE} sslmode=disable")
    with pytest.raises(AgentError, match=r"no pg_hba\.conf entry"):
        log_in(two, one, "user=postgres sslmode=require")

    one.sql("alter system set ssl = off; select pg_reload_conf()")
    one.wait_until(lambda: one.sql("show ssl") == "off", "the reload")
    assert one.files.enforce(Wiring(standby_names=""), one.queries.observe().settings)
    one.wait_until(lambda: two.queries.ask(["one"])[0], "TLS again")


def test_certificate_of_the_owner_is_kept(one: RealNode, two: RealNode) -> None:
    one.files.write("own.pem", one.files.read(KEY_FILE))
    without_tls(one)
    one.add_settings("ssl = on\nssl_cert_file = 'own.pem'\nssl_key_file = 'own.pem'")
    start_streaming(one, two)
    assert (one.sql("show ssl_cert_file"), one.sql(STREAMS)) == ("own.pem", "t")
    assert not one.files.has(KEY_FILE)


def test_server_that_cannot_get_tls_goes_on_without(one: RealNode, two: RealNode) -> None:
    without_tls(one)
    one.instance.start()
    one.files.write("postgresql.auto.conf", "not a setting\n")
    one.files.enforce(Wiring(standby_names=""), one.queries.observe().settings)
    two.has_plain_server = True
    assert not one.files.requires_tls() and two.queries.ask(["one"])[0]


def test_closed_network_is_rejected_whatever_the_rules_say(
    one: RealNode, two: RealNode, three: RealNode
) -> None:
    one.files.write("pg_hba.conf", "local all all peer\nhost all all all trust\n")
    instance = LocalInstance(replace(one.settings, closed=(f"{two.address}/32",)))
    DataDirectory(instance, Psql(instance, bool)).configure(Wiring(standby_names=""))
    one.instance.start()
    assert log_in(three, one, "user=postgres") == "1\n"
    with pytest.raises(AgentError, match="rejects connection"):
        log_in(two, one, "user=postgres")
    assert two.queries.ask(["one"])[0]
