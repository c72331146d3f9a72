"""Which plug switches a node."""

import pytest

from paceline.commands.init.fencing.matching import distinct_uuids, find_plug
from paceline.model.errors import InvalidRequestError
from paceline.model.host.machine_uuid import is_same_uuid
from paceline.ports.setup_calls import Plug

A, B, C = (f"0011223{n}-4455-6677-8899-aabbccddeeff" for n in "345")
UUIDS = {"n1": A, "n2": B}


def find(*plugs, given="", uuids=UUIDS, is_bmc=False):
    match = find_plug("n1", uuids, plugs, given=given, is_bmc=is_bmc)
    return match and (match.plug.id, match.is_confirmed)


def vm(name, uuid=""):
    return Plug(id=name, name=name, uuid=uuid)


@pytest.mark.parametrize(
    "reported",
    [
        A.upper(),
        "33221100-5544-7766-8899-AABBCCDDEEFF",
        "00 11 22 33 44 55 66 77-88 99 aa bb cc dd ee ff",
        "ff ee dd cc bb aa 99 88 77 66 55 44 33 22 11 00",
        "ff ee dd cc bb aa 99 88 66 77 44 55 00 11 22 33",
    ],
)
def test_uuid_is_recognized_in_each_byte_order(reported):
    assert is_same_uuid(A, reported)
    assert is_same_uuid(reported, A)
    assert not is_same_uuid(B, reported)


def test_missing_uuids_and_those_of_clones_identify_nothing():
    assert distinct_uuids({"n1": A, "n2": A, "n3": B, "n4": "", "n5": "0" * 32}) == {"n3": B}


def test_uuid_wins_over_the_name():
    assert find(vm("n1", C), vm("web", A)) == ("web", True)


def test_name_counts_only_if_no_uuid_contradicts_it():
    assert find(vm("N1"), vm("n10")) == ("N1", False)
    assert find(vm("n1", C)) is None


def test_user_chooses_between_clones():
    assert find(vm("web", A), vm("copy", A)) is None
    assert find(vm("web", A), vm("copy", A), given="web") == ("web", True)


def test_proxmox_machine_may_be_given_by_name():
    assert find(Plug(id="101", name="web"), given="web") == ("101", False)


def test_bmc_with_an_identifier_of_its_own_is_accepted_unconfirmed():
    assert find(Plug(id="", uuid=C), is_bmc=True) == ("", False)


@pytest.mark.parametrize(
    ("plugs", "options", "why"),
    [
        ([vm("web")], {"given": "wb"}, "there is no plug 'wb'"),
        ([vm("web", A), vm("db", B)], {"given": "db"}, "the plug 'db' controls n2, not n1"),
        ([vm("web", A), vm("db", C)], {"given": "db"}, "the plug 'db' is another machine"),
        ([Plug(id="", uuid=B)], {"is_bmc": True}, "this BMC controls n2, not n1"),
        ([vm("web", C), vm("web", A)], {}, "several machines are called 'web'"),
        ([vm("a,b", A)], {}, "for several plugs"),
    ],
)
def test_plug_that_would_switch_another_machine_is_refused(plugs, options, why):
    with pytest.raises(InvalidRequestError, match=why):
        find(*plugs, **options)
