"""Name the packages' maintainer, and write their changelogs in the formats of dpkg and rpm.

Each has one entry, for this build. What has changed is in CHANGELOG.md, which the package contains.
"""

import re
import time
from collections.abc import Mapping
from dataclasses import dataclass
from email.utils import formatdate

_ENTRY = "The changes are listed in /usr/share/doc/paceline/CHANGELOG.md."
_NAME_AND_ADDRESS = re.compile(r"(.*?)\s*<(.*)>")
_ADDRESS = re.compile(r"[^\s<>@,]+@[^\s<>@,]+")


@dataclass(frozen=True, slots=True, kw_only=True)
class Maintainer:
    """Whoever builds the packages. The project has no address of its own, so it can be empty."""

    name: str
    address: str

    def __str__(self) -> str:
        return f"{self.name} <{self.address}>" if self.address else self.name


def read_maintainer(environment: Mapping[str, str]) -> Maintainer:
    """Read DEBFULLNAME and DEBEMAIL, which may be `NAME <ADDRESS>`. Raises ValueError."""
    name, address = (environment.get(each, "").strip() for each in ("DEBFULLNAME", "DEBEMAIL"))
    if both := _NAME_AND_ADDRESS.fullmatch(address):
        name, address = name or both[1], both[2]
    if address and not (address.isprintable() and _ADDRESS.fullmatch(address)):
        raise ValueError(f"DEBEMAIL must be one mail address, not {address!r}")
    if not name.isprintable() or re.search("[<>]", name):
        raise ValueError(f"DEBFULLNAME must be one line of UTF-8 without < and >, not {name!r}")
    return Maintainer(name=name or "The Paceline developers", address=address)


def deb_changelog(version: str, maintainer: Maintainer, *, time_s: int) -> str:
    """Return the changelog of a .deb, as deb-changelog(5) describes it."""
    date = formatdate(time_s, usegmt=True).replace("GMT", "+0000")
    return (
        f"paceline ({version}) unstable; urgency=medium\n\n  * {_ENTRY}\n\n"
        f" -- {maintainer.name} <{maintainer.address}>  {date}\n"
    )


def rpm_changelog(version: str, maintainer: Maintainer, *, time_s: int) -> str:
    """Return the text of a spec file's %changelog; `version` includes the release."""
    # With the time of day: rpm takes a date alone for noon, which may be in the future.
    date = time.strftime("%a %b %d %H:%M:%S UTC %Y", time.gmtime(time_s))
    return f"* {date} {maintainer} - {version}\n- {_ENTRY}\n".replace("%", "%%")
