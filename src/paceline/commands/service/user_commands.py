"""The options by which an administrator gives a service commands: a check, a test and two hooks.

The API service runs the check (`services.observer`), and the daemon runs the hooks
(`daemon.hooks`). Here they are accepted, and used for examinations and syncs.
"""

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import replace

from paceline.cib.features.services import check_command_options
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.own_answers import find_routine_pass
from paceline.commands.service.recipe import Job, Option, OptionType, Plan, Recipe, addresses_in
from paceline.display.services import is_disabled, serving_nodes
from paceline.display.status.view import StatusView
from paceline.model.errors import refusal
from paceline.model.reports import Report
from paceline.model.service import user_commands as names
from paceline.model.service.readiness import SERVER_SILENT
from paceline.model.service.services import ADDRESS_KIND, Service
from paceline.model.values.durations import without_fraction
from paceline.ports.host_calls import InspectHost, RunProgram
from paceline.services.checks.configured import read_all_checks
from paceline.services.files.excuses import is_excused
from paceline.services.user_commands import find_command, has_command

OPTIONS = (
    Option(
        name=names.CHECK_COMMAND,
        help="Command that exits with 0 on a node that can serve clients",
        type=OptionType.COMMAND,
    ),
    Option(
        name=names.CHECK_USER,
        help=f"User who runs the check command (default: {names.UNPRIVILEGED_USER})",
        is_advanced=True,
    ),
    Option(
        name=names.CHECK_INTERVAL,
        help="Pause between two runs of the check command (default: 2s)",
        type=OptionType.DURATION,
        normalize=without_fraction,
        is_advanced=True,
    ),
    Option(
        name=names.CHECK_TIMEOUT,
        help="Timeout of the check command (default: its interval)",
        type=OptionType.DURATION,
        normalize=without_fraction,
        is_advanced=True,
    ),
    Option(
        name=names.TEST_COMMAND,
        help="Command that tests the configuration, as root, for verify, restart and sync",
        type=OptionType.COMMAND,
        is_advanced=True,
    ),
    Option(
        name=names.ON_ACTIVE,
        label="Command on becoming active",
        help="Command that a node runs as root when it has taken the addresses",
        type=OptionType.COMMAND,
        is_advanced=True,
    ),
    Option(
        name=names.ON_STANDBY,
        label="Command on becoming a standby",
        help="Command that a node runs as root when it has given them up; a dead node runs nothing",
        type=OptionType.COMMAND,
        is_advanced=True,
    ),
    Option(
        name=names.HOOK_TIMEOUT,
        help="Timeout of --on-active and --on-standby (default: 60s)",
        type=OptionType.DURATION,
        normalize=without_fraction,
        is_advanced=True,
    ),
)
NAMES = tuple(each.name for each in OPTIONS)
EVIDENCE_LINES_MAX = 5
_HOOKS = (names.ON_ACTIVE, names.ON_STANDBY)
_OF_CHECK = (names.CHECK_USER, names.CHECK_INTERVAL, names.CHECK_TIMEOUT)
_NEEDS: dict[str, tuple[str, ...]] = {
    **dict.fromkeys(_OF_CHECK, (names.CHECK_COMMAND,)),
    **dict.fromkeys(_HOOKS, ("address",)),
    names.HOOK_TIMEOUT: _HOOKS,
}
"""An option has no effect without one of these."""


def with_commands(recipe: Recipe) -> Recipe:
    """Return a recipe with the options. Its kind must be one of `KINDS`."""
    return replace(
        recipe,
        options=(*recipe.options, *(replace(each, can_be_none=True) for each in OPTIONS)),
        changeable=(*recipe.changeable, *NAMES),
        plan=lambda job: _plan(job, recipe.plan(job)),
    )


def _plan(job: Job, plan: Plan) -> Plan:
    """Return a plan whose sync uses the commands, and record what is wrong with new ones."""
    try:
        check_command_options(job.answers)
    except ValueError as error:
        raise refusal("invalid-answer", str(error)) from None
    given = [each for each in NAMES if job.request.has(each) and job.answers[each]]
    for message in find_unmet_needs(job, given):
        job.error("invalid-answer", message)
    for message in find_literal_variables(job, given):
        if all(each.message != message for each in job.request.findings.reports):
            job.request.findings.warn("variable-not-expanded", message)
    if given or job.request.has("nodes"):
        _check_programs(job, *names.COMMANDS)
    test, check = (_find_program(job, x) for x in (names.TEST_COMMAND, names.CHECK_COMMAND))
    return replace(plan, synced=replace(plan.synced, own_test=test, check=check))


def find_unmet_needs(job: Job, given: Sequence[str]) -> Iterator[str]:
    """Yield an error for each of these options that has no effect without another."""
    for name in given:
        if name in _NEEDS and not any(map(job.answers.get, _NEEDS[name])):
            yield f"--{name} needs --{' or --'.join(_NEEDS[name])}"


def find_literal_variables(job: Job, given: Sequence[str]) -> Iterator[str]:
    """Yield a warning for each of these commands with a variable that no shell expands."""
    for name in (each for each in names.COMMANDS if each in given):
        text = job.answers[name]
        if variable := names.find_literal_variable(names.parse_command(text)):
            yield (
                f"--{name} runs without a shell, so its program gets the text '{variable}', not a "
                f"value. Read that in a script, or use a shell: {shlex.join(('sh', '-c', text))}"
            )


def _find_program(job: Job, option: str) -> RunProgram | None:
    addresses = [each.partition("/")[0] for each in addresses_in(job.answers)]
    if (command := find_command(option, job.name, job.answers, addresses)) is None:
        return None
    return RunProgram(
        argv=command.argv,
        user=command.user,
        timeout_ms=command.timeout_ms,
        variables=command.variables,
        is_user_command=True,
    )


def find_refused(job: Job, options: Sequence[str]) -> Iterator[Report]:
    """Yield an error for each of these commands and of the job's nodes that could not run it."""
    programs = {x: program for x in options if (program := _find_program(job, x))}
    wanted = InspectHost(commands=tuple((each.user, each.argv) for each in programs.values()))
    for node, host in job.inspect(wanted).items() if programs else ():
        for option, why in zip(programs, host.commands, strict=True):
            if why:
                yield Report(
                    code="command-refused",
                    message=f"--{option} cannot be run on {node}: {why}",
                    advice=f"  Correct that on {node}. A good place for a script is "
                    "/usr/local/bin, with the owner root and the mode 755.",
                )


def _check_programs(job: Job, *options: str) -> bool:
    """Record which of these commands cannot run on the job's nodes. Say whether all can."""
    refused = tuple(find_refused(job, options))
    job.request.findings.extend(refused)
    return not refused


def _run_check(job: Job, node: str, check: RunProgram) -> str:
    """Return how the check command has failed twice in a row, or ""."""
    done = job.hosts.query(node, check)
    if done.status or done.has_timed_out:
        done = job.hosts.query(node, check)
    return names.failure_text(done.status, done.err, has_timed_out=done.has_timed_out)


def _checked_nodes(job: Job, service: Service, view: StatusView) -> list[str]:
    """Return those of the job's nodes on which the software runs."""
    if service.built_in_kind == ADDRESS_KIND:
        return [] if is_disabled(view, service.resources[0]) else list(job.nodes)
    running = serving_nodes(view, service.resources[-1:] if service.is_warm else service.resources)
    return [node for node in job.nodes if node in running]


def try_new_check(recipe: Recipe, job: Job, service: Service) -> None:
    """Refuse a new check command that the active node fails: it is probably a mistake."""
    is_new = any(
        job.answers[x] != service.answers.get(x, "") for x in (names.CHECK_COMMAND, *_OF_CHECK)
    )
    if not is_new or recipe.is_of_plugin or job.request.is_forced or job.steps.is_dry_run:
        return
    check = _find_program(job, names.CHECK_COMMAND)
    view = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms())
    holders = serving_nodes(view, service.resources)
    if check and holders and (failure := _run_check(job, holders[0], check)):
        raise refusal(
            "check-failed",
            f"the new check command fails on {holders[0]} ({failure}), so nothing was changed",
            advice=f"  It ran as {check.user}. Correct it. If it is right, add --force.",
        )


def examine_commands(job: Job, service: Service, plan: Plan, view: StatusView) -> None:
    """Run the test and the check on the job's only node, and record their failures."""
    if not has_command(service, *names.COMMANDS):
        return
    (node,) = job.nodes
    _check_programs(job, *_HOOKS)
    if test := _find_program(job, names.TEST_COMMAND):
        done = job.hosts.query(node, test)
        how = names.failure_text(done.status, "", has_timed_out=done.has_timed_out)
        excuses = () if node in serving_nodes(view, service.resources) else plan.synced.excuses
        if how and not is_excused(done.err, excuses) and _check_programs(job, names.TEST_COMMAND):
            lines = done.err.strip().splitlines()[-EVIDENCE_LINES_MAX:]
            message = "\n  ".join((f"the test command fails on {node} ({how})", *lines))
            job.error("test-failed", message, f"Correct the configuration on {node}.")
    check = _find_program(job, names.CHECK_COMMAND)
    if check and not _checked_nodes(job, service, view):
        _check_programs(job, names.CHECK_COMMAND)
    elif check and not _is_seen_passing(job, service):
        failure = _run_check(job, node, check)
        if failure and _check_programs(job, names.CHECK_COMMAND):
            advice = f"On {node}, read the log of the software that it checks."
            job.error(SERVER_SILENT, f"the check command fails on {node} ({failure})", advice)


def _is_seen_passing(job: Job, service: Service) -> bool:
    """Say whether a node's routine examination can rely on the check that runs anyway."""
    checks = read_all_checks(read_configured(job)).get(service.resources[0], ())
    return any(find_routine_pass(job, job.nodes[0], each.key) for each in checks if each.command)
