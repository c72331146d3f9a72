"""The advice for a missing package, from the text of a node's /etc/os-release."""

import pytest

from paceline.model.host.packages import OWN_PACKAGE, install_advice, parse_os_release

DEBIAN_12 = 'ID=debian\nVERSION_ID="12"\n'
DEBIAN_13 = 'ID=debian\nVERSION_ID="13"\n'
UBUNTU = 'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"\n'
RHEL = 'ID="rhel"\nID_LIKE="fedora"\nVERSION_ID="9.4"\n'
ROCKY = 'ID="rocky"\nID_LIKE="rhel centos fedora"\nVERSION_ID="9.4"\n'
FEDORA = "ID=fedora\nVERSION_ID=42\n"
SUSE = 'ID="sles"\nID_LIKE="suse"\nVERSION_ID="15.5"\n'
AGENTS = ("fence-agents-ipmilan", "fence-agents-sbd", "fence-agents-redfish")


@pytest.mark.parametrize(
    ("system", "packages", "advice"),
    [
        (DEBIAN_12, AGENTS, "apt install fence-agents"),
        (DEBIAN_13, AGENTS, f"apt install {' '.join(AGENTS)}"),
        (UBUNTU, AGENTS, "apt install fence-agents-base fence-agents-extra"),
        (UBUNTU, ["resource-agents"], "apt install resource-agents-base resource-agents-extra"),
        (RHEL, AGENTS, f"dnf install {' '.join(AGENTS)}"),
        (RHEL, [OWN_PACKAGE], "dnf install ./paceline-[0-9]*.rpm"),
        (ROCKY, ["apache2", "iproute2", "kmod"], "dnf install httpd iproute kmod"),
        (FEDORA, ["fence-agents-pve"], "dnf install fence-agents-pve"),
        (SUSE, ["apache2", *AGENTS], "zypper install apache2 fence-agents"),
        ("ID=arch\n", ["apache2"], "apt install apache2   (or: dnf install httpd)"),
        ("", ["kmod"], "apt install kmod   (or: dnf install kmod)"),
    ],
)
def test_advice_has_the_systems_own_names(system: str, packages: list[str], advice: str) -> None:
    assert install_advice(parse_os_release(system), packages) == advice


def test_package_that_the_distribution_lacks_is_in_no_command() -> None:
    advice = install_advice(parse_os_release(ROCKY), ["fence-agents-pve", "curl"])
    assert advice.startswith("dnf install curl, and get fence-agents-pve from its makers")
