"""`paceline lab import`: what reaches the twin, and that foreseen faults happen there."""

import json
import os
from collections.abc import Iterator
from pathlib import Path

import pytest
from tests.harness.labs import need_lab
from tests.harness.waiting import wait_until

from paceline.cib import tree
from paceline.cib.xml_text import EMPTY_CIB
from paceline.foresight.input import snapshot_of_input
from paceline.lab.lab import Lab
from paceline.lab.main import main

PRODUCTION = Path(__file__).with_name("production.xml")
NAME = f"twin-{os.getpid()}"
START_MS = 700
CONF = """totem {\ntoken: 1000\n}\nquorum {\ntwo_node: 1\n}\nnodelist {
node {\nname: east.example\nnodeid: 11\nring0_addr: PRIVATE1.invalid\n}
node {\nname: west.example\nnodeid: 12\nring0_addr: PRIVATE2.invalid\n}\n}\n"""
Capture = pytest.CaptureFixture[str]


def lab(*words: object) -> int:
    return main([*map(str, words), "--name", NAME])


@pytest.mark.parametrize(
    "more",
    [
        '<primitive id="x" class="ocf" provider="heartbeat" type="awsvip"/>',
        '<primitive id="x" class="ocf" provider="other" type="Dummy"/>',
        '<primitive id="x" class="ocf" provider="pacemaker" type="remote"/>',
        '<primitive id="x" class="lsb" type="vm"><meta_attributes id="y">'
        '<nvpair id="y1" name="remote-node" value="guest"/>'
        '<nvpair id="y2" name="remote-addr" value="PRIVATE"/></meta_attributes></primitive>',
        '<bundle id="x"><podman image="PRIVATE"/><storage>'
        '<storage-mapping id="y" source-dir="/PRIVATE" target-dir="/d"/></storage></bundle>',
    ],
)
def test_only_what_is_known_harmless_is_copied(more: str, tmp_path: Path, capsys: Capture) -> None:
    file = tmp_path / "cib.xml"
    file.write_text(PRODUCTION.read_text().replace("</resources>", f"{more}</resources>"))
    assert lab("import", "-f", file, "--dry-run", "--output-format=json") == 0
    out = capsys.readouterr().out
    told = json.loads(out)
    assert "PRIVATE" not in out
    assert "remote-node" not in out
    snapshot_of_input(told["cib"].encode(), 0)
    pdu, *others = (each for each in told["resources"] if each["id"] not in ("address", "mark"))
    assert [each["agent"] for each in others] == ["ocf:lab:StandIn"] * 5
    assert (pdu["agent"], pdu["parameters"]["pcmk_off_timeout"]) == ("stonith:fence_lab", "40s")


def test_configuration_is_not_searched_for_each_resource(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    searches, iterate_ids = [], tree.iterate_ids
    monkeypatch.setattr(tree, "iterate_ids", lambda root: searches.append(1) or iterate_ids(root))
    more = "".join(f'<primitive id="x{number}" class="lsb" type="x"/>' for number in range(40))
    file = tmp_path / "cib.xml"
    file.write_text(PRODUCTION.read_text().replace("</resources>", f"{more}</resources>"))
    assert lab("import", "-f", file, "--dry-run") == 0
    assert 0 < len(searches) < 10


def test_node_called_as_one_of_the_lab_is_that_one(tmp_path: Path, capsys: Capture) -> None:
    (tmp_path / "cib").write_text(PRODUCTION.read_text().replace("west.", "worker1."))
    assert lab("import", "-f", tmp_path / "cib", "--dry-run") == 0
    assert "east.example is worker2 in the lab" in capsys.readouterr().out


@pytest.mark.parametrize(("text", "said"), [("x", "not XML"), (EMPTY_CIB.decode(), "no nodes")])
def test_no_lab_is_made_of_a_bad_file(
    text: str, said: str, tmp_path: Path, capsys: Capture
) -> None:
    (tmp_path / "cib").write_text(text)
    assert lab("import", "-f", tmp_path / "cib") == 1
    assert said in capsys.readouterr().err
    assert not Lab(NAME).is_up


@pytest.fixture
def twin(tmp_path: Path) -> Iterator[Lab]:
    need_lab()
    conf, times = tmp_path / "conf", tmp_path / "times"
    conf.write_text(CONF)
    times.write_text(json.dumps({"of_resources": {"app": {"start": [START_MS]}}}))
    assert lab("import", "-f", PRODUCTION, "--corosync_conf", conf, "--times", times) == 0
    yield Lab(NAME)
    lab("down")


def serves(twin: Lab, node: str) -> bool:
    return "192.168.222.150/" in twin.node(node).run(["ip", "addr"]).out


@pytest.mark.lab
def test_twin_runs_and_moves_what_breaks(twin: Lab) -> None:
    east = twin.node("worker1")
    assert serves(twin, "worker2")
    assert "PRIVATE" not in east.shell("pcs cluster cib; cat /etc/corosync/*.conf").check().out
    assert "via" not in east.shell("ip route; ip -6 route").check().out
    assert lab("break", "address") == 1
    assert lab("break", "files", "west.example") == 0
    wait_until(lambda: serves(twin, "worker1"), "the shop to move")
    times = json.loads(east.shell("paceline history times --output-format=json").check().out)
    assert min(times["of_resources"]["app"]["start"]) >= START_MS


@pytest.mark.lab
@pytest.mark.long
def test_foreseen_double_fault_happens_in_the_twin(twin: Lab) -> None:
    east = twin.node("worker1")
    foreseen = " ".join(east.shell("paceline foresee --full", timeout_s=120).out.split())
    assert (
        "west.example crashes and fence device pdu fails" in foreseen.partition("recovers from")[0]
    )
    assert lab("break", "pdu") == lab("crash", "west.example") == 0
    wait_until(lambda: "NOT" in east.shell("paceline why west.example").out, "a try")
    assert not serves(twin, "worker1")
    assert lab("heal") == 0
    wait_until(lambda: serves(twin, "worker1"), "the shop to move")
    wait_until(lambda: "promoted" in east.read_text("/run/stand-in/db"), "db")
    assert ("off", "worker2") in [(each.verb, each.plug) for each in twin.ledger()]
