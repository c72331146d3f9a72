"""A number of any length, from a remote node or a user, crashes no command and no decision."""

import json

import pytest
from tests.commands.command_line import CommandLine
from tests.commands.status_cib import CIB

from paceline.model.errors import InvalidRequestError
from paceline.model.values.numbers import INTEGER_MAX, clamped_int
from paceline.ports.daemon_protocol import parse_request

HUGE = "9" * 5000


@pytest.mark.parametrize(
    ("text", "number"),
    [
        (" -12 ", -12),
        (str(INTEGER_MAX - 1), INTEGER_MAX - 1),
        (HUGE, INTEGER_MAX),
        (f"-1{'0' * 5000}", -INTEGER_MAX),
        (f"{'0' * 5000}7", 7),
    ],
    ids=["small", "large", "huge", "negative", "zeros"],
)
def test_integer_is_limited_to_64_bits(text: str, number: int) -> None:
    assert clamped_int(text) == number


@pytest.mark.parametrize("kind", ["integer", "number", "version"])
def test_rule_compares_a_huge_attribute(kind: str) -> None:
    pcs = CommandLine(CIB.decode().replace('"pingd" value="100"', f'"pingd" value="{HUGE}"'))
    pcs.ok(f"constraint location Address rule score=-INFINITY pingd gt {kind} 5")
    assert "location-Address" in pcs.ok("why Address")


@pytest.mark.parametrize("digits", [18, 400, 5000])
@pytest.mark.parametrize("name", ["pingd", "last-failure-Web#monitor_0", "fail-count-Web#start_0"])
def test_status_shows_a_huge_attribute(name: str, digits: int) -> None:
    pair = f'name="{name}" value="{"9" * digits}"/><nvpair id="f" name="fail-count-Web#monitor_0"'
    pcs = CommandLine(CIB.decode().replace('name="pingd"', pair))
    for line in ("status --full", "status xml", "resource failcount show", "why Web", "overview"):
        assert pcs.ok(line)


@pytest.mark.parametrize(
    "line",
    [
        "stonith level add {} web1 Fence",
        "resource bundle create b container podman image=i network control-port={}",
        "constraint location Address rule date-spec hours={}",
    ],
)
def test_huge_argument_is_refused(line: str) -> None:
    status, _, error = CommandLine(CIB.decode())(line.format(HUGE))
    assert status == 1
    assert "Error:" in error


def test_huge_increment_never_reaches_the_replicas() -> None:
    line = json.dumps({"do": "set-attributes", "values": {"n": f"+={HUGE}"}}).encode()
    with pytest.raises(InvalidRequestError, match="the number to add to 'n' is too long"):
        parse_request(line)
