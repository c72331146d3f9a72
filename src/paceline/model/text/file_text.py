"""The text of a file, however an editor has saved it."""

import codecs
import re

_XML_ENCODING = re.compile(rb"""\A(<\?xml[^>]*?)\s+encoding\s*=\s*["']([\w.-]+)["']""")


def text_of(content: bytes) -> str:
    """Return the text: UTF-8, or what a byte order mark or an XML declaration says it is.

    Neither is in the result, for it would no longer be true. Raises ValueError, with the line.
    """
    is_wide = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    if is_wide:
        content = content.decode("utf-16").encode()
    content = content.removeprefix(codecs.BOM_UTF8)
    declared = _XML_ENCODING.match(content)
    encoding = declared[2].decode() if declared and not is_wide else "UTF-8"
    content = _XML_ENCODING.sub(rb"\1", content)
    try:
        return content.decode(encoding)
    except LookupError as problem:
        raise ValueError(f"its encoding {encoding} is unknown; save it as UTF-8") from problem
    except UnicodeDecodeError as problem:
        line = content.count(b"\n", 0, problem.start) + 1
        raise ValueError(
            f"line {line} is not valid {encoding}; save the file as UTF-8"
        ) from problem


def unpacked_name(path: str) -> str:
    """Return a file's name without the ending that packing gave it."""
    stem, dot, ending = path.rpartition(".")
    return stem if dot and ending.lower() in ("bz2", "gz", "xz") else path
