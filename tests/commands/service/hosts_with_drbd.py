"""DRBD's programs on a host in memory. They answer in the form of drbd-utils 9.22 for DRBD 8.4."""

from dataclasses import dataclass

from tests.commands.system_in_memory import MemorySystem

from paceline.ports.host_calls import HostChanged, RunProgram, UnitState

HANDLER = "/usr/lib/drbd/crm-fence-peer.sh"
QUESTIONS = (
    "sh-dev", "sh-ll-dev", "dstate", "cstate", "role", "dump-xml", "--dry-run", "--version"
)  # fmt: skip
FENCING = "--fencing=resource-and-stonith"


def handlers(command: str) -> str:
    option = f'<option name="fence-peer" value="{command}"/>'
    return f'<section name="handlers">{option}</section>' if command else ""


@dataclass
class Drbd:
    """The guide's resource `data`. `options` are the file's, `shown` the kernel's."""

    system: MemorySystem
    host_name: str
    content: str = "ext4"
    dstate: str = "UpToDate/UpToDate"
    cstate: str = "Connected"
    options: str = f"{FENCING} --protocol=C"
    shown: str = "fencing         \tresource-and-stonith;"
    handler: str = HANDLER
    common_handler: str = ""
    version: str = "0x08040b"

    def __post_init__(self) -> None:
        self.system.programs |= {"drbdadm", "mkfs.ext4", "/usr/lib/ocf/resource.d/linbit/drbd"}
        self.system.programs |= {HANDLER, HANDLER.replace(".sh", ".9.sh")}
        self.system.units["drbd"] = UnitState(is_installed=True)
        self.system.run = self.run

    def run(self, program: RunProgram) -> HostChanged:
        is_flushed = any("--flushbufs" in getattr(x, "argv", ()) for x in self.system.changes)
        answers = {
            "drbdadm sh-dev": "/dev/drbd0",
            "drbdadm sh-ll-dev": "/dev/vdc",
            "drbdadm role": "Secondary/Secondary",
            "drbdadm dstate": self.dstate,
            "drbdadm cstate": self.cstate,
            "drbdadm --version": f"DRBDADM_API_VERSION=1\nDRBD_KERNEL_VERSION_CODE={self.version}",
            "drbdadm --dry-run": f"drbdsetup-84 new-resource data\ndrbdsetup-84 x {self.options}",
            "drbdadm dump-xml": f"<config><common>{handlers(self.common_handler)}</common>"
            f'<resource name="other">{handlers(HANDLER)}</resource>'
            f'<resource name="data">{handlers(self.handler)}</resource></config>',
            "drbdsetup show": f"resource data {{\n    disk {{\n        {self.shown}\n    }}\n}}",
            "uname -n": self.host_name,
            "blkid --probe": f"TYPE={self.content}\nUUID=u" * is_flushed,
        }
        return HostChanged(out=answers.get(" ".join(program.argv[:2]), ""))
