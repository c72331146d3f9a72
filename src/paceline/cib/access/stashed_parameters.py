"""Find the parameters whose values `cibsecret` keeps on the nodes."""

from paceline.cib.tree import Element
from paceline.model.secrecy.secret_word import SECRET_WORD


def stashed_parameters(root: Element) -> list[tuple[str, str]]:
    """Return the resource and the name of each such parameter."""
    return [
        (primitive.get("id", ""), pair.get("name", ""))
        for primitive in root.iterfind("configuration/resources//primitive")
        for pair in primitive.iterfind(f"instance_attributes/nvpair[@value='{SECRET_WORD}']")
    ]


def exposed_pairs(before: Element, after: Element) -> list[tuple[Element, Element]]:
    """Return each resource and nvpair of `after` in which a new plain value replaces a secret."""
    gone = set(stashed_parameters(before)) - set(stashed_parameters(after))
    if not gone:
        return []
    old = {(each.get("id"), x.get("name"), x.get("value")) for each, x in _pairs(before)}
    return [
        (each, pair)
        for each, pair in _pairs(after)
        if (each.get("id", ""), pair.get("name", "")) in gone
        and pair.get("value")
        and (each.get("id"), pair.get("name"), pair.get("value")) not in old
    ]


def _pairs(root: Element) -> list[tuple[Element, Element]]:
    return [
        (primitive, pair)
        for primitive in root.iterfind("configuration/resources//primitive")
        for pair in primitive.iterfind("instance_attributes/nvpair")
    ]


def deletion_command(resource: str, parameter: str) -> str:
    """Return the command that removes a value which the configuration no longer uses."""
    return f"cibsecret -C delete {resource} {parameter}"


def find_left_behind(before: Element, after: Element) -> list[str]:
    """Return a warning for each value of a resource that the change deletes.

    The value is not deleted with it: the cluster may still have to stop the resource, and a
    restored checkpoint needs it.
    """
    kept = {each.get("id") for each in after.iterfind("configuration/resources//primitive")}
    return [
        f"The secret '{parameter}' of the deleted resource '{resource}' is still stored on the "
        f"nodes. To remove it, run:  {deletion_command(resource, parameter)}"
        for resource, parameter in stashed_parameters(before)
        if resource not in kept
    ]
