"""Read DRBD's settings from the output of its programs, and find those that can lose writes.

Sources: drbd.conf(5), drbdsetup(8) and drbdadm(8) of DRBD 8.4 and 9.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from posixpath import basename

Settings = Sequence[tuple[str, str]]
"""Names and values. A name comes once for each connection or volume, and not if it is a default."""
_CRM_HANDLERS = {8: "crm-fence-peer.sh", 9: "crm-fence-peer.9.sh"}
"""By the major version of the kernel module. Each reads states that the other does not report."""
_DISCARDS = "discards one node's writes after a split brain"
_SAFE: Mapping[str, tuple[tuple[str, ...], str]] = {
    "protocol": (("C",), "acknowledges a write before the other node's disk has it"),
    "on-congestion": (("block",), "acknowledges writes that the other node does not get"),
    "allow-two-primaries": (("no",), "lets two nodes mount the file system"),
    "after-sb-0pri": (("disconnect", "discard-zero-changes"), _DISCARDS),
    "after-sb-1pri": (("disconnect", "consensus", "call-pri-lost-after-sb"), _DISCARDS),
    "after-sb-2pri": (("disconnect", "call-pri-lost-after-sb"), _DISCARDS),
}
"""The safe values, the default first, and the effect of another. Some defer to after-sb-0pri."""
_OFFLINE = ("StandAlone", "Disconnecting")
_LINKED = ("Connected", "Sync", "PausedSync", "StartingSync", "WFBitMap", "WFSyncUUID", "Verify")
"""How the connection states begin in which writes reach the peer. 8.4 has one for each activity."""


def parse_commands(text: str) -> Settings:
    """Read `drbdadm --dry-run up`: the files' settings, with those of `common` applied."""
    return [(name, value or "yes") for name, value in re.findall(r" --([\w-]+)(?:=(\S+))?", text)]


def parse_shown(text: str) -> Settings:
    """Read `drbdsetup show`: the settings that the kernel has now."""
    found = re.findall(r'(?m)^\s*([\w-]+)(?:[ \t]+"?([^;"\s]*)"?)?;', text)
    return [(name, value or "yes") for name, value in found]


def parse_version(text: str) -> int:
    """Read `drbdadm --version`: the module's major version, or 0 if it is not loaded."""
    found = re.search(r"(?m)^DRBD_KERNEL_VERSION_CODE=0x([0-9a-fA-F]{2})", text)
    return int(found[1], 16) if found else 0


def has_quorum(settings: Settings) -> bool:
    """Say whether DRBD 9 stops the writes of a minority by itself, which replaces its fencing."""
    return dict(settings).get("quorum") in ("majority", "all")


def find_unsafe(settings: Settings, *, accepts: Sequence[tuple[str, str]] = ()) -> Iterator[str]:
    """Yield a clause for each setting that can lose acknowledged writes."""
    for name, value in dict.fromkeys(settings):
        if name in _SAFE and value not in _SAFE[name][0] and (name, value) not in accepts:
            yield f"'{name} {value}' {_SAFE[name][1]}"
    policies = [value for name, value in settings if name == "fencing"] or ["dont-care"]
    for policy in () if has_quorum(settings) else dict.fromkeys(policies):
        if policy == "dont-care":
            yield "without a fencing policy, an outdated copy can be promoted"
        elif policy != "resource-and-stonith" and ("fencing", policy) not in accepts:
            yield f"'fencing {policy}' acknowledges writes before the other node is fenced"


def find_handler_mismatch(program: str, version: int) -> str:
    """Return a clause if this is the script for another version of the kernel module, or ""."""
    name, wanted = basename(program), _CRM_HANDLERS.get(version)
    is_wrong = wanted and name != wanted and name in _CRM_HANDLERS.values()
    return f"{name} does not work with the kernel's DRBD {version}" if is_wrong else ""


def safe_lines(version: int) -> tuple[str, ...]:
    """Return the guide's lines for a resource's file."""
    if version >= 9:
        return (
            "net { protocol C; fencing resource-and-stonith; }",
            "handlers { fence-peer /usr/lib/drbd/crm-fence-peer.9.sh; "
            "unfence-peer /usr/lib/drbd/crm-unfence-peer.9.sh; }",
        )
    return (
        "net { protocol C; } disk { fencing resource-and-stonith; }",
        "handlers { fence-peer /usr/lib/drbd/crm-fence-peer.sh; "
        "after-resync-target /usr/lib/drbd/crm-unfence-peer.sh; }",
    )


def find_disconnection(states: Sequence[str]) -> str:
    """Return the state that keeps writes from a peer, by `drbdadm cstate`; "" if there is none.

    With several peers, one that is connected is enough: its copy is up to date.
    """
    if any(each.startswith(_LINKED) for each in states):
        return ""
    return next(iter(states), "down")


def has_given_up(state: str) -> bool:
    """Say whether DRBD no longer tries to connect, as after a split brain."""
    return state in _OFFLINE
