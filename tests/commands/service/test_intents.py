"""The history and previews say what the user did to a service, and hide no other change."""

import json

import pytest
from tests.commands.service import test_postgresql
from tests.commands.service.hosts_with_servers import RUNNING
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.commands.service.test_needs import DB

from paceline.cib.access.history import Hidden
from paceline.display.history import event_line
from paceline.model.history import HistoryEvent
from paceline.ports.host_calls import UnitState

WHO = "root (paceline on node1) "


@pytest.fixture
def cluster(tmp_path):
    cluster = Cluster(tmp_path)
    for name in NODES:
        system = cluster.system(name)
        system.folder, system.interfaces = tmp_path / name, {system.addresses[0]: "eth0"}
        system.units |= {"cron.timer": RUNNING, "cron.service": UnitState(is_installed=True)}
    assert told(cluster, WEB) == ["added the web service web at 192.168.222.30"]
    return cluster


def told(cluster, command):
    """Run a command, and return the text of each change that the history has recorded for it."""
    cluster.replicas.rest()
    seen = cluster.replicas.past("node1").newest_event()
    cluster.run(command if command.startswith(("pcs", "paceline")) else f"pcs service {command}")
    cluster.replicas.rest()
    events = (x for x in cluster.replicas.past("node1").events(after=seen) if x.changes)
    return [event_line(each).partition(WHO)[2].partition("  [")[0] for each in events]


def test_each_option_of_an_update_is_told_without_its_settings(cluster):
    cluster.run(DB)
    for options, sentence in (
        ("--more-addresses 192.168.222.29", "added the address 192.168.222.29 to web"),
        ("--more-addresses none", "removed the address 192.168.222.29 from web"),
        (
            "--address 192.168.222.28/24",
            "changed the address of web from 192.168.222.30 to 192.168.222.28",
        ),
        ("--port 8080 --force", "changed the port of web from 80 to 8080"),
        ("--nodes node1", "kept web off node2"),
        ("--nodes node1,node2 --needs db", "let web run on node2, made web need db"),
        ("--timer cron", "added the timer cron to web"),
        ("--timer none", "removed the timer cron from web"),
        ("--stateless", "made the server of web run on all nodes (warm), made web stateless"),
        ("--needs none", "made web no longer need db"),
        ("--check http://192.168.222.28/?key=secret --force", "changed the check of web (URL)"),
    ):
        assert told(cluster, f"update web {options}")[0] == sentence


def test_other_commands_of_a_service_are_told(cluster):
    for name in NODES:
        (cluster.system(name).folder / "root/srv/www").mkdir(parents=True)
    (cluster.system("node1").folder / "root/srv/www/index.html").write_text("new")
    for command, *sentences in (
        ("stop web", "asked to stop web"),
        ("start web", "asked to start web"),
        ("restart web", "asked to restart the server of web", "let web-server start again"),
        ("move web node2", "asked to move web to node2", "removed the temporary constraint of web"),
        ("check add web http://192.168.222.30/b --name b", "added the check b to web"),
        ("check failover web off", "disabled failover by the check of web"),
        ("files add web /srv/www", "changed which files of web are synced"),
        ("sync web", "synced the files of web from node1 (generation 1)"),
        (
            "remove web",
            "asked to stop web before its removal",
            "removed the web service web",
            "removed the record of the last sync of web",
        ),
    ):
        assert told(cluster, command) == sentences


def test_database_is_told_in_the_same_words(tmp_path):
    cluster = test_postgresql.Cluster(tmp_path)
    for command, sentence in (
        (test_postgresql.ADD, "added the postgresql service pg at 192.168.222.60"),
        (
            "update pg --mode synchronous",
            "changed the option --mode of pg from adaptive to synchronous",
        ),
        ("update pg --nodes node1,node2", "kept pg off node3"),
        ("switchover pg node2", "asked to move the primary of pg to node2"),
    ):
        assert told(cluster, command)[0] == sentence


def test_changes_that_no_sentence_explains_stay_in_sight(cluster):
    for command in (
        "cluster cib new.xml",
        "-f new.xml resource update web-ip ip=192.168.222.29 arp_count=9",
        "-f new.xml resource create mine ocf:pacemaker:Dummy --group web",
    ):
        cluster.run(f"pcs {command}")
    assert told(cluster, "pcs cluster cib-push new.xml --config") == [
        "changed the address of web from 192.168.222.30 to 192.168.222.29; also: resource mine "
        "added, resource web members changed, resource web-ip arp_count set"
    ]
    number = cluster.run("paceline history").splitlines()[-1].split()[0]
    shown = cluster.run(f"paceline history show {number}")
    assert "web-ip arp_count: (not set) -> 9" in shown
    assert "web-ip ip: " not in shown
    assert "web-ip ip: " in cluster.run(f"paceline history show {number} --full")
    detail = json.loads(cluster.run(f"paceline overview episode {number} --json"))
    changes, settings, *_ = detail["sections"]
    assert ("resource mine added" in changes["lines"], changes["is_folded"]) == (True, False)
    assert "resource web-ip arp_count set, ip changed" in settings["lines"]
    assert settings["is_folded"]
    assert (
        told(cluster, "remove web")[-1]
        == "removed the web service web; also: resource mine removed"
    )


def test_edited_record_is_not_taken_for_a_new_address_and_shows_no_unknown_value(cluster):
    options = "address=192.168.222.30/24 server=apache port=80 run-as=agent"
    edit = f"pcs resource meta web 'paceline-service-options={options} timer=cron pin=8812' --force"
    assert told(cluster, edit) == [
        "changed the recorded option --pin of web, changed the recorded option --timer of web"
    ]


def test_previews_and_checkpoints_have_the_sentence(cluster):
    update = "paceline service update web --more-addresses 192.168.222.29"
    assert "\nThis would add the address 192.168.222.29 to web.\nThe cluster would" in cluster.run(
        f"{update} --dry-run"
    )
    assert "This would add the unit service db at 192.168.222.40." in cluster.run(f"{DB} --dry-run")
    cluster.run(update)
    assert "): added the address 192.168.222.29 to web\n" in cluster.run("pcs config checkpoint")
    differences = json.loads(cluster.run("pcs config undo --dry-run --json"))["differences"]
    assert {x["planned"] for each in differences for x in each["intents"]} == {
        "remove the address 192.168.222.29 from web"
    }
    assert all(x["is_explained"] for each in differences for x in each["values"])


def test_user_who_may_not_read_the_changes_gets_no_sentence():
    event = HistoryEvent(time_ms=1, kind="configured", text="root changed the configuration")
    changes = {"changes": ("a", "b"), "intents": ("added web",), "other_changes": ("b",)}
    whole = HistoryEvent(time_ms=1, kind=event.kind, text=event.text, **changes)
    assert Hidden(has_changes=True).event(whole) == event
