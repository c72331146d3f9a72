"""Derive the places in which a unit may keep data from its name, settings and configuration.

systemd knows only some of them. The others are guesses, which count only if the unit's user may
write there. Source: systemd.exec(5).
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise
from posixpath import basename, normpath

from paceline.model.host.unit_settings import UnitSettings

_WITHOUT_DATA = (
    "/bin", "/boot", "/dev", "/etc", "/lib", "/lib64", "/proc", "/run", "/sbin", "/sys", "/tmp",
    "/usr", "/var/cache", "/var/lock", "/var/log", "/var/run", "/var/tmp", "/var/lib/systemd",
    "/var/lib/sss", "/var/lib/nginx", "/var/lib/varnish", "/var/spool/squid",
)  # fmt: skip
"""The system's own folders, and the caches that some packages keep among the data."""
_OWN_PROGRAM = re.compile(r"/usr/local/(?!(s?bin|etc|include|lib\w*|man|share|src)(/|$))")
_OF_EVERYBODY = (
    "/", "/home", "/media", "/mnt", "/opt", "/root", "/var", "/var/lib", "/var/spool",
    "/var/lib/containers", "/var/lib/docker",
)  # fmt: skip
_SCRATCH = re.compile(r"\.?(cache|logs?|te?mp|run)")
_FOR_DATA = re.compile(
    r"(data|db|database|state|storage|store|uploads?|spool|queue|persistence)(dir|path|file)?"
)
_NOT_FOR_DATA = re.compile(
    r"(logs?|cache|te?mp|pid|sock|socket|lock|certs?|key|ssl|tls|ca|conf|config|plugins?|static"
    r"|templates?|include|java|jre|python|library|classpath|venv|virtual)(dir|path|file|home)?"
)
_ANY_FOLDER = re.compile(r"dir|directory|folder|home|location|path")
_PATH = re.compile(r"""(?:^|[\s=:,"'(>])(?!//[^/])/+([^\s:,;"'?)<>]+)""")
"""Also that of `sqlite:////srv/a.db`, but not the host of `http://host/`."""
_SETTING = re.compile(r"""\s*["']?([\w.-]+)["']?[\s=:]+(.*)""")
_OTHER_NAMES = {
    "mariadb": "mysql", "mongod": "mongodb", "named": "bind", "slapd": "ldap", "smbd": "samba",
    "smb": "samba", "isc-dhcp": "dhcp", "dovecot": "mail", "influxd": "influxdb",
}  # fmt: skip
"""Servers that start as root, and whose folders are not named after their unit."""
_BORROWS_USER = re.compile("exporter|proxy|pgbouncer|pgpool")
"""Units that often run as the user of the server which they stand beside."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Place:
    """A folder or file in which a unit may keep data."""

    path: str
    is_for_data: bool = False
    """Otherwise it may also hold the unit's program and configuration."""
    is_declared: bool = False
    """The unit is known to be able to write there, whoever owns the files."""
    is_default: bool = False
    """Only the unit's name or user suggests it. A setting may have replaced it."""


def is_below(path: str, folders: Iterable[str]) -> bool:
    """Say whether a path is one of these folders, or in one."""
    return any(f"{path}/".startswith(f"{each.rstrip('/')}/") for each in folders)


def may_hold_data(path: str) -> bool:
    """Say whether a path is neither the system's, nor one that many programs share."""
    is_system = is_below(path, _WITHOUT_DATA) and not _OWN_PROGRAM.match(path)
    return path.startswith("/") and not is_system and path not in _OF_EVERYBODY


def is_scratch(path: str) -> bool:
    """Say whether a path is named like a folder for logs, caches or temporary files."""
    return any(map(_SCRATCH.fullmatch, path.split("/")))


def names_of(unit: str, user: str) -> list[str]:
    """Return what the folders of a unit's package may be called."""
    name = unit.removesuffix(".service").partition("@")[0]
    short = re.sub(r"-(server|daemon)$", "", name)
    has_own_user = user != "root" and not _BORROWS_USER.search(unit)
    names = (name, short, _OTHER_NAMES.get(short, ""), user if has_own_user else "")
    return [each for each in dict.fromkeys(names) if each]


def instance_folders(unit: str, user: str) -> dict[str, tuple[str, ...]]:
    """Return the folders that may be a template instance's, by the folder of all instances."""
    instance = unit.removesuffix(".service").partition("@")[2]
    return {
        f"{top}/{name}": tuple(f"{top}/{name}{joint}{instance}" for joint in "/-@")
        for name in (names_of(unit, user) if instance else ())
        for top in ("/var/lib", "/var/spool", "/srv")
    }


def declared_places(settings: UnitSettings) -> Iterator[Place]:
    """Yield the places that systemd prepares for a unit to write to."""
    for name in settings.words("StateDirectory"):
        for top in ("/var/lib", "/var/lib/private"):  # The second is for DynamicUser.
            yield Place(path=normpath(f"{top}/{name}"), is_for_data=True, is_declared=True)
    for word in (*settings.words("ReadWritePaths"), *settings.words("BindPaths")):
        yield from _place(word.lstrip("-+").split(":")[0], is_declared=True)


def default_places(unit: str, user: str, home: str) -> Iterator[Place]:
    """Yield the places that are customary for a unit's name and user."""
    tops = ("/var/lib", "/var/spool", "/var", "/var/opt", "/srv", "/opt")
    instances = (x for each in instance_folders(unit, user).values() for x in each)
    named = (f"{top}/{name}" for name in names_of(unit, user) for top in tops)
    for path in (*instances, *named, *(() if _BORROWS_USER.search(unit) else (home,))):
        yield from _place(path, is_default=True)


def named_places(
    settings: UnitSettings, commands: Sequence[Sequence[str]], variables: Mapping[str, str]
) -> Iterator[Place]:
    """Yield the working directory, and the paths in a unit's commands and environment."""
    yield from _place(settings.get("WorkingDirectory").lstrip("!-"))
    for name, value in variables.items():
        yield from () if name == "PATH" else _setting_places(name, value)
    for before, word in (pair for words in commands for pair in pairwise(words)):
        option = before if before.startswith("-") and "=" not in before else ""
        yield from _setting_places(word.partition("=")[0] if "=" in word else option, word)


def configured_places(line: str) -> Iterator[Place]:
    """Yield the places that a line of a configuration file names, such as `datadir = /srv/db`."""
    if found := _SETTING.match(line):
        words = _words_of(found[1])
        if any(_FOR_DATA.fullmatch(x) or _ANY_FOLDER.fullmatch(x) for x in words):
            yield from _setting_places(found[1], found[2])


def open_places(paths: Iterable[str]) -> Iterator[Place]:
    """Yield the files that a running unit has open for writing."""
    for path in paths:
        yield from _place(path, is_declared=True)


def is_writable(place: Place, settings: UnitSettings) -> bool:
    """Say whether a unit's sandbox lets it write to a place."""
    if place.is_declared:
        return True
    is_strict = settings.get("ProtectSystem") == "strict" or settings.get("DynamicUser") == "yes"
    is_home = is_below(place.path, ("/home", "/root")) and settings.get("ProtectHome") in ("", "no")
    closed = (*settings.words("ReadOnlyPaths"), *settings.words("InaccessiblePaths"))
    binds = (
        x.split(":") for x in (*settings.words("BindPaths"), *settings.words("BindReadOnlyPaths"))
    )
    covered = (*(x.lstrip("-+") for x in closed), *(x[1] for x in binds if len(x) > 1))
    return (is_home or not is_strict) and not is_below(place.path, covered)


def paths_in(text: str) -> list[str]:
    """Return the absolute paths in an argument or a value."""
    return [normpath(f"/{each}") for each in _PATH.findall(text)]


def _words_of(name: str) -> list[str]:
    return re.findall("[a-z]+", name.lower())


def _setting_places(name: str, value: str) -> Iterator[Place]:
    words = _words_of(name)
    if not any(map(_NOT_FOR_DATA.fullmatch, words)):
        for path in paths_in(value):
            yield from _place(path, is_for_data=any(map(_FOR_DATA.fullmatch, words)))


def _place(
    path: str, *, is_for_data: bool = False, is_declared: bool = False, is_default: bool = False
) -> Iterator[Place]:
    path = normpath(path)
    if may_hold_data(path) and not is_scratch(path):
        is_customary = is_below(path, ("/var/lib", "/var/spool", "/var/mail"))
        yield Place(
            path=path,
            is_for_data=is_for_data or is_customary or bool(_FOR_DATA.fullmatch(basename(path))),
            is_declared=is_declared,
            is_default=is_default,
        )
