"""Puts Paceline into a real machine's places: units, accounts, folders, the PAM service, links.

Everything that was made is written down in a manifest, so that it can be undone exactly; what was
there before is left alone. `root` is `/` but for tests.
"""

import json
import os
import re
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from paceline import PACEMAKER_RELEASE
from paceline.adapters.node_paths import EXIT_RESTART
from paceline.adapters.storage.durable_files import replace_file
from paceline.model.errors import refusal

MANIFEST = "var/lib/paceline/installed.json"
UNIT_FOLDER = "usr/local/lib/systemd/system"
"""Not /etc: `systemctl enable pcsd` refuses an alias that lies there (systemd 252)."""
UNIT_SEARCH = ("etc/systemd/system", UNIT_FOLDER, "usr/lib/systemd/system", "lib/systemd/system")
PROGRAM_FOLDER = "usr/local/sbin"
BUILT_IN_FOLDER = "usr/sbin"
"""Where agents and exporters look for Pacemaker's tools. RHEL's sudo does not search /usr/local."""
DIVERT = "usr/bin/dpkg-divert"
DIVERTED_SUFFIX = ".pacemaker"
PACEMAKERS_CIB = "var/lib/pacemaker/cib/cib.xml"
MANUAL_FOLDER = "usr/local/share/man/man8"
COMPLETION_FOLDER = "usr/local/share/bash-completion/completions"
PROGRAMS_ALWAYS = ("paceline", "paceline-daemon", "paceline-api")
PROGRAMS_OF_PCS = ("pcs", "pcsd")
"""Where the package pcs is installed, it keeps these names."""
PROGRAMS_OF_UNITS = ("paceline-daemon", "paceline-api", "pcsd")
"""Only systemd runs these, so sudo need not find them."""
COMPLETION = 'eval "$(paceline completion bash)"\n'
"""Bash reads it when somebody first presses the tabulator after one of our commands."""
BESIDE = (
    "Pacemaker or pcsd is in use on this host, so its tools were left in place. To migrate its "
    "cluster: paceline adopt. To start from scratch: systemctl disable --now pacemaker pcsd; "
    "paceline install"
)

RunTool = Callable[[tuple[str, ...]], tuple[int, str]]
"""Runs a program of the system: (exit status, what it printed)."""

FOLDERS = (
    ("etc/paceline", 0o750),
    ("var/lib/paceline", 0o700),
    ("var/log/paceline", 0o750),
    ("var/cache/paceline", 0o750),
)
FOLDERS_OF_OTHERS = (
    ("etc/pacemaker", 0o755),
    ("var/lib/pacemaker/cib", 0o750),
    ("var/lib/pacemaker/pengine", 0o750),
    ("var/lib/pcsd", 0o700),
)
"""Programs that set up clusters or report on them use these, and fail where they are missing."""

CONTROLLER = "usr/local/lib/pacemaker/pacemaker-controld"
"""crmsh makes no report without such a program. It finds that of a real Pacemaker first."""
CONTROLLER_SCRIPT = f"""\
#!/bin/sh
# Written by Paceline: crmsh runs this program to find out the Pacemaker version.
[ "$1" = version ] || {{ echo "This node runs Paceline: systemctl status paceline" >&2; exit 1; }}
echo "CRM Version: {PACEMAKER_RELEASE} (Paceline)"
"""

DAEMON_UNIT = """\
[Unit]
Description=Paceline high-availability cluster manager
Documentation=man:paceline(8)
Requires=corosync.service
After=corosync.service network-online.target time-sync.target
# Order services that agents need but the cluster does not manage (iSCSI, NFS) before this target.
Wants=resource-agents-deps.target
After=resource-agents-deps.target
# Resources of class systemd are stopped over D-Bus, also at shutdown.
Wants=dbus.service
After=dbus.service
# 'pcs stonith sbd enable' also makes sbd a requirement of this unit.
After=sbd.service
# A daemon that is not restarted gets its node fenced, so give up only on one that cannot start.
StartLimitIntervalSec=120
StartLimitBurst=60

[Service]
Type=notify
ExecStart={programs}/paceline-daemon
# Reloads the log level from /etc/paceline/paceline.conf.
ExecReload=/bin/kill -HUP $MAINPID
Restart=on-failure
RestartPreventExitStatus=100
# For an upgrade the daemon exits with {restart}, and its node stays in the cluster.
RestartForceExitStatus={restart}
SuccessExitStatus={restart} 100
WatchdogSec=30
# Resources keep running if the daemon exits; it takes them over again when it restarts.
KillMode=process
SendSIGKILL=no
# Services that agents start belong to this unit. An out-of-memory kill in one must not stop it.
OOMPolicy=continue
# A clean shutdown stops or moves every resource first.
TimeoutStopSec=30min
TasksMax=infinity

[Install]
WantedBy=multi-user.target
"""

SBD_DROP_IN = f"{UNIT_FOLDER}/sbd.service.d/paceline.conf"
SBD_DROP_IN_TEXT = """\
# Written by Paceline. fence_sbd reports success even if nobody reads its message, so a node must
# not keep running resources without sbd. /run/paceline/node exists until the daemon has left the
# cluster cleanly. While it does, sbd is killed, not stopped, and its watchdog resets the node.
[Service]
ExecStop=
ExecStop=/bin/sh -c 'if [ -e /run/paceline/node ]; then \\
    echo "Paceline did not stop cleanly: the watchdog will reset this node"; kill -KILL $MAINPID; \\
    else kill -TERM $MAINPID; fi'
"""

QDEVICE_DROP_IN = f"{UNIT_FOLDER}/corosync-qdevice.service.d/paceline.conf"
QDEVICE_DROP_IN_TEXT = """\
# Written by Paceline. If corosync-qdevice stalls for half of its timeout, a lone node loses
# quorum. A real-time policy is not used: where a kernel refuses it, the unit would not start.
[Service]
Nice=-20
OOMScoreAdjust=-1000
MemorySwapMax=0
"""

NEEDRESTART = "etc/needrestart/conf.d/paceline.conf"
NEEDRESTART_TEXT = r"""# Written by Paceline. A restart of one of these units moves all services of
# the node, or gets it fenced. Stop the cluster on the node first: paceline cluster patch
$nrconf{override_rc}{qr(^(corosync|corosync-qdevice|sbd|sbd_remote|dlm|lvmlockd)\.service$)} = 0;
$nrconf{override_rc}{qr(^(paceline|paceline-remote|pacemaker|pacemaker_remote)\.service$)} = 0;
# The cluster would take a restart of a unit that it runs for a failure.
for (glob "/run/systemd/system/*.d/50-paceline.conf") {
    $nrconf{override_rc}{"^" . quotemeta($1) . '$'} = 0 if m{([^/]+)\.d/[^/]+$};
}
"""
"""Perl, read by needrestart. It then lists these units as deferred, and restarts none of them."""

GENERATOR = "usr/local/lib/systemd/system-generators/paceline-order"
GENERATOR_SCRIPT = r"""#!/bin/sh
# Written by Paceline. Units such as drbd.service are ordered before or after pacemaker.service.
# That has no effect if Pacemaker is installed but stopped, so order them around Paceline too.
cd / || exit 0
grep -rsoE '^(Before|After) *=(.* )?pacemaker(_remote)?\.service' \
    etc/systemd/system run/systemd/system run/systemd/transient \
    usr/local/lib/systemd/system usr/lib/systemd/system lib/systemd/system |
while IFS= read -r found; do
    file=${found%:[BA]*}
    case $file in *.d/*.conf) file=${file%.d/*} ;; esac
    unit=${file##*/}
    case $unit in paceline*|pacemaker*|*.conf*) continue ;; esac
    case ${found##*:} in Before*) order=Before ;; *) order=After ;; esac
    mkdir -p "$1/$unit.d"
    printf '[Unit]\n%s=paceline.service paceline-remote.service\n' "$order" \
        > "$1/$unit.d/paceline-$order.conf"
done
"""
"""A systemd generator (systemd.generator(7)): it runs at boot and at each daemon-reload."""

REMOTE_UNIT = """\
[Unit]
Description=Paceline service for remote nodes
Documentation=man:paceline(8)
Wants=resource-agents-deps.target dbus.service
After=network-online.target time-sync.target resource-agents-deps.target dbus.service
StartLimitIntervalSec=120
StartLimitBurst=60

[Service]
Type=notify
ExecStart={programs}/paceline-daemon --remote
Restart=on-failure
RestartForceExitStatus={restart}
SuccessExitStatus={restart}
WatchdogSec=30
# As in paceline.service: resources survive a crash; a clean shutdown stops or moves them first.
KillMode=process
SendSIGKILL=no
OOMPolicy=continue
TimeoutStopSec=30min
TasksMax=infinity

[Install]
WantedBy=multi-user.target
"""

API_UNIT = """\
[Unit]
Description=Paceline API service (replaces pcsd)
Documentation=man:paceline(8)
After=network-online.target

[Service]
Type=notify
ExecStart={programs}/paceline-api
Restart=on-failure
# The service ends its other processes itself. In a restart, they answer until the new one is ready.
KillMode=process
# An out-of-memory kill of one command must not end the others, or the calls of agents.
OOMPolicy=continue
RuntimeDirectoryPreserve=yes

[Install]
WantedBy=multi-user.target
"""

WATCHDOG_DRIVER = f"{UNIT_FOLDER}/paceline-watchdog@.service"
WATCHDOG_DRIVER_UNIT = """\
# Ubuntu blacklists the watchdog drivers. /etc/modules-load.d and modprobe@.service obey that.
[Unit]
Description=Load the watchdog driver %i for Paceline
Documentation=man:paceline(8)
DefaultDependencies=no
After=systemd-modules-load.service
Before=sysinit.target

[Service]
Type=oneshot
RemainAfterExit=yes
# Some kernels default to nowayout=1. Stopping the cluster would then reset the node.
ExecStart=modprobe %i nowayout=0

[Install]
WantedBy=sysinit.target
"""

STAND_IN = "pacemaker.service"
STAND_IN_DESCRIPTION = "Paceline, under Pacemaker's name"
STAND_IN_UNIT = f"""\
# This is a unit, not an alias: an alias is never listed as running, enabled or disabled.
[Unit]
Description={STAND_IN_DESCRIPTION}
Documentation=man:paceline(8)
Requires=corosync.service
After=corosync.service
Wants=paceline.service
# Stopping this unit waits until the node has left; units ordered before it start before Paceline.
Before=paceline.service
StopWhenUnneeded=yes
PropagatesReloadTo=paceline.service

[Service]
ExecStart=/bin/sleep infinity
ExecReload=/bin/true

[Install]
WantedBy=multi-user.target
Also=paceline.service
"""
TIES_TO_STAND_IN = f"""
[Unit]
Requires={STAND_IN}
Upholds={STAND_IN}

[Install]
Also={STAND_IN}
"""
"""The end of the daemon's unit where it has a stand-in."""

PAM_COMMON = "auth include common-auth\naccount include common-account\n"
"""For Debian and SUSE. Only Debian's PAM knows `@include`."""
PAM_OTHER = "auth include system-auth\naccount include system-auth\n"

SELINUX_MARK = "sys/fs/selinux/enforce"
SELINUX_MODULE = "usr/local/share/selinux/paceline.cil"
SELINUX_FOLDERS = (
    ("/var/lib/paceline", "cluster_var_lib_t"),
    ("/var/log/paceline", "cluster_var_log_t"),
    ("/run/paceline", "cluster_var_run_t"),
    ("/var/run/paceline", "cluster_var_run_t"),  # RHEL 9's policy knows /run by this name.
)
SELINUX_PROGRAMS = ("paceline-daemon", "paceline-api")
"""They get the type of pacemakerd and pcsd, so that what agents start enters its own domain."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Unit:
    """A unit that is written, and the name that people know it by (ours too where it is free)."""

    name: str
    text: str
    alias: str


UNITS = (
    Unit(name="paceline.service", text=DAEMON_UNIT, alias="pacemaker.service"),
    Unit(name="paceline-api.service", text=API_UNIT, alias="pcsd.service"),
    Unit(name="paceline-remote.service", text=REMOTE_UNIT, alias="pacemaker_remote.service"),
)


class Installation:
    """Installs into `root`, or takes away what an earlier installation made."""

    def __init__(self, *, root: Path, programs: Path, run_tool: RunTool) -> None:
        """Keep where to install, where our programs are, and how the system's tools are run."""
        self._root, self._programs, self._run_tool = root, programs, run_tool
        self._made: list[str] = []
        self._diverted: list[str] = []

    def install(self, *, has_stand_in: bool = False) -> tuple[str, ...]:
        """Install; return what was done, a line each. Doing it again changes nothing more.

        A Pacemaker in use keeps the names of its tools: its agents and its unit call them.
        `has_stand_in` makes pacemaker.service a unit in the place of an alias, from now on. That is
        not the default: its start does not wait for the daemon, nor does a kill reach it.
        Raises InvalidRequestError where programs miss.
        """
        self._check_programs()
        is_beside = self._is_pacemaker_in_use()
        self._read_manifest()
        try:
            lines = [
                *self._accounts(), *self._folders(), *self._units(has_stand_in), *self._pam(),
                *self._links(is_beside=is_beside), *self._manual(), *self._completion(),
                *self._write(CONTROLLER, CONTROLLER_SCRIPT, 0o755), *self._selinux(),
            ]  # fmt: skip
        finally:
            self._write_manifest()
        self._run_tool(("systemctl", "daemon-reload"))
        self._enable_stand_in()
        if is_beside:
            lines.append(BESIDE)
        return tuple(lines) or ("Everything is already installed.",)

    def take_tools(self) -> None:
        """Let the names of Pacemaker's tools lead to ours. Raises InvalidRequestError."""
        self._read_manifest()
        try:
            self._links(is_beside=False)
        finally:
            self._write_manifest()

    def return_tools(self) -> None:
        """Give Pacemaker the names of its tools back. Raises InvalidRequestError."""
        self.take_tools()  # What one that was killed has not written down is known after this.
        for name in tuple(self._made):
            folder, _, program = name.rpartition("/")
            if folder in (PROGRAM_FOLDER, BUILT_IN_FOLDER) and program not in PROGRAMS_ALWAYS:
                self._remove(name)
                self._made.remove(name)
        # Forgotten first: putting aside again what still is aside does no harm.
        diverted, self._diverted = self._diverted, []
        self._write_manifest()
        for name in diverted:
            self._divert("--remove", name)

    def uninstall(self) -> tuple[str, ...]:
        """Remove the files and links that `install` made, unless others have replaced them.

        Configuration, state and logs stay.
        """
        self._read_manifest()
        if SELINUX_MODULE in self._made and (self._root / SELINUX_MODULE).exists():
            self._run_tool(("semodule", "--remove", "paceline"))
        lines = [line for name in reversed(self._made) for line in self._remove(name)]
        for name in self._diverted:
            self._divert("--remove", name)
        (self._root / MANIFEST).unlink(missing_ok=True)
        self._run_tool(("systemctl", "daemon-reload"))
        return tuple(lines) or ("Paceline is not installed on this host.",)

    def _remove(self, name: str) -> list[str]:
        """Remove what we made under this name, and put back the tool that we renamed for it."""
        path, lines = self._root / name, []
        if self._is_foreign(path):
            lines.append(f"skipped /{name}: it now belongs to another package")
        elif os.path.lexists(path):
            path.unlink()
            lines.append(f"removed /{name}")
        aside = self._root / f"{name}{DIVERTED_SUFFIX}"
        if (
            name.startswith(f"{BUILT_IN_FOLDER}/")
            and not self._has_dpkg()
            and os.path.lexists(aside)
        ):
            if os.path.lexists(path):
                aside.unlink()  # Its package has installed a newer one since.
            else:
                aside.rename(path)
        return lines

    def _is_foreign(self, path: Path) -> bool:
        """Say whether something is there that is not ours: all of ours names Paceline."""
        if not path.exists() or "paceline" in path.name:
            return False
        if path.is_symlink():
            target = Path(os.readlink(path))
            folders = (self._programs, self._programs.parent / "share/man/man8")
            if target.parent in folders or "paceline" in str(target):
                return False
        return not path.is_file() or b"paceline" not in path.read_bytes().lower()

    def _has_dpkg(self) -> bool:
        return (self._root / DIVERT).exists()

    def _check_programs(self) -> None:
        missing = [p for p in PROGRAMS_ALWAYS if not (self._programs / p).exists()]
        if missing:
            raise refusal(
                "programs-missing",
                f"{', '.join(missing)} not found in {self._programs}",
                advice="run 'paceline install' from the environment in which Paceline is installed",
            )

    def _is_pacemaker_in_use(self) -> bool:
        """Say whether it or pcsd runs, or will at the next boot with a cluster on the disk."""
        has_cluster = (self._root / PACEMAKERS_CIB).exists()
        return any(
            self._run_tool(("systemctl", question, "--quiet", unit.alias))[0] == 0
            for unit in UNITS
            if not self._is_ours(unit.alias, unit.name)
            for question in (("is-active", "is-enabled") if has_cluster else ("is-active",))
        )

    def _is_ours(self, alias: str, name: str) -> bool:
        link = self._root / UNIT_FOLDER / alias
        if link.is_symlink():
            return Path(os.readlink(link)).name == name
        return link.is_file() and STAND_IN_DESCRIPTION.encode() in link.read_bytes()

    def _accounts(self) -> list[str]:
        lines = []
        if self._run_tool(("getent", "group", "haclient"))[0] != 0:
            self._must("the group haclient", ("groupadd", "--system", "haclient"))
            lines.append("created the group haclient")
        if self._run_tool(("getent", "passwd", "hacluster"))[0] != 0:
            words = ("useradd", "--system", "--gid", "haclient", "--home-dir", "/var/lib/paceline")
            self._must("the user hacluster", (*words, "--shell", "/usr/sbin/nologin", "hacluster"))
            lines.append("created the user hacluster; set its password: passwd hacluster")
        return lines

    def _folders(self) -> list[str]:
        lines = []
        for name, mode in FOLDERS:
            folder = self._root / name
            if not folder.is_dir():
                folder.mkdir(parents=True)
                lines.append(f"made /{name}")
            folder.chmod(mode)
        for name, mode in FOLDERS_OF_OTHERS:
            folder = self._root / name
            if not folder.exists():
                folder.mkdir(parents=True)
                folder.chmod(mode)
                lines.append(f"made /{name}")
        return lines

    def _units(self, has_stand_in: bool) -> list[str]:
        lines = []
        for unit in UNITS:
            text = unit.text.format(programs=f"/{PROGRAM_FOLDER}", restart=EXIT_RESTART)
            if self._has_foreign_unit(unit.alias, unit.name):
                lines.append(
                    f"skipped {unit.alias}: it belongs to another package; use {unit.name}"
                )
            elif unit.alias == STAND_IN and (has_stand_in or self._has_stand_in()):
                lines += self._write(f"{UNIT_FOLDER}/{STAND_IN}", STAND_IN_UNIT, 0o644)
                text += TIES_TO_STAND_IN
            else:
                lines += self._link(f"{UNIT_FOLDER}/{unit.alias}", unit.name)
            lines += self._write(f"{UNIT_FOLDER}/{unit.name}", text, 0o644)
        lines += self._write(WATCHDOG_DRIVER, WATCHDOG_DRIVER_UNIT, 0o644)
        lines += self._write(GENERATOR, GENERATOR_SCRIPT, 0o755)
        lines += self._write(NEEDRESTART, NEEDRESTART_TEXT, 0o644)
        lines += self._write(QDEVICE_DROP_IN, QDEVICE_DROP_IN_TEXT, 0o644)
        return lines + self._write(SBD_DROP_IN, SBD_DROP_IN_TEXT, 0o644)

    def _has_stand_in(self) -> bool:
        is_alias = (self._root / UNIT_FOLDER / STAND_IN).is_symlink()
        return not is_alias and self._is_ours(STAND_IN, UNITS[0].name)

    def _enable_stand_in(self) -> None:
        """Let both names say the same where the daemon was enabled before it had a stand-in."""
        daemon = UNITS[0].name
        if self._has_stand_in():
            status, _ = self._run_tool(("systemctl", "is-enabled", "--quiet", daemon))
            if status == 0:
                self._run_tool(("systemctl", "enable", STAND_IN))

    def _has_foreign_unit(self, alias: str, name: str) -> bool:
        if self._is_ours(alias, name):
            return False
        return any((self._root / folder / alias).exists() for folder in UNIT_SEARCH)

    def _pam(self) -> list[str]:
        has_common = (self._root / "etc/pam.d/common-auth").exists()
        return self._write("etc/pam.d/paceline", PAM_COMMON if has_common else PAM_OTHER, 0o644)

    def _selinux(self) -> list[str]:
        """Give our programs and folders the labels of Pacemaker's, where SELinux is enabled."""
        if not (self._root / SELINUX_MARK).exists():
            return []
        programs = [str(self._programs.resolve() / name) for name in SELINUX_PROGRAMS]
        lines = self._write(SELINUX_MODULE, _selinux_module(programs), 0o644)
        if lines:
            status, output = self._run_tool(("semodule", "--install", f"/{SELINUX_MODULE}"))
            if status != 0:
                (self._root / SELINUX_MODULE).unlink()  # The next installation tries again.
                return [
                    "Warning: SELinux did not accept Paceline's labels, so services that agents "
                    f"start will not be confined: {output.strip() or f'status {status}'}"
                ]
        folders = [folder for folder, _ in SELINUX_FOLDERS]
        status, output = self._run_tool(("restorecon", "-R", "-i", *programs, *folders))
        if status != 0:
            lines.append(f"Warning: restorecon could not label Paceline's files: {output.strip()}")
        return lines

    def _links(self, *, is_beside: bool) -> list[str]:
        """Link our programs, and those that users and agents call also in /usr/sbin.

        Another package's `pcs` keeps its name; its tools are put aside.
        """
        lines = []
        for program in sorted(p.name for p in self._programs.iterdir() if is_our_program(p)):
            if is_beside and program not in PROGRAMS_ALWAYS:
                continue
            target, built_in = str(self._programs / program), f"{BUILT_IN_FOLDER}/{program}"
            is_tool = program not in (*PROGRAMS_ALWAYS, *PROGRAMS_OF_PCS)
            if is_tool:
                lines += self._put_aside(built_in) if self._has_dpkg() else self._rename(built_in)
            path = self._root / built_in
            is_taken = path.exists() and not is_our_program(path)
            if is_taken and program not in PROGRAMS_ALWAYS and built_in not in self._made:
                lines.append(f"skipped {program}: /{built_in} belongs to another package")
                continue
            lines += self._link(f"{PROGRAM_FOLDER}/{program}", target)
            if is_tool or not (is_taken or program in PROGRAMS_OF_UNITS):
                lines += self._link(built_in, target)
        return lines

    def _put_aside(self, name: str) -> list[str]:
        """Let dpkg keep a file of Pacemaker's packages under another name, now and from now on."""
        if name in self._diverted:
            return []
        is_there = (self._root / name).exists()
        self._divert("--add", name)
        self._diverted.append(name)
        return [f"renamed /{name} to /{name}{DIVERTED_SUFFIX}"] if is_there else []

    def _rename(self, name: str) -> list[str]:
        """Put another package's tool aside without dpkg; an update of that package undoes it."""
        path = self._root / name
        if not self._is_foreign(path):
            return []
        self._remember(name)
        path.rename(f"{path}{DIVERTED_SUFFIX}")
        return [f"renamed /{name} to /{name}{DIVERTED_SUFFIX}"]

    def _divert(self, action: str, name: str) -> None:
        words = ("--quiet", "--local", "--rename", "--divert", f"/{name}{DIVERTED_SUFFIX}")
        self._must(f"the diversion of /{name}", ("dpkg-divert", *words, action, f"/{name}"))

    def _manual(self) -> list[str]:
        """Link the manual pages that are beside the programs."""
        lines = []
        for page in sorted(self._programs.parent.glob("share/man/man8/*.8*")):
            lines += self._link(f"{MANUAL_FOLDER}/{page.name}", str(page))
        return lines

    def _completion(self) -> list[str]:
        """Let bash complete our commands, `pcs` only where it is ours."""
        lines = self._write(f"{COMPLETION_FOLDER}/paceline", COMPLETION, 0o644)
        if f"{PROGRAM_FOLDER}/pcs" in self._made:
            lines += self._link(f"{COMPLETION_FOLDER}/pcs", "paceline")
        return lines

    def _write(self, name: str, text: str, mode: int) -> list[str]:
        path = self._root / name
        if self._is_foreign(path):
            return [f"skipped /{name}: it exists and does not belong to Paceline"]
        if path.exists() and path.read_bytes() == text.encode():
            return []
        path.parent.mkdir(parents=True, exist_ok=True)
        replace_file(path, text.encode(), mode=mode)
        self._remember(name)
        return [f"wrote /{name}"]

    def _link(self, name: str, target: str) -> list[str]:
        path = self._root / name
        if path.is_symlink() and os.readlink(path) == target:
            if Path(target).parent == self._programs:
                self._remember(name)  # Who made it may have been killed.
            return []
        if path.exists() and not path.is_symlink():
            return [f"skipped /{name}: it exists and does not belong to Paceline"]
        path.parent.mkdir(parents=True, exist_ok=True)
        path.unlink(missing_ok=True)
        path.symlink_to(target)
        self._remember(name)
        return [f"linked /{name} to {target}"]

    def _must(self, what: str, words: tuple[str, ...]) -> None:
        status, output = self._run_tool(words)
        if status != 0:
            raise refusal(
                "tool-failed",
                f"unable to create {what}: {output.strip() or f'status {status}'}",
                advice=f"try it manually: {' '.join(words)}",
            )

    def _remember(self, name: str) -> None:
        if name not in self._made:
            self._made.append(name)

    def _read_manifest(self) -> None:
        try:
            kept = json.loads((self._root / MANIFEST).read_text(encoding="utf-8"))
        except FileNotFoundError:
            kept = {}
        self._made = [str(name) for name in kept.get("made", ())]
        self._diverted = [str(name) for name in kept.get("diverted", ())]

    def _write_manifest(self) -> None:
        path = self._root / MANIFEST
        path.parent.mkdir(parents=True, exist_ok=True)
        kept = {"made": self._made, "diverted": self._diverted}
        replace_file(path, f"{json.dumps(kept, indent=1)}\n".encode(), mode=0o644)


def _selinux_module(programs: list[str]) -> str:
    """Return a policy module (CIL) with file labels only; the types are the system's."""
    labels = [
        *((re.sub(r"([^\w/-])", r"[\1]", path), "file", "cluster_exec_t") for path in programs),
        *((f"{folder}(/.*)?", "any", label) for folder, label in SELINUX_FOLDERS),
    ]
    return "; Written by Paceline.\n" + "".join(
        f'(filecon "{pattern}" {kind} (system_u object_r {label} ((s0) (s0))))\n'
        for pattern, kind, label in labels
    )


def is_our_program(path: Path) -> bool:
    """Say whether a file in the environment's `bin` is one of Paceline's programs."""
    try:
        content = path.read_bytes()
    except OSError:
        return False
    return b"from paceline." in content and os.access(path, os.X_OK)
