"""Each entry of the inventory has a test of its effect, or a reason for having none."""

import re
from pathlib import Path

import pytest
from test_option_effects import CASES
from test_tool_option_effects import ROWS

from paceline.cib.options.cluster_options import CLUSTER_OPTIONS
from paceline.cib.options.known_option import Effect, known
from paceline.cli.inventory import Section, inventory
from paceline.scheduler.options import parse_options

CHECKOUT = Path(__file__).resolve().parents[2]
ELSEWHERE = {
    # In a running cluster or daemon.
    ("property", "paceline-format"): (
        "replica/test_format_stories.py",
        "test_every_journal_begins_anew_when_another_format_is_allowed",
    ),
    ("property", "paceline-adopt"): (
        "daemon/test_held.py",
        "test_force_does_not_end_the_hold",
    ),
    ("property", "paceline-fence-tests"): (
        "lab/test_history_live.py",
        "test_schedule_has_one_node_tested_by_the_other",
    ),
    ("property", "paceline-acknowledged"): (
        "sim/admins/test_acknowledge.py",
        "test_acknowledged_problem_leaves_the_headline_until_it_expires",
    ),
    ("property", "paceline-monitoring-from"): (
        "lab/test_monitoring_live.py",
        "test_other_hosts_need_the_setting_or_a_token_that_only_reads",
    ),
    ("property", "paceline-monitoring-tokens"): (
        "lab/test_monitoring_live.py",
        "test_other_hosts_need_the_setting_or_a_token_that_only_reads",
    ),
    ("property", "paceline-synced"): (
        "commands/service/test_sync_commands.py",
        "test_first_sync_asks_and_undo_keeps_its_record",
    ),
    ("resource", "paceline-stateless"): (
        "sim/admins/test_stateless.py",
        "test_successor_takes_the_address_of_an_unplugged_node_and_data_waits",
    ),
    ("variable", "PCMK_node_start_state"): (
        "daemon/test_whole_daemon.py",
        "test_node_joins_in_its_start_state",
    ),
    ("variable", "PCMK_remote_port"): (
        "replica/test_remote_service.py",
        "test_service_listens_on_the_port_from_pacemaker_s_file",
    ),
    **{
        (kind, name): ("daemon/test_options_with_a_daemon.py", test)
        for kind, names, test in (
            (
                "fencing",
                "pcmk_monitor_retries pcmk_monitor_timeout",
                "test_start_of_a_fence_device_fails_after_its_own_retries_or_timeout",
            ),
            (
                "crm_mon",
                "--daemonize --interval --pid-file",
                "test_crm_mon_in_the_background_rewrites_its_file_at_the_interval",
            ),
            (
                "crm_mon",
                "--disable-ncurses --one-shot",
                "test_crm_mon_on_a_terminal_ends_or_prints_plainly_when_asked",
            ),
            (
                "crm_report",
                "--as-directory --dest --from --to",
                "test_crm_report_collects_the_chosen_period_into_the_chosen_place",
            ),
        )
        for name in names.split()
    },
    # These never contact a cluster.
    **dict.fromkeys(
        (("crm_report", "--features"), ("crm_report", "--version")),
        ("cli/test_crm_report.py", "test_features_or_version_are_printed_and_no_report_is_made"),
    ),
}
"""The tests of the options that have no row in a table."""
TESTED = {
    *((setting.kind, setting.name) for setting, *_ in CASES),
    *(row.tried for row in ROWS),
    *ELSEWHERE,
}


def entries(sections, *effects):
    return {
        (section.kind, option.name)
        for section in sections
        for option in section.options
        if option.effect in effects
    }


def gaps(sections):
    """Return the entries that have neither a test nor a reason."""
    without_reason = {
        (section.kind, option.name)
        for section in sections
        for option in section.options
        if option.effect is not Effect.APPLIED and not option.text
    }
    return sorted(entries(sections, Effect.APPLIED) - TESTED | without_reason)


def test_every_entry_has_a_test_or_a_reason():
    assert gaps(inventory()) == []


def test_entries_without_either_are_found():
    options = (known("new", "", "It does this."), known("old", "", "", Effect.NONE))
    assert gaps([Section("clone", "", options)]) == [("clone", "new"), ("clone", "old")]
    tool = Section("crm_node", "", (known("--never-tested", "", "It does this."),))
    assert gaps([tool]) == [("crm_node", "--never-tested")]


def test_every_tested_option_is_listed_with_an_effect():
    assert entries(inventory(), Effect.APPLIED) >= TESTED


@pytest.mark.parametrize(("file", "name"), sorted(set(ELSEWHERE.values())))
def test_named_test_exists(file, name):
    assert f"\ndef {name}(" in (CHECKOUT / "tests" / file).read_text()


@pytest.mark.parametrize(
    ("files", "pattern", "kinds"),
    [
        ("scheduler/options.py", r'(?:flag|duration|number|values\.get)\("([\w-]+)"', "property"),
        (
            "scheduler/state/resources.py",
            r'(?:\bget\(|word\(|count\(\d, )"([\w-]+)"',
            "resource clone group device",
        ),
        ("scheduler/**/*.py", r'meta\.get\("([a-z-]+)"', "resource clone group device operation"),
        ("cib/fencing/devices.py", r'find_special\("(\w+)"', "fencing"),
    ],
)
def test_every_option_that_the_code_reads_is_listed_with_an_effect(files, pattern, kinds):
    sources = "".join(path.read_text() for path in (CHECKOUT / "src/paceline").glob(files))
    read = set(re.findall(pattern, sources))
    listed = {name for kind, name in entries(inventory(), Effect.APPLIED) if kind in kinds.split()}
    assert len(read) > 4 and read - listed == set()


def test_listed_defaults_of_properties_are_those_that_the_cluster_uses():
    defaults = parse_options({option.name: option.default for option in CLUSTER_OPTIONS})
    unset = parse_options({})
    fields = [name for name in unset.__struct_fields__ if name != "values"]
    assert [name for name in fields if getattr(defaults, name) != getattr(unset, name)] == []
