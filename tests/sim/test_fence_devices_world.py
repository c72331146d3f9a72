"""The promises hold where recovery does not wait for the power to come back."""

import pytest
from sampled import sampled

from paceline.sim.run import run_seed
from paceline.sim.world import RunOptions


@pytest.mark.parametrize("devices", ["ipmi", "pair"])
@pytest.mark.parametrize("seed", sampled(range(15, 20), one_in=5, mark=pytest.mark.long))
def test_promises_hold(seed: int, devices: str) -> None:
    result = run_seed(seed, RunOptions(fencing=True, devices=devices))
    assert not result.violations, [str(violation) for violation in result.violations]


@pytest.mark.parametrize(("devices", "first"), [("ipmi", ["power"]), ("pair", ["power", "power2"])])
def test_crashed_node_is_switched_off_and_on_again(devices: str, first: list[str]) -> None:
    options = RunOptions(
        nodes=3, kinds=("crash",), count=1, fencing=True, devices=devices, has_clients=False
    )
    result = run_seed(1, options)
    asked = [text.split()[1:3] for _, _, text in result.lines if text.startswith("asks power")]
    wanted = [[f"{device}:", task] for task in ("status", "off", "on") for device in first]
    assert (asked[: len(wanted)], result.violations) == (wanted, ())
