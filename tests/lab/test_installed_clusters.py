"""Each way of installing Paceline gives a cluster that fails over."""

from pathlib import Path

import pytest
from racks import Rack, make_rack, run_long
from real_things import need_programs
from test_package import install_with_pip, make_git_url, make_package, make_wheel
from test_set_ups import PREPARE, fail_over_stateless_address

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long]


@pytest.mark.expects("node loss")
@pytest.mark.parametrize("way", ["wheel", "git", "deb"])
def test_stateless_address_fails_over(
    way: str, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    need_programs("/usr/sbin/nginx", "/usr/bin/ipmi_sim")
    if way == "deb":
        source = str(make_package("deb", "dpkg-deb", tmp_path))
    else:
        source = (make_wheel if way == "wheel" else make_git_url)(tmp_path)
    with make_rack(Rack, tmp_path_factory) as rack:
        for node in rack.nodes.values():
            if way == "deb":
                run_long(node, f"dpkg -i {source}")
            else:
                install_with_pip(node, "/opt/by-pip", source)
            run_long(node, f"set -e{PREPARE}")
            assert run_long(node, "readlink -f /usr/local/sbin/paceline").startswith("/opt/")
        fail_over_stateless_address(rack)
