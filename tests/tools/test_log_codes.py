"""The reference page on log codes lists exactly what the daemon and the API service can log."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

from paceline.daemon.settings import LEVELS

CHECKOUT = Path(__file__).resolve().parents[2]
PAGE = (CHECKOUT / "docs/reference/log-codes.md").read_text(encoding="utf-8")
DAEMON_PART, _, API_PART = PAGE.partition("\n## API service\n")
ROW = re.compile(r"^\| `(.+?)` \| ([a-z, ]+) \| .+? \|(.*)\|$", re.MULTILINE)
API_METHODS = ("info", "warning", "error", "exception", "log")
"""Not `debug`: the API service never logs at that level."""


def calls(*packages: str) -> Iterator[ast.Call]:
    for package in packages:
        for path in (CHECKOUT / "src/paceline" / package).rglob("*.py"):
            nodes = ast.walk(ast.parse(path.read_text(encoding="utf-8")))
            yield from (node for node in nodes if isinstance(node, ast.Call))


def literals(node: ast.expr) -> set[str]:
    """Return the strings that an argument can be; none if it is a variable."""
    if isinstance(node, ast.IfExp):
        return literals(node.body) | literals(node.orelse)
    return {node.value} if isinstance(node, ast.Constant) and isinstance(node.value, str) else set()


def daemon_codes() -> dict[str, set[str]]:
    """Return each code with the levels that are spelled out where it is logged."""
    found: dict[str, set[str]] = {}
    for call in calls("daemon", "replica", "scheduler"):
        match call:
            case ast.Call(
                func=ast.Attribute(attr="say" | "_say" | "note"), args=[level, code, _, *_]
            ):
                pass
            case ast.Call(func=ast.Name(id="Note")):
                named = {keyword.arg: keyword.value for keyword in call.keywords}
                level, code = named["level"], named["code"]
            case _:
                continue
        for each in literals(code):
            found.setdefault(each, set()).update(literals(level))
    return found


def api_messages() -> Iterator[str]:
    """Yield the format string of each line that the API service logs."""
    for call in calls("api", "runtime"):
        match call.func:
            case ast.Attribute(value=ast.Name(id="LOG"), attr=method) if method in API_METHODS:
                (text,) = literals(call.args[1 if method == "log" else 0])
                yield text


def test_page_lists_each_code_of_the_daemon_once_with_its_levels() -> None:
    rows, codes = ROW.findall(DAEMON_PART), daemon_codes()
    assert sorted(code for code, _, _ in rows) == sorted(codes)
    for code, levels, _ in rows:
        assert codes[code] <= set(levels.split(", ")) <= set(LEVELS), code


def test_page_lists_each_message_of_the_api_service() -> None:
    patterns = [re.sub("%[srd]", "[A-Z]+", re.escape(text)) for text in api_messages()]
    listed = [message for message, _, _ in ROW.findall(API_PART)]
    assert len(patterns) > 20
    assert [one for one in patterns if not any(re.fullmatch(one, row) for row in listed)] == []
    assert [row for row in listed if not any(re.fullmatch(one, row) for one in patterns)] == []


def test_page_says_what_to_do_about_each_warning_and_error() -> None:
    rows = [row for row in ROW.findall(PAGE) if re.search("warning|error", row[1])]
    assert len(rows) > 50
    assert [name for name, _, action in rows if not action.strip()] == []
