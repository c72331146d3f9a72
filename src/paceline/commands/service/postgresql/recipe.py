"""The recipe `postgresql`: a primary, streaming standbys and an address."""

import ipaddress
import secrets
from collections.abc import Sequence

from paceline.commands.peers.files import send_files
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.request.edit import read_cib
from paceline.commands.request.snapshots import options_of
from paceline.commands.service.postgresql.replication import (
    describe,
    find_stored,
    read_replication,
    wait_for_standbys,
)
from paceline.commands.service.postgresql.survey import Survey, survey
from paceline.commands.service.recipe import (
    ADDRESS,
    Job,
    Option,
    OptionType,
    Plan,
    Recipe,
    Words,
    address_of,
    create_address,
    endpoint,
)
from paceline.model.corosync_conf import read_nodes
from paceline.model.postgresql import AGENT, REPLACE_DATA
from paceline.model.secret_word import SECRET_WORD
from paceline.ports.node_calls import File, FileName, secret_instance

PASSWORD = "replication_password"
ELIGIBLE_SCORE = 2000
"""Outweighs the -1000 that PAF gives to a standby that was not connected at the last monitor. In
synchronous mode the election makes any node safe to promote, so that must not block a failover."""


def plan(job: Job) -> Plan:
    """Check the nodes, and return the resources and constraints."""
    if not job.is_configured:
        _check_cluster(job)
    found, port = survey(job), job.answers["port"]
    return Plan(
        resources=(f"{job.name}-clone", f"{job.name}-ip"),
        commands=tuple(_commands(job, found)),
        check=endpoint(job, "postgresql", port),
        ports=(int(port),),
        programs=("postgres", "postmaster"),
        units=found.units,
        changes=found.changes,
        detected={"bin-dir": found.bin_dir, "data-dir": found.data_dir},
        prepare=lambda: _store_password(job),
        finish=lambda: _start_standbys(job),
        examine=lambda node: _examine(job, node),
        notes=(
            f"Clients connect to {address_of(job)}, port {port}. To create a user for them, run on"
            f" the primary: runuser -u postgres -- createuser -p {port} --pwprompt NAME",
        ),
    )


def _examine(job: Job, node: str) -> None:
    found = read_replication(job)
    member = found.members.get(node)
    if (
        found.primary
        and member is not None
        and member.role == "standby"
        and not member.is_streaming
    ):
        job.error(
            "not-streaming",
            f"the standby on {node} does not stream from the primary",
            f"To see why: paceline service show {job.name}",
        )


def _check_cluster(job: Job) -> None:
    if len(job.nodes) < 2:
        job.error("too-few-nodes", "a replicated database needs at least two nodes")
    if job.answers["from"] not in ("", *job.nodes):
        job.error("not-a-node", f"{job.answers['from']} is not one of the service's nodes")
    has_fencing = options_of(read_cib(job.ports), job.ports.now_ms()).fencing_enabled
    if not has_fencing and not job.answers["without-fencing"]:
        job.error(
            "no-fencing",
            "fencing is disabled, so a partition could leave two primaries and lose commits",
            "Set up fencing first. For a trial, add --without-fencing.",
        )
    if job.answers["synchronous"] and len(job.nodes) == 2:
        message = "with two nodes in synchronous mode, commits wait while either node is down"
        job.request.findings.warn("two-nodes", message)
    _clients(job)


def _clients(job: Job) -> str:
    """Return the network that may log in. An existing database keeps its own rules."""
    given, address = job.answers["clients"], job.answers["address"]
    if not given and (job.answers["from"] or "/" not in address):
        return "" if job.answers["from"] else "samenet"
    try:
        network = str(ipaddress.ip_network(given or address, strict=False))
    except ValueError:
        network = ""
    if not network or "%" in given:  # The scope of an IPv6 address may be any text.
        job.error("bad-network", f"--clients: '{given}' is not a network such as 10.0.0.0/8")
    return network


def _commands(job: Job, found: Survey) -> list[Words]:
    name, answers = job.name, job.answers
    clone, address, first = f"{name}-clone", f"{name}-ip", answers["from"] or job.nodes[0]
    hosts = {one.name: one.addresses[0] for one in read_nodes(read_cluster_conf(job.ports))}
    parameters = {
        "bindir": found.bin_dir,
        "pgdata": found.data_dir,
        "pgport": answers["port"],
        "address": address_of(job),
        "nodes": " ".join(f"{node}={hosts[node]}" for node in job.nodes),
        "initial_primary": first,
        "initial_config": found.config_dir,
        "clients": _clients(job),
        "synchronous": "true" if answers["synchronous"] else "false",
        "rejoin": answers["rejoin"],
        PASSWORD: SECRET_WORD,
    }
    # A refused promotion is a failure. It must not ban a node that the next election needs.
    meta = ("meta", "migration-threshold=INFINITY", "failure-timeout=120s")
    values = (f"{key}={value}" for key, value in parameters.items() if value)
    one_way = ("symmetrical=false", "kind=Mandatory")
    rule = ("constraint", "location", clone, "rule")
    commands = [
        # An earlier service of this name may have been deleted with pcs.
        *_unset_attributes(job),
        ("resource", "create", name, AGENT, *values, *meta),
        ("resource", "promotable", name, "meta", "notify=true"),
        create_address(job),
        ("constraint", "colocation", "add", address, "with", "Promoted", clone, "score=INFINITY"),
        ("constraint", "order", "promote", clone, "then", "start", address, *one_way),
        # The standbys receive the last WAL through the address, so it goes after the demotion.
        ("constraint", "order", "demote", clone, "then", "stop", address, *one_way),
        # The standbys are copied from the primary, so they start only once it runs.
        (*rule, f"constraint-id={_first_start(job)}", "score=-INFINITY", f"#uname ne {first}"),
        # A node that joins the cluster later is not one of the voters.
        (*rule, "score=-INFINITY", " and ".join(f"#uname ne {node}" for node in job.nodes)),
    ]
    if answers["synchronous"]:
        commands.append((*rule, "role=Promoted", f"score={ELIGIBLE_SCORE}", "defined #uname"))
    commands += [
        ("node", "attribute", node, f"{name}-{REPLACE_DATA}=yes") for node in found.occupied
    ]
    return commands


def _unset_attributes(job: Job) -> list[Words]:
    return [("node", "attribute", node, f"{key}=") for node, key in find_stored(job)]


def _first_start(job: Job) -> str:
    return f"{job.name}-first-start"


def _store_password(job: Job) -> None:
    secret = File(
        name=FileName.RESOURCE_SECRET,
        instance=secret_instance(job.name, PASSWORD),
        content=secrets.token_hex(24).encode(),
    )
    job.steps.do(
        f'cibsecret -C set {job.name} {PASSWORD} "$(openssl rand -hex 24)"',
        lambda: send_files(job.request, job.ports, job.nodes, [secret]),
    )


def _start_standbys(job: Job) -> None:
    held = any(
        one.get("id") == _first_start(job) for one in read_cib(job.ports).iter("rsc_location")
    )
    if held or not job.is_configured:
        job.steps.run("constraint", "delete", _first_start(job))
    if not job.steps.is_dry_run:
        wait_for_standbys(job, job.nodes)


def _remove_attributes(job: Job) -> Sequence[str]:
    last = read_replication(job).election
    job.steps.configure(_unset_attributes(job))
    if last is None:
        return ()
    return (
        f"The data directories were kept. {last.node} was the last primary; to use its database"
        f" again, add the service with: --from {last.node} --data-dir {job.answers['data-dir']}"
        " --replace-data",
    )


RECIPE = Recipe(
    kind="postgresql",
    help="A PostgreSQL primary with streaming standbys and a virtual IP.",
    options=(
        ADDRESS,
        Option(
            name="synchronous",
            label="Synchronous replication",
            help="Acknowledge a commit only once a majority of the nodes has it",
            type=OptionType.FLAG,
        ),
        Option(
            name="rejoin",
            label="Rebuild a failed primary",
            help="Rebuild a failed primary as a standby automatically, or with 'service rejoin'",
            type=OptionType.CHOICE,
            choices=("manual", "auto"),
            default="manual",
        ),
        Option(
            name="from",
            label="Use the existing database on",
            help="Node with an existing database to use",
            type=OptionType.NODE,
        ),
        Option(
            name="replace-data",
            label="Replace the other nodes' data",
            is_advanced=True,
            help="For an existing database: move the other nodes' data directories aside",
            type=OptionType.FLAG,
            is_saved=False,
        ),
        Option(
            name="data-dir",
            label="Data directory",
            is_advanced=True,
            help="Data directory on all nodes",
            type=OptionType.PATH,
        ),
        Option(
            name="config-dir",
            label="Configuration directory",
            is_advanced=True,
            help="For an existing database: directory of its postgresql.conf",
            type=OptionType.PATH,
        ),
        Option(
            name="bin-dir",
            label="Program directory",
            is_advanced=True,
            help="Directory of PostgreSQL's programs",
            type=OptionType.PATH,
        ),
        Option(
            name="port", is_advanced=True, help="TCP port", type=OptionType.PORT, default="5432"
        ),
        Option(
            name="clients", label="Allowed clients", help="Network that may log in with a password"
        ),
        Option(
            name="without-fencing",
            label="Run without fencing",
            is_advanced=True,
            help="Go on although fencing is disabled, which can lose commits",
            type=OptionType.FLAG,
            is_saved=False,
        ),
    ),
    plan=plan,
    changeable=("address",),
    has_fixed_nodes=True,
    details=lambda job, _service: describe(job.name, read_replication(job)),
    after_remove=_remove_attributes,
)
