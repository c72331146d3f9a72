"""The order of a sync, and of a node's catching up.

    all nodes scan -> the source proposes a generation -> each node plans its way there
    -> the nodes find their shared folders -> (the user sees the plans, and agrees to any harm)
    -> contents travel -> each node applies and tries it, standbys first
    -> the cluster records the generation -> the nodes adopt it

A generation becomes current only after it was tried, so no node catches up to files that have
failed. If the command dies before that, the source still has its changes as unsynced ones.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from msgspec.structs import replace

from paceline.commands.service.sync.lines import SHARED, omissions
from paceline.commands.service.sync.shared import observe_all, observe_one
from paceline.commands.service.sync.site import Site
from paceline.commands.service.sync.transfer import CONTENT_MISSING, send_contents, send_manifest
from paceline.model.errors import InvalidRequestError, InvariantError, refusal
from paceline.model.reports import Report
from paceline.model.service.file_state import Generation, LeftOut
from paceline.model.service.file_tree import is_within
from paceline.ports.file_calls import (
    OVERTAKEN,
    Adopt,
    Apply,
    FilesHandled,
    Planned,
    Prepare,
    Propose,
    Recover,
    Scan,
    Undo,
)
from paceline.services.files.layouts import PROGRAM_SUFFIXES
from paceline.services.files.merge import Choice
from paceline.services.files.unsynced_parts import parts_of

SCANS_MAX = 10_000
"""Each reads for five seconds."""
_REFUSING = ("no-user", OVERTAKEN)
"""These stop a sync before it changes anything. After other errors it goes on without that node."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Prepared:
    """What a sync would do. `plans` are in the order of applying, and include the source's."""

    source: str
    generation: Generation
    plans: dict[str, FilesHandled]
    notes: Sequence[str]
    left_out: Sequence[LeftOut]
    failures: dict[str, Report] = field(default_factory=dict)
    """The nodes that are online and cannot take part."""
    behind: Collection[str] = ()
    """The nodes that also need files of earlier syncs."""
    has_consent: bool = False
    """The user has agreed to the harm that the plans name."""

    @property
    def has_work(self) -> bool:
        """Say whether any node's files or base would change."""
        return any(x.planned.step_count or x.planned.changed.count for x in self.plans.values())


def prepare(
    site: Site, source: str, choice: Choice, *, is_dry_run: bool, is_forced: bool
) -> Prepared:
    """Plan a sync. A source that is behind catches up first. Raises InvalidRequestError."""
    scans, failures = _scan(site, tuple(site.online))
    for node in () if is_dry_run else tuple(scans):
        try:
            scans[node] = _settle(site, node, scans.pop(node))
        except InvalidRequestError as error:
            failures[node] = error.reports[0]
    _check_taking_part(failures, source)
    if is_behind(scans[source].generation, site.current):
        _catch_up_source(site, source, is_dry_run=is_dry_run, is_forced=is_forced)
    prepared = _plan(site, source, choice, scans, failures, watches=False)
    observed = observe_all(site, scans, prepared.plans)
    _check_taking_part(observed.failures, source)
    # A log that grows on two nodes is a conflict, and must not stop the other files.
    watches = any(each.planned.conflicts.count for each in prepared.plans.values())
    if watches or observed.is_new or observed.failures:
        failures = prepared.failures | observed.failures
        prepared = _plan(site, source, choice, scans, failures, watches=watches)
    for node, plan in prepared.plans.items():
        _show_omitted(site, node, plan.planned, observed.shared[source])
    return prepared


def _plan(
    site: Site,
    source: str,
    choice: Choice,
    scans: Mapping[str, FilesHandled],
    failures: dict[str, Report],
    *,
    watches: bool,
) -> Prepared:
    known = (site.current, *(each.generation for each in scans.values()))
    proposal = Propose(
        number=1 + max((each.number for each in known if each), default=0),
        activation=site.online[source],
        only=choice.only,
        overwrites=choice.overwrites,
        usage=site.usage,
        is_active=source in site.active,
        watches=watches,
    )
    own = site.nodes.ask(source, proposal)
    if own.failure:
        raise refusal("invalid-server-config", f"nothing was copied: on {source}, {own.failure}")
    if own.generation is None:
        raise InvariantError("a proposal has a generation")
    request = Prepare(
        generation=own.generation,
        excludes=site.declared.excludes,
        only=choice.only,
        overwrites=choice.overwrites,
        replaces_older=True,
        without=own.without,
        usage=site.usage,
    )
    targets = [each for each in scans if each != source and each not in failures]
    for node in targets:
        try:
            send_manifest(site, own.generation, (source,), node)
        except InvalidRequestError as error:
            failures[node] = error.reports[0]
    plans, more = site.nodes.ask_each(
        {x: replace(request, is_active=x in site.active) for x in targets if x not in failures}
    )
    _check_taking_part(more, source)
    plans[source] = own
    state = scans[source].state
    return Prepared(
        source=source,
        generation=replace(own.generation, source=source),
        plans={node: plans[node] for node in site.online if node in plans},
        notes=state.notes if state else (),
        left_out=parts_of(each.state for each in scans.values() if each.state),
        failures=failures | more,
        behind=[each for each in targets if is_behind(scans[each].generation, site.current)],
    )


def carry_out(site: Site, prepared: Prepared) -> dict[str, Report]:
    """Make the generation current. Return why each online node that lacks it does so.

    Raises InvalidRequestError if it has not become current; the nodes then have their old files.
    """
    failures, plan_ids, applied = dict(prepared.failures), dict[str, str](), dict[str, str]()
    for node, plan in prepared.plans.items():
        sources = [x for x in dict.fromkeys((prepared.source, *prepared.plans)) if x != node]
        try:
            plan_ids[node] = send_contents(
                site, plan, sources, node, is_source=node == prepared.source
            )
        except InvalidRequestError as error:
            code = error.reports[0].code
            if code == OVERTAKEN or (code == CONTENT_MISSING and node not in prepared.behind):
                raise
            failures[node] = error.reports[0]
    for node in (each for each in prepared.plans if each not in failures):
        request = Apply(
            plan=plan_ids[node],
            is_active=_is_active(site, node, prepared.plans[node].planned),
            has_consent=prepared.has_consent,
            activation=site.online[node],
            is_for_all=not (failures or site.away),
        )
        answers, failed = site.nodes.ask_each({node: request})
        failures |= failed
        if failed and failed[node].code == OVERTAKEN:
            raise _undo(site, prepared, applied, failed[node])
        if failed:
            continue
        if failure := answers[node].failure:
            raise _undo(site, prepared, applied, _rejection(node, failure))
        applied[node] = plan_ids[node]
        _show_applied(site, node, answers[node])
    if not applied:
        raise InvalidRequestError(*failures.values())
    if not site.record(prepared.generation):
        report = Report(code=OVERTAKEN, message="another sync has finished first; repeat this one")
        raise _undo(site, prepared, applied, report)
    for node in applied:
        _warn_if_untested(site, node, prepared.plans[node].planned)
    adoption = Adopt(generation=prepared.generation, is_everywhere=not (failures or site.away))
    return failures | site.nodes.ask_each(dict.fromkeys(applied, adoption))[1]


def is_behind(own: Generation | None, current: Generation | None) -> bool:
    """Say whether a node should catch up. It never goes back, also if the record has."""
    if current is None or own is None:
        return current is not None
    return own.digest != current.digest and own.number <= current.number


def catch_up(site: Site, node: str) -> Planned | None:
    """Bring a node to the current generation, except for its own changes.

    Returns what was done, or None. Raises InvalidRequestError.
    """
    scans, failures = _scan(site, (node,))
    _check_taking_part(failures, node)
    scan, current = _settle(site, node, scans[node]), site.current
    if current is None or not is_behind(scan.generation, current):
        return None
    others = sorted((x for x in site.online if x != node), key=lambda x: x != current.source)
    send_manifest(site, current, (*others, node), node)
    request = Prepare(
        generation=current,
        excludes=site.declared.excludes,
        usage=site.usage,
        is_active=node in site.active,
    )
    plan = site.nodes.ask(node, request)
    if observe_one(site, node, plan.planned):
        plan = site.nodes.ask(node, request)
    for folder in plan.planned.unmounted.first:
        raise refusal("not-mounted", f"{node}: {folder} is no longer mounted; mount it")
    plan_id = send_contents(site, plan, others, node)
    is_active = _is_active(site, node, plan.planned)
    done = site.nodes.ask(
        node, Apply(plan=plan_id, activation=site.online[node], is_active=is_active)
    )
    if done.failure:
        raise InvalidRequestError(_rejection(node, done.failure))
    _show_omitted(site, node, plan.planned)
    _show_applied(site, node, done)
    answers, _ = site.nodes.ask_each(dict.fromkeys(site.online, Adopt(generation=current)))
    is_everywhere = not any(is_behind(each.generation, current) for each in answers.values())
    if is_everywhere and not site.away and len(answers) == len(site.online):
        site.nodes.ask_each(dict.fromkeys(answers, Adopt(generation=current, is_everywhere=True)))
    return replace(plan.planned, changing=done.planned.changing)


def _scan(site: Site, nodes: Sequence[str]) -> tuple[dict[str, FilesHandled], dict[str, Report]]:
    scans, failures, waiting = dict[str, FilesHandled](), dict[str, Report](), list(nodes)
    for _ in range(SCANS_MAX):
        answers, failed = site.nodes.ask_each(dict.fromkeys(waiting, Scan(declared=site.declared)))
        scans, failures = scans | answers, failures | failed
        if not (waiting := [node for node, each in answers.items() if not each.is_complete]):
            break
        for node in waiting:
            state = answers[node].state
            site.progress(f"{node}: read {state.count if state else 0:,} files so far")
    return {node: each for node, each in scans.items() if node not in failures}, failures


def _settle(site: Site, node: str, scan: FilesHandled) -> FilesHandled:
    """Finish what an earlier sync has left open on a node, and return where it stands then."""
    if scan.is_interrupted:
        site.progress(f"{node}: going back to its files from before an interrupted sync")
        site.nodes.ask(node, Recover(activation=site.online[node]))
        scan = site.nodes.ask(node, Scan(declared=site.declared))
    if site.current and is_behind(scan.generation, site.current):
        adopted = site.nodes.ask(node, Adopt(generation=site.current))
        scan = replace(scan, generation=adopted.generation)
    return scan


def _check_taking_part(failures: Mapping[str, Report], needed: str) -> None:
    if fatal := [x for node, x in failures.items() if node == needed or x.code in _REFUSING]:
        raise InvalidRequestError(*fatal)


def _catch_up_source(site: Site, source: str, *, is_dry_run: bool, is_forced: bool) -> None:
    behind = f"{source} does not have the files of the last sync"
    if is_dry_run and not is_forced:
        advice = (
            f"  To fetch them, run there: paceline service sync {site.nodes.service} --catch-up"
        )
        raise refusal("source-behind", f"{behind}, and would catch up first", advice=advice)
    try:
        if not is_dry_run:
            site.progress(f"{behind}, and catches up first.")
            catch_up(site, source)
    except InvalidRequestError as error:
        if not is_forced:
            advice = "  Sync from a node that has them. To give them up instead, add --force."
            stale = Report(code="source-behind", message=behind, advice=advice)
            raise InvalidRequestError(*error.reports, stale) from error
    _check_taking_part(_scan(site, (source,))[1], source)


def _rejection(node: str, failure: str) -> Report:
    return Report(code="files-rejected", message=f"with the new files on {node}, {failure}")


def _undo(
    site: Site, prepared: Prepared, plans: Mapping[str, str], why: Report
) -> InvalidRequestError:
    _, failures = site.nodes.ask_each(
        {node: Undo(plan=plan, activation=site.online[node]) for node, plan in plans.items()}
    )
    advice = f"  Nothing was synced. {prepared.source} keeps its changes; the others went back."
    advice += "".join(
        f"\n  But {node} may keep the new files until the next sync."
        for node in failures
        if node != prepared.source
    )
    return InvalidRequestError(Report(code=why.code, message=why.message, advice=advice))


def _is_active(site: Site, node: str, planned: Planned) -> bool:
    return node in (site.find_active() if planned.step_count else site.active)


def _show_omitted(site: Site, node: str, planned: Planned, shared: Collection[bytes] = ()) -> None:
    """A folder that the source shares too has its changes, even if a node's cache hides them."""
    has_arrived = all(any(is_within(x.encode(), y) for y in shared) for x in planned.shared.first)
    for code, message in omissions(site.nodes.service, node, planned):
        (site.warn if code == SHARED and has_arrived else site.omit)(code, message)


def _show_applied(site: Site, node: str, done: FilesHandled) -> None:
    _show_omitted(site, node, done.planned)
    count = done.planned.step_count
    said = [f"changed {count:,} {'file' if count == 1 else 'files'}"] * bool(count)
    if said := said + ["reloaded the server"] * done.is_reloaded:
        site.progress(f"{node}: {', and '.join(said)}")
    if done.old_failure:
        message = f"the site is broken on {node}, as it was before: {done.old_failure}"
        site.warn("site-broken", f"{message}\n  {_advice_to_add(site)}")


def _warn_if_untested(site: Site, node: str, planned: Planned) -> None:
    """A program may need other files, and only a running server can show that they are missing."""
    activation, is_checked = site.online[node], any(each.sites for each in site.online.values())
    if activation.sites or activation.check or not is_checked:
        return
    names = (*planned.added.first, *planned.replaced.first)
    if program := next((each for each in names if each.endswith(PROGRAM_SUFFIXES)), ""):
        site.warn(
            "site-untested",
            f"{node} got programs such as {program}, but has no running server to test them\n"
            f"  {_advice_to_add(site)}\n"
            "  A sync tests the standbys of a service that has the option --warm.",
        )


def _advice_to_add(site: Site) -> str:
    command = f"paceline service files add {site.nodes.service} PATH"
    return f"If the application needs files that are not synced, add them: {command}"
