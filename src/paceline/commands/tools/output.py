"""Apply `--output-as` and `--output-to` to a tool's result, in one place for all tools.

A tool that declares `AS_XML` answers in XML whatever happens after its options are parsed: its
errors and its silent successes are wrapped here. It only has to supply its own elements, with
`answers.run_act` or `reply`. A tool that does not declare it refuses XML.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from paceline.commands.tools.contract import Said, ToolPorts
from paceline.commands.tools.exit_statuses import EXIT_ERROR, EXIT_USAGE
from paceline.commands.tools.options import Given, HelpAsked, ToolError, parse_options
from paceline.commands.tools.table import TOOLS, load_usage

if TYPE_CHECKING:
    from paceline.cib.tree import Element

XML_ROOT = "<pacemaker-result"


class Tag(NamedTuple):
    """An XML element as a plain value, for tools that load no XML library unless they must."""

    name: str
    attributes: Mapping[str, str] = {}
    text: str | None = None
    children: tuple["Tag", ...] = ()
    is_document: bool = False
    """`text` is an XML document of its own."""


def document_tag(name: str, document: str) -> Tag:
    """Return an element whose text is an XML document."""
    return Tag(name, text=f"{document}\n", is_document=True)


def reply(name: str, given: Given, words: Sequence[str], said: Said, *tags: Tag) -> Said:
    """Return the text, or these elements if XML is requested."""
    return _as_xml(said, name, words, tags) if given.get("output-as") == "xml" else said


def with_output_options(
    run: Callable[[], Said], name: str, words: Sequence[str], ports: ToolPorts
) -> Said:
    """Run a tool, and return its result in the requested format or write it to the given file.

    Raises ToolError for an unknown format or a file that cannot be written, before the tool runs.
    """
    if name not in TOOLS or not any(word.startswith("--output-") for word in words):
        return run()
    options = {each.name: each for each in load_usage(name).all_options}
    try:
        given = parse_options(words, tuple(options.values()))
    except (HelpAsked, ToolError):
        return run()  # The tool reports this itself, as text.
    form = given.get("output-as", "text")
    if "output-as" not in options and form != "text":
        raise ToolError(f"--output-as={form} is not supported by this tool", EXIT_USAGE)
    if form != "text" and form not in ("none", *options["output-as"].value.split("|")):
        raise ToolError(f"Error creating output format {form}: Unknown output format", EXIT_ERROR)
    path = "-" if "output-to" in options else given.get("output-to", "-")
    if path != "-":
        _write(path, "", ports)
    said = run()
    if form == "none":
        said = Said(status=said.status)
    if form == "xml" and not said.out.startswith(XML_ROOT):
        said = _as_xml(said, name, words)
    if path == "-":
        return said
    _write(path, said.out, ports)
    return said._replace(out="")


def _as_xml(said: Said, name: str, words: Sequence[str], tags: Sequence[Tag] = ()) -> Said:
    """Return a result as XML. Warnings of a success stay on standard error."""
    from paceline.commands.tools.answers import Answer, request_text, result_xml  # Slow to load.

    errors, warnings = (said.err, "") if said.status else ("", said.err)
    answer = Answer(elements=tuple(map(_element, tags)), err=errors, status=said.status)
    return Said(result_xml(request_text(name, words), answer), said.status, warnings)


def _element(tag: Tag) -> "Element":
    from lxml import etree

    from paceline.display.xml_answers import set_document
    from paceline.model.text.plain_text import as_plain_text

    element = etree.Element(tag.name, {k: as_plain_text(v) for k, v in tag.attributes.items()})
    if tag.is_document:
        set_document(element, tag.text or "")
    else:
        element.text = tag.text
    element.extend(_element(each) for each in tag.children)
    return element


def _write(path: str, text: str, ports: ToolPorts) -> None:
    try:
        ports.write_file(path, f"{text}\n".encode() if text else b"")
    except OSError as problem:
        raise ToolError(f"cannot write {path}: {problem.strerror}", EXIT_ERROR) from problem
