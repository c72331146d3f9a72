"""`config backup`, `config restore`: a cluster's files and configuration in one archive.

A restore has two steps, because files may only change while the cluster is down, and the
configuration only while it is up; each run does the step that can be done, and says what is left.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace

from paceline.cib.edit.live_records import without_live_records
from paceline.cib.edit.option_messages import quoted
from paceline.cib.tree import Element, remove, serialize
from paceline.commands.config.backup_archive import (
    ARCHIVE_BYTES_MAX,
    ENGINE_FILES,
    Backup,
    read_archive,
    write_archive,
)
from paceline.commands.config.backup_nodes import (
    AUTHORITY,
    fetch_node_backups,
    missing_secrets,
    read_cluster_files,
    restore_nodes,
)
from paceline.commands.config.checkpoint import restore_stored
from paceline.commands.peers.asking import START_THEM, check_all_present
from paceline.commands.peers.files import send_files
from paceline.commands.peers.secrets import may_lose_copy
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import read_cib
from paceline.model.corosync.watchdog_times import configured_ring_ms, why_too_short
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.ports.node_calls import File, FileName, NodeFacts, Service
from paceline.replica.member.settings import read_settings

ENDING = ".tar.bz2"
WATCHDOG_OPTIONS = ("stonith-watchdog-timeout", "fencing-watchdog-timeout")
OLD_BACKUP = (
    "This backup was made by pcs or by a release before 0.2.0. It has no cibsecret values, "
    "no settings for sbd, booth, disaster recovery or paceline.conf, and does not record "
    "which services start at boot. On a reinstalled node, set them up again"
)


def backup(request: Request, ports: Ports) -> Outcome:
    """Write an archive of the cluster's files and configuration, and each node's settings."""
    if len(request.arguments) != 1:
        raise UsageError
    name = request.arguments[0].removesuffix(ENDING) + ENDING
    cib = without_live_records(read_cib(ports))
    kept = Backup(cib=cib, files=read_cluster_files(ports.open_node().files))
    if not kept.files_of(FileName.COROSYNC_CONF):
        raise refusal("no-cluster", "there is no corosync.conf on this node: nothing to back up")
    try:
        nodes = kept.nodes()
    except ValueError as problem:
        raise refusal("file-not-read", f"corosync.conf is damaged: {problem}") from problem
    kept = replace(kept, by_node=fetch_node_backups(request, ports, nodes))
    if missing := missing_secrets(kept.cib, kept.files):
        request.findings.warn(
            "backup-incomplete",
            f"The backup lacks the secrets {quoted(missing)}: this node does not have them. Run "
            "'cibsecret sync' on a node that does, and back up again",
        )
    content = write_archive(kept, ports.now_ms())
    try:
        ports.open_report_files().write(
            _path(request, name), content, replaces=request.has("force")
        )
    except FileExistsError as problem:
        message = f"'{name}' already exists, use --force to overwrite"
        raise refusal("file-exists", message) from problem
    except OSError as problem:
        message = f"cannot write '{name}': {problem.strerror or problem}"
        raise refusal("backup-unwritable", message) from problem
    return Outcome()


def restore(request: Request, ports: Ports) -> Outcome:
    """Bring back a backup: its files while the cluster is down, its configuration while it is up.

    With `--local` only files, and on this node alone.
    """
    if len(request.arguments) != 1:
        raise UsageError
    kept = read_archive(_content(request, ports, request.arguments[0]))
    peers, is_local = ports.open_peers(), request.has("local")
    names = (peers.local_name(),) if is_local else kept.nodes()
    advice = f"{START_THEM}, or restore the files on each node by itself with --local"
    present = check_all_present(request, peers, names, advice=advice)
    here = read_cluster_files(ports.open_node().files)
    running = [name for name, facts in present.items() if _runs(facts)]
    if running:
        _check_files_match(request, kept, here, running)
        _restore_configuration(request, ports, kept, present)
    else:
        _restore_files(request, ports, kept, tuple(present))
    if missing := missing_secrets(kept.cib, (*kept.files, *here)):
        request.findings.warn(
            "backup-incomplete",
            f"The backup has no value for the secrets {quoted(missing)}, so these resources "
            "cannot start. When the configuration is restored, run for each:  "
            "cibsecret set RESOURCE PARAMETER VALUE",
        )
    return Outcome()


def _restore_files(request: Request, ports: Ports, kept: Backup, names: tuple[str, ...]) -> None:
    if not kept.is_complete:
        request.findings.warn("backup-incomplete", OLD_BACKUP)
    files = (*kept.files, *(file for own in kept.by_node.values() for file in own.files))
    what = f"{quoted(dict.fromkeys(file.name.value for file in files))} to {quoted(names)}"
    if request.has("dry-run"):
        request.progress(f"Would send {what}")
        return
    request.progress(f"Sending {what}")
    restore_nodes(request, ports, kept, names)
    for name in names:
        request.progress(f"{name}: Succeeded")
    request.findings.inform(
        "configuration-is-left",
        "The files are restored, but the configuration is not yet. Start the cluster and run the "
        "restore again:  pcs cluster start --all --wait; pcs config restore "
        f"{request.arguments[0]}",
    )


def _check_files_match(
    request: Request, kept: Backup, here: tuple[File, ...], running: list[str]
) -> None:
    """Refuse to change Corosync's files under a running cluster; warn about other differences."""
    differing = dict.fromkeys(file.name for file in kept.files if file not in here)
    changed = [kind.value for kind in differing if kind in ENGINE_FILES.values()]
    if request.has("local") or changed:
        why = f": {quoted(changed)} would change" if changed else ""
        raise refusal(
            "cluster-running",
            f"Cluster is currently running on {', '.join(running)}{why}. You need to stop the "
            "cluster in order to restore its files (pcs cluster stop --all).",
        )
    left = [kind.value for kind in differing if kind not in (FileName.RESOURCE_SECRET, *AUTHORITY)]
    if left:
        request.findings.warn(
            "not-restored", f"Not restored, because the cluster is running: {quoted(left)}"
        )


def _restore_configuration(
    request: Request, ports: Ports, kept: Backup, present: Mapping[str, NodeFacts]
) -> None:
    """Restore the configuration, and before it the secrets that its resources need to start."""
    _drop_unsafe_watchdog_timeout(request, ports, kept, present)
    secrets = [
        file
        for file in kept.files_of(FileName.RESOURCE_SECRET)
        if _may_restore(request, ports, file, present)
    ]
    if not request.has("dry-run"):
        send_files(request, ports, tuple(present), secrets)
    restore_stored(request, ports, kept.cib)


def _may_restore(request: Request, ports: Ports, secret: File, nodes: Iterable[str]) -> bool:
    """Say whether a secret may be replaced: an agent may need its value to find a running copy."""
    if not may_lose_copy(ports.open_peers(), nodes, secret.instance, secret.content):
        return True
    resource, _, parameter = secret.instance.partition(":")
    request.findings.warn(
        "not-restored",
        f"The secret '{parameter}' of {resource} keeps its current value, because a running "
        f"instance may need it. To replace it:  cibsecret set {resource} {parameter} VALUE",
    )
    return False


def _drop_unsafe_watchdog_timeout(
    request: Request, ports: Ports, kept: Backup, present: Mapping[str, NodeFacts]
) -> None:
    """Leave out a timeout that earlier releases accepted and for which the daemon refuses all."""

    def timeout_ms(root: Element) -> int:
        return read_settings(serialize(root), ports.now_ms()).watchdog_timeout_ms

    wanted_ms = timeout_ms(kept.cib)
    why = why_too_short(
        configured_ring_ms(kept.conf()),
        fencing_ms=wanted_ms,
        reset_ms=min(
            (each.watchdog_ms for each in present.values() if each.watchdog_ms), default=0
        ),
    )
    if not why or wanted_ms == timeout_ms(read_cib(ports)):
        return
    for pair in kept.cib.findall("configuration/crm_config/cluster_property_set/nvpair"):
        if pair.get("name") in WATCHDOG_OPTIONS:
            remove(pair)
    request.findings.warn("not-restored", f"Watchdog fencing is not restored. {why}")


def _runs(facts: NodeFacts) -> bool:
    cluster = (Service.COROSYNC, Service.PACELINE)
    return any(one.service in cluster and one.active == "active" for one in facts.services)


def _path(request: Request, name: str) -> str:
    return name if name.startswith("/") else f"{request.cwd}/{name}"


def _content(request: Request, ports: Ports, name: str) -> bytes:
    try:
        return ports.open_report_files().read(_path(request, name), bytes_max=ARCHIVE_BYTES_MAX)
    except (OSError, ValueError) as problem:
        reason = problem.strerror if isinstance(problem, OSError) else problem
        message = f"unable to restore the cluster: cannot read '{name}': {reason}"
        raise refusal("backup-unreadable", message) from problem


COMMANDS = (
    Command(
        words="config backup",
        handler=backup,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        is_in_place=True,
        arguments="<filename>",
        options=("force",),
        help="Back up the cluster's files and configuration to <filename>.tar.bz2.",
        details="The archive has the same layout as one made by pcs. It also contains the "
        "cluster's keys, cibsecret values, booth files and each node's settings, so only its "
        "owner can read it. --force overwrites an existing file.",
    ),
    Command(
        words="config restore",
        handler=restore,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        is_in_place=True,
        arguments="[--local] <filename>",
        options=("local", "request-timeout", "dry-run", "force"),
        help="Restore a backup on all nodes.",
        details="If the cluster is stopped, this restores corosync.conf, keys and settings on "
        "the nodes in the backup. If it is running and its files match the backup, this restores "
        "the configuration and its secrets, except the list of nodes. To rebuild a lost cluster, "
        "run it twice: before and after you start the cluster. --local restores only the files "
        "on this node.",
    ),
)
