"""The shell scripts that dpkg and rpm run for Paceline's packages.

Setting up is `paceline install`. Undoing it is done in shell, after the files were removed or
replaced. That is the only step which runs for every successful removal or downgrade, also of a
package that was never configured, and for no refused one. It cannot be left to an older package,
which does not know what later ones made.

A running daemon is paused before the files are replaced, and restarted afterwards, as
`paceline.daemon.upgrade` describes. For a downgrade it must be stopped.
"""

from pathlib import Path

from package_lock import PYTHONS

from paceline import PREVIOUS_RELEASE, __version__
from paceline.adapters.host.installation import (
    DIVERTED_SUFFIX,
    MANIFEST,
    PROGRAM_FOLDER,
    SELINUX_MODULE,
    UNIT_FOLDER,
    WATCHDOG_DRIVER,
)
from paceline.adapters.host.purge import (
    HOW_TO_PURGE,
    KEPT_BY_REMOVAL,
    PURGE,
    PURGE_FILE,
    PURGE_PROGRAM,
)
from paceline.adapters.node_paths import PAUSE_WAIT_SECONDS_MAX, PAUSED_FILE, RUNTIME_DIR_DEFAULT
from paceline.api.main import HTTPS_PROCESS, WATCH_PROCESS

REFUSE_IF_RUNNING = """\
if [ -d /run/systemd/system ] && systemctl -q is-active paceline.service; then
    echo "Paceline runs on this node. Stop it first: pcs cluster stop" >&2
    exit 1
fi
if [ -d /run/systemd/system ] && systemctl -q is-active paceline-remote.service; then
    echo "This is a remote node. Stop it first: systemctl stop paceline-remote" >&2
    exit 1
fi"""

PAUSED = f"{RUNTIME_DIR_DEFAULT}/{PAUSED_FILE}"
RESTART_WAIT_SECONDS = 90

FIND_DAEMON = """\
# find_daemon: set $unit and $pid, if a daemon runs.
find_daemon() {
    [ -d /run/systemd/system ] || return 1
    for unit in paceline.service paceline-remote.service; do
        systemctl -q is-active $unit || continue
        pid=$(systemctl show --value -p MainPID $unit)
        return 0
    done
    return 1
}
# wait_until SECONDS COMMAND...
wait_until() {
    tries=$(($1 * 5))
    shift
    until "$@"; do
        [ $((tries -= 1)) -gt 0 ] || return 1
        sleep 0.2
    done
}"""

# The API service restarts when its files were replaced, but not while this link is missing. Older
# packages do not start a failed service, so it must wait until they have made the link again.
API_LINK, API_PROGRAM = f"{PROGRAM_FOLDER}/paceline-api", "/opt/paceline/bin/paceline-api"
HOLD_API = f'[ "$(readlink /{API_LINK})" != {API_PROGRAM} ] || rm /{API_LINK}'
RELEASE_API = f"""\
[ -e /{API_LINK} ] || ! grep -qsF '"{API_LINK}"' /{MANIFEST} || ln -sf {API_PROGRAM} /{API_LINK}"""

# A command that is under way when the files are replaced would load modules of both releases. So
# the service is told beforehand: it takes the changed file for a replaced one, and from then on
# runs only the commands that it has loaded. The others get time to end. One may be this upgrade.
COMMANDS_WAIT_SECONDS = 15
# apt may set the package up much later, and rpm runs no script after a failure. So a unit makes
# the link again when the daemon's pause is over too, or at a shutdown.
HOLD_UNIT, HOLD_SECONDS_MAX = "paceline-api-hold.service", 120
END_HOLD = f"systemctl stop {HOLD_UNIT} 2>/dev/null || true"
RETIRE_API = f"""\
have_ended() {{ for each; do [ ! -e /proc/$each ] || return 1; done; }}
if [ -d /run/systemd/system ] && systemctl -q is-active paceline-api.service &&
    [ "$(systemctl show --value -p KillMode paceline-api.service)" = process ]; then
    {END_HOLD}
    {HOLD_API}
    if [ ! -e /{API_LINK} ]; then
        touch -c /opt/paceline/libraries/paceline/__init__.py
        systemd-run -q --collect --unit={HOLD_UNIT} \\
            --property='ExecStopPost=/bin/ln -sf {API_PROGRAM} /{API_LINK}' \\
            sleep {HOLD_SECONDS_MAX} || true
    fi
    children=$(pgrep -l -P "$(systemctl show --value -p MainPID paceline-api.service)" || true)
    wait_until {COMMANDS_WAIT_SECONDS} have_ended \\
        $(echo "$children" | sed -E '/ ({HTTPS_PROCESS}|{WATCH_PROCESS})$/d; s/ .*//') || true
fi"""


# A stopped node is upgraded all the same, and the message then says what to do before its start.
CHECK_RELEASES = f"""\
# check_releases VERSION: refuse if that, or the version of any member, does not mix with ours.
check_releases() {{
    members=$(/opt/paceline/bin/paceline status --internals 2>/dev/null | grep ^node-versions: |
        tr ' ' '\\n' | sed -n 's/.*=paceline-//p')
    oldest=$(printf '%s\\n' $1 $members {PREVIOUS_RELEASE} | cut -d+ -f1 | sort -V | head -n 1)
    [ $oldest != {PREVIOUS_RELEASE} ] || return 0
    echo "Paceline {__version__} mixes only with {PREVIOUS_RELEASE}, but this cluster has $oldest.
Run 'pcs cluster stop --all', upgrade every node, and run 'pcs cluster start --all'." >&2
{REFUSE_IF_RUNNING}
}}"""
# If the installed package's script fails, dpkg asks the older package instead, and goes on.
WARN_IF_TOO_OLD = f"""\
warn_if_too_old() {{
    printf '%s\\n' {PREVIOUS_RELEASE} "$1" | sort -C -V ||
    echo "Paceline {__version__} can go back only to {PREVIOUS_RELEASE}, and refuses older nodes.
Install {PREVIOUS_RELEASE} or later before you start the cluster here." >&2
}}"""


def _pause_or_refuse(installed: str, is_upgrade: str) -> str:
    """Return the script that prepares the running services.

    `installed` is a shell word for the installed version, and `is_upgrade` a shell condition.
    """
    return f"""\
{FIND_DAEMON}
{CHECK_RELEASES}
check_releases {installed}
if find_daemon && {is_upgrade}; then
    rm -f {PAUSED}
    kill -USR1 $pid
    if ! wait_until {PAUSE_WAIT_SECONDS_MAX + 5} test -e {PAUSED}; then
        echo "An operation is still running on this node. Try again after: pcs status wait" >&2
        exit 1
    fi
else
{REFUSE_IF_RUNNING}
fi
{RETIRE_API}"""


RESTART_DAEMON = f"""\
{FIND_DAEMON}
has_restarted() {{ [ ! -e /proc/$pid ] && systemctl -q is-active $unit; }}
if find_daemon && kill -USR2 $pid; then
    if wait_until {RESTART_WAIT_SECONDS} has_restarted; then
        echo "Restarted $unit. The services of this node kept running."
    elif [ -e /proc/$pid ]; then
        echo "$unit will restart when its operations have ended: paceline upgrade status" >&2
    else
        echo "$unit has not started again. Find out why: journalctl -u $unit" >&2
    fi
fi"""

# No package owns these files, so they would keep its folders from being removed. A running program
# can write new ones at the same moment. Failing for that would leave the package half installed.
REMOVE_CACHES = "-name __pycache__ -prune -exec rm -rf {} + 2>/dev/null || true"
REMOVE_COMPILED = f"find /opt/paceline/libraries {REMOVE_CACHES}"

FIND_PYTHON = f"""\
for python in python3 {" ".join(f"python{each}" for each in reversed(PYTHONS))}; do
    found=$(command -v $python) || continue
    case $("$found" -c 'import sys; print("%d.%d" % sys.version_info[:2])') in
        {"|".join(PYTHONS)}) break ;;
    esac
done"""
"""Sets $found to a Python for which the package has libraries."""
COMPILE = f"""\
{FIND_PYTHON}
ln -sf "$found" /opt/paceline/bin/python
# -f: the files of two builds can have the same time and size.
/opt/paceline/bin/python -m compileall -q -f -j 0 /opt/paceline/libraries || true"""

LAB_FOLDERS = ("/opt/paceline/libraries/paceline/lab", "/opt/paceline/libraries/paceline/sim")
"""The contents of the package paceline-lab."""
COMPILE_LAB = f"""\
/opt/paceline/bin/python -m compileall -q -f -j 0 {" ".join(LAB_FOLDERS)} || true"""
REMOVE_COMPILED_LAB = f"find {' '.join(LAB_FOLDERS)} {REMOVE_CACHES}"

# rpm runs %post while the files of both releases are there, so it compiles those of both.
REMOVE_STALE_COMPILED = """\
for cache in $(find /opt/paceline/libraries -name __pycache__); do
    ls "${cache%/*}"/*.py >/dev/null 2>&1 || rm -r "$cache"
done
find /opt/paceline/libraries -depth -type d -empty -delete"""

SET_UP = f"""\
if ! /opt/paceline/bin/paceline install; then
    echo "Paceline is unpacked in /opt/paceline, and not set up. When the reason above is gone:" >&2
    echo "  /opt/paceline/bin/paceline install" >&2
fi
{RELEASE_API}
if [ -d /run/systemd/system ]; then
    {END_HOLD}
    systemctl try-restart paceline-api.service
    # It may have restarted, and given up, while the files of two releases were there.
    if systemctl -q is-failed paceline-api && systemctl -q is-enabled paceline-api; then
        systemctl reset-failed paceline-api.service
        systemctl start paceline-api.service || true
    fi
fi"""

BEFORE_REMOVAL = f"""\
{REFUSE_IF_RUNNING}
[ ! -d /run/systemd/system ] ||
    systemctl -q disable --now paceline-api.service paceline.service paceline-remote.service || true
{END_HOLD}
{REMOVE_COMPILED}
rm -f /opt/paceline/bin/python"""

_DRIVER = Path(WATCHDOG_DRIVER).name
# It also looks for links and diversions that the manifest does not list: the first release drops
# them from it.
UNDO = rf"""units=/{UNIT_FOLDER}
manifest=/{MANIFEST}
# undo [UNIT]...: remove what `paceline install` made, except these units.
undo() {{
    kept=
    [ ! -f /{SELINUX_MODULE} ] || semodule --remove paceline || true
    # Without dpkg the tools were renamed. This puts them back over our links.
    command -v dpkg-divert >/dev/null || for aside in /usr/sbin/*{DIVERTED_SUFFIX}; do
        case $(readlink "${{aside%.*}}") in /opt/paceline/*) mv -f "$aside" "${{aside%.*}}" ;; esac
    done
    [ ! -f $manifest ] ||
    for name in $(sed -n '/"diverted"/q; s/^  "\([^"]*\)",\?$/\1/p' $manifest); do
        case " $* " in *" ${{name#{UNIT_FOLDER}/}} "*)
            kept="$kept${{kept:+,}}\n  \"$name\""
            continue ;;
        esac
        # All of ours names Paceline. Anything else is another package's by now.
        case "$name $(readlink "/$name")" in
            *paceline*) ;;
            *) grep -qsi paceline "/$name" || continue ;;
        esac
        rm -f "/$name"
        case /$name in $units/*) disable "/$name" ;; esac
    done
    rmdir $units/*.d 2>/dev/null || true
    find /usr/sbin/ /usr/local/sbin/ /usr/local/share/man -lname '/opt/paceline/*' -delete \
        2>/dev/null || true
    if command -v dpkg-divert >/dev/null; then
        for tool in $(LC_ALL=C dpkg-divert --list '/usr/sbin/*{DIVERTED_SUFFIX}' |
            sed -n 's/^local diversion of \([^ ]*\) to \1{DIVERTED_SUFFIX}$/\1/p'); do
            dpkg-divert --quiet --local --rename --remove "$tool" ||
                echo "Pacemaker's $tool is still named $tool{DIVERTED_SUFFIX}." >&2
        done
    fi
    rm -f $manifest
    [ -z "$kept" ] || printf '{{\n "made": [%b\n ]\n}}\n' "$kept" >$manifest
    [ ! -d /run/systemd/system ] || systemctl daemon-reload || true
}}
# disable UNIT_FILE: works without systemd, and without the file.
disable() {{ [ ! -d /etc/systemd/system ] || find /etc/systemd/system -lname "$1" -delete; }}
# The units stay enabled, and the running API service keeps its alias: without it, the older
# release would take that service for a real pcsd.
undo_for_older_release() {{
    set -- paceline.service paceline-api.service pcsd.service pacemaker.service \
        paceline-remote.service pacemaker_remote.service
    # Without its watchdog's driver the node would not rejoin after a boot. The unit needs none of
    # our programs, and the older release removes it with the rest of the manifest.
    if ls /etc/systemd/system/*.wants/{_DRIVER.replace("@", "@*")} >/dev/null 2>&1; then
        set -- "$@" {_DRIVER}
    fi
    undo "$@"
}}"""

TOOL_PACKAGES = "pacemaker, pacemaker-cli, dlm"
# rpm has no diversions: these packages replace our links when they are installed or updated, and
# remove them when they go. Then their renamed tools go too.
TAKE_TOOLS_AGAIN = f"""\
[ -x /opt/paceline/bin/python ] && [ -f /{MANIFEST} ] || exit 0
for aside in /usr/sbin/*{DIVERTED_SUFFIX}; do
    tool=${{aside%.*}}
    [ -e "$tool" ] || ! grep -qF "\\"${{tool#/}}\\"" /{MANIFEST} || rm -f "$aside"
done
/opt/paceline/bin/paceline install >/dev/null || true"""

AFTER_REMOVAL = """\
undo
rm -rf /opt/paceline/libraries /opt/paceline/bin/python
[ ! -d /opt/paceline ] || find /opt/paceline -depth -type d -empty -delete"""

LEAVE_PURGE_PROGRAM = f"""\
if [ -d {Path(PURGE_FILE).parent} ]; then
cat >{PURGE_FILE} <<'END'
{PURGE_PROGRAM}END
echo "{HOW_TO_PURGE}"
fi"""


def deb_scripts(version: str) -> dict[str, str]:
    """Return the maintainer scripts of the .deb with this version, by name."""
    is_downgrade = f'[ "$1" = upgrade ] && dpkg --compare-versions "$2" lt {version}'
    prepare = _pause_or_refuse('"$2"', f'dpkg --compare-versions "$2" le {version}')
    texts = {
        "preinst": f'[ "$1" = upgrade ] || exit 0\n{prepare}\n{REMOVE_COMPILED}',
        "postinst": f"""\
case $1 in
    configure) ;;
    # The files of this package are back, and may have lost their compiled modules.
    abort-upgrade)
        [ ! -e /opt/paceline/bin/python ] ||
            /opt/paceline/bin/python -m compileall -q /opt/paceline/libraries || true
        {END_HOLD}
        {RELEASE_API}
        rm -f {PAUSED}
        exit 0 ;;
    *) exit 0 ;;
esac
{COMPILE}
{SET_UP}
{RESTART_DAEMON}""",
        "prerm": f"""\
if [ "$1" = remove ]; then
{BEFORE_REMOVAL}
elif {is_downgrade}; then
{HOLD_API}
fi""",
        "postrm": f"""\
{UNDO}
{PURGE}
if [ "$1" = remove ]; then
{AFTER_REMOVAL}
echo "Until the package is purged, {KEPT_BY_REMOVAL}"
elif [ "$1" = purge ]; then
# It refuses if Paceline was installed in another way since. The package can go all the same.
purge || true
elif {is_downgrade}; then
{REMOVE_COMPILED}
undo_for_older_release
{WARN_IF_TOO_OLD}
warn_if_too_old "$2"
fi""",
    }
    return _as_programs(texts)


def lab_deb_scripts() -> dict[str, str]:
    """Return the maintainer scripts of paceline-lab's .deb, by name."""
    return _as_programs({"postinst": COMPILE_LAB, "prerm": REMOVE_COMPILED_LAB})


def _as_programs(texts: dict[str, str]) -> dict[str, str]:
    return {name: f"#!/bin/sh\nset -e\n{text}\n" for name, text in texts.items()}


def rpm_scripts() -> str:
    """Return the script sections of the spec file. In them, $1 counts the installed packages."""
    installed = "/opt/paceline/bin/paceline --version | cut -d+ -f1"
    prepare = _pause_or_refuse(
        f'"$({installed})"', f"{{ {installed}; echo {__version__}; }} | sort -C -V"
    )
    texts = {
        "pre": f'[ "$1" -gt 1 ] || exit 0\n{prepare}\n{REMOVE_COMPILED}',
        "post": f"{COMPILE}\n{SET_UP}",
        f"triggerin -- {TOOL_PACKAGES}": TAKE_TOOLS_AGAIN,
        f"triggerpostun -- {TOOL_PACKAGES}": TAKE_TOOLS_AGAIN,
        "preun": f'[ "$1" = 0 ] || exit 0\n{BEFORE_REMOVAL}',
        # Unlike dpkg, rpm runs this after the other package has set itself up.
        "postun": f"""\
{UNDO}
if [ "$1" = 0 ]; then
{AFTER_REMOVAL}
{LEAVE_PURGE_PROGRAM}
exit 0
fi
{REMOVE_STALE_COMPILED}
if ! {{ echo {__version__}; /opt/paceline/bin/paceline --version; }} | sort -C -V; then
undo_for_older_release
{SET_UP}
{WARN_IF_TOO_OLD}
warn_if_too_old "$({installed})"
fi""",
        # The %postun of 0.1.0 leaves them, and with them folders that Python takes for packages.
        "posttrans": f"{REMOVE_STALE_COMPILED}\n{RESTART_DAEMON}",
        "post lab": COMPILE_LAB,
        "preun lab": f'[ "$1" = 0 ] || exit 0\n{REMOVE_COMPILED_LAB}',
    }
    return "".join(f"%{name}\n{text.replace('%', '%%')}\n" for name, text in texts.items())
