"""The quorum device of a corosync.conf: where the nodes look for it, and under which name.

Source: corosync-qdevice(8).
"""

from dataclasses import dataclass

from paceline.model.corosync.corosync_conf import Section, read_cluster_name
from paceline.model.values.numbers import clamped_int

MODEL_NET = "net"
QNETD_PORT = 5403


@dataclass(frozen=True, slots=True, kw_only=True)
class WitnessPlace:
    """What a node needs for its vote. Its certificate is from `host`, and names `cluster`."""

    host: str
    port: int
    cluster: str
    uses_tls: bool


def device_of(conf: Section) -> Section | None:
    """Return the quorum device of a corosync.conf."""
    return next(conf.whole("quorum").all_named("device"), None)


def find_witness(conf: Section) -> WitnessPlace | None:
    """Return the witness, if there is a quorum device of the model net."""
    net = (device_of(conf) or Section()).whole(MODEL_NET)
    if not (host := net.find_option("host")):
        return None
    port = net.find_option("port") or ""
    return WitnessPlace(
        host=host,
        port=clamped_int(port) if port.isdecimal() else QNETD_PORT,
        cluster=read_cluster_name(conf),
        uses_tls=net.find_option("tls") != "off",
    )


def arbiter_of(conf: Section) -> str:
    """Return the host of the quorum device, "" where there is none (of the model net)."""
    witness = find_witness(conf)
    return witness.host if witness else ""


def with_arbiter(conf: Section, host: str) -> Section:
    """Return corosync.conf with its quorum device on this host."""
    quorum = conf.whole("quorum")
    device = quorum.whole("device")
    net = device.whole(MODEL_NET).with_options((("host", host),))
    device = device.with_sections(MODEL_NET, (net,))
    return conf.with_sections("quorum", (quorum.with_sections("device", (device,)),))
