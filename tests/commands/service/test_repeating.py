"""`service add --update` makes a service match its command line, and says what that took."""

from pathlib import Path

import pytest
from tests.commands.service.hosts_with_postgresql import install_postgresql
from tests.commands.service.pairs import ADDRESS, DNS, Pair
from tests.commands.service.test_add import NFS, WEB


@pytest.fixture
def pair(tmp_path: Path) -> Pair:
    return Pair(tmp_path)


def changes(pair: Pair, line: str) -> str:
    (found,) = (x for x in pair.run(line).splitlines() if x.startswith("Changes: "))
    return found.removeprefix("Changes: ")


def converge(pair: Pair, line: str) -> None:
    """Run a line as a playbook does: check, apply, and then both again."""
    before = pair.versions, pair.changes()
    assert changes(pair, f"{line} --update --dry-run") == "needed"
    assert (pair.versions, pair.changes()) == before
    assert changes(pair, f"{line} --update") == "made"
    after = pair.versions, pair.changes()
    for options in ("--update --dry-run", "--update", "--dry-run", ""):
        assert changes(pair, f"{line} {options}") == "none"
    assert (pair.versions, pair.changes()) == after


@pytest.mark.parametrize(
    "options",
    [
        "--stateless --prefer node2 --prefer-after 90s",
        "--warm --more-addresses 192.168.222.28",
        "--nodes node1",
        "--stateless=y",
    ],
)
def test_options_are_applied_and_taken_back_when_they_are_left_out(pair: Pair, options: str):
    converge(pair, DNS)
    plain = pair.shown("dns")["options"], pair.run("pcs constraint")
    converge(pair, f"{DNS} {options}")
    given = {word[2:].partition("=")[0] for word in options.split() if word.startswith("--")}
    assert given <= pair.shown("dns")["options"].keys()
    converge(pair, DNS)
    found = pair.shown("dns")["options"]
    assert found.pop("nodes", "node1,node2") == "node1,node2"
    assert (found, pair.run("pcs constraint")) == plain


def test_detected_options_stay_while_the_address_and_the_check_change(pair: Pair):
    converge(pair, WEB)
    moved = WEB.replace(".30/", ".29/")
    converge(pair, moved)
    assert pair.shown("web")["check"]["url"] == "http://192.168.222.29:80/"
    converge(pair, f"{moved} --check http://192.168.222.29/health")
    said = pair.run(f"{moved} --update")
    assert "keep their values: --server apache, --port 80" in said
    assert pair.shown("web")["check"]["url"] == "http://192.168.222.29/health"


def test_dropped_options_and_the_downtime_are_named_before_the_first_step(pair: Pair):
    pair.run(f"{DNS} --prefer node1")
    said = pair.run(f"{DNS} --update").partition("\n+ ")[0]
    assert "are taken back: --prefer" in said
    assert "outage" not in said
    said = pair.run(f"{DNS.replace('.53/', '.54/')} --update").partition("\n+ ")[0]
    assert "Expected outage:\n  dns-unit" in said


def test_dry_run_names_the_restart_for_a_new_port(pair: Pair):
    pair.run(f"{DNS} --port 53")
    assert "would be restarted" in pair.run(f"{DNS} --port 54 --update --dry-run")
    assert "service restart dns" in pair.run(f"{DNS} --port 54 --update")
    pair.run("paceline service stop dns")
    assert "would be restarted" not in pair.run(f"{DNS} --port 55 --update --dry-run")


def test_stopped_service_stays_stopped_with_and_without_a_change(pair: Pair):
    pair.run(DNS)
    pair.run("paceline service stop dns")
    assert changes(pair, f"{DNS} --prefer node2 --update") == "made"
    assert changes(pair, f"{DNS} --prefer node2 --update") == "none"
    assert "but is disabled" in pair.refused(f"{DNS} --prefer node2")


def test_database_keeps_its_mode_if_that_is_left_out(pair: Pair):
    install_postgresql(pair)
    line = "paceline service add postgresql pg --address 192.168.222.60/24 --without-fencing"
    pair.run(f"{line} --mode asynchronous --max-lag none")
    assert changes(pair, f"{line} --max-lag none") == "none"
    assert changes(pair, f"{line} --update") == "none"


def test_option_that_no_update_can_change_is_kept_if_it_is_left_out(pair: Pair):
    pair.run(f"{NFS} --format xfs --export other")
    assert "--export other" in pair.run(f"{NFS} --update")


def test_repairing_a_node_counts_as_a_change(pair: Pair):
    pair.run(WEB)
    del pair.system("node2").paths["/etc/apache2/conf-enabled/paceline-status.conf"]
    converge(pair, WEB)


@pytest.mark.parametrize(
    ("line", "error"),
    [
        (f"{ADDRESS} --port 81", "repeat the command with --update"),
        (f"{ADDRESS} --force", "--force is only for --update"),
        ("paceline service add address vip --update --address 1.2", "is not an IP address"),
        ("paceline service add address vip --update", "--address is missing"),
        ("paceline service add unit vip --unit unbound --update", "with kind address"),
        (f"{NFS} --update --export other", "--export of service 'nfs' cannot be changed"),
    ],
)
def test_what_cannot_be_applied_changes_nothing(pair: Pair, line: str, error: str):
    pair.run(f"{NFS} --format xfs" if "nfs" in line else ADDRESS)
    assert error in pair.refused(line)


def test_refusing_to_open_ports_causes_no_warning(pair: Pair):
    assert "opens nothing" not in pair.run(f"{ADDRESS} --open-ports=no")
    assert "opens nothing" not in pair.run("paceline service update vip --open-ports=no")
    assert "opens nothing" in pair.run(f"{ADDRESS} --open-ports")
