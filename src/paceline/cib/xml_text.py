"""XML that others wrote, made a tree: the one door for every such text.

It may come from a file, a user or another node. So nothing in it is followed or expanded: a
document type (the home of entities) is refused, nothing is fetched, and libxml2's own limits on
depth (256) and on the size of one text hold.
"""

from collections.abc import Callable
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
LARGE_PIECE_BYTES = 65536
"""How much is read at a time where the whole text is wanted."""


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


def parse_in_pieces(document: bytes, tag: str, visit: Callable[[Element], None]) -> Element:
    """Return the root as `parse_text` does, and visit each element of this name at its end.

    A tree takes eight times the memory of its text, unless `visit` removes what it has read.
    Raises XmlTextError.
    """
    parser = _careful_parser(ends_of=tag)
    try:
        for begin in range(0, len(document), LARGE_PIECE_BYTES):
            parser.feed(document[begin : begin + LARGE_PIECE_BYTES])
            if parser.feed_error_log:
                # After an undefined entity, lxml would take the next piece for a new document.
                return parse_text(document)
            for _, element in parser.read_events():
                if isinstance(element, etree._Element):
                    _check_no_type(element)
                    visit(element)
        root = parser.close()
    except etree.XMLSyntaxError:
        # A parser that has the whole text gives the better message.
        return parse_text(document)
    _check_no_type(root)
    return root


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
