"""A service's options, edited in an export or by hand."""

import json
import re
import shlex

import pytest
from tests.commands.service import test_postgresql
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.commands.service.test_recipe_plugins import CACHE, built, folder, install  # noqa: F401 - fixtures

RECORD = "address=192.168.222.30/24 port=53 prefer=node1"
ADD = "paceline service add address vip --address 192.168.222.30/24 --port 53 --prefer node1"
APPLY = "paceline cluster apply edited.yaml --yes"


def make_cluster(path):
    path.mkdir()
    cluster = Cluster(path)
    for node in NODES:
        cluster.system(node).programs |= {"note"}
    return cluster


@pytest.fixture
def cluster(tmp_path):
    cluster = make_cluster(tmp_path / "one")
    cluster.run(ADD)
    return cluster


def export(cluster):
    text = cluster.run("paceline cluster export --output-format yaml")
    return re.sub(r"(?<=[\w/])\n +(?=[\w-]+=)", " ", text)  # Long values are folded.


def save(cluster, text, *changes):
    for old, new in zip(changes[::2], changes[1::2], strict=True):
        assert old in text
        text = text.replace(old, new)
    cluster.files.write("edited.yaml", text)


def options(cluster, name="vip"):
    return json.loads(cluster.run(f"paceline service show {name} --json"))["options"]


def test_edit_that_would_be_misread_is_refused_with_the_remedy(cluster):
    text = export(cluster)
    for old, new, said in (
        ("port=53", "port=53 on-active=note eth0", "'eth0', which is not NAME=VALUE"),
        ("port=53", "port=53 --on-active=note", "not NAME=VALUE"),
        ("port=53", "port=53 port=54", "'port' more than once"),
        ("port=53", "port=53 on_active=note", "unknown to the kind 'address'"),
        ("port=53", "port=53 on-active=none", "leave it out"),
        ("port=53", "port=53 on-active=missing", "--on-active cannot be run on node2"),
        ("port=53", "port=53 hook-timeout=5s", "--hook-timeout needs --on-active"),
        ("prefer=node1", "prefer-after=5s", "has no effect without 'prefer'"),
        ("port=53", "port=53 prefer-after=5mins", "not a duration from 100ms to 1h"),
        ("port=53", "port=53 prefer-after=1.5s", "write 1500ms"),
        ("port=53", "port=53 stateless=no", "either 'yes' or left out"),
        ("port=53", "port=53 stateless=yes", "service update vip --stateless=yes"),
        ("port=53", "port=53 nodes=node1", "service update vip --nodes node1"),
        ("port=53", "port=53 nodes=node1,node2", "the comma before 'node2 prefer=node1'"),
        (RECORD, f"{RECORD} on-active=note,all", "the comma before 'all'"),
        (RECORD, f'"{RECORD} nodes=node1,node2,node9"', "--nodes node1,node2,node9"),
        ("port=53", "port=53 needs=db", "service update vip --needs db"),
        ("port=53", "port=53 more-addresses=192.168.222.131", "--more-addresses 192.168.222.131"),
        ("port=53", "port=54", "service update vip --port 54"),
        ("port=53", "port=dns", "not a port"),
        ("address=192.168.222.30/24", "address=192.168.222.30/25", "--address 192.168.222.30/25"),
        ("prefer=node1", "prefer=node2", "service update vip --prefer node2"),
        (" prefer=node1", "", "service update vip --prefer none"),
    ):
        save(cluster, text, old, new)
        assert said in cluster.refused(APPLY)
    assert said in cluster.refused("paceline cluster plan edited.yaml")
    assert said in cluster.run(f"{APPLY} --force")


def test_edit_with_the_effect_of_an_update_is_applied(cluster):
    more = "port=53 prefer-after=5min 'on-active=note eth0'"
    save(cluster, export(cluster), "port=53", more)
    assert "Warning" not in cluster.run(APPLY)
    assert (options(cluster)["on-active"], options(cluster)["prefer-after"]) == (
        "note eth0",
        "5min",
    )
    save(cluster, re.sub(r"(prefer=|eq |node: )node1", r"\1node2", export(cluster)))
    cluster.run(APPLY)
    assert options(cluster)["prefer"] == "node2"


def test_every_other_way_to_edit_the_record_refuses_too(cluster):
    value = RECORD.replace("node1", "node2")
    meta = f"resource meta vip 'paceline-service-options={value}'"
    cluster.run("pcs cluster cib copy.xml")
    cluster.run(f"pcs -f copy.xml {meta}")
    before = cluster.versions
    for line, status in (
        (f"pcs {meta}", 1),
        (f"pcs {meta} --dry-run", 1),
        (f"paceline config batch {shlex.quote(meta)}", 1),
        ("pcs cluster cib-push copy.xml --config", 1),
        (f"crm_resource -r vip --meta -p paceline-service-options -v '{value}'", 78),
    ):
        assert "service update vip --prefer node2" in cluster.run(line, status)
    assert cluster.versions == before


@pytest.mark.parametrize(
    ("add", "update"),
    [
        (ADD, "vip --address 192.168.222.131/24 --port 54 --prefer none --nodes node2 --stateless"),
        (
            f"{WEB} --sync-files no",
            "web --warm --more-addresses 192.168.222.132/24 --sync-files yes",
        ),
    ],
)
def test_unchanged_exports_apply_in_both_directions_and_to_an_empty_cluster(tmp_path, add, update):
    cluster, name = make_cluster(tmp_path / "one"), update.split()[0]
    cluster.run(add)
    first = export(cluster), options(cluster, name)
    cluster.run(f"paceline service update {update}")
    second = export(cluster), options(cluster, name)
    for each, (text, wanted) in (
        (cluster, first), (cluster, second), (make_cluster(tmp_path / "two"), second)
    ):  # fmt: skip
        save(each, text)
        assert "the option" not in each.run(APPLY)
        assert options(each, name) == wanted


def test_export_of_a_service_that_pcs_has_changed_applies_to_an_empty_cluster(cluster, tmp_path):
    cluster.run("paceline service update vip --on-active note")
    cluster.run("pcs constraint delete location-vip-preferred location-vip-failback")
    empty = make_cluster(tmp_path / "two")
    empty.system("node2").programs.remove("note")
    save(empty, export(cluster), "port=53", "port=53 eth0")
    assert "not NAME=VALUE" in empty.refused(APPLY)
    save(empty, export(cluster))
    said = empty.run(APPLY)
    assert "service update vip --prefer node1" in said
    assert "--on-active cannot be run on node2" in said


def test_port_of_a_new_service_that_its_check_does_not_follow_is_a_warning(cluster, tmp_path):
    empty = make_cluster(tmp_path / "two")
    save(empty, export(cluster), "port=53", "port=54")
    assert "service update vip --port 54" in empty.run(APPLY)


def test_committed_shadow_warns_of_an_option_without_effect(cluster):
    cluster.run("crm_shadow --create copy --batch")
    (path,) = (each for each in cluster.files.texts if each.endswith("shadow.copy"))
    cluster.files.write(path, cluster.files.read(path).replace("prefer=node1", "prefer=node2"))
    assert "service update vip --prefer node2" in cluster.run("crm_shadow --commit copy --force")


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("paceline service check remove vip", "--port 54"),
        ("pcs constraint delete location-vip-preferred location-vip-failback", "--prefer node2"),
        ("pcs resource update vip-ip ip=192.168.222.131", "--address 192.168.222.132/24"),
    ],
)
def test_unchanged_export_applies_although_its_options_have_no_trace(cluster, before, after):
    cluster.run("paceline service check add vip http://192.168.222.30/ --name page")
    cluster.run(before)
    first = export(cluster)
    cluster.run(f"paceline service update vip {after}")
    save(cluster, first)
    cluster.run(APPLY)
    assert "nothing to do" in cluster.run(APPLY)


def test_unchanged_export_applies_although_it_looks_like_an_edit(cluster):
    cluster.run("pcs resource update vip-ip ip=192.168.222.131")
    save(cluster, export(cluster))
    cluster.run("pcs cluster cib saved.xml")
    for line in (APPLY, "pcs cluster cib-push saved.xml --config"):
        cluster.run("paceline service update vip --address 192.168.222.131/24")
        assert "service update vip --address 192.168.222.30/24" in cluster.run(line)
        assert RECORD in export(cluster)


def test_edit_back_to_an_earlier_value_is_still_refused(cluster):
    cluster.run("paceline service update vip --prefer node2")
    save(cluster, export(cluster), "prefer=node2", "prefer=node1")
    assert "service update vip --prefer node1" in cluster.refused(APPLY)


def test_unchanged_export_applies_although_its_hook_is_gone(cluster):
    cluster.run("paceline service update vip --on-active note")
    text = export(cluster)
    cluster.run("paceline service update vip --on-active none")
    cluster.system("node2").programs.remove("note")
    save(cluster, text, "on-active", "on-standby")
    assert "--on-standby cannot be run on node2" in cluster.refused(APPLY)
    save(cluster, text)
    assert "--on-active cannot be run on node2" in cluster.run(APPLY)
    assert options(cluster)["on-active"] == "note"


def test_new_database_warns_of_each_option_that_its_parameters_do_not_follow(tmp_path):
    (tmp_path / "two").mkdir()
    cluster, empty = test_postgresql.Cluster(tmp_path), test_postgresql.Cluster(tmp_path / "two")
    cluster.run(f"{test_postgresql.ADD} --mode adaptive --disk-timeout 1min --vote-timeout 9s")
    text = export(cluster)
    save(empty, text)
    assert "the option" not in empty.run("paceline cluster plan edited.yaml")
    save(empty, text, "mode=adaptive", "mode=synchronous recovery-timeout=5s", "=1min", "=2min")
    said = empty.run(APPLY)
    assert re.findall(r"the option '(\S+)'", said) == ["mode", "recovery-timeout", "disk-timeout"]
    assert "undo that edit, and run: paceline service update pg --mode synchronous" in said
    save(empty, text)
    empty.run(APPLY)
    empty.run("paceline service update pg --mode synchronous")
    assert "synchronous=true" in empty.run("pcs resource config pg")


def test_database_takes_another_spelling_of_an_option_but_not_another_meaning(tmp_path):
    cluster = test_postgresql.Cluster(tmp_path)
    cluster.run(f"{test_postgresql.ADD} --mode adaptive --disk-timeout 1min")
    text = export(cluster)
    for old, new in (("=1min", "=2min"), ("=1min", "=1s"), ("mode=adaptive", "mode=asynchronous")):
        save(cluster, text, old, new)
        assert "has no effect" in cluster.refused(APPLY)
    save(cluster, text, "disk-timeout=1min", "disk-timeout=60s")
    assert "the option" not in cluster.run(APPLY)
    save(cluster, text, "mode=adaptive", "mode=adaptive without-fencing=yes")
    assert "the option" not in cluster.run(APPLY)


def test_export_applies_if_an_option_of_another_package_changes_no_resource(tmp_path, folder):  # noqa: F811 - a fixture
    install(folder, 'RECIPE = recipe(Option(name="owner", help="Who is called"))')
    cluster = make_cluster(tmp_path / "one")
    for node in NODES:
        cluster.system(node).programs.add("/usr/lib/ocf/resource.d/heartbeat/Dummy")
    cluster.run("paceline service add own --owner alice")
    save(cluster, export(cluster))
    cluster.run("paceline service update own --owner bob")
    cluster.run(APPLY)
    assert options(cluster, "own")["owner"] == "alice"


def test_old_mistake_blocks_nothing_and_undo_brings_it_back(cluster):
    meta = f"pcs resource meta vip 'paceline-service-options={RECORD} eth0 prefer-after=5mins"
    cluster.run(f"{meta}' --force")
    cluster.run(f"{meta} on-active=note'")
    cluster.run(f"pcs resource meta vip 'paceline-service-options={RECORD}'")
    cluster.run("paceline config undo")
    assert options(cluster)["prefer-after"] == "5mins"


@pytest.mark.usefixtures("folder")
def test_options_of_another_package_are_checked_too(tmp_path):
    cluster = make_cluster(tmp_path / "one")
    for node in NODES:
        cluster.system(node).programs.add("memcached")
        cluster.system(node).units["memcached"] = cluster.system(node).units["apache2"]
    cluster.run(f"{CACHE} --interval 10s")
    first = export(cluster)
    for new, said in (("interval=20s", "update cache --interval 20s"), ("size=1", "unknown")):
        save(cluster, first, "interval=10s", new)
        assert said in cluster.refused(APPLY)
    cluster.run("paceline service update cache --interval 30s")
    save(cluster, first)
    cluster.run(APPLY)
    assert options(cluster, "cache")["interval"] == "10s"


def test_fractions_and_no_wait_are_stored_as_whole_durations(cluster):
    given = "--check-command note --check-interval 1.5s --check-timeout .25 --prefer-after 0"
    cluster.run(f"paceline service update vip {given}")
    stored = [options(cluster)[x] for x in ("check-interval", "check-timeout", "prefer-after")]
    assert stored == ["1500ms", "250ms", "100ms"]
    assert "already configured" in cluster.run(f"{ADD} {given}")
    cluster.run("paceline service check add vip tcp://192.168.222.30:53 --timeout 0.5s")
    cluster.run("paceline service check failover vip on --after 1.5min")
    assert {"paceline-check-timeout=500ms", "paceline-failover-after=90s"} <= {
        *cluster.run("pcs resource config vip").split()
    }


@pytest.mark.parametrize(
    "given",
    [
        "--check-command 'note mysqladmin -pSesame0123 ping'",
        "--check-command 'note --password \"Sesame 0123\" -v'",
        "--on-active 'note https://example.org/ping/Sesame0123456789abc' --on-standby note",
        "--on-active 'note -d \"token=Sesame,0123&a=b\"' --on-standby note",
    ],
)
def test_secret_in_a_command_is_not_exported_and_apply_keeps_it(cluster, given):
    assert "Sesame" not in cluster.run(f"paceline service update vip {given}")
    before = options(cluster)
    cluster.run("paceline cluster export edited.yaml")
    assert not re.search("Sesame|0123", cluster.files.read("edited.yaml"))
    assert "nothing to do" in cluster.run(APPLY)
    assert options(cluster) == before
