"""What can be set, and where it is read from."""

from pathlib import Path

from paceline.daemon.settings import Settings, read_settings


def test_level_is_read_from_the_file_and_the_environment_goes_before_it(tmp_path: Path) -> None:
    file = tmp_path / "paceline.conf"
    file.write_text("# how much is logged\nPACELINE_LOG_LEVEL = 'Debug'\n")
    assert read_settings({}, file).log_level == "debug"
    assert read_settings({"PACELINE_LOG_LEVEL": "error"}, file).log_level == "error"


def test_unknown_level_is_kept_to_be_named_and_the_default_is_taken(tmp_path: Path) -> None:
    settings = read_settings({"PACELINE_LOG_LEVEL": "Loud"}, tmp_path / "none")
    assert (settings.log_level, settings.unknown_level) == ("info", "Loud")


def test_missing_file_gives_the_defaults(tmp_path: Path) -> None:
    assert read_settings({}, tmp_path / "none", tmp_path) == Settings()


def test_watchdog_is_fed_only_where_one_is_named(tmp_path: Path) -> None:
    assert read_settings({"PACELINE_WATCHDOG": ""}, tmp_path / "none").watchdog is None
    named = read_settings({"PACELINE_WATCHDOG": "/dev/watchdog"}, tmp_path / "none")
    assert named.watchdog == Path("/dev/watchdog")


def test_folders_are_where_they_are_named(tmp_path: Path) -> None:
    named = {f"PACELINE_{name}_DIR": f"/x/{name}" for name in ("RUNTIME", "STATE", "LOG")}
    settings = read_settings(named, tmp_path / "none")
    found = (settings.runtime_dir, settings.state_dir, settings.log_dir)
    assert found == (Path("/x/RUNTIME"), Path("/x/STATE"), Path("/x/LOG"))


def test_watchdogs_time_is_in_seconds_or_its_own(tmp_path: Path) -> None:
    for given, expected in (("10", 10), ("10s", 10), ("soon", 0), ("", 0)):
        settings = read_settings({"PACELINE_WATCHDOG_TIMEOUT": given}, tmp_path / "none")
        assert settings.watchdog_seconds == expected


def test_pacemaker_s_file_sets_start_state_port_and_variables_for_agents(tmp_path: Path) -> None:
    (tmp_path / "etc/sysconfig").mkdir(parents=True)
    (tmp_path / "etc/sysconfig/pacemaker").write_text(
        'PCMK_node_start_state="Standby"\nPCMK_remote_port=3122\nPCMK_fail_fast=yes\nno_proxy=a\n'
    )
    settings = read_settings({}, tmp_path / "none", tmp_path)
    assert (settings.start_state, settings.remote_port) == ("standby", "3122")
    assert (settings.variables["no_proxy"], settings.ignored) == ("a", ("PCMK_fail_fast",))


def test_trailing_comment_and_invalid_number_are_warned_of(tmp_path: Path) -> None:
    file = tmp_path / "paceline.conf"
    file.write_text(
        "PACELINE_HISTORY_DAYS=7 # a week\nPACELINE_HISTORY_MIB=1G\n"
        'PACELINE_WATCHDOG="/dev/w" # x\n'
        "PACELINE_WATCHDOG_TIMEOUT=10s\nMY_PASSWORD=a#b\n"
    )
    days, mib, watchdog = read_settings({}, file).mistakes
    assert days.startswith("PACELINE_HISTORY_DAYS='7 # a week' is not a whole number")
    assert days.endswith("put a comment on a line of its own")
    assert mib == "PACELINE_HISTORY_MIB='1G' is not a whole number, so the default is used"
    assert watchdog.startswith("PACELINE_WATCHDOG='/dev/w# x' includes the text after '#'")


def test_huge_number_does_not_keep_the_daemon_from_starting(tmp_path: Path) -> None:
    given = {"PACELINE_HISTORY_DAYS": "9" * 5000}
    assert read_settings(given, tmp_path / "none").history_days > Settings().history_days
