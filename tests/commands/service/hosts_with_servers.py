"""A Debian host in memory on which Apache, NFS, Redis and Unbound have just been installed."""

from tests.commands.system_in_memory import MemorySystem

from paceline.ports.host_calls import DiskState, Listener, UnitState

DISK = "/dev/disk/by-id/scsi-nfs"
RUNNING = UnitState(is_installed=True, is_enabled=True, is_active=True)
AGENTS = ("IPaddr2", "apache", "nginx", "Filesystem", "nfsserver", "exportfs", "nfsnotify")


def install(system: MemorySystem, address: str) -> None:
    system.addresses = (f"{address}/24",)
    system.programs |= {
        "apt-get",
        "apache2",
        "apache2ctl",
        "curl",
        "exportfs",
        "rpc.nfsd",
        "mkfs.xfs",
    }
    system.programs |= {f"/usr/lib/ocf/resource.d/heartbeat/{name}" for name in AGENTS}
    system.write("/etc/apache2/apache2.conf", "Include ports.conf\n")
    system.write("/etc/apache2/ports.conf", "Listen 80\n<IfModule ssl_module>\n\tListen 443\n")
    system.write("/etc/apache2/conf-enabled/charset.conf", "")
    system.units |= dict.fromkeys(("apache2", "nfs-server", "redis-server", "unbound"), RUNNING)
    system.listeners = (
        Listener(address="*", port=80, program="apache2"),
        Listener(address="*", port=2049),
    )
    system.disks[DISK] = DiskState(size_bytes=1 << 30)
