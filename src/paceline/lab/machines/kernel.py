"""A machine's hardware, as words for User-Mode Linux and for `ip`. Pure.

Its network cards are packet sockets on the enclosure's own, which have no address. That needs no
tap device, and so no root.

Source: the kernel's Documentation/virt/uml/user_mode_linux_howto_v2.rst; `linux.uml --help`.
"""

import struct

from paceline.lab import layout, network
from paceline.lab.layout import MACHINE_PARTS, NETWORKS
from paceline.lab.machines import line

PROGRAM = "/usr/bin/linux.uml"
ENVIRONMENT = {"PATH": layout.SEARCH_PATH, "TMPDIR": "/dev/shm", "HOME": "/tmp"}
REGISTERS_LIBRARY = MACHINE_PARTS / "registers.so"
"""Built from `registers.c`, only on a host that needs it."""
MEMORY_MIB = 1024
_LINE_HARDWARE_ADDRESS = "02:00:00:00:00:01"
_SMALL_PACKETS = "gso_max_segs 1"
"""The host hands large packets on uncut, and three of them fill a card's socket."""
_PERIODIC_TICKS = ("nohz=off", "highres=off")
"""Only a kernel with a periodic timer interrupt can count those as its clock."""
_CLOCK_SOURCE = "/sys/devices/system/clocksource/clocksource0/current_clocksource"
CARD_FILTER = b"".join(
    struct.pack("HBBi", *instruction)
    for instruction in (
        (0x20, 0, 0, -0x1000 + 4),  # Load the packet's type.
        (0x15, 0, 1, 4),  # If it is PACKET_OUTGOING,
        (0x06, 0, 0, 0),  # take nothing of it,
        (0x06, 0, 0, -1),  # else all.
    )
)
"""Without it a card hears all that it sends. Source: Documentation/networking/filter.rst."""


def arguments(member: str, *, has_stoppable_clock: bool = False) -> list[str]:
    """Return the kernel's command line."""
    cards = [(each.device, layout.hardware_address(member, each)) for each in NETWORKS]
    return [
        # To reboot, the kernel runs what it was called as. This leaves the reboot to the keeper.
        str(MACHINE_PARTS / "reboot"),
        f"mem={MEMORY_MIB}M", "uml_dir=/tmp", f"umid={member}",
        "con=null", "con0=null,fd:1", "ssl=null",
        # Measuring the processor's speed takes time, and goes wrong on a busy host.
        "lpj=40000000", "initcall_blacklist=raid6_select_algo,init_btrfs_fs",
        *(_PERIODIC_TICKS if has_stoppable_clock else ()),
        "audit=0", "selinux=0", "net.ifnames=0", "loglevel=5",
        "root=/dev/root", "rootfstype=hostfs", "rootflags=/", "ro",
        f"init={MACHINE_PARTS / 'first.sh'}",
        f"ubd0={MACHINE_PARTS / 'system.img'}",
        # The c lets several machines open it.
        f"ubd1c={MACHINE_PARTS / 'shared.img'}",
        f"ubd2={MACHINE_PARTS / 'own.img'}",
        *(
            f"vec{number}:transport=raw,ifname={device},mac={hardware},bpffile={MACHINE_PARTS}/filter"
            for number, (device, hardware) in enumerate([*cards, ("line", _LINE_HARDWARE_ADDRESS)])
        ),
    ]  # fmt: skip


def use_clock_script(*, is_stoppable: bool) -> str:
    """Return the script that makes a machine count its own timer interrupts, or read the host.

    A stopped kernel gets no interrupts. It also misses some on a busy host, so it counts them only
    for a pause. The kernel ignores a source that it cannot use.
    """
    source = "jiffies" if is_stoppable else "timer"
    return (
        f"echo {source} >{_CLOCK_SOURCE} && read -r used <{_CLOCK_SOURCE} && [ $used = {source} ]"
    )


def board_commands() -> str:
    """Return the `ip -batch` lines that make the enclosure's cards ready for the kernel."""
    lines = [
        f"link add board type veth peer name line address {_LINE_HARDWARE_ADDRESS}",
        f"addr add {line.BOARD_ADDRESS}/30 dev board",
        f"link set board {_SMALL_PACKETS} up",
        f"neigh add {line.ATTENDANT_ADDRESS} lladdr {_LINE_HARDWARE_ADDRESS} dev board",
    ]
    for device in ("line", *(each.device for each in NETWORKS)):
        lines += [f"link set {device} arp off addrgenmode none", f"link set {device} up"]
    return "\n".join(lines) + "\n"


def port_commands(member: str) -> str:
    """Return the `ip -batch` lines that make the switch's ports ready for a machine."""
    return "".join(f"link set {network.port(member, each)} {_SMALL_PACKETS}\n" for each in NETWORKS)


def card_commands(member: str) -> str:
    """Return the `ip -batch` lines with which a machine names its cards and takes its addresses."""
    lines = [
        f"link set vec{number} name {each.device} {_SMALL_PACKETS}"
        for number, each in enumerate(NETWORKS)
    ]
    lines += [f"link set vec{len(NETWORKS)} name line netns lab"]
    return "\n".join(lines) + "\n" + network.member_commands(member)


def line_commands() -> str:
    """Return the `ip -batch` lines for the machine's end of the line, in its namespace."""
    return f"addr add {line.ATTENDANT_ADDRESS}/30 dev line\nlink set line up\n"
