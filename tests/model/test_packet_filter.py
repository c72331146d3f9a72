"""Whether a node's packet filter lets clients reach a port."""

import pytest

from paceline.commands.service.packet_filter import read_stance
from paceline.model.service.readiness import Firewall, Readiness
from paceline.services.readiness import find_obstacles

CHAIN = "table t {{\n\tchain c {{\n\t\ttype filter hook {} priority 0; policy {};\n\t\t{}\n\t}}\n}}"


@pytest.mark.parametrize(
    ("rules", "stance"),
    [
        ("", "open"),
        (CHAIN.format("input", "accept", "tcp dport 80 drop"), "blocked"),
        (
            CHAIN.format("input", "accept", "ip daddr 192.0.2.1 tcp dport { 22, 70-90 } reject"),
            "blocked",
        ),
        (CHAIN.format("input", "accept", "ip daddr 192.0.2.2 tcp dport 80 drop"), "open"),
        (CHAIN.format("input", "accept", "ip saddr 10.0.0.0/8 tcp dport 80 drop"), "open"),
        (CHAIN.format("input", "accept", "tcp dport 8080 drop"), "open"),
        (CHAIN.format("input", "drop", "tcp dport 22 accept"), "filtered"),
        (CHAIN.format("input", "drop", "tcp dport { 80, 443 } accept"), "open"),
        (CHAIN.format("forward", "drop", "tcp dport 80 drop"), "open"),
        ("chain filter_INPUT {\nreject with icmpx admin-prohibited\n}", "filtered"),
        (":INPUT DROP [0:0]\n-A ufw-user-input -p tcp -m tcp --dport 80 -j ACCEPT", "open"),
        (":INPUT DROP [0:0]\n-A INPUT -p udp -m udp --dport 80 -j ACCEPT", "filtered"),
        ("-A INPUT -d 192.0.2.1/32 -p tcp -m multiport --dports 25,80 -j DROP", "blocked"),
        (":FORWARD DROP [0:0]\n-A INPUT -s 10.1.1.1/32 -p tcp --dport 80 -j REJECT", "open"),
    ],
)
def test_rules_are_read(rules, stance):
    assert read_stance(rules, "192.0.2.1", 80) == stance


@pytest.mark.parametrize(("other", "is_ready"), [(Firewall.OPEN, False), (Firewall.FILTERED, True)])
def test_missing_rule_counts_only_if_another_node_does_not_need_it(other, is_ready):
    stances = {"a": other, "b": Firewall.FILTERED}
    results = [Readiness(resource="r", node=n, firewall=((80, x),)) for n, x in stances.items()]
    assert (not find_obstacles(results, "r")["b"]) == is_ready
