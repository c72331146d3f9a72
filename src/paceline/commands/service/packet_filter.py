"""Tell from the output of `nft list ruleset` or `iptables-save` whether a port is open.

This reads single rules, and does not follow a packet through the chains. firewalld and ufw write
such rules too. Sources: nft(8), iptables-save(8).
"""

import re
from collections.abc import Iterator
from fnmatch import fnmatchcase

from paceline.model.service.readiness import Firewall

_INPUT_CHAIN = re.compile(r"input|_IN_", re.IGNORECASE)
_PORTS = re.compile(r"tcp dport (\{[^}]*\}|\S+)|-p tcp .*--dports? (\S+)")
_REFUSES = re.compile(r"\b(drop|reject)\b|-j (DROP|REJECT)")
_ACCEPTS = re.compile(r"\baccept\b|-j ACCEPT")
_CONDITION = re.compile(r"saddr|limit|ct count|@|!|(^| )-s |-m (set|recent|connlimit)")
"""A rule with one of these refuses only some clients."""
_DESTINATION = re.compile(r"(?:daddr|(?:^| )-d) ([\da-f.:]+)(?:/32|/128)?(?: |$)")
_INTERFACES = re.compile(r"(?:\biif(?:name)?|(?:^| )-i) (\{[^}]*\}|\S+) ?")
_REFUSES_THE_REST = re.compile(
    r"policy drop|^(counter )?(drop|reject)\b|^:INPUT DROP|^-j (DROP|REJECT)"
)


def read_stance(ruleset: str, address: str, port: int, interface: str = "") -> Firewall:
    """Return what the rules do with a new TCP connection that arrives on `interface`, if known."""
    is_filtered = False
    for rule in (_for_interface(each, interface) for each in _input_rules(ruleset)):
        is_filtered |= bool(_REFUSES_THE_REST.search(rule))
        ports, destination = _PORTS.search(rule), _DESTINATION.search(rule)
        if ports is None or not _has_port(ports[1] or ports[2], port):
            continue
        if address and destination and destination[1] != address:
            continue
        if _ACCEPTS.search(rule):
            return Firewall.OPEN
        if _REFUSES.search(rule) and not _CONDITION.search(rule):
            return Firewall.BLOCKED
    return Firewall.FILTERED if is_filtered else Firewall.OPEN


def _for_interface(rule: str, interface: str) -> str:
    """Return a rule without its condition on the interface, or "" if that does not hold."""
    named = _INTERFACES.search(rule)
    if named is None or "!" in rule:
        return rule
    patterns = (each.replace("+", "*") for each in re.findall(r'[^\s{},"]+', named[1]))
    holds = any(fnmatchcase(interface, x) for x in patterns) if interface else _ACCEPTS.search(rule)
    return rule.replace(named[0], " ").strip() if holds else ""


def _input_rules(ruleset: str) -> Iterator[str]:
    is_input = False
    for line in map(str.strip, ruleset.splitlines()):
        first, _, rest = line.partition(" ")
        if first == "-A":
            chain, _, rule = rest.partition(" ")
            yield from [rule] if _INPUT_CHAIN.search(chain) else ()
            continue
        if first == "chain":
            is_input = bool(_INPUT_CHAIN.search(rest))
        is_input |= " hook input " in line
        if is_input or first == ":INPUT":
            yield line


def _has_port(listed: str, port: int) -> bool:
    spans = re.findall(r"(\d{1,5})(?:[-:](\d{1,5}))?", listed)
    return any(int(first) <= port <= int(last or first) for first, last in spans)
