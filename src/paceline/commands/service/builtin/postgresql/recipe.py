"""The recipe `postgresql`: a primary, streaming standbys and an address."""

import ipaddress
import secrets
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from paceline.commands.peers.files import send_files
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.request.edit import read_cib
from paceline.commands.service.answers import WITHOUT_FENCING
from paceline.commands.service.builtin import timers
from paceline.commands.service.builtin.postgresql.removal import after_remove, unset_attributes
from paceline.commands.service.builtin.postgresql.replication import (
    describe,
    own_settings,
    read_replication,
    wait_for_standbys,
)
from paceline.commands.service.builtin.postgresql.selinux import (
    OWN_POLICY,
    WRONG_LABEL,
    check_selinux,
)
from paceline.commands.service.builtin.postgresql.standby_power import warn_of_shared_power
from paceline.commands.service.builtin.postgresql.survey import Survey, survey
from paceline.commands.service.builtin.postgresql.timeouts import (
    TIMEOUT_OPTIONS,
    timeout_parameters,
)
from paceline.commands.service.builtin.postgresql.tuning import (
    as_json,
    check_agents_can_close,
    prepare_reload,
    restart,
)
from paceline.commands.service.lookup import configured_primitives, narrow_job, parameter_of
from paceline.commands.service.parts import (
    Clone,
    Colocation,
    NodeAttribute,
    OnlyOn,
    Operation,
    Order,
    Part,
    Resource,
    Words,
    operation_words,
    render,
)
from paceline.commands.service.recipe import (
    ADDRESS,
    Check,
    Job,
    MovePolicy,
    Option,
    OptionType,
    Plan,
    Recipe,
    address_of,
    address_resources,
    endpoint,
)
from paceline.display.databases import UNTIL_FENCED, parse_size, size_text
from paceline.model.corosync.corosync_conf import read_nodes
from paceline.model.errors import InvalidRequestError
from paceline.model.postgresql.attributes import AGENT, FIRST_START, REPLACE_DATA
from paceline.model.postgresql.guarantee import LAG_BYTES_DEFAULT, MODE_VALUES, Mode, parse_hosts
from paceline.model.postgresql.own_settings import find_conflict
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.model.service.readiness import NOT_STREAMING
from paceline.ports.host_calls import RunProgram
from paceline.ports.node_calls import File, FileName, secret_instance

PASSWORD = "replication_password"
NO_LIMIT = "none"
_ON_FAIL = {"on-fail": "demote"}
"""A refused promotion is a failure. By default, the cluster would restart that healthy standby."""
_PROMOTE = Operation(name="promote", interval="0s", timeout="600s", options=_ON_FAIL)


def plan(job: Job) -> Plan:
    """Check the nodes, and return the resources and constraints."""
    if not job.is_configured:
        _check_cluster(job)
    present = _without_offline_nodes(job)
    found = survey(present)
    job = job.on(*job.members)
    job, port = narrow_job(job, job.name, {**job.answers, "port": found.port}), found.port
    if not job.is_configured:
        check_selinux(job, found, job.nodes)
        if found.closed:
            check_agents_can_close(job)
    planned = Plan(
        parts=_parts(job, found),
        check=Check(endpoint(job, "postgresql", port)),
        move=MovePolicy(database=job.name),
        ports=(int(port),),
        programs=("postgres", "postmaster"),
        units=found.units,
        files=found.files,
        changes=found.changes,
        detected={
            "bin-dir": found.bin_dir,
            "data-dir": found.data_dir,
            "port": port,
            "mode": _recorded_mode(job),
            "synchronous": job.answers["synchronous"] * (_mode(job) is Mode.SYNCHRONOUS),
            "max-lag": _lag_limit(job),
        },
        adjust=lambda: [*_adjust(job, found), *_update_promote(job)],
        prepare=lambda: _store_password(job),
        finish=lambda: _finish(job, found),
        examine=lambda node: _examine(job, found, node),
        notes=(
            f"Clients connect to {address_of(job)}, port {port}. To create a user for them, run on"
            f" the primary: runuser -u postgres -- createuser -p {port} --pwprompt NAME",
            *_moved_files(found),
            *_closed_networks(job, found),
        ),
    )
    return timers.with_timers(present, planned, promoted=f"{job.name}-clone")


def _closed_networks(job: Job, found: Survey) -> Iterator[str]:
    if found.closed:
        yield (
            f"Whatever pg_hba.conf says, clients are rejected from {found.closed}. To let more in: "
            f"paceline service set {job.name} --hba 'host all all NETWORK scram-sha-256'"
        )


def _moved_files(found: Survey) -> Iterator[str]:
    if found.config_dir:
        yield (
            f"The configuration is now in {found.data_dir}, and {found.config_dir} no longer has "
            "any effect on the server. Debian's pg_lsclusters shows it as down: do not start it "
            "with pg_ctlcluster."
        )


def _without_offline_nodes(job: Job) -> Job:
    """A change of the mode must work while a node is down: it is how commits go on without it."""
    if not (job.is_configured and job.request.has("mode")) or job.request.has("nodes"):
        return job
    offline = {x.node for x in read_replication(job).members.values() if x.role == "offline"}
    return job.on(*([node for node in job.nodes if node not in offline] or job.nodes))


def _examine(job: Job, found: Survey, node: str) -> None:
    database = read_replication(job).database
    if node != database.primary and not database.is_following(node):
        with suppress(InvalidRequestError):  # The lack of a hint must not hide the other results.
            check_selinux(job, found, (node,))
    is_standby = database.is_observed and node in database.running and node != database.primary
    if is_standby and not (database.is_following(node) or database.is_connecting(node)):
        job.error(
            NOT_STREAMING,
            f"the standby on {node} does not stream from the primary",
            f"To see why: paceline service show {job.name}",
        )


def _mode(job: Job) -> Mode:
    """A record without a mode is asynchronous, until `services.database_mode` changes it."""
    if job.answers["mode"] or job.answers["synchronous"]:
        return Mode(job.answers["mode"] or Mode.SYNCHRONOUS)
    return Mode.ASYNCHRONOUS if job.is_configured or job.answers["max-lag"] else Mode.ADAPTIVE


def _recorded_mode(job: Job) -> str:
    is_decided = not job.is_configured or job.request.has("max-lag")
    return _mode(job) if is_decided and not job.answers["synchronous"] else job.answers["mode"]


def _lag_limit(job: Job) -> str:
    """A service of release 0.3.0 keeps having no limit, until one is given or its mode changes."""
    is_new = not job.is_configured or bool(job.answers["mode"])
    has_default = is_new and _mode(job) is Mode.ASYNCHRONOUS
    return job.answers["max-lag"] or size_text(LAG_BYTES_DEFAULT) * has_default


def _lag_bytes(job: Job) -> str:
    try:
        return "" if _lag_limit(job) in ("", NO_LIMIT) else str(parse_size(_lag_limit(job)))
    except ValueError as error:
        job.error("bad-size", f"--max-lag: {error}")
        return ""


def _check_mode(job: Job) -> None:
    if job.request.has("synchronous") and _mode(job) is not Mode.SYNCHRONOUS:
        job.error("two-modes", f"--synchronous contradicts --mode {_mode(job)}")
    if job.request.has("max-lag") and _mode(job) is not Mode.ASYNCHRONOUS:
        job.error("needs-mode", "--max-lag applies only to --mode asynchronous")
    if len(job.nodes) < 2:
        job.error("too-few-nodes", "a replicated database needs at least two nodes")
    if _mode(job) is Mode.SYNCHRONOUS and len(job.nodes) == 2:
        message = "with two nodes in synchronous mode, commits wait while either node is down"
        advice = "With --mode adaptive they go on once that node is fenced"
        job.request.findings.warn("two-nodes", f"{message}. {advice}")
    if _mode(job) is Mode.ADAPTIVE and len(job.nodes) == 2:
        warn_of_shared_power(job)
    _lag_bytes(job)


def _adjust(job: Job, found: Survey) -> list[Words]:
    """Check an update against the running database, and return the commands for other nodes."""
    database, given = read_replication(job).database, job.request.has
    policy, nodes = database.policy, job.nodes if given("nodes") else database.policy.nodes
    if given("mode") or given("max-lag") or given("nodes"):
        _check_mode(job.on(*nodes))
    added = [node for node in nodes if node not in policy.nodes]
    check_selinux(job, found, added)
    for node in added:
        found.check_node(node)
    is_synchronous = _mode(job) is not Mode.ASYNCHRONOUS
    if why := find_conflict(own_settings(database)[0], is_synchronous=is_synchronous):
        job.error("invalid-setting", why, f"Change it with: paceline service set {job.name}")
    last = database.election.node if database.election else database.primary
    if last and last not in nodes:
        advice = f"Move it first: paceline service switchover {job.name}"
        job.error("is-primary", f"{last} has the primary of {job.name}", advice)
    streaming = sum(node in nodes and database.is_streaming(node) for node in policy.nodes)
    is_stricter = (_mode(job), len(nodes)) != (policy.mode, len(policy.nodes))
    if (
        is_stricter
        and _mode(job) is Mode.SYNCHRONOUS
        and database.primary
        and streaming < len(nodes) // 2
    ):
        message = (
            f"commits would wait: they need {len(nodes) // 2} standbys, and {streaming} stream"
        )
        job.error("commits-wait", message, "Use --mode adaptive until enough standbys stream.")
    job.request.findings.stop_if_errors()
    prepare_reload(job)
    if set(nodes) == set(policy.nodes):
        return []
    if set(nodes) - set(policy.nodes):
        job.hosts.change(last or policy.nodes[0], RunProgram(argv=("cibsecret", "sync")))
    rules = (
        each.get("id", "")
        for each in read_cib(job.ports).iterfind(f".//rsc_location[@rsc='{database.top}']")
        if {x.get("value") for x in each.iterfind("rule/expression[@operation='ne']")}
        == {*policy.nodes}
    )
    return [
        *(("constraint", "delete", each) for each in rules),
        *render(_only_own_nodes(job)),
        ("resource", "update", job.name, f"nodes={_node_list(job)}"),
    ]


def _update_promote(job: Job) -> list[Words]:
    """Give `_ON_FAIL` to a service of an earlier release, unless the user has chosen a value."""
    path = f".//primitive[@id='{job.name}']/operations/op[@name='promote']"
    present = read_cib(job.ports).find(path)
    if present is None:
        return [("resource", "update", job.name, *operation_words([_PROMOTE]))]
    pairs = {x.get("name", ""): x.get("value", "") for x in present.iter("nvpair")}
    pairs |= {str(name): str(value) for name, value in present.items() if name != "name"}
    if "on-fail" in pairs:
        return []
    kept = (f"{name}={value}" for name, value in (pairs | _ON_FAIL).items())
    return [("resource", "update", job.name, "op", "promote", *kept)]


def _node_list(job: Job) -> str:
    """Prefer a link outside the clients' network, so that an election works when that fails."""
    own = (each for each in configured_primitives(job) if each.id == job.name)
    known = parse_hosts(" ".join(parameter_of(each, "nodes") for each in own))
    hosts = {
        one.name: min(one.addresses, key=lambda each: _is_in_clients_network(job, each))
        for one in read_nodes(read_cluster_conf(job.ports))
    }
    return " ".join(f"{node}={known.get(node) or hosts[node]}" for node in job.nodes)


def _with_prefix(job: Job) -> str:
    """Return the virtual IP with its prefix length, if that was given or has just been found."""
    address = job.answers["address"]
    _, length = job.interfaces.get(address, ("", 0))
    return f"{address}/{length}" if length and "/" not in address else address


def _is_in_clients_network(job: Job, host: str) -> bool:
    try:
        return ipaddress.ip_address(host) in ipaddress.ip_network(_with_prefix(job), strict=False)
    except ValueError:
        return True  # A node's name usually leads there.


def _only_own_nodes(job: Job) -> OnlyOn:
    """A node that joins the cluster later is not one of the voters."""
    return OnlyOn(resource=f"{job.name}-clone", nodes=job.nodes)


def _check_cluster(job: Job) -> None:
    _check_mode(job)
    if job.answers["from"] not in ("", *job.nodes):
        job.error("not-a-node", f"{job.answers['from']} is not one of the service's nodes")
    _clients(job)


def _clients(job: Job) -> str:
    """Return the network that may log in. An existing database keeps its own rules."""
    given, address = job.answers["clients"], _with_prefix(job)
    if not given and (job.answers["from"] or "/" not in address):
        return "" if job.answers["from"] else "samenet"
    try:
        network = str(ipaddress.ip_network(given or address, strict=False))
    except ValueError:
        network = ""
    if not network or "%" in given:  # The scope of an IPv6 address may be any text.
        job.error("bad-network", f"--clients: '{given}' is not a network such as 10.0.0.0/8")
    return network


def _parts(job: Job, found: Survey) -> tuple[Part, ...]:
    name, answers = job.name, job.answers
    clone, address, first = f"{name}-clone", f"{name}-ip", answers["from"] or job.nodes[0]
    parameters = {
        "bindir": found.bin_dir,
        "pgdata": found.data_dir,
        "pgport": answers["port"],
        "address": address_of(job),
        "nodes": _node_list(job),
        "initial_primary": first,
        "initial_config": found.config_dir,
        "clients": _clients(job),
        "closed": found.closed,
        "synchronous": MODE_VALUES[_mode(job)],
        "max_lag": _lag_bytes(job),
        "rejoin": answers["rejoin"],
        "locale": answers["locale"],
        **timeout_parameters(job),
        "settings": as_json(found.settings),
        PASSWORD: SECRET_WORD,
    }
    database = Resource(
        id=name,
        agent=AGENT,
        parameters=parameters,
        operations=(_PROMOTE,),
        # A refused promotion is a failure. It must not ban a node that the next election needs.
        meta={"migration-threshold": "INFINITY", "failure-timeout": "120s"},
        clone=Clone(is_promotable=True, meta={"notify": "true"}),
    )
    one_way = {"symmetrical": "false", "kind": "Mandatory"}
    return (
        # An earlier service of this name may have been deleted with pcs.
        *unset_attributes(job),
        database,
        *address_resources(job),
        Colocation(resource=address, with_resource=clone, with_role="Promoted", score="INFINITY"),
        Order(first=clone, first_action="promote", then=address, options=one_way),
        # The standbys receive the last WAL through the address, so it goes after the demotion.
        Order(
            first=clone, first_action="demote", then=address, then_action="stop", options=one_way
        ),
        # The standbys are copied from the primary, so they start only once it runs.
        OnlyOn(resource=clone, nodes=(first,), id=_first_start(job)),
        _only_own_nodes(job),
        *(
            NodeAttribute(node=x, name=f"{name}-{REPLACE_DATA}", value="yes")
            for x in found.occupied
        ),
    )


def _first_start(job: Job) -> str:
    return f"{job.name}-{FIRST_START}"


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


def _finish(job: Job, found: Survey) -> None:
    for node, change in found.port_changes:
        job.hosts.change(node, change)
    _start_standbys(job)


def _start_standbys(job: Job) -> None:
    held = any(
        one.get("id") == _first_start(job) for one in read_cib(job.ports).iter("rsc_location")
    )
    if held or not job.is_configured:
        job.steps.run("constraint", "delete", _first_start(job))
    if not job.steps.is_dry_run:
        is_update = job.is_configured and not held
        online = (x.node for x in read_replication(job).members.values() if x.role != "offline")
        wait_for_standbys(job, tuple(online) if is_update else job.nodes)


RECIPE = Recipe(
    kind="postgresql",
    help="A PostgreSQL primary with streaming standbys and a virtual IP.",
    options=(
        ADDRESS,
        Option(
            name="mode",
            label="Replication mode",
            help="A commit waits for a majority of the nodes (synchronous), for a majority only "
            "while it streams (adaptive, the default), or for no standby (asynchronous). "
            f"An asynchronous failover can lose the lag, {UNTIL_FENCED}",
            type=OptionType.CHOICE,
            choices=tuple(Mode),
            proposed=Mode.ADAPTIVE,
            implied_by=("synchronous", "max-lag"),
        ),
        Option(
            name="synchronous",
            label="Synchronous replication",
            is_advanced=True,
            help="The same as --mode synchronous",
            type=OptionType.FLAG,
        ),
        Option(
            name="max-lag",
            label="Limit on lag",
            is_advanced=True,
            help="How far an asynchronous standby may lag at the last monitor, and still be "
            "promoted: a size (1MB by default), or none. A new service with it is asynchronous. "
            f"A failover can lose the lag, {UNTIL_FENCED}",
        ),
        Option(
            name="rejoin",
            label="Rebuild a failed primary",
            help="Rebuild a failed primary as a standby automatically, or with 'service rejoin'",
            type=OptionType.CHOICE,
            choices=("manual", "auto"),
            default="manual",
        ),
        *TIMEOUT_OPTIONS,
        Option(
            name="locale",
            is_advanced=True,
            help="Locale of a new database, which all nodes must have (C.UTF-8 by default)",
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
            name="port",
            is_advanced=True,
            help="TCP port; an existing database keeps its own",
            type=OptionType.PORT,
            default="5432",
        ),
        Option(
            name="clients", label="Allowed clients", help="Network that may log in with a password"
        ),
        WITHOUT_FENCING,
        replace(
            timers.OPTION, help="Systemd timers that run only on the primary, separated by commas"
        ),
        OWN_POLICY,
    ),
    plan=plan,
    changeable=(
        "address",
        "nodes",
        "mode",
        "max-lag",
        "rejoin",
        timers.OPTION.name,
        *(x.name for x in TIMEOUT_OPTIONS),
    ),
    restart=restart,
    has_fixed_nodes=True,
    hint_codes=(WRONG_LABEL, timers.HINT),
    details=lambda job, _service: describe(job.name, read_replication(job)),
    after_remove=lambda job: (*after_remove(job), *timers.remove_targets(job)),
)
