"""The tools' fuzzer: its draws, its comparison, and a short run beside the real tools."""

import dataclasses
import re
from pathlib import Path

import fuzz_tools
import pytest
from fuzz_tools import PEER_DEFAULT, Judge, fuzz, shrink_draw
from fuzz_tools_compare import Difference, compare
from fuzz_tools_draws import FORMS, Argument, Draw, Option, make_draw, options_of
from fuzz_tools_files import make_file
from fuzz_tools_known import DELIBERATE, NEWER, find_known
from fuzz_tools_runs import Outcome, read_options, run_ours

HELP = """Options:
  -r, --resource=ID          Resource ID
                             --node is described elsewhere
  --promoted                 Only that role
 -S, --show-access[=value]\tHow
"""
BAN = Draw("crm_resource", (Argument("ban", None, ("-B",)),), b"")


def outcome(out: str = "", status: int = 0, cib: str = "<cib/>") -> Outcome:
    return Outcome(status, out, "", {"cib.xml": cib.encode()})


def kinds(real: Outcome, ours: Outcome) -> list[str]:
    return [each.kind for each in compare(BAN, real, ours, with_text=False)]


def test_options_are_read_from_the_help() -> None:
    assert options_of(HELP) == {
        "resource": Option("r", takes_value=True),
        "promoted": Option("", takes_value=False),
        "show-access": Option("S", takes_value=True),
    }


def test_draws_never_need_a_cluster() -> None:
    """Unknown options are not drawn, and what keeps a tool off the cluster is never left out."""
    tools = {}
    for tool in ("crm_attribute", "crm_standby", "crm_shadow", "crm_mon", "crmadmin"):
        names = [*re.findall(r"[a-z][\w-]*", " ".join(FORMS[tool])), "daemonize", "edit"]
        tools[tool] = {name: Option("", takes_value=name == "type") for name in names}
    needed = {
        "crm_standby": "node", "crm_shadow": "batch", "crm_mon": "one-shot", "crmadmin": "nodes",
    }  # fmt: skip
    draws = [draw for seed in range(10, 80) if (draw := make_draw(seed, tools))]
    assert len(draws) > 15
    for draw in draws:
        given = {each.name: each.value for each in draw.arguments}
        assert not given.keys() & {"daemonize", "edit"}
        if draw.tool != "crm_attribute":
            assert needed[draw.tool] in given
        elif "node" not in given:
            assert not given.keys() & {"lifetime", "promotion", "utilization"}
            assert given.get("type", "crm_config") == "crm_config"


def test_status_files_and_xml_are_compared() -> None:
    assert kinds(outcome(status=105), outcome()) == ["status of ban: 105, ours 0"]
    real = outcome('<a x="1"><b id="1"/><b id="2"/><c/></a>', cib='<cib epoch="2"/>')
    ours = outcome('<a x="2" y="1"><b id="2"/><b id="1"/></a>', cib='<cib epoch="1"/>')
    assert kinds(real, ours) == [
        "file cib@epoch differs",
        "output a@x differs",
        "output a@y extra",
        "output a/c missing",
        "output a order differs",
    ]
    assert kinds(outcome("<a/>"), outcome("plain text")) == ["output: a, ours none"]


def test_layout_and_clock_do_not_count() -> None:
    real = outcome('<a x="1" end="2030-01-01 10:00:00Z">\n <b/>\n</a>')
    assert kinds(real, outcome('<a end="2030-01-01 10:00:02Z" x="1"><b/></a>')) == []
    assert kinds(real, outcome('<a end="2030-01-02 10:00:00Z" x="1"><b/></a>')) != []


def test_documented_difference_is_recognized_only_in_its_direction() -> None:
    draw = dataclasses.replace(BAN, tool="crm_mon")
    assert find_known(draw, Difference("output pacemaker-result/resources/clone@maintenance extra"))
    assert not find_known(
        draw, Difference("output pacemaker-result/resources/clone@maintenance missing")
    )


def test_documented_difference_is_recognized_only_in_its_situation() -> None:
    """The second resource failed on a healthy node, and the first must not hide that."""
    status = """<r><nodes><node name="lost" unclean="true"/></nodes><resources>
        <resource id="a" failed="{0}"><node name="lost"/></resource>
        <resource id="b" failed="{0}"><node name="up"/></resource></resources></r>"""
    draw = dataclasses.replace(BAN, tool="crm_mon")
    real, ours = outcome(status.format("false")), outcome(status.format("true"))
    found = compare(draw, real, ours, with_text=False)
    assert [find_known(draw, each) is not None for each in found] == [True, False]


def test_every_documented_difference_is_in_the_manual() -> None:
    names = ("reference/differences-from-pcs.md", "internals/tool-differences.md")
    page = "".join((Path(__file__).parents[2] / "docs" / name).read_text() for name in names)
    assert [each.reason for each in (*NEWER, *DELIBERATE) if each.reason not in page] == []


def test_our_tool_works_on_the_private_copy() -> None:
    words = ("-n", "batch-limit", "-v", "31")
    draw = Draw("crm_attribute", (Argument("update", "31", words),), make_file(1).content)
    done = run_ours(draw)
    assert (done.status, b'value="31"' in done.files["cib.xml"]) == (0, True)


def test_difference_is_found_and_shrunk(tmp_path: Path) -> None:
    """The peer is a script that fails if the CIB has a group."""
    peer = tmp_path / "cibadmin"
    peer.write_text('#!/bin/sh\n! grep -q "<group" "$CIB_file"\n')
    peer.chmod(0o755)
    cib = next(f.content for f in map(make_file, range(1, 8)) if b"<group" in f.content)
    arguments = (Argument("query", None, ("-Q",)), Argument("local", None, ("-l",)))
    judge, kind = Judge([tmp_path]), "status of query: 1, ours 0"
    small = shrink_draw(judge, Draw("cibadmin", arguments, cib), kind)
    assert (small.words, small.cib.count(b"<group")) == (["-Q"], 1)
    assert len(small.cib) < len(cib) / 3


def test_folder_without_tools_is_refused(tmp_path: Path) -> None:
    with pytest.raises(SystemExit, match="2"):
        fuzz_tools.main(["--peer", str(tmp_path)])


STILL_DIFFERING = {13}
"""Not fixed yet: after an expired stop failure with on-fail=ignore, Pacemaker counts the resource
as started, and we count it as stopped. `./dev fuzz-tools --seed 13 --count 1` shows it."""


@pytest.mark.large
def test_no_further_call_differs_from_pacemaker() -> None:
    if not (PEER_DEFAULT / "cibadmin").exists():
        pytest.skip("Pacemaker's tools are not installed")
    totals = fuzz(Judge([PEER_DEFAULT]), range(10, 190), FORMS)
    found = {seed: kind for kind, cases in totals.kinds.items() for seed, _, _ in cases}
    assert {seed: found[seed] for seed in found.keys() - STILL_DIFFERING} == {}
    assert totals.calls["alike"] > 120


@pytest.mark.large
def test_crm_master_is_drawn_although_its_help_lists_no_options() -> None:
    if not (PEER_DEFAULT / "crm_master").exists():
        pytest.skip("Pacemaker's tools are not installed")
    options = read_options(PEER_DEFAULT, ["crm_master"])["crm_master"]
    assert {"query", "update", "delete", "resource", "node", "lifetime"} <= options.keys()
