"""Real power cuts without a lab."""

import pytest
from tests.harness.disks import need_disk_images

from paceline.lab.disk_image import private_disks


@pytest.fixture
def disks(tmp_path):
    need_disk_images()
    with private_disks(tmp_path / "a", tmp_path / "b") as both:
        yield both


@pytest.fixture(autouse=True)
def disk():
    """Turn off the suite's simulated disk, whose open files would prevent an unmount."""
