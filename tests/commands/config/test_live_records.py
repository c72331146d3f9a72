"""No way of exporting, comparing or putting back a configuration carries the live records."""

import json
import shlex

import pytest
from tests.commands.service.test_postgresql import ADD, Cluster

from paceline.cib.diff.offline_edit import with_edit
from paceline.cib.edit.live_records import live_record_names
from paceline.cib.tree import parse_cib, remove, serialize
from paceline.commands.config.backup_archive import read_archive

THEN = {
    ("node1", "pg-election"): "timeline=1 system=7 time=1 First start.",
    ("node1", "pg-guarantee"): "timeline=1 exact copies=2 nodes=node1,node2,node3",
    ("node1", "master-pg"): "1001",
    ("node3", "pg-accept-data-loss"): "yes",
    ("node3", "paceline-patch"): "run1 done",
    ("node3", "other-data-status"): "STREAMING|SYNC",
    ("node3", "master-other"): "100",
}
NOW = {
    ("node1", "pg-election"): THEN["node1", "pg-election"],
    ("node1", "pg-guarantee"): "timeline=1 exact copies=1 nodes=node1",
    ("node1", "master-pg"): "1000",
    ("node2", "pg-election"): "timeline=2 system=7 time=2 Switchover from node1.",
    ("node2", "pg-guarantee"): "timeline=2 exact copies=1 nodes=node2",
    ("node3", "other-data-status"): "DISCONNECT",
}
SETTING = ("node1", "board-election")
"""The user's own attribute, whose name only looks like that of a record."""
OLD_EXPORT = [
    f"pcs -- node attribute {node} "
    + shlex.join(f"{x}={v}" for (n, x), v in (THEN | {SETTING: "then"}).items() if n == node)
    for node in ("node1", "node3")
]


def record(cluster, values):
    for (node, name), value in values.items():
        how = f"--update '{value}'" if value else "--delete"
        cluster.run(f"crm_attribute --node {node} --lifetime forever --name {name} {how}")


def attributes(document):
    return {
        (node.get("uname"), pair.get("name")): pair.get("value")
        for node in parse_cib(document).iterfind("configuration/nodes/node")
        for pair in node.iter("nvpair")
    }


def cib(cluster):
    return cluster.run("pcs cluster cib").encode()


def next_checkpoint(cluster):
    return len(cluster.replicas.all_kept())


@pytest.fixture
def cluster(tmp_path):
    """The configuration was saved in every way. Then a setting changed, and then the records."""
    cluster = Cluster(tmp_path)
    cluster.without_database = next_checkpoint(cluster)
    cluster.run(ADD)
    cluster.run("paceline service switchover pg node2")  # The last election will name that node.
    cluster.run("paceline service check failover pg off")  # Its rule mentions the promotion score.
    cluster.run("pcs resource create other ocf:heartbeat:pgsql promotable --disabled")
    record(cluster, THEN | {SETTING: "then"})
    cluster.checkpoint = next_checkpoint(cluster)
    cluster.files.write("old.pcs", "\n".join(OLD_EXPORT))
    for line in ("cluster export then.yaml", "cluster cib then.xml", "config backup then"):
        cluster.run(f"pcs {line}")
    cluster.run("crm_shadow --create then")
    record(cluster, {SETTING: "now"})
    record(cluster, dict.fromkeys(THEN) | NOW)
    cluster.run("pcs cluster cib now.xml")
    return cluster


SIMILAR_WAYS = (
    "pcs config checkpoint restore CHECKPOINT",
    "pcs config undo",
    "cibadmin --replace --scope configuration --xml-file then.xml",
    "pcs cluster apply old.pcs --force",
    "pcs config batch 'config checkpoint restore CHECKPOINT'",
    "pcs cluster cib-push then.xml scope=nodes",
    "pcs cluster cib-push then.xml diff-against=now.xml",
    "cibadmin --modify --scope nodes --xml-file then.xml",
    "crm_shadow --commit then --force",
)


@pytest.mark.parametrize(
    "line",
    [
        "pcs cluster apply then.yaml",
        "pcs config restore then.tar.bz2",
        "pcs cluster cib-push then.xml --config",
        pytest.param(OLD_EXPORT[0], id="an old export in a shell"),
        pytest.param(
            f"pcs config batch {shlex.quote(OLD_EXPORT[0])}",
            id="in a batch",
            marks=pytest.mark.long,
        ),
        *(pytest.param(line, marks=pytest.mark.long) for line in SIMILAR_WAYS),
    ],
)
@pytest.mark.safety("0.5.0")
def test_setting_comes_back_and_the_records_stay(cluster, line):
    cluster.run(line.replace("CHECKPOINT", str(cluster.checkpoint)))
    assert attributes(cib(cluster)) == NOW | {SETTING: "then"}


@pytest.mark.long
def test_patch_towards_an_old_file_keeps_the_records_and_says_so(cluster):
    for name in ("now.xml", "then.xml"):
        root = parse_cib(cluster.files.read(name).encode())
        remove(root.find("status"))
        cluster.files.write(name, serialize(root).decode())
    cluster.run("crm_diff --no-version -o now.xml -n then.xml > back.xml", 1)
    assert "pg-guarantee" in cluster.run("cibadmin --patch --xml-file back.xml")
    assert attributes(cib(cluster)) == NOW | {SETTING: "then"}


@pytest.mark.long
def test_old_text_in_the_editor_keeps_the_records(cluster):
    old = cluster.run("pcs -f then.xml cluster cib scope=nodes")
    cluster.editor.edit = lambda *_, **__: old
    cluster.run("pcs cluster edit scope=nodes")
    assert attributes(cib(cluster)) == NOW | {SETTING: "then"}


@pytest.mark.long
def test_old_file_on_a_stopped_node_keeps_the_records(cluster):
    now, then = (cluster.files.read(name).encode() for name in ("now.xml", "then.xml"))
    later = {("node1", "master-pg"): "10"}
    record(cluster, later)
    merged = with_edit(cib(cluster), before=now, after=then)
    assert attributes(merged) == NOW | later | {SETTING: "then"}


@pytest.mark.long
def test_file_that_lacks_the_last_primarys_node_keeps_its_records(cluster):
    root = parse_cib(cluster.files.read("then.xml").encode())
    remove(root.find("configuration/nodes/node[@uname='node2']"))
    cluster.files.write("then.xml", serialize(root).decode())
    cluster.run("pcs cluster cib-push then.xml --config")
    assert attributes(cib(cluster)) == NOW | {SETTING: "then"}


def test_records_of_a_database_outlast_restores_without_it(cluster):
    for number in (cluster.without_database, cluster.without_database, cluster.checkpoint):
        cluster.run(f"pcs config checkpoint restore {number}")
        found = attributes(cib(cluster))
        assert all(found.get(x) == NOW.get(x) for x in THEN | NOW if x[1] != "master-other")


@pytest.mark.long
def test_resource_that_returns_finds_the_promotion_score_that_it_has_left(cluster):
    score = {("node1", "master-other"): "7"}
    record(cluster, score)
    for number in (cluster.without_database, cluster.checkpoint):
        cluster.run(f"pcs config checkpoint restore {number}")
    assert attributes(cib(cluster)) == NOW | score | {SETTING: "then"}


@pytest.mark.long
def test_record_that_differs_in_both_files_and_the_cluster_is_no_conflict(cluster):
    later = {("node1", "master-pg"): "10"}
    record(cluster, later)
    cluster.run("pcs cluster cib-push then.xml diff-against=now.xml")
    assert attributes(cib(cluster)) == NOW | later | {SETTING: "then"}


@pytest.mark.long
def test_undo_withdraws_a_permission_and_nothing_brings_one_back(cluster):
    cluster.run("pcs node attribute node2 pg-replace-data=yes")
    cluster.run("pcs config undo")
    cluster.run(f"pcs config undo {parse_cib(cib(cluster)).get('epoch')}")
    assert "pg-accept-data-loss" in cluster.run(OLD_EXPORT[1])
    assert attributes(cib(cluster)) == NOW | {SETTING: "now"}


def test_resources_decide_which_names_are_records():
    root = parse_cib(
        b"""<cib><configuration><resources>
        <primitive id="site" class="ocf" provider="heartbeat" type="Dummy"/>
        <clone id="c"><primitive id="old" class="ocf" provider="paceline" type="paf"/></clone>
        </resources></configuration></cib>"""
    )
    assert live_record_names(root) & {"master-site", "old-may-rejoin"} == {"old-may-rejoin"}


@pytest.mark.long
def test_new_cluster_takes_only_the_records_of_other_projects_agents(cluster, tmp_path):
    new = Cluster(tmp_path / "new")
    new.files.write("then.xml", cluster.files.read("then.xml"))
    new.run("pcs cluster cib-push then.xml --config")
    others = {place: value for place, value in THEN.items() if "other" in place[1]}
    assert attributes(cib(new)) == others | {SETTING: "then"}


def test_exports_and_comparisons_have_the_setting_and_no_record(cluster):
    lines = (
        *(f"pcs cluster export --output-format={each}" for each in ("cmd", "yaml", "json")),
        "pcs node attribute --output-format=cmd",
        "pcs cluster plan then.yaml",
        f"pcs config checkpoint diff {cluster.checkpoint} live",
    )
    texts = [cluster.run(line) for line in lines]
    cluster.run("pcs cluster plan old.pcs --json > plan.json")
    texts.append(str(json.loads(cluster.files.read("plan.json"))["differences"]))
    backup = read_archive((cluster.folder / "then.tar.bz2").read_bytes())
    texts.append(serialize(backup.cib).decode())
    cluster.environment["CIB_shadow"] = "then"
    texts.append(cluster.run("crm_shadow --diff", 1))
    for text in texts:
        assert SETTING[1] in text
        assert [name for _, name in THEN if name in text] == []


@pytest.mark.long
def test_change_of_a_record_cannot_be_undone_and_has_no_command_for_that(cluster):
    epoch = parse_cib(cib(cluster)).get("epoch")
    assert "only records" in cluster.run(f"pcs config undo {epoch}")
    assert attributes(cib(cluster)) == NOW | {SETTING: "now"}
    change = json.loads(cluster.run("pcs config checkpoint list --json"))["live"]["change"]
    assert [each.get("undo", "") for each in change["things"]] == [""]


@pytest.mark.long
def test_record_can_still_be_changed_on_purpose(cluster):
    cluster.run("pcs node attribute node1 master-pg=5")
    assert attributes(cib(cluster))["node1", "master-pg"] == "5"
    pair = parse_cib(cib(cluster)).find(".//nodes//nvpair[@name='master-pg']").get("id")
    cluster.run(f"""cibadmin --modify --xml-text '<nvpair id="{pair}" value="6"/>'""")
    assert attributes(cib(cluster))["node1", "master-pg"] == "6"
    cluster.run(OLD_EXPORT[0].replace("pcs", "pcs --force"))
    assert attributes(cib(cluster))["node1", "pg-guarantee"] == THEN["node1", "pg-guarantee"]


def test_property_that_names_a_replication_source_stays_in_the_agents_set(tmp_path):
    cluster = Cluster(tmp_path)
    cluster.run("pcs resource create cache ocf:heartbeat:redis --disabled")
    checkpoint = next_checkpoint(cluster)
    source = "crm_attribute --type crm_config --name cache_REPL_INFO -s redis_replication"
    cluster.run(f"{source} --update node2")
    assert "redis_replication" not in cluster.run("pcs cluster export")
    cluster.run(f"pcs config checkpoint restore {checkpoint}")
    assert cluster.run(f"{source} --query --quiet").strip() == "node2"


@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize(
    "restore",
    ["cluster apply then.pcs", "config restore then.tar.bz2", "cluster cib-push then.xml --config"],
)
def test_unfinished_add_does_not_let_a_restore_begin_a_database(tmp_path, restore):
    cluster = Cluster(tmp_path)
    cluster.run(ADD)
    cluster.run("pcs constraint location add pg-first-start pg-clone node2 -INFINITY")
    for line in ("cluster export then.pcs", "cluster cib then.xml", "config backup then"):
        cluster.run(f"pcs {line}")
    assert "nothing to do" in cluster.run("pcs cluster apply then.pcs")
    cluster.run("paceline service remove pg")
    cluster.run(f"pcs {restore}")
    assert b'id="pg-clone"' in cib(cluster) and b"pg-first-start" not in cib(cluster)
