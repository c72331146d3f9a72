"""Routes by which pcs logs in, and lets the nodes know each other.

pcs hands its own tokens to every node. None of them is kept: a node buys one for itself with each,
and pins the key that it meets, so that afterwards all is as after our own `host auth`.
"""

import logging
from collections.abc import Mapping

from msgspec import Struct

from paceline.adapters.auth.pcsd_hosts import PcsdHost, PcsdHosts
from paceline.api.pcsd.contract import Call, as_json, read_json
from paceline.model.errors import refusal
from paceline.model.values.node_name import find_name
from paceline.ports.node_calls import (
    NAMES_MAX,
    Authenticate,
    Authenticated,
    Done,
    KnownHost,
    NodeFacts,
    ReadFacts,
    RememberHosts,
)

LOG = logging.getLogger("paceline.api")

HOSTS_FILE = "known-hosts"


class _Change(Struct, frozen=True, kw_only=True):
    known_hosts_add: dict[str, PcsdHost] = {}
    known_hosts_remove: list[str] | dict[str, object] = []


class _Text(Struct, frozen=True, kw_only=True):
    text: str


class _Configs(Struct, frozen=True, kw_only=True):
    configs: dict[str, _Text]
    cluster_name: str = ""


def log_in(call: Call) -> str:
    """Give a token for name and password. pcs names no host, so its address is the holder."""
    user, password = call.text("username"), call.text("password")
    wanted = Authenticate(user=user, password=password, holder=call.source)
    return call.do(wanted, Authenticated).token


def confirm_token(_call: Call) -> str:
    """Say that the token counts: with another one nobody gets this far."""
    return as_json({"success": True})


def change_hosts(call: Call) -> str:
    """Forget some hosts and get to know others."""
    change = read_json(call.text("data_json"), _Change)
    met = _meet(call, change.known_hosts_add)
    call.ports.node.tokens.forget(tuple(change.known_hosts_remove))
    call.do(RememberHosts(hosts=met), Done)
    return ""


def take_configs(call: Call) -> str:
    """Get to know this cluster's nodes among all hosts that pcs knows; other files are not kept."""
    sent = read_json(call.text("configs"), _Configs)
    facts = call.do(ReadFacts(), NodeFacts)
    if sent.cluster_name != facts.cluster_name:
        return as_json({"status": "wrong_cluster_name"})
    if HOSTS_FILE in sent.configs:
        hosts = read_json(sent.configs[HOSTS_FILE].text, PcsdHosts).known_hosts
        ours = {name: host for name, host in hosts.items() if find_name(name, facts.cluster_nodes)}
        call.do(RememberHosts(hosts=_meet(call, ours)), Done)
    results = {name: "accepted" if name == HOSTS_FILE else "not_supported" for name in sent.configs}
    return as_json({"status": "ok", "result": results})


def _meet(call: Call, hosts: Mapping[str, PcsdHost]) -> tuple[KnownHost, ...]:
    """Return the hosts with tokens of our own.

    One that gives none is left out, and the log says so: pcs may reach it by a way that we lack,
    and a cluster runs without.
    """
    if len(hosts) > NAMES_MAX:
        raise refusal("too-many", f"more than {NAMES_MAX} names in one request")
    traded = call.ports.trade_tokens([host.as_known(name) for name, host in hosts.items()])
    for name, found in traded.items():
        if not isinstance(found, KnownHost):
            LOG.warning(
                "no token received from %r (%s): run 'pcs host auth'", name, found.trouble.value
            )
    return tuple(found for found in traded.values() if isinstance(found, KnownHost))
