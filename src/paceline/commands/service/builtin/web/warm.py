"""The warm standby of a web service: the server runs on all nodes, and only the addresses move.

The group then holds only the addresses, and the server is a clone. An address leaves before its
server stops. Their starts have no order: an address would wait for the servers of all nodes, also
for one that is broken.
"""

from collections.abc import Mapping, Sequence
from ipaddress import ip_interface
from urllib.parse import urlsplit

from paceline.cib.edit.temporary import add_ban_from_others, hide_temporary
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import Element, has_id
from paceline.commands.request.edit import read_cib
from paceline.commands.request.questions import ask_yes_no
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.request.temporary_change import Naming, Temporary, temporarily
from paceline.commands.service.addresses import find_own_address
from paceline.commands.service.builtin.disk import has_disk
from paceline.commands.service.builtin.timers import runs_timer
from paceline.commands.service.builtin.web.servers import Listen
from paceline.commands.service.parts import Clone, Colocation, Order, Words, clone_command, render
from paceline.commands.service.recipe import Check, Job, address_of
from paceline.commands.service.setups import mount_points
from paceline.commands.service.state import wait_until_settled
from paceline.display.services import serving_nodes
from paceline.model.errors import refusal
from paceline.model.service.check_settings import PAGE_MISSING
from paceline.model.service.observation import Outcome
from paceline.model.service.readiness import SERVER_SILENT
from paceline.model.temporary_change import Purpose
from paceline.ports.host_calls import HostInspected, InspectHost
from paceline.services.checks.configured import read_checks

CANNOT_BE_WARM = "cannot-be-warm"
_QUESTION = "Keep the server running on all nodes, so that only the address has to move?"
_ONE_WAY = {"kind": "Optional", "symmetrical": "false"}
CLONE = Clone(meta={"migration-threshold": "3", "failure-timeout": "60s"})


def clone_of(job: Job) -> str:
    """Return the id of the server's clone."""
    return f"{job.name}-server-clone"


def check_no_disk(job: Job) -> None:
    """Raise InvalidRequestError if a service is to be warm, and has a disk."""
    if job.answers["warm"] and has_disk(job.answers):
        raise refusal(
            CANNOT_BE_WARM,
            "a service with a disk cannot be warm: only the active node can mount the disk",
            advice="  Repeat the command without --warm.",
        )


def choose(
    job: Job, texts: Mapping[str, str], listens: Mapping[str, Sequence[Listen]], port: int
) -> bool:
    """Say whether the service is warm. On a terminal a new one is offered that, if it can be."""
    obstacle = next(
        filter(None, (_find_obstacle(job, x, texts[x], listens[x], port) for x in texts)), ""
    )
    if not job.answers["warm"]:
        may_ask = not job.is_configured and not job.request.has("warm") and not obstacle
        may_ask = may_ask and not has_disk(job.answers)
        return may_ask and ask_yes_no(job.request, "warm", _QUESTION, default=False)
    if obstacle:
        options = "--stateless=no " * bool(job.answers["stateless"]) + "--warm=no"
        job.error(CANNOT_BE_WARM, obstacle, f"Use {options}, which runs it on one node at a time.")
    return True


def _find_obstacle(job: Job, node: str, text: str, listens: Sequence[Listen], port: int) -> str:
    words = text.replace('"', " ").replace(";", " ").split()
    for folder in mount_points(job):
        if any(f"{word}/".startswith(f"{folder}/") for word in words):
            return f"the server on {node} uses {folder}, which the cluster mounts on one node"
    sockets = [each.socket for each in listens if each.socket.port == port]
    if any(each.address == address_of(job) for each in sockets):
        return f"the server on {node} listens on the virtual IP itself, which only one node has"
    return ""


def constraints(job: Job) -> tuple[Colocation, Order]:
    """Return the constraints between the addresses and the server's clone."""
    clone = clone_of(job)
    return (
        Colocation(resource=job.name, with_resource=clone, score="INFINITY"),
        Order(
            first=job.name, first_action="stop", then=clone, then_action="stop", options=_ONE_WAY
        ),
    )


def switch(job: Job, *, is_warm: bool) -> Sequence[Words]:
    """Return the commands that make a configured service warm or cold. Its server keeps running."""
    root, server, clone = read_cib(job.ports), f"{job.name}-server", clone_of(job)
    ban = f"location-{clone}-ending"
    is_implied = job.request.has("stateless") and job.answers["stateless"]
    if has_id(root, clone) == is_warm or not (job.request.has("warm") or is_implied):
        # A killed command of release 0.4.0 may have left its ban.
        return (("constraint", "delete", ban),) if has_id(root, ban) else ()
    if is_warm:
        ungroup = ("resource", "group", "remove", job.name, server)
        return (ungroup, clone_command(server, CLONE), *render(*constraints(job)))
    holders = serving_nodes(view_of_snapshot(job.ports.cib.read(), job.ports.now_ms()), (job.name,))
    node = next(iter(holders), job.nodes[0])

    def add(root: Element, naming: Naming) -> None:
        add_ban_from_others(root, naming(clone), node)

    # A primitive that is found on several nodes would be restarted. The ban goes with the clone.
    job.request.progress(f"Stopping {server} on all nodes except {node}.")
    change = Temporary(Purpose.COLD, f"the stop of {server} on the other nodes", add)
    if not job.steps.is_dry_run:
        with temporarily(job.request, job.ports, change, outlasts_block=True):
            wait_until_settled(job, (clone,))
    root = read_cib(job.ports)
    hide_temporary(root)
    ids = (
        each.get("id", "")
        for each in root.iterfind("configuration/constraints/*")
        if clone in each.attrib.values()
    )
    members = (
        each.get("id", "") for each in root.iterfind(f".//group[@id='{job.name}']/primitive")
    )
    timer = next((each for each in members if runs_timer(job, each)), "")
    return (
        *(("constraint", "delete", each) for each in ids),
        ("resource", "unclone", server),
        ("resource", "group", "add", job.name, server, *(("--before", timer) if timer else ())),
    )


def check_answers(job: Job, node: str, host: HostInspected, planned: Check) -> bool:
    """Say whether the server serves the checked page at its node's address.

    One that runs and does not answer is an error.
    """
    read, wanted = job.ports.cib.read(), ip_interface(job.answers["address"]).ip
    running = serving_nodes(view_of_snapshot(read, job.ports.now_ms()), (clone_of(job),))
    own = find_own_address(job, host)
    check = read_checks(read_configuration(read.document)).get(job.name)
    asked = check if check and not check.fault else planned
    parts = urlsplit(asked.url)
    if node not in running or not own or parts.hostname != str(wanted):
        return False
    own = f"[{own}]" if ":" in own else own
    url = parts._replace(netloc=own + (f":{parts.port}" if parts.port else "")).geturl()
    # The virtual IP selects the site, as it does for clients. An IPv6 address is no valid name.
    name = asked.host or (str(wanted) if wanted.version == 4 and url.startswith("http") else "")
    found = job.hosts.inspect((node,), InspectHost(sites=((url, name),)))[node]
    outcome = next((each.outcome for each in found.answers), None)
    # Never strictly: a virtual host for the virtual IP has no page at the node's own address.
    # A node of 0.4.0 gives only the text.
    problem = next((each for each in found.sites if each not in PAGE_MISSING), "")
    if problem and outcome not in (Outcome.MISSING, Outcome.CHECKER):
        advice = f"See its log, or restart it: pcs resource restart {clone_of(job)} {node}"
        job.error(SERVER_SILENT, f"the server on {node} does not answer ({problem})", advice)
    return outcome is Outcome.SERVED
