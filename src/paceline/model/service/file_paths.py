"""Parse the paths and patterns of a service's files, from a command or from the configuration."""

from paceline.model.service.file_tree import is_within, path_text

PATH_BYTES_MAX, LEVELS_MAX = 4095, 100
"""The kernel's limit, and that of a scan, in which each level of folders takes a descriptor."""
_OF_THE_NODE = b"""
    /boot /dev /proc /run /sys /var/run /var/log /etc/corosync /etc/paceline /etc/pacemaker
    /etc/booth /etc/default/sbd /etc/sysconfig/sbd /var/lib/paceline /var/lib/corosync
    /var/lib/pacemaker /var/lib/pcsd /var/lib/dpkg /var/lib/rpm /opt/paceline /etc/hostname
    /etc/machine-id /etc/fstab /etc/passwd /etc/shadow /etc/group /etc/gshadow /etc/ssh
    /etc/network /etc/netplan /etc/NetworkManager /etc/systemd/network /etc/iscsi
""".split()
"""Neither these, nor what is in them, nor a folder that contains them."""
_TOO_WIDE = b"""
    /bin /sbin /lib /lib64 /usr /usr/bin /usr/sbin /usr/lib /usr/lib64 /usr/share /tmp /var/tmp
    /etc/systemd/system
""".split()
"""What is in them may be synced. The last has the drop-ins with which the cluster runs units."""


def why_forbidden(path: bytes) -> str:
    """Return why a path cannot be synced, or ""."""
    name, parts = path_text(path), path.split(b"/")
    if path == b"/" or path in _TOO_WIDE:
        return f"{name} belongs to the operating system; name the service's own paths in it"
    if parts[0] or not path or b"\0" in path or {b"", b".", b".."} & {*parts[1:]}:
        return f"'{name}' is not an absolute path without '.' and '..'"
    for own in _OF_THE_NODE:
        if is_within(path, own):
            return f"{path_text(own)} belongs to each node itself"
        if is_within(own, path):
            return f"{name} contains {path_text(own)}, which belongs to each node itself"
    return ""


def is_of_the_node(path: bytes) -> bool:
    """Say whether a path belongs to each node itself."""
    return any(is_within(path, own) for own in _OF_THE_NODE)


def holds_own_files(folder: bytes) -> bool:
    """Say whether a folder contains what belongs to each node, so that nodes cannot share it."""
    return any(is_within(own, folder) for own in _OF_THE_NODE)


def parse_path(text: str) -> str:
    """Return an absolute path without repeated or trailing slashes. Raises ValueError."""
    names = [each for each in text.split("/") if each not in ("", ".")]
    if len(text.encode()) > PATH_BYTES_MAX or len(names) > LEVELS_MAX:
        limits = f"{PATH_BYTES_MAX} bytes or {LEVELS_MAX} levels"
        raise ValueError(f"the path '{text[:40]}...' has more than {limits}")
    if not text.startswith("/") or ".." in names:
        raise ValueError(f"'{text}' is not an absolute path without '..'")
    return "/" + "/".join(names)


def parse_added(text: str) -> str:
    """Return a path that a user adds to a service's files. Raises ValueError."""
    _check_single(text)
    path = parse_path(text)
    if why := why_forbidden(path.encode()):
        raise ValueError(f"cannot be synced: {why}")
    if "*" in path:
        raise ValueError(f"'{text}' has a wildcard, which only an exclusion may; add its folder")
    return path


def parse_pattern(text: str) -> str:
    """Return an exclusion in the form in which it is matched. Raises ValueError."""
    _check_single(text)
    pattern = (parse_path(text) if text.startswith("/") else text).rstrip("/")
    if pattern in ("", ".", "..") or ("/" in pattern and pattern[0] != "/"):
        raise ValueError(f"'{text}' is neither an absolute path nor a file name such as '*.log'")
    return pattern


def _check_single(text: str) -> None:
    """A list with other separators would silently match nothing."""
    if any(mark + start in f"{text}/" for mark in ",;\u00a0" for start in "/*"):
        raise ValueError(f"'{text}' looks like part of a list; separate paths with plain spaces")
