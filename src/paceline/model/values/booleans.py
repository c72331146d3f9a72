"""Boolean values in the configuration, in agents' metadata and in the tools' arguments.

Pacemaker accepts the same words, in any case. Unlike Pacemaker, we ignore blanks around them.
"""

BOOLEANS = ("true", "false", "1", "0", "yes", "no", "on", "off", "y", "n")
TRUE_WORDS, FALSE_WORDS = BOOLEANS[::2], BOOLEANS[1::2]
SCHEMA_BOOLEANS = ("0", "1", "false", "true")
"""The only values that the CIB's schema allows for a boolean attribute of an XML element."""


def is_true(text: str | None) -> bool:
    """Say whether the text means true. One that is no boolean does not."""
    return text is not None and text.strip().lower() in TRUE_WORDS


def is_false(text: str | None) -> bool:
    """Say whether the text means false. One that is no boolean does not."""
    return text is not None and text.strip().lower() in FALSE_WORDS


def parse_flag(text: str | None, default: bool) -> bool:
    """Return the boolean that the text means, or `default` if it is missing or no boolean."""
    if text is None:
        return default
    return not is_false(text) if default else is_true(text)
