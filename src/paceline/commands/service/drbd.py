"""Check that a node's DRBD resource is connected, and cannot lose acknowledged writes."""

import shlex
from collections.abc import Collection, Iterator
from contextlib import suppress
from typing import NamedTuple

from lxml import etree

from paceline.commands.service.answers import WITHOUT_FENCING
from paceline.commands.service.lookup import parameter_of
from paceline.commands.service.recipe import Job
from paceline.model.configuration import Clone, Configuration
from paceline.model.host import drbd
from paceline.model.resource_tree import own_meta, primitives_in
from paceline.model.service.readiness import DRBD_UNSAFE
from paceline.ports.host_calls import InspectHost

_HANDLER = "section[@name='handlers']/option[@name='fence-peer']/@value"


class Mirror(NamedTuple):
    """A DRBD resource of the cluster. A cluster file system on it needs two primaries."""

    name: str
    has_two_primaries: bool = False


def find_mirrors(configuration: Configuration, resources: Collection[str]) -> Iterator[Mirror]:
    """Yield the DRBD resources that these primitives run."""
    for top in configuration.resources:
        meta = own_meta(top) if isinstance(top, Clone) else {}
        has_two = meta.get("promoted-max", meta.get("master-max", "1")) != "1"
        for each in primitives_in((top,)):
            if each.id in resources and (name := parameter_of(each, "drbd_resource")):
                yield Mirror(name, has_two)


def ask_drbd(job: Job, node: str, *words: str) -> str:
    """Return what `drbdadm` prints on a node; "" if it fails."""
    done = job.query(node, "drbdadm", *words)
    return "" if done.status else done.out.strip()


def check_in_sync(job: Job, node: str, name: str, *, is_active: bool = False) -> bool:
    """Say whether a node's copy is up to date and connected. If not, record why.

    The active node can run the service without its peer, so there that is only a risk.
    """
    code = DRBD_UNSAFE if is_active else "drbd-not-ready"
    disk = ask_drbd(job, node, "dstate", name)
    link = drbd.find_disconnection(ask_drbd(job, node, "cstate", name).split())
    subject, look = f"DRBD resource '{name}'", f"Run on {node}: drbdadm status {name}"
    if drbd.has_given_up(link):
        job.error(
            code,
            f"{subject} is {link} on {node}, so nothing is replicated: DRBD has found a split "
            "brain, or was disconnected",
            f"Look for 'Split-Brain' in 'journalctl -k' on {node}. If there is none, run there: "
            f"drbdadm connect {name}",
        )
    elif link == "down":
        job.error("drbd-not-ready", f"{subject} is down on {node}", look)
    elif link:
        message = f"{subject} on {node} is not connected to its peer ({link})"
        job.error(code, f"{message}, so nothing is replicated", look)
    elif not disk.startswith("UpToDate"):
        job.error("drbd-not-ready", f"{subject} is {disk} on {node}, not UpToDate", look)
    return not link and disk.startswith("UpToDate")


def check_new_mirror(job: Job, mirror: Mirror) -> None:
    """Check the nodes that know the resource. DRBD's files may still have to be written."""
    for node in (each for each in job.nodes if ask_drbd(job, each, "sh-dev", mirror.name)):
        check_settings(job, node, mirror)


def check_settings(job: Job, node: str, mirror: Mirror) -> None:
    """Record the settings that can lose writes, in the node's files and in its kernel."""
    name = mirror.name
    if not (commands := ask_drbd(job, node, "--dry-run", "up", name)):
        message = f"drbdadm on {node} cannot read the configuration of DRBD resource '{name}'"
        job.error("no-drbd", message, f"Run on {node}: drbdadm dump {name}")
        return
    accepts = [("allow-two-primaries", "yes")] * mirror.has_two_primaries
    accepts += [("fencing", "resource-only")] * bool(job.answers[WITHOUT_FENCING.name])
    settings = drbd.parse_commands(commands)
    version = drbd.parse_version(ask_drbd(job, node, "--version"))
    faults = [*drbd.find_unsafe(settings, accepts=accepts)]
    if not drbd.has_quorum(settings):
        faults += _find_handler_faults(job, node, name, version)
    if faults:
        lines = "\n    ".join(drbd.safe_lines(version))
        job.error(
            DRBD_UNSAFE,
            f"DRBD resource '{name}' on {node} can lose writes: {'; '.join(faults)}\n"
            f"  Its section in /etc/drbd.d needs these settings:\n    {lines}",
            f"Correct it on each node, and run there: drbdadm adjust {name}",
        )
    # The kernel forgets the settings of a connection that has ended, which is reported anyway.
    elif (shown := job.query(node, "drbdsetup", "show", name).out) and (
        faults := [*drbd.find_unsafe(drbd.parse_shown(shown), accepts=accepts)]
    ):
        message = f"DRBD resource '{name}' on {node} runs with other settings than its file has"
        job.error(DRBD_UNSAFE, f"{message}: {faults[0]}", f"Run on {node}: drbdadm adjust {name}")
    if (
        not drbd.has_quorum(settings)
        and (own := job.query(node, "uname", "-n").out.strip()) != node
    ):
        job.error(
            DRBD_UNSAFE,
            f"the host name of {node} is {own}, so DRBD's fence-peer handler would keep "
            f"'{name}' from being promoted on any node",
            f"Use the node's name in the 'on' sections in /etc/drbd.d, and run on {node}: "
            f"hostnamectl set-hostname {node}",
        )


def _find_handler_faults(job: Job, node: str, name: str, version: int) -> Iterator[str]:
    if not (program := _read_handler(job, node, name)):
        yield "it has no fence-peer handler"
    elif mismatch := drbd.find_handler_mismatch(program, version):
        yield mismatch
    elif not job.hosts.inspect((node,), InspectHost(programs=(program,)))[node].programs:
        yield f"its fence-peer handler {program} is missing or not executable"


def _read_handler(job: Job, node: str, name: str) -> str:
    """Only the dump of all resources has the section `common`."""
    with suppress(etree.XMLSyntaxError, ValueError):
        root = etree.fromstring(ask_drbd(job, node, "dump-xml", "all").encode())
        for path in (f"resource[@name=$name]/{_HANDLER}", f"common/{_HANDLER}"):
            if command := root.xpath(f"string({path})", name=name):
                return next(iter(shlex.split(str(command))), "")
    return ""
