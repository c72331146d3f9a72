"""What a client's environment may change in the service."""

import os
import time
from collections.abc import Iterator

import pytest

from paceline.api.client_environment import use_time_zone


@pytest.fixture(autouse=True)
def own_zone() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("TZ", "UTC")
        yield
    time.tzset()


@pytest.mark.parametrize(
    "zone", ["", "Europe/Berlin", ":/etc/localtime", "<+03>-3", "CET-1CEST,M3.5.0,M10.5.0/3"]
)
def test_clients_time_zone_is_used(zone: str) -> None:
    use_time_zone({"TZ": "AAA-1"}, {"TZ": zone})
    assert os.environ["TZ"] == zone


@pytest.mark.parametrize("zone", ["/tmp/zone", ":/tmp/zone", "Europe/../../zone", "a\0", "\udcff"])
def test_time_zone_cannot_name_another_file(zone: str) -> None:
    use_time_zone({"TZ": "AAA-1"}, {"TZ": zone})
    assert os.environ["TZ"] == "AAA-1"
