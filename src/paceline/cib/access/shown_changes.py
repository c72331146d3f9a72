"""Show a change of the configuration: that a secret changes, but not its old or its new value."""

import difflib
from copy import deepcopy

from paceline.cib.access.masking import find_secrets, mask_document, secrets_of_document
from paceline.cib.diff.compare import Facts, Thing, things_of
from paceline.cib.tree import Element, parse_cib, serialize
from paceline.model.secrecy.masking import Secrets

Things = dict[Thing, Facts]


def shown_things(
    before: Element, after: Element, sections: tuple[str, ...]
) -> tuple[Things, Things]:
    """Return what both configure, masked. A thing differs there if it differs in truth."""
    secrets = find_secrets(after, more=secrets_of_document(before))
    old, new = (things_of(each, sections) for each in (before, after))
    shown_old, shown_new = (things_of(_masked(each, secrets), sections) for each in (before, after))
    for thing in old.keys() & new.keys():
        was, now = shown_old[thing], shown_new[thing]
        for path in now:
            if was.get(path) == now[path] and old[thing].get(path) != new[thing].get(path):
                now[path] += " (changed)"
        if was == now and old[thing] != new[thing]:
            now["a secret in a rule"] = "changed"
    return shown_old, shown_new


def shown_difference(before: bytes, after: bytes) -> str:
    """Return the lines that are taken away and added, masked."""
    roots = parse_cib(before), parse_cib(after)
    secrets = find_secrets(roots[1], more=secrets_of_document(roots[0]))
    masked = {
        line: shown
        for root in roots
        for line, shown in zip(_lines(root), _lines(_masked(root, secrets)), strict=False)
    }
    old, new = (each.decode().split("\n") for each in (before.rstrip(), after.rstrip()))
    lines = difflib.unified_diff(old, new, "now", "then", lineterm="", n=2)
    return "\n".join(
        line[0] + masked[line[1:]] if line[1:] in masked else secrets.mask(line) for line in lines
    )


def _masked(root: Element, secrets: Secrets) -> Element:
    masked = deepcopy(root)
    mask_document(masked, secrets)
    return masked


def _lines(root: Element) -> list[str]:
    return serialize(root).decode().split("\n")
