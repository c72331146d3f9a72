"""XML that others wrote, made a tree: the one door for every such text.

It may come from a file, a user or another node. So nothing in it is followed or expanded: a
document type (the home of entities) is refused, nothing is fetched, and libxml2's own limits on
depth (256) and on the size of one text hold.
"""

from collections.abc import Callable, Sequence
from typing import TypeAlias

from lxml import etree

Element: TypeAlias = etree._Element  # lxml gives its class no public name

EMPTY_CIB = (
    b'<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" '
    b'admin_epoch="0"><configuration><crm_config/><nodes/><resources/><constraints/>'
    b"</configuration><status/></cib>"
)
"""A configuration with nothing in it."""

PIECE_BYTES = 4096
"""How much is read at a time where only the first of something is wanted."""
USUAL_DEPTH_MAX = 64
USUAL_CHARACTERS_MAX = 1_000_000
"""Both are well below libxml2's limits, some of which hold only while it builds a tree."""

Take: TypeAlias = Callable[[Element, int, str, dict[str, str]], None]
"""Gets an element that is left out: the pruned ancestor, the depth below it, tag and attributes."""


class XmlTextError(ValueError):
    """The text is no XML, or of a kind that is not read; the message says what."""


def parse_text(document: bytes, *, keeps_blanks: bool = False) -> Element:
    """Return the root element; comments and, unless they are kept, blanks are left out.

    Raises XmlTextError.
    """
    try:
        root = etree.fromstring(document, _careful_parser(keeps_blanks=keeps_blanks))
    except (etree.XMLSyntaxError, ValueError, LookupError) as problem:
        raise XmlTextError(_in_words(problem)) from problem
    _check_no_type(root)
    return root


def parse_pruned(document: bytes, path: Sequence[str], take: Take) -> Element:
    """Return the root as `parse_text` does, but hand the content of some elements to `take`.

    `path` has the tags from the root down to these elements. Their content is not made a tree,
    which would take twice the time and eight times the memory of its text. The result is for
    reading attributes: it may lack the texts between elements.

    A text that is broken or unusual is left to `parse_text`, so that one parser decides what is
    refused, and how. Then the tree is complete, and what `take` got is of another tree.
    Raises XmlTextError.
    """
    # Without "internal", a target gets `&#38;` for `&`. No other entity can be defined, because
    # the target stops the parser where a document type begins.
    parser = etree.XMLParser(
        target=_Pruner(path, take),  # type: ignore[arg-type]  # the stubs want every callback
        resolve_entities="internal",  # type: ignore[arg-type]  # the stubs are older than lxml 5
        load_dtd=False,
        no_network=True,
        huge_tree=False,
    )
    try:
        root = etree.fromstring(document, parser)
    except (etree.XMLSyntaxError, ValueError, LookupError):
        return parse_text(document)
    # Only a parser that builds the tree itself checks `xml:id`.
    return parse_text(document) if parser.error_log or b"xml:id" in document else root


class _Pruner:
    """The parser's target for `parse_pruned`. It raises XmlTextError at what is unusual."""

    def __init__(self, path: Sequence[str], take: Take) -> None:
        self._path = list(path)
        self._take = take
        self._builder = etree.TreeBuilder()
        self._open: list[str] = []
        """The tags of the tree's elements that have begun and not ended."""
        self._root: Element | None = None
        self._pruned: Element | None = None
        self._depth = 0
        """How far the parser is below the pruned element."""
        self._characters = 0

    def start(self, tag: str, attributes: dict[str, str]) -> Element | None:
        """Return the new element, if any: lxml gives it its line number."""
        if self._pruned is not None:
            self._depth += 1
            if self._depth > USUAL_DEPTH_MAX:
                raise XmlTextError("unusually deep")
            self._take(self._pruned, self._depth, tag, attributes)
            return None
        self._open.append(tag)
        if len(self._open) > USUAL_DEPTH_MAX:
            raise XmlTextError("unusually deep")
        element: Element = self._builder.start(tag, attributes)  # type: ignore[func-returns-value, arg-type, assignment]  # the stubs are wrong
        if self._root is None:
            self._root = element
        if self._open == self._path:
            self._pruned = element
        return element

    def end(self, tag: str) -> None:
        if self._depth:
            self._depth -= 1
        else:
            self._pruned = None
            self._open.pop()
            self._builder.end(tag)

    def data(self, text: str) -> None:
        if not text.isspace():
            self._characters += len(text)
            if self._characters > USUAL_CHARACTERS_MAX:
                raise XmlTextError("unusually much text")

    def doctype(self, *_names: str | None) -> None:
        raise XmlTextError("a document type")

    def close(self) -> Element | None:
        return self._root


def _check_no_type(element: Element) -> None:
    if element.getroottree().docinfo.internalDTD is not None:
        raise XmlTextError(
            "it has a document type declaration (<!DOCTYPE ...>), which is not supported"
        )


def _in_words(problem: Exception) -> str:
    """Return libxml2's complaint without its advice to programmers, which no user can follow."""
    text = str(problem)
    if "Excessive depth" in text:
        return "its elements are nested more than 256 levels deep; check for unclosed tags"
    if "XML_PARSE_HUGE" in text:
        return "one of its names or values is too long"
    return text


def find_first(document: bytes, tag: str) -> Element | None:
    """Return the first element of this name, and read no further: a whole CIB takes milliseconds.

    None where it does not come before the text ends or breaks, or where the text is not read.
    """
    parser = _careful_parser(ends_of=tag)
    try:
        for begin in range(0, len(document), PIECE_BYTES):
            parser.feed(document[begin : begin + PIECE_BYTES])
            for _, element in parser.read_events():
                if isinstance(element, etree._Element):
                    has_type = element.getroottree().docinfo.internalDTD is not None
                    return None if has_type else element
    except etree.XMLSyntaxError:
        pass
    return None


def _careful_parser(
    *, keeps_blanks: bool = False, ends_of: str | None = None
) -> etree.XMLPullParser:
    """Return a parser that follows and expands nothing, and tells of the ends of these elements."""
    return etree.XMLPullParser(
        events=("end",) if ends_of else (),
        tag=ends_of,
        remove_comments=not keeps_blanks,
        remove_blank_text=not keeps_blanks,
        remove_pis=not keeps_blanks,
        resolve_entities=False,
        load_dtd=False,
        no_network=True,
        huge_tree=False,
    )
