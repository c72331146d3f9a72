"""The guide's two ways to change a node's address, on a pair that runs PostgreSQL."""

import json
import re
from dataclasses import replace
from pathlib import Path

import paf_guide
import pytest
from guide_reader import Reader
from real_things import need_programs, run
from tests.guide_pages import Block, section
from tests.harness.labs import CheckedLab

from paceline.lab.postgresql.database import DISK_MIB, Database, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.large]

OLD, NEW = "192.168.222.32", "192.168.222.42"


def backwards(blocks: list[Block]) -> list[Block]:
    """Return the blocks for a change from the new address to the old one."""
    other = {".32": ".42", ".42": ".32"}
    return [replace(x, text=re.sub(r"\.[34]2\b", lambda m: other[m[0]], x.text)) for x in blocks]


def change_address(database: Database, old: str, new: str) -> None:
    line = f"ip address del {old}/24 dev ens33 && ip address add {new}/24 dev ens33"
    run(database.nodes[1], line)


def wait_for_replication(database: Database) -> str:
    """Return the primary once its standby streams. The lab itself knows only the old address."""

    def find_primary() -> str | None:
        line = "pcs status wait >/dev/null; paceline service show db --output-format=json"
        shown = json.loads(run(database.nodes[0], line))
        is_streaming = any(each["state"] == "streaming" for each in shown["members"])
        return shown["primary"] if is_streaming else None

    return wait_for("a primary with its standby", find_primary)


def check_that_worker2_works_at(database: Database, address: str) -> None:
    one, two = database.nodes
    assert address in run(two, "corosync-cfgtool -s")
    assert "disconnected" not in run(one, "corosync-cfgtool -s")
    primary = wait_for_replication(database)
    run(one, "paceline service switchover db")
    assert wait_for_replication(database) != primary
    run(one, "paceline doctor")
    assert "able to" not in run(one, "pcs stonith history")


def test_address_changes_with_two_links_and_changes_back_with_one(tmp_path: Path) -> None:
    need_programs(*paf_guide.PROGRAMS)
    remove, wait, hosts, add = section("nodes", "With two links, while the services run")
    stop, update = section("nodes", "With one link, or for all nodes at once")
    (tell_database,) = section("nodes", "If you have PostgreSQL")
    with CheckedLab("address", nodes=2, disk_mib=DISK_MIB) as lab:
        database, follow = Database(lab), Reader(tmp_path, lab).follow
        database.set_up_cluster()
        database.add("--mode=adaptive")
        follow(backwards([tell_database]))  # `service add` has chosen the other link.
        wait_for_replication(database)

        assert OLD in follow(section("nodes", "Change a node's address"))
        follow([remove, wait])
        change_address(database, OLD, NEW)
        follow([hosts, add, tell_database])
        check_that_worker2_works_at(database, NEW)

        run(lab.nodes[0], "pcs cluster link remove 1")
        follow([stop])
        change_address(database, NEW, OLD)
        follow(backwards([hosts, update, tell_database]))
        check_that_worker2_works_at(database, OLD)

        # The page on monitoring says that Prometheus must ask by name.
        fetch = "curl -sS -o /dev/null --cacert /var/lib/paceline/cluster/ca.crt https://{}:2224/"
        run(lab.nodes[0], fetch.format("worker2"))
        assert "no alternative certificate" in lab.nodes[0].shell(fetch.format(OLD)).err
