"""An edit changes what it is about, and leaves what people wrote beside it."""

import re

import pytest
from tests.commands.command_line import EMPTY, CommandLine
from tests.commands.tools.tool_bench import Bench

from paceline.commands.tools.table import load_tool

NOTES = """<cib epoch="5" num_updates="3"><configuration><!-- of the shop --><crm_config/><nodes/>
<resources><!-- first --><primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
<!--# call the night shift--></primitive>
<!-- between --><primitive id="b" class="ocf" provider="pacemaker" type="Dummy"/><!-- last -->
</resources><constraints><!-- none yet --></constraints></configuration><status/></cib>"""


def _order(text: str, *words: str) -> bool:
    places = [text.find(word) for word in words]
    return -1 not in places and places == sorted(places)


def test_comments_stay_where_they_are() -> None:
    pcs = CommandLine(NOTES)
    pcs.ok("resource create c ocf:pacemaker:Dummy")
    pcs.ok("resource meta a target-role=Stopped")
    assert _order(
        pcs.text, "of the shop", "<crm_config", "first", 'id="a"', "night shift", "</primitive>",
        "between", 'id="b"', "last", 'id="c"', "none yet",
    )  # fmt: skip


def test_a_comment_goes_with_what_it_is_in() -> None:
    pcs = CommandLine(NOTES)
    pcs.ok("resource delete a")
    assert "night shift" not in pcs.text
    assert _order(pcs.text, "first", "between", 'id="b"', "last")


def test_the_epoch_of_a_file_rises_with_each_change() -> None:
    pcs = CommandLine(NOTES)
    pcs.ok("property set no-quorum-policy=stop")
    assert 'epoch="6" num_updates="0"' in pcs.text


@pytest.mark.parametrize("scope", ["", "--config", "scope=resources"])
def test_comments_go_out_with_the_configuration_and_come_back(scope: str) -> None:
    pcs = CommandLine(NOTES)
    pcs.ok(f"cluster cib out.xml {scope}")
    edited = pcs.files.texts["out.xml"].replace("night shift", "day shift")
    pcs.files.texts["out.xml"] = edited
    pcs.ok(f"cluster cib-push out.xml {scope}")
    for text in ("of the shop", "first", "day shift", "between", "last", "none yet"):
        assert pcs.text.count(text) == 1
    assert "night shift" not in pcs.text


_NOTED = '<primitive id="N" class="lsb" type="n"><!--old--></primitive>'
_WITH_NOTE = EMPTY.replace("<resources/>", f"<resources>{_NOTED}</resources>")


def _notes(text: str) -> list[str]:
    return re.findall("<!--(.*?)-->", text)


def test_comments_above_and_below_the_whole_stay() -> None:
    pcs = CommandLine(f"<!--one--><!--two-->{_WITH_NOTE}<!--end-->")
    pcs.ok("node standby worker1")
    assert _notes(pcs.text) == ["one", "two", "old", "end"]


@pytest.mark.parametrize(
    ("verb", "given", "notes"),
    [
        ("--replace", _NOTED.replace("old", "new"), ["new"]),
        ("--modify", _NOTED, ["old"]),
        ("--create", _NOTED.replace("old", "new").replace("N", "M"), ["old", "new"]),
    ],
)
def test_cibadmin_takes_and_shows_comments(verb: str, given: str, notes: list[str]) -> None:
    bench, cibadmin = Bench(), load_tool("cibadmin")
    bench.store.document = _WITH_NOTE.encode()
    bench.run(cibadmin, verb, "-o", "resources", "-X", given)
    assert _notes(bench.run(cibadmin, "-Q").out) == notes


def test_a_comment_is_changed_in_the_editor() -> None:
    pcs = CommandLine(_WITH_NOTE)
    pcs.editor.replaced = {"old": "new"}
    pcs.ok("cluster edit")
    assert _notes(pcs.text) == ["new"]


def test_a_pushed_section_leaves_other_comments_alone_and_counts_in_the_epoch() -> None:
    pcs = CommandLine(_WITH_NOTE)
    pcs.files.texts["f"] = _WITH_NOTE.replace("old", "new").replace("worker2", "worker3")
    pcs.ok("cluster cib-push f scope=nodes")
    assert (_notes(pcs.text), 'epoch="2"' in pcs.text) == (["old"], True)


def test_xml_that_is_too_deep_is_refused_without_advice_for_programmers() -> None:
    status, _out, err = CommandLine("<cib>" * 300 + "</cib>" * 300)("resource config")
    assert (status, "nested more than 256" in err, "XML_PARSE" in err) == (1, True, False)
