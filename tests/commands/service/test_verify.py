"""Whether a standby could take a service: `service verify`, its problems, and planned moves."""

import json
from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.commands.service.hosts_with_servers import DISK, RUNNING
from tests.commands.service.test_add import NFS, NODES, STATUS_PAGE, WEB, Cluster

from paceline.model.service.decision import AVOID_PREFIX
from paceline.model.service.readiness import READINESS_PREFIX
from paceline.ports.host_calls import HostChanged, Listener, PathKind, PathState

SITE = "/etc/apache2/sites-enabled/site.conf"
DAY_MS = 86_400_000


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    cluster = Cluster(tmp_path)
    for name in NODES:
        system = cluster.system(name)
        system.write(SITE, f"ServerName {name}\nDocumentRoot /srv/www\nSSLCertificateFile /a.pem\n")
        system.paths["/srv/www"] = PathState(kind=PathKind.DIRECTORY)
    assert "Service 'web' can fail over to node2." in cluster.run(WEB)
    return cluster


def overview(cluster):
    return json.loads(cluster.replicas.pcs("overview --json")[1])


def titles(cluster):
    concerns = overview(cluster)["concerns"]
    return {x["code"]: x["title"] for x in concerns if x["subject"]["name"] == "web"}


def answer(system, program, **result):
    system.programs.add(program)
    system.run = lambda each: HostChanged(**result) if each.argv[0] == program else HostChanged()


TROUBLES = {
    "is invalid": lambda x: answer(x, "apache2ctl", status=1, err="Invalid command 'Lisen'"),
    "apache is not installed on node2": lambda x: x.programs.discard("apache2ctl"),
    "/srv/www is missing or empty on node2": lambda x: x.paths.pop("/srv/www"),
    f"{STATUS_PAGE} is missing on node2": lambda x: x.paths.pop(STATUS_PAGE),
    "apache2 is running outside the cluster": lambda x: x.units.update(apache2=RUNNING),
    "node2 has no interface in the network": lambda x: setattr(x, "addresses", ()),
    "192.168.222.30 is already an address of node2": lambda x: setattr(
        x, "addresses", (*x.addresses, "192.168.222.30/24")
    ),
    "port 80 is already in use on node2": lambda x: setattr(
        x, "listeners", (Listener(address="*", port=80, program="caddy"),)
    ),
}


@pytest.mark.parametrize("text", TROUBLES)
def test_broken_standby_is_found_before_an_outage(cluster, text):
    assert titles(cluster) == {}
    TROUBLES[text](cluster.system("node2"))
    assert text in cluster.run("paceline service verify web", 1)
    assert text in titles(cluster)["not-ready"]
    listed = cluster.run("paceline service list")
    assert "web cannot fail over: " in listed
    assert text in listed


@pytest.mark.parametrize(
    ("setting", "text"),
    [
        ("User=cache", "the user cache, which redis-server needs, is missing on node2"),
        (
            "EnvironmentFiles=/etc/cache.env (ignore_errors=no)",
            "/etc/cache.env, which redis-server needs, is missing",
        ),
        ("ExecStart={ path=/opt/a ; argv[]=a ; ignore_errors=no }", "/opt/a, the program of"),
        ("WorkingDirectory=/srv/cache", "/srv/cache, which redis-server needs, is missing"),
    ],
)
def test_what_a_unit_needs_is_missed_on_the_standby(cluster, setting, text):
    cluster.run("paceline service add unit cache --unit redis-server")
    unit = HostChanged(out=setting)
    answers = {"systemctl": unit, "getent": HostChanged(status=2)}
    cluster.system("node2").run = lambda each: answers.get(each.argv[0], HostChanged())
    assert text in cluster.run("paceline service verify cache", 1)


def test_certificate_that_does_not_fit_its_key_is_found(cluster):
    system = cluster.system("node2")
    system.write(SITE, f"{system.paths[SITE].text}SSLCertificateKeyFile /a.key\n")
    system.programs.add("openssl")
    keys = {"x509": "public key 1", "pkey": "public key 1"}
    system.run = lambda each: HostChanged(out=keys.get((*each.argv, "")[1], ""))
    cluster.run("paceline service verify web")
    keys["pkey"] = "public key 2"
    assert "/a.key" in cluster.run("paceline service verify web", 1)


def test_planned_move_examines_the_nodes_first_and_warns(cluster):
    cluster.system("node2").paths.pop("/srv/www")
    for line in ("node standby node1 --dry-run", "resource move web"):
        said = cluster.run(f"paceline {line}")
        assert "moves to node2, which is not ready: /srv/www is missing" in said


@pytest.mark.parametrize("line", ["service move web", "resource move web node2"])
def test_move_to_a_marked_node_is_refused_with_its_obstacle(cluster, line):
    cluster.system("node2").paths.pop("/srv/www")
    assert cluster.set_attributes({f"{AVOID_PREFIX}web": "not-ready"}, node="node2").is_ok
    cluster.run("paceline service verify", 1)
    assert "is not ready: /srv/www is missing" in cluster.refused(f"paceline {line}")


def test_patch_run_does_not_begin_without_a_ready_node(cluster):
    cluster.system("node2").paths.pop("/srv/www")
    said = cluster.run("paceline cluster patch --yes -- apt-get", 1)
    assert "no other node is ready for web: /srv/www is missing" in said


def test_node_that_was_not_examined_is_unknown_and_not_green(cluster):
    assert cluster.set_attributes(
        {f"{READINESS_PREFIX}web": None}, node="node2", private=True
    ).is_ok
    assert "readiness-unknown" in titles(cluster)
    assert "web may be unable to fail over" in cluster.run("paceline service list")
    cluster.network.silent.add("node2")
    assert "node2: unknown" in cluster.run("paceline service verify", 1)
    assert "readiness-unknown" in titles(cluster)


def test_node_whose_examination_failed_is_unknown_and_not_green(cluster):
    cluster.network.silent.add("node2")
    assert "node2: unknown" in cluster.run("paceline service verify", 1)
    cluster.network.silent.clear()
    listed = cluster.run("paceline service list")
    assert "web may be unable to fail over: node2 has not been examined" in listed


def test_ready_standby_that_may_not_run_the_service_is_no_failover(cluster):
    cluster.run("paceline constraint location web avoids node2")
    assert "web cannot fail over: no other node may run it" in cluster.run("paceline service list")
    assert overview(cluster)["failovers"][0]["level"] == "warning"


def test_foresee_agrees_with_the_service_list_about_a_standby_that_is_not_ready(cluster):
    def findings():
        return json.loads(cluster.run("paceline foresee table --json"))["findings"]

    assert "standby-not-ready" not in str(findings())
    del cluster.system("node2").paths["/srv/www"]
    cluster.run("paceline service verify web", 1)
    why = "/srv/www is missing or empty on node2"
    assert f"web cannot fail over: {why}" in cluster.run("paceline service list")
    said = " ".join(cluster.run("paceline foresee --only node1", 1).split())
    assert f"node2 is not ready to take over web: {why}." in said
    assert "standby-not-ready" in str(findings())


def test_overview_is_not_green_while_the_forecast_finds_no_failover(cluster):
    cluster.run("paceline stonith create power fence_dummy pcmk_host_list=node1,node2")
    cluster.run("paceline property set stonith-enabled=true")
    assert overview(cluster)["headline"] == "No problems found"
    cluster.run("paceline constraint location web rule score=-INFINITY '#uname' ne node1")
    headline = overview(cluster)["headline"]
    assert headline == "web is at risk: it cannot fail over: no other node may run it"


def fail_start(cluster):
    cluster.replicas.failing = {("start", "node2")}
    cluster.run("paceline node standby node1")
    cluster.run("paceline node unstandby node1")
    cluster.replicas.failing = set()
    cluster.replicas.rest()
    cluster.run("paceline service verify")
    cluster.replicas.tick(70_000)
    cluster.replicas.rest()
    assert "No failcounts" in cluster.run("paceline resource failcount show")


@pytest.mark.parametrize(
    "cure", ["pcs resource cleanup web", "crm_resource --cleanup", "paceline service move web"]
)
def test_expired_failure_leaves_a_node_in_doubt_until_it_is_cured(cluster, cure):
    fail_start(cluster)
    cluster.run("paceline resource cleanup web node=node1")
    assert "has not run there since it failed" in cluster.run("paceline service verify")
    assert titles(cluster) == {"failed-earlier": "web has not run on node2 since it failed there"}
    assert "web may be unable to fail over" in cluster.run("paceline service list")
    cluster.run(cure)
    assert "failed" not in cluster.run("paceline service verify")
    assert titles(cluster) == {}


@pytest.mark.parametrize(("mark", "is_kept"), [("failed-earlier", False), ("no-carrier", True)])
def test_cleanup_removes_only_the_mark_of_a_failure(cluster, mark, is_kept):
    assert cluster.set_attributes({f"{AVOID_PREFIX}web": mark}, node="node2").is_ok
    cluster.run("paceline resource cleanup web-server")
    assert (mark in cluster.run("paceline status --full")) == is_kept


def test_different_configuration_is_reported_but_not_comments_or_node_names(cluster):
    system = cluster.system("node2")
    system.write(SITE, f"# mine\n{system.paths[SITE].text}")
    cluster.run("paceline service verify")
    assert titles(cluster) == {}
    system.write(SITE, f"Timeout 5\n{system.paths[SITE].text}")
    assert f"{SITE} is not as on node1" in cluster.run("paceline service verify")
    assert titles(cluster) == {"setup-differs": f"{SITE} differs between node1 and node2"}


@pytest.mark.parametrize(("days", "verb"), [(-1, "expired"), (3, "expires"), (60, "")])
def test_certificate_is_reported_before_it_expires(cluster, days, verb):
    cluster.system("node1").certificates = {"/a.pem": cluster.replicas.wall_ms + days * DAY_MS}
    said = cluster.run("paceline service verify", int(days < 0))
    assert ("/a.pem is not valid after" in said) is bool(verb)
    found = titles(cluster).get("site-certificate-expiring", "")
    assert f"/a.pem on node1 {verb} on" in found if verb else not found


def test_renewed_certificate_that_was_not_loaded_is_reported(cluster):
    for system in map(cluster.system, NODES):
        system.write(SITE, f"{system.paths[SITE].text}Listen 443\n")
        system.certificates = {"/a.pem": cluster.replicas.wall_ms + 90 * DAY_MS}
        answer(system, "openssl", out="   v:NotBefore: ...; NotAfter: Mar  1 10:00:00 1999 GMT\n")
    cluster.system("node1").addresses += ("192.168.222.30/24",)
    cluster.run("paceline service verify", 1)
    assert "served at node1:443 on node1 expired" in titles(cluster)["site-certificate-expiring"]


def test_standby_needs_the_backend_unless_the_cluster_may_start_it(cluster):
    for system in map(cluster.system, NODES):
        system.write(SITE, f"{system.paths[SITE].text}ProxyPass / http://localhost:8000/\n")
    cluster.run("paceline service verify")
    cluster.system("node1").listeners += (Listener(address="127.0.0.1", port=8000),)
    assert "port 8000 is not running on node2" in cluster.run("paceline service verify", 1)
    answer(cluster.system("node2"), "ss", status=1)
    assert "node2: unknown" in cluster.run("paceline service verify", 1)
    cluster.run("paceline resource create app ocf:heartbeat:Dummy --group web")
    assert "NOT READY" not in cluster.run("paceline service verify")


def test_content_on_a_disk_of_the_cluster_is_not_missed_on_the_standby(cluster):
    mount = "device=/dev/vdb directory=/srv fstype=ext4"
    cluster.run(f"paceline resource create files ocf:heartbeat:Filesystem {mount}")
    cluster.system("node2").paths.pop("/srv/www")
    cluster.run("paceline service verify")


def test_missing_disk_is_found(cluster):
    cluster.system("node1").paths[DISK] = PathState(kind=PathKind.BLOCK_DEVICE)
    cluster.run(f"{NFS} --format xfs")
    assert f"the disk {DISK} is missing on node2" in cluster.run("paceline service verify nfs", 1)


def test_repair_writes_a_missing_file_and_keeps_an_edited_one(cluster):
    cluster.system("node2").paths.pop(STATUS_PAGE)
    edited = replace(cluster.system("node1").paths[STATUS_PAGE], text="# mine")
    cluster.system("node1").paths[STATUS_PAGE] = edited
    cluster.run("paceline service repair")
    assert "server-status" in cluster.system("node2").paths[STATUS_PAGE].text
    assert cluster.system("node1").paths[STATUS_PAGE] == edited


@pytest.mark.parametrize("way", ["config undo", "cluster cib-push saved.xml --config"])
def test_service_that_comes_back_gets_its_files(cluster, way):
    cluster.run("paceline cluster cib > saved.xml")
    cluster.run("paceline service remove web")
    assert STATUS_PAGE not in cluster.system("node2").paths
    cluster.run(f"paceline {way}")
    assert all(STATUS_PAGE in cluster.system(name).paths for name in NODES)


def test_page_that_the_server_can_read_only_on_the_other_node_is_found(cluster):
    for system in map(cluster.system, NODES):
        system.write(SITE, f"User www-data\n{system.paths[SITE].text}")
    cluster.run("paceline service verify")
    answer(cluster.system("node1"), "find", out="/srv/www/index.html\n")
    assert "/srv/www on node2 has no index page" in cluster.run("paceline service verify", 1)


def test_standby_whose_configuration_lacks_the_port_is_not_ready(cluster):
    system = cluster.system("node2")
    for path, state in list(system.paths.items()):
        if "Listen 80" in state.text:
            system.write(path, state.text.replace("Listen 80", "Listen 8080"))
    assert "node2 is not configured to listen on port 80" in cluster.run(
        "paceline service verify", 1
    )


@pytest.mark.parametrize(("routed", "other"), [NODES, NODES[::-1]])
def test_node_that_alone_has_no_default_route_is_not_ready(cluster, routed, other):
    answer(cluster.system(routed), "ip", out="default via 192.168.222.1 dev eth0\n")
    cluster.run("paceline service verify", 1)
    assert f"{other} has no default route" in titles(cluster)["not-ready"]


def test_default_route_that_moves_with_the_service_is_not_missed_on_the_standby(cluster):
    answer(cluster.system("node1"), "ip", out="default via 192.168.222.1 dev eth0\n")
    route = "ocf:heartbeat:Route destination=default gateway=192.168.222.1"
    cluster.run(f"paceline resource create way {route} --group web --force")
    assert "NOT READY" not in cluster.run("paceline service verify")


def test_missing_route_is_one_problem_for_all_services(cluster):
    cluster.run("paceline service add address mail --address 192.168.222.77/24")
    answer(cluster.system("node1"), "ip", out="default via 192.168.222.1 dev eth0\n")
    cluster.run("paceline service verify", 1)
    found = json.loads(cluster.replicas.pcs("overview --json")[1])["concerns"]
    (root,) = (x for x in found if x["code"] == "not-ready" and not x["root"])
    assert {each["service"] for each in root["affected"]} == {"web", "mail"}
    assert root["remedies"][-1]["command"] == "paceline service verify"
    assert "-> mail has the same problem on node2" in cluster.run("paceline overview")


@pytest.mark.parametrize(("paused", "other"), [("web", "mail"), ("mail", "web")])
def test_maintenance_of_one_service_hides_no_fault_that_another_shares(cluster, paused, other):
    cluster.run("paceline service add address mail --address 192.168.222.77/24")
    answer(cluster.system("node1"), "ip", out="default via 192.168.222.1 dev eth0\n")
    cluster.run("paceline service verify", 1)
    cluster.run(f"paceline service maintenance {paused}")
    (found,) = (x for x in overview(cluster)["concerns"] if x["id"] == f"not-ready:{other}:node2")
    assert not found["root"]  # Only a root cause sends an alert.
    assert "node2 has no default route" in found["title"]
    assert "has the same problem" not in cluster.run("paceline overview")


@pytest.mark.parametrize("is_early", [False, True])
@pytest.mark.parametrize("names", [("mail",), ("web",), ("web", "mail"), ("mail", "web")])
def test_shared_fault_is_acknowledged_for_each_service(cluster, names, is_early):
    """As in 0.6.0, where each service had a problem of its own. `is_early`: stored beforehand."""

    def acknowledge(*options):
        lines = (f"paceline problem ack not-ready:{x}:node2 --for 1d --reason lab" for x in names)
        return [cluster.run(" ".join((line, *options))) for line in lines]

    cluster.run("paceline service add address mail --address 192.168.222.77/24")
    if is_early:
        acknowledge("--force")
    answer(cluster.system("node1"), "ip", out="default via 192.168.222.1 dev eth0\n")
    cluster.run("paceline service verify", 1)
    if not is_early:
        other = "web" if names[0] == "mail" else "mail"
        assert f"for other services: not-ready:{other}:node2" in acknowledge()[0]
    roots = json.loads(cluster.replicas.pcs("problem list --json")[1])["problems"]
    found = {x["id"]: bool(x["acknowledged"]) for x in roots if x["code"] == "not-ready"}
    assert found == {f"not-ready:{each}:node2": each in names for each in ("web", "mail")}
