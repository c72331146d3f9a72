"""Describe how a configuration has changed, in terms that are the same for both products. Pure.

The products choose different ids, and each keeps some properties for itself. So a configuration is
reduced to facts, and only the facts that commands have added or removed are compared.
"""

from collections import Counter
from collections.abc import Iterator

from lxml import etree

from paceline.cib.tree import Element, attributes_of

_NAMED_BY_USERS = frozenset({"primitive", "group", "clone", "node"})
_PRODUCTS_OWN = ("dc-version", "have-watchdog", "last-lrm-refresh", "paceline-")
"""The beginnings of the names of attributes that no user has set."""


def find_changes(first_xml: str, now_xml: str) -> tuple[str, ...]:
    """Return "+FACT" for each fact that only `now_xml` has, and "-FACT" for each that it lacks."""
    first, now = (Counter(_facts(etree.fromstring(x.encode()), "")) for x in (first_xml, now_xml))
    added, removed = sorted((now - first).elements()), sorted((first - now).elements())
    return (*(f"+{fact}" for fact in added), *(f"-{fact}" for fact in removed))


def _facts(parent: Element, place: str) -> Iterator[str]:
    """Yield a fact for each element below `parent` that says something. An empty set does not."""
    if parent.tag in ("group", "resource_set"):
        members = [each.get("id", "") for each in parent.iterchildren("primitive", "resource_ref")]
        yield f"{place} in the order {', '.join(members)}"
    for child in parent.iterchildren("*"):
        if child.tag == "nvpair" and child.get("name", "").startswith(_PRODUCTS_OWN):
            continue
        values = [
            f"{name}={value}"
            for name, value in sorted(attributes_of(child).items())
            if name != "id" or child.tag in _NAMED_BY_USERS
        ]
        fact = f"{place}/{child.tag}"
        if values:
            fact += f"[{' '.join(values)}]"
            yield fact
        yield from _facts(child, fact)
