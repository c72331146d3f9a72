"""`--output-as` and `--output-to`, which work alike in all tools."""

import pytest
from lxml import etree
from tests.commands.tools.tool_bench import CIB, Bench

from paceline import __version__
from paceline.cli.tools import run_tool
from paceline.commands.tools.attrd_updater import crm_failcount
from paceline.commands.tools.cibadmin import cibadmin
from paceline.commands.tools.contract import Said
from paceline.commands.tools.crm_diff import crm_diff
from paceline.commands.tools.crm_error import crm_error
from paceline.commands.tools.crm_resource.tool import crm_resource
from paceline.commands.tools.crm_rule import crm_rule

DISABLE = ("-r", "A", "--meta", "-p", "target-role", "-v", "Stopped")


def test_usage_error_is_xml_when_xml_is_requested() -> None:
    said = Bench().run(crm_rule, "--output-as=xml", "-c", "-d", "2026-01-01 12:00")
    root = etree.fromstring(said.out)
    assert (said.status, said.err) == (64, "")
    assert root.get("request") == "crm_rule --output-as=xml -c -d '2026-01-01 12:00'"
    assert root.findtext("status[@code='64']/errors/error") == (
        "crm_rule: --check requires use of --rule="
    )


def test_tool_without_xml_refuses_it() -> None:
    said = Bench().run(crm_failcount, "-G", "-r", "A", "--output-as=xml")
    assert (said.status, said.out) == (64, "")


def document_in(said: Said, tag: str) -> str:
    """Return the document inside an XML answer, which must carry the exit status."""
    root = etree.fromstring(said.out)
    assert root.find(f"status[@code='{said.status}']") is not None
    return root.findtext(tag, "").removesuffix("\n")


@pytest.mark.parametrize("words", [(), ("-o", "nodes"), ("-A", "//node", "-n")])
def test_cibadmin_without_a_command_queries(words: tuple[str, ...]) -> None:
    said = Bench().run(cibadmin, *words)
    assert said == Bench().run(cibadmin, "--query", *words)
    assert 'uname="n1"' in said.out


def test_cibadmin_refuses_xml_input_without_a_command() -> None:
    said = Bench().run(cibadmin, "-o", "resources", "-X", "<resources/>")
    assert (said.status, said.out) == (64, "")


@pytest.mark.parametrize(
    "words",
    [
        ("-Q",),
        ("--empty",),
        ("-Q", "-U", "nobody", "-S", "text"),
        ("-C", "-o", "nodes", "-X", '<node id="1" uname="n1"/>'),
    ],
)
def test_cibadmin_puts_what_it_prints_into_its_xml_answer(words: tuple[str, ...]) -> None:
    bench = Bench()
    bench.ports = bench.ports._replace(groups_of=lambda _user: frozenset())
    text, xml = bench.run(cibadmin, *words), bench.run(cibadmin, *words, "--output-as=xml")
    assert "<output><![CDATA[<" in xml.out
    assert (document_in(xml, "output"), xml.status) == (text.out, text.status)
    assert etree.fromstring(xml.out).findtext("status/errors/error", "") == text.err


def test_end_mark_of_cdata_in_a_comment_survives_the_xml_answer() -> None:
    bench = Bench()
    bench.store.document = CIB.replace(b"<nodes>", b"<nodes><!-- ]]> -->")
    assert "<!-- ]]> -->" in document_in(bench.run(cibadmin, "--output-as=xml"), "output")


def test_cibadmin_answers_paths_and_digests_as_attributes() -> None:
    said = Bench().run(cibadmin, "-A", "//node", "--node-path", "--output-as=xml")
    paths = etree.fromstring(document_in(said, "output")).xpath("/xpath-query/xpath-query-path/@id")
    assert paths == [f"/cib/configuration/nodes/node[@id='{each}']" for each in (1, 2)]
    words = ("--md5-sum", "-X", "<cib/>")
    root = etree.fromstring(Bench().run(cibadmin, *words, "--output-as=xml").out)
    assert root.xpath("md5-sum/@digest") == [Bench().run(cibadmin, *words).out]


def test_cibadmin_answers_a_change_with_the_status_alone() -> None:
    bench = Bench()
    said = bench.run(cibadmin, "-D", "-X", '<primitive id="A"/>', "--output-as=xml")
    assert [(each.tag, each.get("code")) for each in etree.fromstring(said.out)] == [
        ("status", "0")
    ]
    assert b"primitive" not in bench.store.document


def test_cibadmin_refuses_colours_in_xml() -> None:
    assert Bench().run(cibadmin, "-U", "nobody", "-S", "color", "--output-as=xml").status == 64


def test_patch_from_an_xml_answer_of_crm_diff_can_be_applied() -> None:
    bench, old, new = Bench(), '<cib epoch="1"/>', '<cib epoch="2"/>'
    same = bench.run(crm_diff, "-O", old, "-N", old, "--output-as=xml")
    assert (same.status, document_in(same, "patchset")) == (0, "")
    different = bench.run(crm_diff, "-O", old, "-N", new, "--output-as=xml")
    assert different.status == 1
    bench.files["patch"] = document_in(different, "patchset").encode()
    patched = bench.run(crm_diff, "-O", old, "-p", "patch", "--output-as=xml")
    assert document_in(patched, "updated") == new


def test_unknown_format_changes_nothing() -> None:
    bench = Bench()
    assert bench.run(crm_resource, *DISABLE, "--output-as=html").status == 1
    assert bench.store.document == CIB


def test_format_none_gives_only_the_exit_status() -> None:
    assert Bench().run(crm_error, "-X", "105", "--output-as=none")[:3] == ("", 0, "")


def test_output_goes_to_the_file() -> None:
    bench = Bench()
    assert bench.run(crm_error, "-X", "105", "--output-to=out").out == ""
    assert bench.files == {"out": b"No such object\n"}


def test_unwritable_output_file_changes_nothing() -> None:
    def refuse(path: str, _content: bytes) -> None:
        raise PermissionError(13, "Permission denied", path)

    bench = Bench()
    bench.ports = bench.ports._replace(write_file=refuse)
    assert bench.run(crm_resource, *DISABLE, "--output-to=out").status == 1
    assert bench.store.document == CIB


def test_version_is_xml_when_xml_is_requested(capsys: pytest.CaptureFixture[str]) -> None:
    assert run_tool("crm_rule", ["--version", "--output-as=xml"]) == 0
    root = etree.fromstring(capsys.readouterr().out)
    assert root.find(f"version[@program='Paceline'][@version='{__version__}']") is not None
