"""`pcs pcsd certkey` checks the user's certificate, and brings it to the nodes that it suits."""

import json
import time
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from tests.certificates import COMPANY, ROOT, Issued, issue
from tests.commands.cluster_line import ClusterLine, make_cluster

from paceline.adapters.host.report_files import LocalReportFiles
from paceline.ports.node_calls import FileName

GOOD = issue("*.example.com")
LOCKED = GOOD.private.private_bytes(
    serialization.Encoding.PEM,
    serialization.PrivateFormat.PKCS8,
    serialization.BestAvailableEncryption(b"secret"),
).decode()


class Admin:
    """Root on node a of the cluster of a and b; c can be added."""

    def __init__(self, folder: Path) -> None:
        self.network, self._folder = make_cluster("a", "b", others=("c",)), folder
        self.pcs = self.on("a")

    def on(self, node: str) -> ClusterLine:
        return ClusterLine(
            self.network,
            node,
            open_report_files=lambda: LocalReportFiles({}),
            now_ms=lambda: int(time.time() * 1000),
        )

    def line(self, made: Issued | tuple[str, str], options: str = "") -> str:
        chain, key = (made.chain, made.key) if isinstance(made, Issued) else made
        (self._folder / "web.crt").write_text(chain)
        (self._folder / "web.key").write_text(key)
        return f"pcsd certkey {self._folder}/web.crt {self._folder}/web.key {options}"

    def having(self, made: Issued | None = None) -> str:
        """Return the nodes that have this certificate, or any."""
        wanted = made.pem.encode() if made else b"CERTIFICATE"
        files = {name: node.files for name, node in self.network.nodes.items()}
        return " ".join(n for n in files if wanted in files[n].get(FileName.WEB_CERTIFICATE, b""))


@pytest.fixture
def admin(tmp_path: Path) -> Admin:
    return Admin(tmp_path)


def test_it_is_installed_shown_and_removed_here_or_everywhere(admin: Admin) -> None:
    said = admin.pcs.ok(admin.line(GOOD))
    assert said.startswith("a: installed. Open https://a.example.com:2224/\n")
    shown = admin.pcs.ok("pcsd certkey show")
    assert "Issuer: CN=Test intermediate" in shown and shown.endswith("b: none is installed\n")
    admin.pcs.ok(admin.line(GOOD, "--all"))
    assert admin.having() == "a b"
    assert admin.pcs.ok("pcsd certkey remove") == "a: removed\n"
    assert admin.pcs.ok("pcsd certkey remove --all") == "a: none is installed\nb: removed\n"
    assert admin.having() == ""


def test_nodes_own_name_and_address_lead_to_the_web_port(admin: Admin) -> None:
    address = admin.network.nodes["a"].addresses[0]
    status, _, warned = admin.pcs(admin.line(issue("a", address), "--all"))
    assert status == 0 and "not valid for b" in warned and "not valid for a" not in warned
    urls = json.loads(admin.pcs.ok("pcsd certkey show --json"))["nodes"][0]["urls"]
    assert urls == ["https://a:2225/", f"https://{address}:2225/"]


@pytest.mark.parametrize(
    ("made", "reason"),
    [
        (("nonsense", GOOD.key), "no valid certificate"),
        ((GOOD.chain, ""), "no private key"),
        ((GOOD.chain, COMPANY.key + GOOD.key), "more than one private key"),
        ((GOOD.chain, ROOT.key), "does not belong"),
        ((GOOD.chain, LOCKED), "has a passphrase"),
        ((GOOD.chain, GOOD.key[:40] + GOOD.key[60:]), "is damaged"),
        ((COMPANY.pem + GOOD.pem, GOOD.key), "must come first"),
        ((GOOD.pem + ROOT.pem, GOOD.key), "the chain is broken"),
        (("x" * 70_000, GOOD.key), "larger than"),
        (COMPANY, "no subjectAltName"),
        (issue("a", usage=x509.OID_CLIENT_AUTH), "not for servers"),
        (issue("a", key=rsa.generate_private_key(65537, 1024)), "key too small"),
        (issue("a", days=(-9, -1)), "expired on"),
        (issue("a", days=(1, 99)), "not valid before"),
        (Issued("server", Issued("old", ROOT, days=(-9, -1)), "a"), "expired on"),
    ],
    ids=lambda each: each if isinstance(each, str) else "",
)
def test_bad_input_changes_nothing(admin: Admin, made: Issued, reason: str) -> None:
    admin.pcs.ok(admin.line(GOOD))
    assert reason in admin.pcs.refused(admin.line(made, "--all"))
    assert admin.having() == admin.having(GOOD) == "a"


def test_node_that_is_down_stops_all(admin: Admin) -> None:
    admin.network.silent.add("b")
    assert "all nodes must respond" in admin.pcs.refused(admin.line(GOOD, "--all"))
    assert admin.having() == ""


@pytest.mark.parametrize(
    ("days", "state", "words"),
    [(40, "ok", "is valid until"), (20, "warning", "expires on"), (-1, "warning", "expired on")],
)
def test_doctor_reports_the_expiry(admin: Admin, days: int, state: str, words: str) -> None:
    admin.pcs.ok(admin.line(issue("a", days=(-9, days)), "--force"))
    checks = json.loads(admin.pcs("doctor --json")[1])["checks"]
    (found,) = (each for each in checks if each["what"] == "certificate")
    assert (found["node"], found["state"]) == ("a", state) and words in found["detail"]


@pytest.mark.parametrize(
    ("name", "having"),
    [("*.example.com", "a c"), ("vip.example.com", "a c"), ("a.example.com", "a")],
)
def test_new_node_gets_it_unless_it_is_for_another_node(
    admin: Admin, name: str, having: str
) -> None:
    admin.pcs.ok(admin.line(issue(name)))
    status, _, warned = admin.pcs("cluster node add c")
    assert status == 0 and admin.having() == having
    assert ("was not sent to c" in warned) == (having == "a")


def test_reinstalled_node_gets_it_back(admin: Admin) -> None:
    admin.pcs.ok(admin.line(GOOD, "--all"))
    admin.network.nodes["b"].files.clear()
    admin.pcs.ok("cluster sync")
    assert admin.having() == "a b"


def test_sync_certificates_spreads_a_renewal_but_replaces_nothing_better(admin: Admin) -> None:
    renewed, special = issue("*.example.com", days=(-1, 390)), issue("b.example.org")
    for here, there, having in ((renewed, GOOD, "a b"), (GOOD, renewed, "a"), (GOOD, special, "a")):
        admin.on("b").ok(admin.line(there))
        admin.pcs.ok(admin.line(here))
        admin.pcs.ok("pcsd sync-certificates")
        assert admin.having(here) == having
