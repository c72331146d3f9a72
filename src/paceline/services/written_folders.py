"""Name the folders whose file systems hold the data of resources, to watch their free space."""

from posixpath import normpath

from paceline.model.configuration import Configuration
from paceline.model.health.node_report import WrittenFolder
from paceline.model.resource_tree import primitives_in

_READ_ONLY_TYPES = ("iso9660", "udf", "squashfs", "erofs")
_OF_SERVERS = ("nfs", "nfs4", "cifs", "smb3", "ceph", "glusterfs")
"""A question to a dead server would keep the mount busy, so that its stop would fail."""


def written_folders(configuration: Configuration) -> tuple[WrittenFolder, ...]:
    """Return the mount points of writable file systems, and PostgreSQL's data and WAL."""
    found: list[WrittenFolder] = []
    for each in primitives_in(configuration.resources):
        values = {name: value for one in each.parameters for name, value in one.pairs}
        if each.agent.agent_type == "Filesystem":
            is_written = "ro" not in values.get("options", "").split(",")
            if is_written and values.get("fstype") not in (*_READ_ONLY_TYPES, *_OF_SERVERS):
                path = normpath(values.get("directory", ""))
                found.append(WrittenFolder(resource=each.id, path=path, is_mount_point=True))
        elif data := values.get("pgdata"):
            found += (WrittenFolder(resource=each.id, path=x) for x in (data, f"{data}/pg_wal"))
    return tuple(each for each in found if each.path.startswith("/"))
