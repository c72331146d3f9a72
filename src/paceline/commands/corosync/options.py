"""The options of corosync.conf that a user may set, and what each may be.

Source: corosync.conf(5), votequorum(5).
"""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from paceline.cib.edit.option_messages import quoted
from paceline.model.findings import Findings
from paceline.model.values.numbers import clamped_int

TRANSPORTS = ("knet", "udp", "udpu")
KNET_LINKS_MAX = 8
_NUMBER = re.compile(r"[0-9]{1,10}")
PORT_MAX = 65_535
_PRIORITY_MAX = 255
PING_MS_MIN = 200
"""Below it knet's links flap."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Kind:
    """What a value may be: a test, and the words that say it."""

    is_valid: Callable[[str], bool]
    words: str


def choice(*values: str) -> Kind:
    """Return the kind of values that are one of these words."""
    shown = ", ".join(f"'{value}'" for value in values)
    return Kind(is_valid=lambda value: value in values, words=shown)


def number_range(low: int, high: int) -> Kind:
    """Return the kind of numbers between these, both included."""

    def is_valid(value: str) -> bool:
        return _NUMBER.fullmatch(value) is not None and low <= clamped_int(value) <= high

    return Kind(is_valid=is_valid, words=f"{low}..{high}")


def _is_address(value: str) -> bool:
    if ":" in value:
        return re.fullmatch(r"[0-9A-Fa-f:.]{2,45}", value) is not None
    parts = value.split(".")
    return len(parts) == 4 and all(part.isdecimal() and clamped_int(part) <= 255 for part in parts)


NUMBER = Kind(is_valid=lambda v: _NUMBER.fullmatch(v) is not None, words="a non-negative integer")
POSITIVE = Kind(
    is_valid=lambda v: _NUMBER.fullmatch(v) is not None and clamped_int(v) > 0,
    words="a positive integer",
)
TEXT = Kind(
    is_valid=lambda v: bool(v) and not set(v) & set("{}\n\r"),
    words="a compression model e.g. zlib, lz4 or bzip2",
)
PING_MS = Kind(
    is_valid=lambda v: _NUMBER.fullmatch(v) is not None and clamped_int(v) >= PING_MS_MIN,
    words=f"an integer greater than or equal to {PING_MS_MIN}",
)
FLAG = choice("0", "1")
PORT = Kind(is_valid=number_range(1, PORT_MAX).is_valid, words=f"a port number (1..{PORT_MAX})")
ADDRESS = Kind(is_valid=_is_address, words="an IP address")
YES_NO = choice("no", "yes")

TOTEM: Mapping[str, Kind] = {
    "block_unlisted_ips": YES_NO,
    **dict.fromkeys(
        (
            "consensus", "downcheck", "fail_recv_const", "heartbeat_failures_allowed", "hold",
            "join", "max_messages", "max_network_delay", "merge", "miss_count_const", "send_join",
            "seqno_unchanged_const", "token", "token_coefficient", "token_retransmit",
            "token_retransmits_before_loss_const", "window_size",
        ),
        NUMBER,
    ),
}  # fmt: skip
QUORUM: Mapping[str, Kind] = {
    "auto_tie_breaker": FLAG,
    "last_man_standing": FLAG,
    "last_man_standing_window": POSITIVE,
    "wait_for_all": FLAG,
}
_IP_VERSION = choice("ipv4", "ipv4-6", "ipv6", "ipv6-4")
TRANSPORT_KNET: Mapping[str, Kind] = {
    "ip_version": _IP_VERSION,
    "knet_pmtud_interval": NUMBER,
    "link_mode": choice("active", "passive", "rr"),
}
TRANSPORT_UDP: Mapping[str, Kind] = {
    "ip_version": _IP_VERSION,
    "netmtu": POSITIVE,
}
LINK_KNET: Mapping[str, Kind] = {
    "link_priority": number_range(0, _PRIORITY_MAX),
    "linknumber": number_range(0, KNET_LINKS_MAX - 1),
    "mcastport": PORT,
    "ping_interval": PING_MS,
    "ping_precision": NUMBER,
    "ping_timeout": PING_MS,
    "pong_count": NUMBER,
    "transport": choice("sctp", "udp"),
}
LINK_UDP: Mapping[str, Kind] = {
    "bindnetaddr": ADDRESS,
    "broadcast": FLAG,
    "mcastaddr": ADDRESS,
    "mcastport": PORT,
    "ttl": number_range(0, _PRIORITY_MAX),
}
CRYPTO: Mapping[str, Kind] = {
    "cipher": choice("aes128", "aes192", "aes256", "none"),
    "hash": choice("md5", "none", "sha1", "sha256", "sha384", "sha512"),
    "model": choice("nss", "openssl"),
}
COMPRESSION: Mapping[str, Kind] = {"level": NUMBER, "model": TEXT, "threshold": NUMBER}

LINK_NAMES_IN_FILE: Mapping[str, str] = {
    "linknumber": "linknumber",
    "mcastport": "mcastport",
    "link_priority": "knet_link_priority",
    "ping_interval": "knet_ping_interval",
    "ping_precision": "knet_ping_precision",
    "ping_timeout": "knet_ping_timeout",
    "pong_count": "knet_pong_count",
    "transport": "knet_transport",
}


def check_options(
    findings: Findings, what: str, given: Mapping[str, str], allowed: Mapping[str, Kind]
) -> None:
    """Report every option that does not exist, and every value that cannot be."""
    _check(findings, what, given, allowed)


def check_changed_options(
    findings: Findings, what: str, given: Mapping[str, str], allowed: Mapping[str, Kind]
) -> None:
    """Report the same of changes, where an empty value removes an option."""
    _check(findings, what, given, allowed, takes_empty=True)


def _check(
    findings: Findings,
    what: str,
    given: Mapping[str, str],
    allowed: Mapping[str, Kind],
    *,
    takes_empty: bool = False,
) -> None:
    if what == "link" and given.get("transport") == "sctp":
        message = "Corosync has deprecated the link transport 'sctp', use 'udp' instead"
        findings.deprecate("sctp-deprecated", message)
    unknown = sorted(name for name in given if name not in allowed)
    if unknown:
        noun = "option" if len(unknown) == 1 else "options:"
        verb = "option is" if len(allowed) == 1 else "options are"
        findings.error(
            "invalid-options",
            f"invalid {what} {noun} {quoted(unknown)}, allowed {verb}: {quoted(sorted(allowed))}",
        )
    for name in sorted(given):
        kind = allowed.get(name)
        if takes_empty and not given[name]:
            continue
        if kind is not None and not kind.is_valid(given[name]):
            findings.error("invalid-value", _wrong_value(name, given[name], kind))


def _wrong_value(name: str, value: str, kind: Kind) -> str:
    if kind is TEXT and not value:
        return f"{name} cannot be empty, use {kind.words}"
    if kind is TEXT:
        return f"{name} cannot contain {{}}\\n\\r characters"
    return f"'{value}' is not a valid {name} value, use {kind.words}"


def report_knet_only(findings: Findings, *, compression: bool, crypto: bool) -> None:
    """Report what only knet can do, where it is asked of another transport."""
    for name, is_asked in (("compression", compression), ("crypto", crypto)):
        if is_asked:
            findings.error(
                "knet-only",
                f"The udp/udpu transport does not support '{name}' options, use 'knet' transport",
            )


NOT_ENCRYPTED = (
    "cluster traffic is not encrypted: anyone with access to the network can read it and control "
    "the cluster. Future Corosync releases are built without udp, udpu and unencrypted traffic by "
    "default"
)


def check_encrypted(findings: Findings, crypto: Mapping[str, str], *, is_error: bool) -> None:
    """Report a cluster without encryption, as an error that force lifts or as a warning."""
    if crypto.get("cipher") != "none":
        return
    if is_error:
        findings.error("not-encrypted", NOT_ENCRYPTED, is_forceable=True)
    else:
        findings.warn("not-encrypted", NOT_ENCRYPTED)


def check_crypto(findings: Findings, given: Mapping[str, str]) -> None:
    """Report encryption that would not be authenticated."""
    check_options(findings, "crypto", given, CRYPTO)
    cipher, digest = given.get("cipher", "aes256"), given.get("hash", "sha256")
    if cipher != "none" and digest == "none":
        findings.error(
            "prerequisite-missing",
            "If crypto option 'cipher' is enabled, crypto option 'hash' must be enabled as well",
        )
