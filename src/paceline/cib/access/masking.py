"""Find the secrets of a CIB and a status, and mask them in what leaves the cluster."""

from collections.abc import Iterable, Iterator

from lxml import etree
from msgspec.structs import replace

from paceline.cib.features.builtin_alerts import URL, WEBHOOK
from paceline.cib.options.node_attributes import resource_of
from paceline.cib.tree import Element
from paceline.model.secrecy.masking import Secrets
from paceline.model.secrecy.secret_names import (
    MASK,
    embedded_secrets,
    is_secret_name,
    is_web_url,
    secret_values,
    webhook_secrets,
)
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.model.status import ClusterStatus, HistoryEntry

_NAMED_VALUES = {
    "nvpair": ("name", "value"),
    "expression": ("attribute", "value"),
    "fencing-level": ("target-attribute", "target-value"),
}
"""Elements that hold a value for a name: the attribute with the name, and that with the value."""
_FREE_TEXT = frozenset(
    {"value", "target-value", "options", "run-command", "image", "description", "exit-reason"}
)
"""Attributes that may hold any text. All others are ids, references or keywords."""
_PUBLIC = ("id", "uname", "provider", "type")
_COMPARED = "//expression/@attribute | //@target-attribute | //@node-attribute"


def find_secrets(
    root: Element, status: ClusterStatus | None = None, *, more: Iterable[str] = ()
) -> Secrets:
    """Return the secrets of a CIB and its status, together with `more` that are known elsewhere."""
    values = [*more, *secrets_of_document(root)]
    if status is not None:
        values += secrets_of_status(status)
    names = (each.get(name, "") for each in root.iter(etree.Element) for name in _PUBLIC)
    return Secrets(values, public=names)


def secrets_of_document(root: Element) -> Iterator[str]:
    """Yield the values in a CIB that are to be masked wherever they turn up."""
    for element in root.iter(etree.Element):
        for attribute, text in free_texts(element):
            if attribute == "value" and is_webhook_url(element, text):
                yield from webhook_secrets(text)
            yield from secret_values([(name_of(element, attribute), text)])
    for comment in root.iter(etree.Comment):
        yield from embedded_secrets(comment.text or "")


def secrets_of_status(status: ClusterStatus) -> Iterator[str]:
    """Yield the secrets among the transient node attributes."""
    pairs = (pair for node in status.nodes for pair in node.attributes)
    return secret_values(pair for pair in pairs if not _is_score(*pair))


def mask_document(root: Element, secrets: Secrets) -> list[Element]:
    """Mask a CIB in place, and return the elements that changed.

    Where a rule or a constraint compares a secret node attribute, each of its values gets a mask
    with a number of its own, so that the scheduler still tells equal from unequal.
    """
    compared = {str(name) for name in root.xpath(_COMPARED)}  # type: ignore[union-attr]  # a list
    numbers: dict[str, int] = {}
    changed = []
    for element in root.iter(etree.Element):
        for attribute, text in free_texts(element):
            name = name_of(element, attribute)
            if text == SECRET_WORD:
                continue
            if is_secret_name(name) and name in compared:
                shown = f"{MASK}{numbers.setdefault(text, len(numbers) + 1)}"
            elif attribute == "value" and is_webhook_url(element, text):
                shown = MASK
            else:
                shown = secrets.mask_value(name, text)
            if shown != text:
                element.set(attribute, shown)
                changed.append(element)
    for comment in root.iter(etree.Comment):
        comment.text = secrets.mask_value("", comment.text or "")
    return changed


def masked_attribute(name: str, value: str, secrets: Secrets) -> str:
    """Return a node attribute's value as it may be shown."""
    return value if _is_score(name, value) else secrets.mask_value(name, value)


def masked_status(status: ClusterStatus, secrets: Secrets) -> ClusterStatus:
    """Return the status without secrets in node attributes, exit reasons and agents' lines."""
    nodes = tuple(
        replace(
            node,
            attributes=tuple(
                (name, masked_attribute(name, value, secrets)) for name, value in node.attributes
            ),
            history=tuple(_masked_row(row, secrets) for row in node.history),
        )
        for node in status.nodes
    )
    fencing = (replace(one, exit_reason=secrets.mask(one.exit_reason)) for one in status.fencing)
    return replace(status, nodes=nodes, fencing=tuple(fencing))


def _masked_row(row: HistoryEntry, secrets: Secrets) -> HistoryEntry:
    if not row.exit_reason and not row.evidence:
        return row
    evidence = tuple(map(secrets.mask, row.evidence))
    return replace(row, exit_reason=secrets.mask(row.exit_reason), evidence=evidence)


def _is_score(name: str, value: str) -> bool:
    """Say whether a node attribute is a fail count or promotion score, even of `token-db`."""
    return bool(resource_of(name)) and (value.lstrip("-").isdecimal() or value.endswith("INFINITY"))


def free_texts(element: Element) -> list[tuple[str, str]]:
    """Return the element's attributes that could hold a secret, with their values."""
    is_score = _is_score(element.get("name", ""), element.get("value", ""))
    if is_score and next(element.iterancestors("node", "node_state"), None) is not None:
        return []
    return [(name, str(text)) for name, text in element.items() if text and name in _FREE_TEXT]


def name_of(element: Element, attribute: str) -> str:
    """Return the name whose value this attribute holds, or "" if it is not such a value."""
    name, value = _NAMED_VALUES.get(str(element.tag), ("", ""))
    is_literal = element.get("value-source", "literal") == "literal"
    return element.get(name, "") if attribute == value and is_literal else ""


def is_webhook_url(element: Element, text: str) -> bool:
    """Say whether an alert posts to this value. An alert agent gets its URL in the same places."""
    if element.tag != "recipient" and not is_web_url(text):
        return False
    alert = next(element.iterancestors("alert"), None)
    if alert is None:
        return False
    if alert.get("path") == WEBHOOK:
        return element.tag == "recipient" or element.get("name") == URL
    return is_web_url(text)
