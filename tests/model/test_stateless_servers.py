"""Which servers are stateless: the scheduler and the interlock must agree."""

import pytest

from paceline.cib.parse.document import read_configuration
from paceline.model.snapshot import Snapshot
from paceline.model.stateless import find_needing_fencing
from paceline.model.status import ClusterStatus
from paceline.replica.member.planning.copy_limits import read_limits
from paceline.scheduler.reading import read_state

SERVER = '<primitive id="w" class="systemd" type="nginx"/>'
DISK = '<primitive id="{}" class="ocf" provider="heartbeat" type="Filesystem"/>'


def meta(name, value):
    pair = f'<nvpair id="{name}-pair" name="{name}" value="{value}"/>'
    return f'<meta_attributes id="{name}">{pair}</meta_attributes>'


def cib(*, record="w-clone", mark="true", clone=SERVER, constraint="", defaults=""):
    return f"""<cib><configuration><nodes><node id="1" uname="a"/></nodes><resources>
        <primitive id="power" class="stonith" type="fence_ipmilan"/>
        <primitive id="v" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="i"><nvpair id="ip" name="ip" value="192.0.2.1"/>
          </instance_attributes>
          {meta("paceline-stateless", mark)}{meta("paceline-service-resources", record)}
        </primitive>
        <clone id="w-clone">{clone}</clone>{DISK.format("disk")}</resources>
        <constraints><rsc_colocation id="own" rsc="v" with-rsc="w-clone" score="INFINITY"/>
        {constraint}</constraints><rsc_defaults>{defaults}</rsc_defaults>
        <tags><tag id="servers"><obj_ref id="w-clone"/></tag></tags>
        </configuration></cib>""".encode()


def needs_fencing(document):
    configuration = read_configuration(document)
    status = ClusterStatus(now_ms=0, is_quorate=True)
    work, _ = read_state(Snapshot(configuration=configuration, status=status))
    (answer,) = {
        "w-clone" in find_needing_fencing(configuration),
        read_limits(document).allowance_of("w").needs_fencing,
        *(each.requires == "fencing" for each in work.by_id["w-clone"].primitives()),
    }
    return answer


def test_recorded_server_needs_no_fencing():
    assert find_needing_fencing(read_configuration(cib())) == ("disk",)
    assert not needs_fencing(cib())
    assert not needs_fencing(cib(constraint='<rsc_location id="c" rsc="w" node="a" score="1"/>'))


@pytest.mark.parametrize(
    "change",
    [
        {"record": ""},
        {"mark": "false"},
        {"clone": SERVER + meta("promotable", "yes")},
        {"clone": SERVER + meta("clone-max", "1")},
        {"clone": SERVER + meta("globally-unique", "true")},
        {"clone": SERVER + meta("requires", "fencing")},
        {"clone": f'<group id="g">{DISK.format("own-disk")}{SERVER}</group>'},
        {"defaults": meta("clone-max", "1")},
        {"constraint": '<rsc_order id="c" first="disk" then="w-clone" kind="Optional"/>'},
        {"constraint": '<rsc_order id="c" first="disk" then="servers"/>'},
        {"constraint": '<rsc_order id="c" first="w" then="disk"/>'},
        {"constraint": '<rsc_colocation id="c" rsc="w-clone" with-rsc="disk" score="1"/>'},
        {"constraint": '<rsc_colocation id="c" rsc="disk" with-rsc="v" score="INFINITY"/>'},
        {"constraint": '<rsc_ticket id="c" rsc="w-clone" ticket="site"/>'},
        {
            "constraint": '<rsc_order id="c"><resource_set id="s"><resource_ref id="disk"/>'
            '<resource_ref id="w-clone"/></resource_set></rsc_order>'
        },
    ],
)
def test_anything_that_may_mean_data_brings_the_wait_back(change):
    assert needs_fencing(cib(**change))


def test_promotable_clone_waits_even_if_the_address_does_not_follow_it():
    colocation = b'<rsc_colocation id="own" rsc="v" with-rsc="w-clone" score="INFINITY"/>'
    legacy = cib().replace(b"<clone", b"<master").replace(b"</clone", b"</master")
    for document in (cib(clone=SERVER + meta("promotable", "true")), legacy):
        assert needs_fencing(document.replace(colocation, b""))
