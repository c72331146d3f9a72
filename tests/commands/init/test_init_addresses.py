"""`init NODE addr=ADDRESS`, and other answers that a run does not use."""

from pathlib import Path

import pytest
from tests.commands.init.test_init import Bare

pytestmark = pytest.mark.large

INIT = "init node1 {} node2 --password-file pw --fencing none"


@pytest.fixture
def bare(tmp_path: Path) -> Bare:
    return Bare(tmp_path)


@pytest.mark.parametrize("option", ["", "--dry-run"])
def test_address_that_the_machine_lacks_is_refused_at_once(bare: Bare, option: str) -> None:
    first = bare.hosts["node1"].addresses[0]
    said = bare(f"{INIT.format(f'addr={first} addr=172.16.1.99')} {option}", 1)
    assert f"node1 has no address 172.16.1.99 (it has {first}, " in said
    assert bare.is_untouched


def test_other_address_for_a_member_is_reported_as_not_used(bare: Bare) -> None:
    first, second = bare.hosts["node1"].addresses[:2]
    bare(INIT.format(f"addr={first}"))
    assert "Not used: addr" not in bare(INIT.format(f"addr={first}"))
    assert f"Not used: addr={second}" in bare(INIT.format(f"addr={second}"))


def test_dry_run_says_that_fencing_which_is_off_is_not_tested(bare: Bare) -> None:
    assert "not tested" in bare(f"{INIT.format('')} --test-fencing --dry-run")


def test_single_link_is_named_until_the_advised_command_has_run(bare: Bare) -> None:
    init = INIT.format(f"addr={bare.hosts['node1'].addresses[0]}")
    said = bare(init)
    assert "* Corosync has only one link." in said
    bare(said.partition("Add a link:  paceline ")[2].splitlines()[0])
    assert "link add" not in bare(init)
