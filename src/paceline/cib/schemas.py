"""Which of Pacemaker's schemas a configuration needs: its tools refuse one that names an older.

Source: small configurations, each tried against every schema of Pacemaker 2.1.
"""

import re

from paceline.cib.tree import Element
from paceline.model.values.numbers import clamped_int

Version = tuple[int, ...]

_NAMES = re.compile(
    r"none|transitional-0\.6|pacemaker-(next|0\.[67]|1\.[0-3]|[23]\.(\d|10)|4\.\d+)"
)
"""Every 4.x counts: that series is still growing."""
_NEW_ROLE = "[.='Promoted' or .='Unpromoted']"
_SINCE: dict[Version, tuple[str, ...]] = {
    (1, 2): (
        "acls", "fencing-topology", "rsc_ticket", "template", "utilization", "node[not(@type)]",
        "primitive[@class='systemd' or @class='service' or @class='nagios']", "rsc_location/@role",
        "resource_set/@require-all", "op[@on-fail='restart-container']",
    ),
    (1, 3): ("tags", "node[@type='remote']", "nvpair/@id-ref"),
    (2, 0): ("acl_target", "acl_group", "acl_permission", "acl_role[@description or not(*)]"),
    (2, 1): ("resource_set/@ordering",),
    (2, 2): ("rsc_location/@resource-discovery",),
    (2, 3): ("rsc_order/@require-all",),
    (2, 4): ("fencing-level/@target-attribute",),
    (2, 5): ("alerts",),
    (2, 6): ("rsc_location/@rsc-pattern",),
    (2, 8): ("bundle",),
    (2, 9): ("expression/@value-source",),
    (2, 10): ("rkt", "alert/select"),
    (3, 0): (
        "bundle/*/@promoted-max", "network/@add-host", "resource_set/@kind",
        "clone/meta_attributes/nvpair[@name='promotable']",  # passes, but means nothing before
    ),
    (3, 2): ("podman",),
    (3, 4): ("op_expression", "rsc_expression", "op[@on-fail='demote']"),
    (3, 5): ("expression[@type='integer']",),
    (3, 6): ("rsc_colocation/@influence",),
    (3, 7): (f"@*{_NEW_ROLE}",),
    (3, 8): ("acl_target/@name", "acl_group/@name"),
}  # fmt: skip
"""What each schema is the first to have, as XPaths from anywhere in the configuration."""


def version_of(root: Element) -> Version:
    """Return the version of the schema that a configuration names, the lowest for what is none."""
    parts = root.get("validate-with", "").rpartition("-")[2].split(".")
    return tuple(clamped_int(part) if part.isdecimal() else 0 for part in parts)


def names_known_schema(root: Element) -> bool:
    """Say whether `validate-with` is absent, or a name that a release of Pacemaker has."""
    return _NAMES.fullmatch(root.get("validate-with", "none")) is not None


def is_beyond_schema(root: Element) -> bool:
    """Say whether a configuration names a schema, and has something that came after it."""
    named = version_of(root)
    if not root.get("validate-with", "").startswith("pacemaker-") or named == (0,):
        return False
    later = (path for since, paths in _SINCE.items() if since > named for path in paths)
    return any(root.xpath(f"configuration//{path}") for path in later)
