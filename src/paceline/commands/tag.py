"""`tag`: names for several resources at once."""

from collections import Counter
from collections.abc import Iterable, Sequence

from paceline.cib.edit.constraints import references
from paceline.cib.edit.option_messages import quoted, quoted_sorted
from paceline.cib.edit.resources import find_resource
from paceline.cib.names import check_new_id
from paceline.cib.tree import Element, add_element, find_section, get_section, remove
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.named_resources import ANY_RESOURCE, unknown_text
from paceline.commands.request.output_format import as_json, output_format
from paceline.display.configuration.commands import tag_commands
from paceline.model.rights import Right
from paceline.model.values.json import Json


def all_tags(root: Element) -> list[Element]:
    section = find_section(root, "tags")
    return [] if section is None else section.findall("tag")


def _find(request: Request, root: Element, wanted: str) -> Element | None:
    for tag in all_tags(root):
        if tag.get("id") == wanted:
            return tag
    request.findings.error("tag-unknown", unknown_text(root, wanted, "tag"))
    return None


def _members(tag: Element) -> list[str]:
    return [ref.get("id", "") for ref in tag.iterfind("obj_ref")]


def config(request: Request, ports: Ports) -> Outcome:
    """List tags and what they name: `tag config [TAG...]`."""
    wanted_format = output_format(request)
    root = read_cib(ports)
    tags: list[Element] = []
    for wanted in request.arguments:
        found = _find(request, root, wanted)
        if found is not None:
            tags.append(found)
    request.findings.stop_if_errors()
    chosen = tags if request.arguments else all_tags(root)
    if wanted_format == "json":
        return as_json({"tags": records(chosen)})
    if wanted_format == "cmd":
        return Outcome(text=";\n".join(tag_commands(chosen)))
    return Outcome(text="\n".join(listing(chosen)))


def records(tags: Iterable[Element]) -> list[Json]:
    """Return these tags, for programs."""
    return [{"id": tag.get("id"), "idref_list": _members(tag)} for tag in tags]


def listing(tags: Sequence[Element]) -> list[str]:
    """Return the lines of these tags."""
    lines: list[str] = []
    for tag in tags:
        lines.append(tag.get("id", ""))
        lines += [f"  {member}" for member in _members(tag)]
    return lines


def _check_members(request: Request, root: Element, ids: list[str]) -> None:
    for one in ids:
        if find_resource(root, one) is None:
            request.findings.error("id-unknown", unknown_text(root, one, ANY_RESOURCE))


def _refuse_doubles(request: Request, ids: list[str], verb: str) -> None:
    doubles = {one for one, count in Counter(ids).items() if count > 1}
    if doubles:
        request.findings.error(
            "id-twice", f"Ids to {verb} must be unique, duplicate ids: {quoted_sorted(doubles)}"
        )


def create(request: Request, ports: Ports) -> Outcome:
    """Make a tag: `tag create TAG R...`."""
    if len(request.arguments) < 2:
        raise UsageError
    tag_id, *ids = request.arguments

    def change(root: Element) -> str:
        request.findings.extend(check_new_id(root, tag_id))
        if tag_id in ids:
            request.findings.error("tag-in-itself", "Tag cannot contain itself")
        _check_members(request, root, ids)
        _refuse_doubles(request, ids, "add")
        request.findings.stop_if_errors()
        tag = add_element(get_section(root, "tags"), "tag", (("id", tag_id),))
        for one in ids:
            add_element(tag, "obj_ref", (("id", one),))
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def delete(request: Request, ports: Ports) -> Outcome:
    """Remove tags (not what they name): `tag delete TAG...`."""
    if not request.arguments:
        raise UsageError

    def change(root: Element) -> str:
        wanted = dict.fromkeys(request.arguments)
        for one in wanted:
            _refuse_referenced(request, root, one)
        found = [_find(request, root, one) for one in wanted]
        request.findings.stop_if_errors()
        for tag in found:
            if tag is not None:
                remove(tag)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def _refuse_referenced(request: Request, root: Element, wanted: str) -> None:
    """Report a tag that constraints name."""
    names = [one.get("id", "") for one in references(root, wanted)]
    if names:
        noun = "constraint" if len(names) == 1 else "constraints"
        request.findings.error(
            "tag-referenced",
            f"Tag '{wanted}' cannot be removed because it is referenced in {noun} "
            f"{quoted_sorted(names)}",
        )


def _read_update(request: Request) -> tuple[list[str], list[str]]:
    """Return what to add and what to remove. Raises UsageError."""
    added: list[str] = []
    removed: list[str] = []
    current: list[str] | None = None
    for word in request.arguments[1:]:
        if word in ("add", "remove"):
            chosen = added if word == "add" else removed
            if chosen:
                raise UsageError(f"'{word}' cannot be used more than once")
            current = chosen
        elif current is None:
            raise UsageError
        else:
            current.append(word)
    if not added and not removed:
        raise UsageError(hint="Specify at least one id for 'add' or 'remove' arguments.")
    if request.has("before") and request.has("after"):
        raise UsageError("Cannot specify both --before and --after")
    return added, removed


def update(request: Request, ports: Ports) -> Outcome:
    """Change what a tag names: `tag update TAG [add R... [--before R|--after R]] [remove R...]`."""
    if not request.arguments:
        raise UsageError
    added, removed = _read_update(request)

    def change(root: Element) -> str:
        tag = _find(request, root, request.arguments[0])
        _refuse_doubles(request, added, "add")
        _check_members(request, root, list(dict.fromkeys(added)))
        both = sorted(set(added) & set(removed))
        if both:
            request.findings.error(
                "added-and-removed",
                f"Ids cannot be added and removed at the same time: {quoted(both)}",
            )
        if tag is None:
            request.findings.stop_if_errors()
            return ""
        present = [one for one in added if one in _members(tag)]
        if present and not (request.has("before") or request.has("after")):
            request.findings.error(
                "already-there",
                f"Cannot add reference {_ids_word(present)} already in the tag "
                f"'{tag.get('id')}': {quoted(present)}",
            )
        missing = [one for one in removed if one not in _members(tag)]
        if missing:
            request.findings.error(
                "not-in-tag",
                f"Tag '{tag.get('id')}' does not contain {_ids_word(missing)}: {quoted(missing)}",
            )
        _refuse_doubles(request, removed, "remove")
        neighbour = request.value("before") or request.value("after") or ""
        _check_neighbour(request, tag, neighbour, added, removed)
        if neighbour and neighbour not in _members(tag):
            request.findings.error(
                "not-in-tag",
                f"There is no reference id '{neighbour}' in the tag '{tag.get('id')}', cannot put "
                "reference ids next to it in the tag",
            )
        if not missing and not set(_members(tag)) - set(removed) and not added:
            request.findings.error(
                "tag-empty",
                f"There would be no references left in the tag '{tag.get('id')}', please remove "
                f"the whole tag using the '{request.program} tag remove {tag.get('id')}' command",
            )
        request.findings.stop_if_errors()
        _apply(request, tag, added, removed, neighbour)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def _check_neighbour(
    request: Request, tag: Element, neighbour: str, added: list[str], removed: list[str]
) -> None:
    """Report a place for new ids that makes no sense."""
    if not neighbour:
        return
    if not added:
        request.findings.error(
            "nothing-to-place", f"Cannot specify adjacent id '{neighbour}' without ids to add"
        )
    if neighbour in added and neighbour in _members(tag):
        request.findings.error("next-to-itself", f"Cannot put id '{neighbour}' next to itself.")
    if neighbour in removed:
        request.findings.error(
            "neighbour-removed",
            f"Cannot remove id '{neighbour}' next to which ids are being added",
        )


def _ids_word(ids: list[str]) -> str:
    return "id" if len(ids) == 1 else "ids"


def _apply(
    request: Request, tag: Element, added: list[str], removed: list[str], neighbour: str
) -> None:
    for ref in list(tag.iterfind("obj_ref")):
        if ref.get("id") in removed or ref.get("id") in added:
            remove(ref)
    place = next((one for one in tag.iterfind("obj_ref") if one.get("id") == neighbour), None)
    for one in added:
        ref = add_element(tag, "obj_ref", (("id", one),))
        if place is None:
            continue
        if request.has("before"):
            place.addprevious(ref)
        else:
            place.addnext(ref)
            place = ref


COMMANDS = (
    Command(
        words="tag config",
        handler=config,
        needs=Needs.CIB,
        right=Right.READ,
        arguments="[<tag id>...]",
        options=("output-format",),
        help="List tags and their resources.",
        aliases=(
            Alias(words="tag", takes_arguments=False),
            Alias(words="tag list", replaced_by="tag config"),
        ),
    ),
    Command(
        words="tag create",
        handler=create,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<tag id> <resource id>...",
        help="Create a tag, which is one name for several resources.",
    ),
    Command(
        words="tag delete",
        handler=delete,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<tag id>...",
        help="Delete tags. Their resources are kept.",
        aliases=(Alias(words="tag remove"),),
    ),
    Command(
        words="tag update",
        handler=update,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<tag id> [add <resource id>... [--before <id> | --after <id>]] "
        "[remove <resource id>...]",
        options=("before=<resource id>", "after=<resource id>"),
        help="Add resources to a tag, or remove them from it.",
    ),
)
