"""Which words of `resource create` are about the resource, and which about what it goes into.

Two forms are taken. Up to now `op` and `meta` belong to the resource wherever they stand, and a
clone's meta attributes follow `clone` as they are. With `--future` everything after `clone`,
`promotable`, `group` or `bundle` is about that, and its meta attributes follow `meta`.
"""

from collections.abc import Sequence

from paceline.commands.request.arguments import split_sections
from paceline.commands.request.contract import Request, UsageError
from paceline.commands.request.notices import note_future_form

WRAPPERS = ("clone", "promotable", "master", "bundle", "group")
PLACES = ("before", "after")


def split_wrapper(request: Request, words: Sequence[str]) -> tuple[list[str], str, list[str]]:
    """Return the resource's words, the keyword of what it goes into, and that one's words.

    A group's words are its id and, where a place was named, `before` or `after` and a resource; a
    clone's are its id, where one was given, and its meta attributes. Raises UsageError.
    """
    first, sections = split_sections(words, WRAPPERS)
    kinds = [kind for kind in WRAPPERS if kind in sections]
    is_future = request.has("future")
    if is_future:
        _refuse_old_options(request)
    elif request.has("group"):
        kinds.append("group")
    elif any(request.has(place) for place in PLACES) and "group" not in kinds:
        place = "before" if request.has("before") else "after"
        raise UsageError(f"you cannot use --{place} without --group")
    _tell_of_options(request, is_future=is_future)
    if len(kinds) > 1:
        group = "group" if is_future else "--group"
        raise UsageError(f"you can specify only one of clone, promotable, bundle or {group}")
    if request.has("before") and request.has("after"):
        raise UsageError("you cannot specify both --before and --after")
    if not kinds:
        return first, "", []
    kind = kinds[0]
    inside = sections.get(kind, [])
    if is_future:
        return first, kind, _read_future(kind, inside)
    return _read_today(request, first, kind, inside)


def _refuse_old_options(request: Request) -> None:
    """Raise UsageError for options that words stand for in the future form."""
    for name in ("group", *PLACES):
        if request.has(name):
            raise UsageError(f"Specified option '--{name}' is not supported in this command")


def _tell_of_options(request: Request, *, is_future: bool) -> None:
    for name in ("group", "before", "after"):
        if request.has(name) and not is_future:
            message = f"Using '--{name}' is deprecated and will be replaced with '{name}' in a "
            note_future_form(request, f"{message}future release.")


def _read_today(
    request: Request, first: list[str], kind: str, inside: list[str]
) -> tuple[list[str], str, list[str]]:
    """Give the resource the `op` and `meta` that stand after the keyword."""
    own, sections = split_sections(inside, ("op", "meta"))
    for keyword, words in sections.items():
        first = [*first, keyword, *words]
    if kind == "group":
        return first, kind, _read_group(request, own)
    _tell_what_changes(request, kind, own, frozenset(sections))
    return first, kind, own


def _tell_what_changes(
    request: Request, kind: str, own: Sequence[str], keywords: frozenset[str]
) -> None:
    """Say which words after the keyword will mean something else."""
    if kind != "bundle" and any("=" in word for word in own):
        note_future_form(
            request,
            f"Configuring {kind} meta attributes without specifying the 'meta' keyword after the "
            f"'{kind}' keyword is deprecated and will be removed in a future release.",
        )
    if "op" in keywords:
        note_future_form(
            request,
            f"Specifying 'op' after '{kind}' now defines operations for the base resource. In a "
            "future release, this will be removed and operations will have to be specified before "
            f"'{kind}'.",
        )
    if "meta" in keywords:
        note_future_form(
            request,
            f"Specifying 'meta' after '{kind}' now defines meta attributes for the base resource. "
            f"In a future release, this will define meta attributes for the {kind}.",
        )


def _read_group(request: Request, words: list[str]) -> list[str]:
    """Return a group's id and the place in it, from words or options. Raises UsageError."""
    named = request.value("group")
    place = [word for each in PLACES if (name := request.value(each)) for word in (each, name)]
    if named is None:
        if not words:
            raise UsageError("You have to specify exactly one group after 'group'")
        return _read_future_group([*words, *place])
    if words:
        raise UsageError
    return [named, *place]


def _read_future(kind: str, words: list[str]) -> list[str]:
    """Return a container's words in the future form. Raises UsageError."""
    for keyword, what in (("op", "op settings"), ("meta", "meta options")):
        if keyword in words and (keyword == "op" or kind in ("group", "bundle")):
            raise UsageError(f"{what} must be defined on the base resource, not the {kind}")
    if kind == "group":
        return _read_future_group(words)
    if kind == "bundle":
        return words
    own, sections = split_sections(words, ("meta",))
    if len(own) > 1 or any("=" in word for word in own):
        raise UsageError(
            f"Specifying instance attributes for a {kind} is not supported. Use 'meta' after "
            f"'{kind}' if you want to specify meta attributes."
        )
    return [*own, *sections.get("meta", ())]


def _read_future_group(words: Sequence[str]) -> list[str]:
    """Read `GROUP [before R | after R]`. Raises UsageError."""
    own, sections = split_sections(words, PLACES)
    if len(own) != 1:
        raise UsageError("You have to specify exactly one group after 'group'")
    if len(sections) > 1:
        raise UsageError("you cannot specify both 'before' and 'after'")
    for place, named in sections.items():
        if len(named) != 1:
            raise UsageError(f"You have to specify exactly one resource after '{place}'")
        return [*own, place, *named]
    return own
