"""Tell the file systems that several nodes can use at once.

Source: fstab(5), whose format /proc/self/mounts has too.
"""

SHARED_TYPES = (
    "nfs", "nfs4", "cifs", "smb3", "gfs2", "ocfs2", "ceph", "fuse.ceph-fuse", "fuse.glusterfs",
    "glusterfs", "lustre",
)  # fmt: skip


def mounts_of(table: str, types: tuple[str, ...]) -> list[str]:
    """Return the mount points of these types in a mount table."""
    rows = (line.split() for line in table.splitlines() if not line.lstrip().startswith("#"))
    return [x[1].replace(r"\040", " ") for x in rows if len(x) > 2 and x[2] in types]
