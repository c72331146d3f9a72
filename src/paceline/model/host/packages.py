"""Each distribution's package manager and package names, for advice and for our own packages.

Callers use Debian 13's name for a package. Sources: the distributions' spec and control files, and
"Pacemaker fence agents" in Ubuntu's server guide.
"""

import re
from collections.abc import Iterable, Mapping
from typing import NamedTuple, Protocol

INSTALLERS: Mapping[str, str] = {
    "debian": "apt install",
    "redhat": "dnf install",
    "suse": "zypper install",
}
"""By family."""
OWN_PACKAGE = "./paceline_*.deb"
_FAMILIES = {"debian": "debian", "rhel": "redhat", "fedora": "redhat", "suse": "suse"}
_NONE = ""
"""The distribution has no such package."""
_OWN_RPM = "./paceline-[0-9]*.rpm"
_UNSPLIT = {"debian 12": "fence-agents", "suse": "fence-agents"}
_BASE_AGENT = {**_UNSPLIT, "ubuntu": "fence-agents-base"}
_EXTRA_AGENT = {**_UNSPLIT, "ubuntu": "fence-agents-extra"}
_OTHER_NAMES: Mapping[str, Mapping[str, str]] = {
    OWN_PACKAGE: {"redhat": _OWN_RPM, "suse": _OWN_RPM},
    "apache2": {"redhat": "httpd"},
    "fence-agents-ipmilan": _BASE_AGENT,
    "fence-agents-pve": {**_EXTRA_AGENT, "fedora": "fence-agents-pve", "redhat": _NONE},
    "fence-agents-redfish": _EXTRA_AGENT,
    "fence-agents-sbd": _BASE_AGENT,
    "fence-agents-virsh": _BASE_AGENT,
    "fence-agents-vmware-rest": _EXTRA_AGENT,
    "iproute2": {"redhat": "iproute"},
    "nfs-kernel-server": {"redhat": "nfs-utils"},
    "resource-agents": {"ubuntu": "resource-agents-base resource-agents-extra"},
    "drbd-utils": {"fedora": "drbd-utils drbd-pacemaker", "redhat": _NONE},
}
"""By distribution and version, by distribution, or by family. The most specific one applies."""


class System(Protocol):
    """What a node reports about its operating system."""

    @property
    def family(self) -> str:
        """`debian`, `redhat`, `suse`, or "" for any other."""
        ...

    @property
    def distribution(self) -> str:
        """The id and the version from os-release(5), such as `ubuntu 24.04`."""
        ...


class OsRelease(NamedTuple):
    """A `System`, as its /etc/os-release describes it."""

    family: str = ""
    distribution: str = ""
    title: str = ""
    """Its name for people."""


def parse_os_release(text: str) -> OsRelease:
    """Return what the text of an os-release file says. Other lines are ignored."""
    fields = {name: value.strip(" \r\"'") for name, value in re.findall(r"(?m)^(\w+)=(.*)", text)}
    own = fields.get("ID", "")
    related = f"{own} {fields.get('ID_LIKE', '')}"
    return OsRelease(
        family=next((family for name, family in _FAMILIES.items() if name in related), ""),
        distribution=f"{own} {fields.get('VERSION_ID', '')}".strip(),
        title=fields.get("PRETTY_NAME", ""),
    )


def package_name(system: System, package: str) -> str:
    """Return a package's name on a system, which can be several names; "" if it has none."""
    names = _OTHER_NAMES.get(package, {})
    keys = (system.distribution, system.distribution.partition(" ")[0], system.family)
    return next((names[key] for key in keys if key in names), package)


def install_advice(system: System, packages: Iterable[str]) -> str:
    """Return the command that installs packages, and say which the distribution does not have."""
    wanted = tuple(packages)
    if system.family not in INSTALLERS:
        apt, dnf = (install_advice(OsRelease(each), wanted) for each in ("debian", "redhat"))
        return f"{apt}   (or: {dnf})"
    names = {package: package_name(system, package) for package in wanted}
    lacking = " and ".join(package for package, name in names.items() if not name)
    others = " ".join(dict.fromkeys(filter(None, names.values())))
    steps = (
        others and f"{INSTALLERS[system.family]} {others}",
        lacking and f"get {lacking} from its makers, because this distribution has no such package",
    )
    return ", and ".join(filter(None, steps))
