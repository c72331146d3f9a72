"""Make the `Site` of a configured service, from its recipe and the cluster's state."""

from collections.abc import Collection, Iterator
from dataclasses import replace
from urllib.parse import urlsplit

from msgspec import structs

from paceline.cib.features.synced_files import read_generations, write_generations
from paceline.cib.parse.options import option_sets_of
from paceline.cib.tree import Element
from paceline.commands.request.edit import edit_cib
from paceline.commands.request.snapshots import cluster_of, view_of_snapshot
from paceline.commands.service.answers import plan_recorded
from paceline.commands.service.examining import for_one_node
from paceline.commands.service.kinds import find_recipe_of, why_unavailable
from paceline.commands.service.recipe import Job, SyncedFiles, address_of
from paceline.commands.service.sync.declared import declare, usage_of
from paceline.commands.service.sync.site import FileNodes, Site
from paceline.display.services import is_disabled, serving_nodes
from paceline.display.status.view import StatusView, find_resources, primitives, view_of
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.service.file_state import Generation
from paceline.model.service.services import ADDRESS_KIND, Service
from paceline.model.snapshot import Snapshot
from paceline.ports.file_calls import Activation, Examination
from paceline.services.checks.configured import read_all_checks
from paceline.services.maintenance import is_in_maintenance
from paceline.services.readiness import find_result


def open_site(job: Job, service: Service, node: str) -> Site:
    """Return the site, with the paths that the server's configuration on one node names."""
    now = cluster_of(job.ports.cib.read(), job.ports.now_ms())
    view = view_of(now, updated_ms=job.ports.now_ms())
    online = [str(x.name) for x in now.status.nodes if x.has_joined and x.name in job.nodes]
    if node not in online:
        why = "is not online" if node in job.nodes else f"is not a node of service '{job.name}'"
        advice = f"  Its nodes that are online: {', '.join(online) or 'none'}"
        raise refusal("node-not-available", f"{node} {why}", advice=advice)
    if (recipe := find_recipe_of(service)) is None:
        raise refusal("unknown-kind", why_unavailable(service.kind))
    files = plan_recorded(recipe, for_one_node(job, node)).synced
    active = serving_nodes(view, service.resources[:1])
    running = serving_nodes(view, (files.server,)) if files.server else active
    current = read_generations(now.configuration.options).get(job.name)
    if is_in_maintenance(now.configuration, service):
        if files.reload and job.request.words[1] == "sync":
            message = f"service '{job.name}' is in maintenance, so no server is reloaded"
            job.request.findings.warn("not-reloaded", f"{message}. Reload or restart each by hand.")
        files, running = replace(files, reload=None), ()
    is_address = service.built_in_kind == ADDRESS_KIND
    activations = {
        each: Activation(
            test=files.test,
            examination=_examination(files, each, is_running=each in running),
            excuses=files.excuses if each not in active else (),
            reload=files.reload if each in running or files.is_running else None,
            own_test=files.own_test,
            check=files.check if each in running or is_address else None,
            is_running=files.is_running,
            workers=files.workers,
            content=tuple(x for x in files.content if x not in files.paths),
            sites=tuple(_sites(job, now, service, each, each in active)) if each in running else (),
        )
        for each in sorted(online, key=lambda each: (each in active, each == node))
    }
    return Site(
        nodes=FileNodes(job.ports.open_peers(), job.name),
        declared=declare(job, service.resources[0], files),
        certificates=files.certificates,
        other_paths=tuple(x for x in (*files.paths, *files.content) if x not in files.certificates),
        online=activations,
        away=tuple(each for each in job.nodes if each not in online),
        usage=usage_of(files),
        active=_find_active(view, job, service),
        find_active=lambda: _find_active(
            view_of_snapshot(job.ports.cib.read(), job.ports.now_ms()), job, service
        ),
        warn=job.request.findings.warn,
        omit=job.request.findings.warn,
        current=current,
        record=lambda new: _record(job, current, new),
        progress=job.request.progress,
        monotonic_ms=job.ports.monotonic_ms,
    )


def _find_active(view: StatusView, job: Job, service: Service) -> Collection[str]:
    """A service that is neither up nor stopped on purpose may run anywhere, or be about to."""
    parts = primitives(tuple(find_resources(view.resources, service.resources[0])))
    if is_disabled(view, service.resources[0]) and not any(
        x.active or x.is_in_maintenance for x in parts
    ):
        return ()
    return serving_nodes(view, service.resources[:1]) or job.nodes


def _examination(files: SyncedFiles, node: str, *, is_running: bool) -> Examination | None:
    """A server that is reloaded needs its addresses now, also the virtual ones."""
    if (planned := files.examination) is None:
        return None
    return structs.replace(
        planned, node=node, virtual_ips=() if is_running else planned.virtual_ips
    )


def _sites(
    job: Job, now: Snapshot, service: Service, node: str, is_active: bool
) -> Iterator[tuple[str, str, bool]]:
    """Yield the service's checks. A warm standby is asked at its own address."""
    main = service.resources[0]
    result = find_result(now.status.readiness, main, node)
    for check in read_all_checks(now.configuration).get(main, ()):
        parts = urlsplit("" if check.fault else check.url)
        if parts.scheme not in ("http", "https", "tcp"):
            continue
        if is_active:
            yield check.url, check.host, check.is_strict
        elif result and result.address and parts.hostname == address_of(job):
            own = f"[{result.address}]" if ":" in result.address else result.address
            url = parts._replace(netloc=own + (f":{parts.port}" if parts.port else "")).geturl()
            is_name = parts.scheme != "tcp" and ":" not in parts.hostname
            yield url, check.host or parts.hostname * is_name, check.is_strict


def forget_generation(job: Job) -> None:
    """Remove the record of a service's last sync, so that no node catches up to it later."""

    def change(root: Element) -> str:
        stored = read_generations(option_sets_of(root))
        if stored.pop(job.name, None):
            write_generations(root, stored)
        return ""

    edit_cib(job.request, job.ports, change)


def _record(job: Job, expected: Generation | None, new: Generation) -> bool:
    def change(root: Element) -> str:
        stored = read_generations(option_sets_of(root))
        if stored.get(job.name) != expected:
            return ""
        write_generations(root, stored | {job.name: new})
        return "recorded"

    try:
        return bool(edit_cib(job.request, job.ports, change))
    except InvalidRequestError as error:
        if (code := error.reports[0].code) not in ("no-quorum", "copy-awaited"):
            raise
        message = (
            "the nodes that are online keep the new files, but the sync was not recorded: the "
            "cluster accepts no change without its other nodes"
        )
        again = f"{job.request.program} service sync {job.name} --from {new.source}"
        advice = f"  Those do not catch up by themselves. When they are back, run: {again}"
        raise refusal(code, message, advice=advice) from error
