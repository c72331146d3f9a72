"""What commands about resources and about fence devices share."""

from paceline.cib.edit.resources import (
    RESOURCE_TAGS,
    find_resource,
    inner_resources,
    is_stonith,
    outer_clone,
    parent_resource,
)
from paceline.cib.nvsets import set_values
from paceline.cib.tree import Element, find_section, has_id
from paceline.commands.request.contract import Request
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.reports import Report, Severity
from paceline.model.values.booleans import is_false

ANY_RESOURCE = "bundle / clone / group / resource"
"""What messages call whatever the cluster can run."""


def unknown_resource(wanted: str) -> InvalidRequestError:
    """Return the refusal that there is no such resource."""
    message = f"Unable to find resource: {wanted}"
    return InvalidRequestError(
        Report(code="id-unknown", message=message, facts=(("resource", wanted),))
    )


def unknown_text(root: Element, wanted: str, kind: str) -> str:
    """Return the message that `wanted` is something else than a `kind`, or nothing at all."""
    if has_id(root, wanted):
        return f"'{wanted}' is not a {kind}"
    return f"{kind} '{wanted}' does not exist"


def refuse_first_errors(request: Request, reports: list[Report]) -> None:
    """Keep the reports; raise InvalidRequestError with those that `--force` does not lift."""
    errors = [
        report
        for report in reports
        if report.severity is Severity.ERROR and not (report.is_forceable and request.is_forced)
    ]
    for report in reports:
        if report not in errors:
            request.findings.add(report)
    if errors:
        raise InvalidRequestError(*errors)


def refuse_other_kind(request: Request, element: Element, words: str = "") -> None:
    """Raise where a fence device was named to `resource ...`, or a resource to `stonith ...`.

    `words` are what the other area has for the same. With `--classic` both are taken, as by 0.9.
    """
    is_device = is_stonith(element)
    if request.is_classic or is_device == (request.words[0] == "stonith"):
        return
    what, area = ("stonith resources", "stonith") if is_device else ("resources", "resource")
    instead = f" Please use '{request.program} {area} {words}' instead." if words else ""
    message = f"This command does not accept {what}.{instead}"
    raise refusal("wrong-area", message)


def report_fence_device(request: Request, element: Element) -> None:
    """Report a fence device where only resources make sense; with `--classic` it is taken."""
    if is_stonith(element) and not request.is_classic:
        request.findings.error("wrong-area", "This command does not accept stonith resource.")


def is_unmanaged(element: Element) -> bool:
    """Say whether the cluster leaves a resource, or something in it, alone."""
    around = [element]
    parent = parent_resource(element)
    while parent is not None:
        around.append(parent)
        parent = parent_resource(parent)
    inside = element.iterdescendants(*RESOURCE_TAGS)
    return any(
        is_false(set_values(one, "meta_attributes").get("is-managed")) for one in (*around, *inside)
    )


def warn_if_unmanaged(request: Request, element: Element) -> None:
    """Say that what is asked for will not be done, because nobody cares for the resource."""
    if is_unmanaged(element) and not request.is_classic:
        request.findings.warn("unmanaged", f"'{element.get('id')}' is unmanaged")


def find_many(
    request: Request, root: Element, wanted: tuple[str, ...], words: str = ""
) -> list[Element]:
    """Return the resources of these ids, tags standing for what they name; report the unknown.

    `words` are the command's without its area; see `refuse_other_kind`.
    """
    found: list[Element] = []
    unknown: list[str] = []
    for one in wanted:
        element = find_resource(root, one)
        members = _tagged(root, one) if element is None else [element]
        found += members
        if not members:
            unknown.append(one)
    for element in found:
        refuse_other_kind(request, element, words)
    for one in unknown:
        request.findings.error("id-unknown", unknown_text(root, one, f"{ANY_RESOURCE} / tag"))
    return found


def _tagged(root: Element, tag_id: str) -> list[Element]:
    section = find_section(root, "tags")
    names = (
        ref.get("id", "")
        for tag in (() if section is None else section)
        if tag.get("id") == tag_id
        for ref in tag.iterfind("obj_ref")
    )
    return [one for one in (find_resource(root, name) for name in names) if one is not None]


def enabled_together(element: Element) -> list[Element]:
    """Return what has to be enabled for this resource to run: itself and what it cannot do without.

    A clone's or a bundle's only member, or the clone around a member; a group stands for itself.
    """
    clone = outer_clone(element)
    found = [element]
    if element.tag in ("clone", "master", "bundle"):
        found += inner_resources(element)
    elif clone is not None and (element.tag == "group" or element.getparent() is clone):
        found.append(clone)
    elif element.tag == "primitive":
        parent = element.getparent()
        if parent is not None and parent.tag == "bundle":
            found.append(parent)
    return found
