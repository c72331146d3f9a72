"""Escape the control characters in a command's output, so that they cannot steer a terminal.

Every command and tool passes its output through here, for a pipe too: `| less` and `| grep` end on
a terminal. JSON and XML get their own escapes, so a parser still reads the exact text. Output that
has no escapes and must stay exact, such as a bare value, is escaped only on a terminal.

This module imports nothing, because the tools that agents call must start fast.
"""

LAYOUT_CONTROLS = "".join(map(chr, (*range(0x2028, 0x202F), *range(0x2066, 0x206A))))
"""Unicode's own line breaks, and the characters that show the rest of a line in another order."""
_CONTROLS = "".join(map(chr, (*range(0x09), *range(0x0B, 0x20), *range(0x7F, 0xA0))))
"""C0, DEL and C1, without tab and newline."""


def safe_output(text: str) -> str:
    """Return the output with each control character escaped in the way of its format."""
    found = [character for character in _CONTROLS + LAYOUT_CONTROLS if character in text]
    if not found:
        return text
    stripped = text.strip()
    ends = stripped[:1] + stripped[-1:]
    if ends == "<>":
        text = text.replace("\r\n", "\n").replace("\r", "\n")  # As an XML parser reads them.
    for character in found:
        text = text.replace(character, _escape(ord(character), ends))
    return text


def _escape(code: int, ends: str) -> str:
    if ends == "<>" and code >= 0x7F:
        return f"&#x{code:x};"
    return f"\\u{code:04x}" if ends in ("{}", "[]") or code > 0xFF else f"\\x{code:02x}"
