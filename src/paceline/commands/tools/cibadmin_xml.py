"""`cibadmin --output-as=xml`: a command's result as an answer of Pacemaker's XML API.

Source: the answers of Pacemaker 3.0.3's `cibadmin`.
"""

from collections.abc import Callable, Sequence

from lxml import etree

from paceline.commands.tools.contract import Said
from paceline.commands.tools.documents import xml_text
from paceline.commands.tools.exit_statuses import EXIT_USAGE
from paceline.commands.tools.options import Given, ToolError
from paceline.commands.tools.output import Tag, document_tag, reply


def run_as_xml(run: Callable[[], Said], command: str, given: Given, words: Sequence[str]) -> Said:
    """Run a command, and return what it would print inside the XML answer."""
    if given.get("show-access") == "color":
        raise ToolError("XML cannot hold colours: use --show-access=text or namespace", EXIT_USAGE)
    try:
        said = run()
    except ToolError as error:
        if not error.out:
            raise
        said = Said(error.out, error.status, str(error))
    tags = (_tag_of(said.out, command, given),) if said.out else ()
    return reply("cibadmin", given, words, said, *tags)


def _tag_of(out: str, command: str, given: Given) -> Tag:
    if command in ("md5-sum", "md5-sum-versioned"):
        return Tag("md5-sum", {"digest": out})
    if command == "query" and given.has("node-path") and given.last_of("scope", "xpath") == "xpath":
        paths = etree.Element("xpath-query")
        for path in out.split("\n"):
            etree.SubElement(paths, "xpath-query-path", id=path)
        return document_tag("output", xml_text(paths))
    return document_tag("output", out)
