"""A node tells whether it is cut off by hosts that it has met, also if the kernel forgot them."""

import json
from ipaddress import ip_address

import pytest

from paceline.adapters.host.neighbors import Neighbors

SERVICE, GATEWAY = ip_address("127.0.0.30"), "127.0.0.254"
OWN = {"ifname": "eth0", "addr_info": [{"local": "127.0.0.31", "prefixlen": 24, "scope": "global"}]}


@pytest.mark.parametrize("gateway_answers", [True, False])
def test_gateway_is_still_asked_after_its_route_has_gone(gateway_answers):
    tables = {"-json address show up": [OWN], "-json -4 route show": [{"gateway": GATEWAY}]}
    neighbors = Neighbors(lambda words: json.dumps(tables.get(" ".join(words), [])).encode())
    assert neighbors.learn(SERVICE)
    del tables["-json -4 route show"]
    if gateway_answers:
        tables["-json neighbor show nud reachable"] = [
            {"dst": GATEWAY, "lladdr": "02:00:00:00:00:01"}
        ]
    assert neighbors.is_cut_off_from(SERVICE) != gateway_answers
