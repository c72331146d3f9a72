"""A renewed certificate is served and delivered, and files that would end a server are refused."""

from pathlib import Path

import pytest
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.commands.service.test_site_layouts import SYNC, VERIFY, cluster_with
from tests.commands.service.test_verify import SITE, overview, titles

from paceline.model.service.file_state import FileState
from paceline.model.service.readiness import Readiness, Setup
from paceline.model.service.services import Service
from paceline.ports.host_calls import HostChanged
from paceline.problems.unsynced_files import unsynced_problems
from paceline.services.server_faults import find_server_faults

HOOK = f"{SYNC} /etc/letsencrypt --yes"
CERTIFICATE, RENEWAL = "/etc/letsencrypt/live/shop/cert.pem", "/etc/letsencrypt/renewal/shop.conf"
SETTINGS, FAR_MS = "/etc/letsencrypt/cli.ini", 4_000_000_000_000
NAMED = {"node1": ("fd00::1", "10.0.0.1"), "node2": ("10.0.0.2",), "vip": ("10.0.0.9",)}
PAIR = "<VirtualHost *>\nSSLCertificateFile /{}\nSSLCertificateKeyFile /{}\n</VirtualHost>\n"


def file(cluster: Cluster, node: str, path: str) -> Path:
    return cluster.system(node).folder / f"root{path}"


def reloads(cluster: Cluster) -> int:
    return sum("graceful" in getattr(x, "argv", ()) for x in cluster.system("node1").changes)


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    layout = " ".join(each[1:] for each in (CERTIFICATE, RENEWAL, SETTINGS))
    cluster = cluster_with(tmp_path, f"SSLCertificateFile {CERTIFICATE}\n", layout)
    cluster.run(WEB)
    cluster.run(SYNC)
    cluster.system("node1").changes.clear()
    return cluster


def test_renewal_file_that_each_node_rewrites_is_no_difference_and_no_conflict(cluster):
    file(cluster, "node2", RENEWAL).write_text("ari_retry_after = 2")
    assert "Warning" not in cluster.run(SYNC)
    file(cluster, "node1", RENEWAL).write_text("ari_retry_after = 1")
    cluster.run(VERIFY)
    assert titles(cluster) == {}
    file(cluster, "node1", CERTIFICATE).write_text("renewed")
    cluster.run(HOOK)
    assert file(cluster, "node2", CERTIFICATE).read_text() == "renewed"
    assert file(cluster, "node2", RENEWAL).read_text() == "ari_retry_after = 1"


def test_source_reloads_and_a_failed_delivery_is_reported_until_it_is_repeated(cluster):
    for name, end_ms in zip(NODES, (FAR_MS + 1, FAR_MS), strict=True):
        file(cluster, name, SETTINGS).write_text(name)
        cluster.system(name).certificates[CERTIFICATE] = end_ms
    file(cluster, "node1", CERTIFICATE).write_text("renewed")
    for line in (SYNC, f"{SYNC} /etc", f"{HOOK} --dry-run"):
        cluster.run(line, 1)
    assert reloads(cluster) == 0
    assert f"conflict {SETTINGS}" in cluster.run(HOOK, 1)
    assert reloads(cluster) == 1
    cluster.run(VERIFY)
    assert titles(cluster)["certificate-not-delivered"].endswith("of node1 has not reached node2")
    again = f"{SYNC} /etc/letsencrypt --from node1"
    assert again in str(overview(cluster))
    cluster.run(f"{again} --overwrite")
    cluster.system("node2").certificates[CERTIFICATE] += 1
    cluster.run(VERIFY)
    assert titles(cluster) == {}


def test_certificate_that_is_named_with_a_variable_is_delivered(tmp_path):
    site = "Define SITE shop\nSSLCertificateFile /etc/letsencrypt/live/${SITE}/cert.pem\n"
    cluster = cluster_with(tmp_path, site, CERTIFICATE[1:])
    cluster.run(WEB)
    file(cluster, "node1", CERTIFICATE).write_text("renewed")
    cluster.run(HOOK)
    assert file(cluster, "node2", CERTIFICATE).read_text() == "renewed"


def query(argv: tuple[str, ...]) -> str:
    """A node with 10.0.0.1, on which a file's public key is the first letter of its name."""
    last = argv[-1]
    return {
        "openssl": "" if last in ("/damaged", "/locked") else last[:2],
        "grep": "1\n" if last == "/locked" else "0\n",
        "getent": "".join(f"{x} STREAM {last}\n{x} DGRAM\n" for x in NAMED.get(last, ())),
        "ip": "local 10.0.0.1" if last in ("local", "10.0.0.1") else "",
    }.get(argv[0], "")


@pytest.mark.parametrize(
    ("text", "code"),
    [
        (PAIR.format("a.pem", "a.key"), ""),
        (PAIR.format("a.pem", "locked"), ""),
        (PAIR.format("a.pem", "damaged"), "key-mismatch"),
        (PAIR.format("damaged", "a.key"), "key-mismatch"),
        ("SSLCertificateFile /both\n" + PAIR.format("a.pem", "b.key"), "key-mismatch"),
        ("Listen 80\nListen 10.0.0.1:81\nListen 10.0.0.9:80\nlisten [::]:80;\nbind :::80", ""),
        ("Listen 10.0.0.2:81", "address-missing"),
        ("server { listen [fd00::2]:443 ssl; }", "address-missing"),
        ("bind :80,ipv4@10.0.0.2:81-82", "address-missing"),
        ("bind 10.0.0.2:80 transparent", ""),
        ("Listen node2:81", "address-missing"),
        ("Listen node1:81\nListen unknown:81\nListen vip:81\nbind *:80\nlisten unix:/a:1;", ""),
        ("listen node2:443\n  mode tcp\n  bind :443\n", ""),
        ("listen node1:443\n  bind node2:443\n", "address-missing"),
        ("listen node2:81\n", "address-missing"),
        ("Define OWN 10.0.0.2\nListen ${OWN}:81", "address-missing"),
        ("Define A 10.0.0.1\n<IfFile /a>\nDefine A 10.0.0.2\n</IfFile>\nListen ${A}:81", ""),
        ("Define SITE a\n" + PAIR.format("${SITE}.pem", "b.key"), "key-mismatch"),
        ("<IfDefine other>\nListen 10.0.0.2:81\n</IfDefine>", ""),
    ],
)
def test_what_the_servers_own_test_misses_is_found(text, code):
    faults = find_server_faults(text, "node1", query, virtual_ips=["10.0.0.9"])
    assert [each.code for each in faults] == code.split()


def test_sync_and_verify_refuse_the_same_before_any_reload(cluster):
    system = cluster.system("node1")
    system.run = lambda program: HostChanged(out=query(program.argv))
    file(cluster, "node1", CERTIFICATE).write_text("renewed")
    for text, error in {
        "SSLCertificateKeyFile /old.key": "does not match the key /old.key",
        "Listen 10.0.0.2:81": "10.0.0.2, which node1 does not have",
    }.items():
        system.write(SITE, f"SSLCertificateFile {CERTIFICATE}\n{text}\n")
        assert error in cluster.run(HOOK, 1)
        assert error in cluster.run(VERIFY, 1)
    assert reloads(cluster) == 0


def test_node_that_the_source_cannot_reach_is_reported_without_a_comparison():
    def result(node: str, generation: int) -> Readiness:
        files = FileState(current=2, is_behind=generation < 2, certificates=("/etc/letsencrypt",))
        setup = Setup(certificates=((CERTIFICATE, FAR_MS + generation),))
        return Readiness(resource="web", node=node, setup=setup, files=files)

    service = Service(name="web", kind="web", resources=("web",), answers={})
    (found,) = unsynced_problems(service, [result("node1", 2), result("node2", 1)])
    assert (found.code, found.key) == ("certificate-not-delivered", "node2")
