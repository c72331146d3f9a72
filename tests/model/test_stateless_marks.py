"""The mark `paceline-stateless` counts only where the probe can protect the address."""

import pytest

from paceline.cib.parse.document import read_configuration
from paceline.model.stateless import find_stateless


def counts(**parameters):
    pairs = "".join(f'<nvpair id="{k}" name="{k}" value="{v}"/>' for k, v in parameters.items())
    document = f"""<cib><configuration><resources>
        <primitive id="v" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="i">{pairs}</instance_attributes>
          <meta_attributes id="m">
            <nvpair id="s" name="paceline-stateless" value="true"/>
          </meta_attributes>
        </primitive></resources></configuration></cib>"""
    return bool(find_stateless(read_configuration(document.encode())))


@pytest.mark.parametrize(
    ("parameters", "expected"),
    [
        ({"ip": "fd00::1"}, True),
        ({"ip": "fd00::1", "nodad": "false"}, True),
        ({"ip": "fd00::1", "nodad": "true"}, False),
        ({"ip": "192.0.2.1", "nodad": "true"}, True),
        ({"ip": "192.0.2.1", "network_namespace": "web"}, False),
        ({"ip": "192.0.2.1", "lvs_support": "true"}, False),
        ({"ip": "www"}, False),
    ],
)
def test_mark_depends_on_the_parameters(parameters, expected):
    assert counts(**parameters) is expected
