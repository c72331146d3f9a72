"""Reading a command's arguments: `name=value` words and keyword sections."""

from collections import Counter
from collections.abc import Sequence

from paceline.cib.edit.option_messages import quoted_sorted
from paceline.commands.request.contract import UsageError


def parse_pairs(words: Sequence[str]) -> dict[str, str]:
    """Return `name=value` words as a mapping, sorted by nothing but the order given.

    Raises UsageError for a word without `=`, without a name, or two values for one name.
    """
    pairs: dict[str, str] = {}
    for word in words:
        name, equals, value = word.partition("=")
        if not equals:
            raise UsageError(f"missing value of '{word}' option")
        if not name:
            raise UsageError(f"missing key in '{word}' option")
        if name in pairs and pairs[name] != value:
            first, second = sorted((pairs[name], value))
            raise UsageError(
                f"duplicate option '{name}' with different values '{first}' and '{second}'"
            )
        pairs[name] = value
    return pairs


def refuse_twice(words: Sequence[str]) -> None:
    """Raise UsageError for words that stand there more than once."""
    twice = {word for word, count in Counter(words).items() if count > 1}
    if twice:
        noun = "argument" if len(twice) == 1 else "arguments"
        raise UsageError(f"duplicate {noun}: {quoted_sorted(twice)}")


def split_sections(
    words: Sequence[str], keywords: Sequence[str]
) -> tuple[list[str], dict[str, list[str]]]:
    """Return the words before the first keyword, and those after each keyword (joined)."""
    first: list[str] = []
    sections: dict[str, list[str]] = {}
    current = first
    for word in words:
        if word in keywords:
            current = sections.setdefault(word, [])
        else:
            current.append(word)
    return first, sections


def split_repeated(words: Sequence[str], keyword: str) -> tuple[list[str], list[list[str]]]:
    """Return the words before the first `keyword`, and a list per occurrence of it."""
    first: list[str] = []
    groups: list[list[str]] = []
    current = first
    for word in words:
        if word == keyword:
            current = []
            groups.append(current)
        else:
            current.append(word)
    return first, groups
