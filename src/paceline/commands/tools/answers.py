"""What a tool answers, as text and as XML (`--output-as=xml`): one answer, two forms."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from lxml import etree

from paceline.cib.tree import Element
from paceline.commands.tools.contract import Said, ToolPorts
from paceline.commands.tools.exit_statuses import EXIT_OK, EXITS
from paceline.commands.tools.options import Given, ToolError
from paceline.display.xml_answers import API_VERSION
from paceline.model.text.plain_text import as_plain_text


class Answer(NamedTuple):
    """The text, the same as XML elements, complaints, and the exit status."""

    text: str = ""
    elements: tuple[Element, ...] = ()
    err: str = ""
    status: int = EXIT_OK
    is_exact: bool = False
    """See `Said.is_exact`."""
    errors: tuple[str, ...] = ()
    """Messages that come before `err`; in XML each is an element of its own."""

    @property
    def all_errors(self) -> tuple[str, ...]:
        """Every message, in order."""
        return (*self.errors, self.err) if self.err else self.errors


Act = Callable[[Given, ToolPorts], Answer]


def failed(status: int, text: str = "") -> ToolError:
    """Return the error that ends a tool with this status, worded as callers know it."""
    words = f"Error performing operation: {status_text(status)}"
    return ToolError(f"{text}\n{words}" if text else words, status)


def status_text(status: int) -> str:
    """Return what an exit status means."""
    return EXITS.get(status, ("", "Unknown exit status"))[1]


def run_act(tool: str, act: Act, given: Given, words: Sequence[str], ports: ToolPorts) -> Said:
    """Do it and say what came of it in the form that is wanted."""
    if given.get("output-as") != "xml":
        answer = act(given, ports)
        return Said(answer.text, answer.status, "\n".join(answer.all_errors), answer.is_exact)
    try:
        answer = act(given, ports)
    except ToolError as error:
        answer = Answer(status=error.status, err=f"{tool}: {error}")
    return Said(result_xml(request_text(tool, words), answer), answer.status)


def request_text(tool: str, words: Sequence[str]) -> str:
    """Return the command line for the `request` attribute; arguments with blanks are quoted."""
    quoted = ("'" + word.replace("'", "\\'") + "'" if " " in word else word for word in words)
    return " ".join((tool, *quoted))


def result_xml(request: str, answer: Answer) -> str:
    """Return the whole document."""
    root = etree.Element(
        "pacemaker-result", {"api-version": API_VERSION, "request": as_plain_text(request)}
    )
    root.extend(answer.elements)
    status = etree.SubElement(root, "status", {"code": str(answer.status)})
    status.set("message", status_text(answer.status))
    if answer.all_errors:
        errors = etree.SubElement(status, "errors")
        for each in answer.all_errors:
            etree.SubElement(errors, "error").text = as_plain_text(each)
    etree.indent(root)
    return etree.tostring(root, encoding="unicode")
