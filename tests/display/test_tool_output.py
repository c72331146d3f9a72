"""What other people's tools print is read into values."""

from paceline.model.text import tool_output

QUORUM = """Quorum information
------------------
Node ID:          1
Ring ID:          1.9
Quorate:          No
Expected votes:   3
Quorum:           2 Activity blocked
Flags:            Qdevice

    Nodeid      Votes    Qdevice Name
         1          1  NA,NV,NMW worker1 (local)
         0          0            Qdevice (votes 1)
"""
ARBITER = """QNetd address:\t\t\t*:5403
Cluster "shop":
    Algorithm:\t\tFifty-Fifty split (KAP Tie-breaker)
    Node ID 1:
        Client address:\t\t::ffff:192.168.222.31:50436
    Node ID 2:
        Membership node list:\t2
"""
DEVICE = """Model:\t\t\tNet
Configured node list:
    0\tNode ID = 1
    1\tNode ID = 2

Qdevice-net information
----------------------
Cluster name:\t\t7
"""


def test_quorum_that_is_lost() -> None:
    assert tool_output.quorum_record(QUORUM) == {
        "node_id": 1, "ring_id": "1.9", "quorate": False, "expected_votes": 3, "quorum": 2,
        "flags": ["Qdevice"],
        "members": [
            {"node_id": 1, "name": "worker1", "votes": 1, "is_local": True, "qdevice": "NA,NV,NMW"},
            {"node_id": 0, "name": "Qdevice", "votes": 0, "is_local": False, "qdevice": None},
        ],
    }  # fmt: skip


def test_both_ends_of_a_quorum_device() -> None:
    nodes = [
        {"node_id": 1, "client_address": "::ffff:192.168.222.31:50436"},
        {"node_id": 2, "membership_node_list": [2]},
    ]
    shop = {"name": "shop", "algorithm": "Fifty-Fifty split (KAP Tie-breaker)", "nodes": nodes}
    assert tool_output.arbiter_record(ARBITER) == {"qnetd_address": "*:5403", "clusters": [shop]}
    device = {"model": "Net", "configured_node_list": [1, 2], "net": {"cluster_name": "7"}}
    assert tool_output.device_record(DEVICE) == device


def test_slots_of_sbd() -> None:
    assert tool_output.slot_records("0\tw1\ttest\tworker1\n1\tw2\tclear\t\n") == [
        {"slot": 0, "node": "w1", "message": "test", "sender": "worker1"},
        {"slot": 1, "node": "w2", "message": "clear", "sender": None},
    ]


def test_booth() -> None:
    found = tool_output.booth_record(
        "ticket: T, leader: 10.0.0.1, expires: 2026-06-01 12:00:00",
        "arbitrator   10.0.0.3, last recv: 2026-06-01 11:50:00\n\tSent pkts:3 error:0\n",
        "booth_pid=7 booth_cfg_name='booth'",
    )
    peer = {"kind": "arbitrator", "address": "10.0.0.3", "last_received": "2026-06-01 11:50:00"}
    assert found == {
        "tickets": [{"ticket": "T", "leader": "10.0.0.1", "expires": "2026-06-01 12:00:00"}],
        "peers": [{**peer, "sent": {"pkts": 3, "error": 0}}],
        "daemon": {"pid": 7, "cfg_name": "booth"},
    }
