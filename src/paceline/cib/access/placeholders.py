"""Replace a configuration's secrets by a placeholder for an export, and put them back."""

from collections.abc import Iterator

from lxml import etree

from paceline.cib.access.masking import find_secrets, free_texts, is_webhook_url, name_of
from paceline.cib.edit.resources import RESOURCE_TAGS
from paceline.cib.tree import Element
from paceline.model.secrecy.masking import Secrets
from paceline.model.secrecy.secret_names import MASK, secret_values
from paceline.model.secrecy.secret_word import PLACEHOLDER, SECRET_WORD

_URL = f"https://{PLACEHOLDER}/"
"""An alert accepts only a URL, and none twice. So this is followed by the element's id."""
_OWNERS = (*RESOURCE_TAGS, "template")
_NAMED_BY = {
    "nvpair": ("name",), "expression": ("attribute",), "node": ("uname",),
    "op": ("name", "interval"), "rule": (), "cluster_property_set": (),
    "instance_attributes": (), "meta_attributes": (), "utilization": (),
}  # fmt: skip
"""Commands make up the ids of these elements, so other attributes identify them."""

_Place = tuple[str, ...]


def hide_secrets(root: Element) -> None:
    """Put the placeholder in the place of each secret.

    Unlike a report, an export must still work. So the path of a key or of a password script stays.
    """
    secrets = find_secrets(root)
    for element, attribute, text in _texts(root):
        if (hidden := _hidden(element, attribute, text, secrets)) != text:
            element.set(attribute, hidden)


def restore_secrets(wanted: Element, current: Element) -> list[str]:
    """Replace each placeholder by the value at its place in `current`; return why some cannot be.

    A longer text with a placeholder inside stands only for the text from which it was made.
    """
    hidden = [each for each in _texts(wanted) if PLACEHOLDER in each[2]]
    if not hidden:
        return []
    secrets = find_secrets(current)
    present: dict[_Place, list[tuple[Element, str]]] = {}
    for element, attribute, text in _texts(current):
        present.setdefault(_place(element, attribute), []).append((element, text))
    problems = []
    for element, attribute, text in hidden:
        found = present.get(_place(element, attribute), [])
        found = [each for each in found if each[0].get("id") == element.get("id")] or found
        is_whole = text == PLACEHOLDER or text.startswith(_URL)
        fitting = {x for old, x in found if is_whole or _hidden(old, attribute, x, secrets) == text}
        if len(fitting) == 1:
            element.set(attribute, fitting.pop())
        else:
            why = "the rest of its text was changed" if found else "the cluster has no value for it"
            problems.append(f"{_label(element, attribute)} has {PLACEHOLDER}, but {why}")
    return problems


def _texts(root: Element) -> Iterator[tuple[Element, str, str]]:
    for element in root.iterfind("configuration//*"):
        yield from ((element, attribute, text) for attribute, text in free_texts(element))


def _hidden(element: Element, attribute: str, text: str, secrets: Secrets) -> str:
    if text == SECRET_WORD:
        return text
    if attribute == "value" and is_webhook_url(element, text):
        return f"{_URL}{element.get('id')}"
    if text in secret_values([(name_of(element, attribute), text)]):
        return PLACEHOLDER
    masked = secrets.mask_value("", text)
    return text if masked == text else masked.replace(MASK, PLACEHOLDER)


def _path(element: Element) -> Iterator[Element]:
    """Yield the element and those around it. A resource stays the same in another group."""
    for each in (element, *element.iterancestors(etree.Element)):
        yield each
        if each.tag in _OWNERS:
            return


def _place(element: Element, attribute: str) -> _Place:
    steps = (
        " ".join((str(each.tag), *(each.get(x, "") for x in _NAMED_BY.get(str(each.tag), ("id",)))))
        for each in _path(element)
    )
    return (attribute, *steps)


def _label(element: Element, attribute: str) -> str:
    name = name_of(element, attribute) or attribute
    owners = (x.get("uname") or ("" if x.tag in _NAMED_BY else x.get("id")) for x in _path(element))
    owner = next(filter(None, owners), "")
    return f"'{name}' of '{owner}'" if owner else f"'{name}'"
