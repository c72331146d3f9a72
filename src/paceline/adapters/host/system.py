"""Inspect and change this node's operating system, for the calls of `ports.host_calls`."""

import contextlib
import glob
import os
import pwd
import re
import shutil
import stat
from collections.abc import Mapping, Sequence
from contextlib import suppress
from ipaddress import ip_address
from pathlib import Path
from typing import assert_never

from paceline.adapters.auth.expiry import expiry_ms
from paceline.adapters.executor.service import UNIT_FOLDERS, has_unit_file, unit_name
from paceline.adapters.host.block_devices import read_disk
from paceline.adapters.host.handshakes import try_handshakes
from paceline.adapters.host.neighbors import find_hardware, read_interfaces
from paceline.adapters.host.os_release import read_os_release
from paceline.adapters.host.user_commands import program_environment, run_user_command, why_refused
from paceline.adapters.process.executables import find_fault
from paceline.adapters.process.run_command import RC_NOT_STARTED, Completed, run_bounded
from paceline.adapters.storage.durable_files import replacing, sync_folder
from paceline.model.errors import refusal
from paceline.model.service.observation import Answer, Outcome
from paceline.model.service.user_commands import UserCommand, failure_text
from paceline.ports.host_calls import (
    ITEMS_MAX,
    TEXT_BYTES_MAX,
    HostChange,
    HostChanged,
    HostInspected,
    InspectHost,
    Listener,
    MakeDirectory,
    PathKind,
    PathState,
    RemoveFile,
    RunProgram,
    UnitState,
    WriteFile,
)

ASK_MS_MAX = 20_000
SITES_MAX, SITE_MS_MAX, SLOW_SITE_MS_MAX = 10, 2_000, 30_000
_UNIT = re.compile(r"[A-Za-z0-9_][A-Za-z0-9:_.@\\-]*")


class LocalSystem:
    """This machine."""

    def __init__(self, environment: Mapping[str, str]) -> None:
        """Programs get only PATH and Paceline's own variables."""
        self._environment = program_environment(environment)
        self._path = self._environment["PATH"]

    def inspect(self, request: InspectHost) -> HostInspected:
        """Look at what is named. Raises InvalidRequestError."""
        paths = (*request.paths, *request.files, *request.disks, *request.certificates)
        named = (request.programs, request.units, paths, request.neighbors, request.connections)
        if max(map(len, (*named, request.commands))) > ITEMS_MAX:
            raise refusal("too-many", f"more than {ITEMS_MAX} names in one request")
        for path in paths:
            _check_path(path)
        interfaces = read_interfaces() if request.with_network else {}
        site_ms = SLOW_SITE_MS_MAX if request.waits_long else SITE_MS_MAX
        answers = _ask_sites(request.sites, site_ms) if request.sites else ()
        system = read_os_release()
        programs = {name: found for name in request.programs if (found := self._which(name))}
        return HostInspected(
            family=system.family,
            distribution=system.distribution,
            programs=programs,
            faults={x: why for x in programs if (why := find_fault(programs[x], self._path))},
            units=self._units(request.units),
            paths=_paths(request.paths, with_text=False) | _paths(request.files, with_text=True),
            disks={x: read_disk(self._run, x) for x in request.disks if _is_disk(x)},
            addresses=tuple(interfaces),
            interfaces=interfaces,
            certificates={path: ms for path in request.certificates if (ms := _expiry_ms(path))},
            sites=tuple("" if each.outcome.passes else each.text for each in answers),
            answers=answers,
            commands=tuple(why_refused(*x, self._environment) for x in request.commands),
            handshakes=try_handshakes(request.connections),
            listeners=self._listeners() if request.with_network else (),
            neighbors=self._find_hardware(request.neighbors),
        )

    def change(self, change: HostChange) -> HostChanged:
        """Make a change. Raises InvalidRequestError."""
        if isinstance(change, RunProgram):
            return self._run_program(change)
        _check_path(change.path)
        try:
            match change:
                case WriteFile():
                    _write(change)
                case RemoveFile():
                    Path(change.path).unlink(missing_ok=True)
                case MakeDirectory():
                    _make_directory(change)
                case _:
                    assert_never(change)
        except OSError as error:
            message = f"cannot change {change.path}: {error.strerror or error}"
            raise refusal("file-not-written", message) from error
        return HostChanged()

    def _run_program(self, change: RunProgram) -> HostChanged:
        if not change.argv or any("\0" in word for word in change.argv):
            raise refusal("bad-request", "the command is empty or contains a NUL character")
        if change.is_user_command:
            command = UserCommand(
                argv=change.argv,
                user=change.user,
                timeout_ms=change.timeout_ms,
                variables=change.variables,
            )
            return run_user_command(command, self._environment)
        program = self._which(change.argv[0])
        if not program:
            return HostChanged(status=RC_NOT_STARTED, err=f"{change.argv[0]}: command not found")
        account = _account(change.user)
        argv = ("env", "--chdir=/", f"HOME={account.pw_dir}", program, *change.argv[1:])
        if account.pw_uid != os.geteuid():
            ids = (f"--reuid={account.pw_uid}", f"--regid={account.pw_gid}", "--init-groups")
            argv = ("setpriv", *ids, *argv)
        argv = (self._which(argv[0]) or argv[0], *argv[1:])
        environment = dict(change.variables) | self._environment
        try:
            done = run_bounded(argv, environment, change.timeout_ms, change.stdin.encode())
        except ValueError as error:
            raise refusal("too-large", str(error)) from error
        return HostChanged(
            status=done.rc,
            out=done.out[-TEXT_BYTES_MAX:].decode(errors="replace"),
            err=done.err[-TEXT_BYTES_MAX:].decode(errors="replace"),
            has_timed_out=done.has_timed_out,
        )

    def run_check(self, command: UserCommand) -> Answer:
        """Run the check command of a service."""
        done = run_user_command(command, self._environment)
        if done.is_refused:
            return Answer(outcome=Outcome.CHECKER, text=done.err)
        failure = failure_text(done.status, done.err, has_timed_out=done.has_timed_out)
        return Answer(outcome=Outcome.ERROR if failure else Outcome.SERVED, text=failure)

    def _which(self, name: str) -> str:
        if "\0" in name or ("/" in name and not name.startswith("/")):
            return ""
        return shutil.which(name, path=self._path) or ""

    def abort_connections(self, address: str) -> None:
        """End the TCP connections of a local address, if the kernel can. Listeners stay."""
        with suppress(ValueError):
            if not (local := ip_address(address)).is_unspecified:  # To `ss`, that means all.
                self._run("ss", "--kill", "--tcp", "--numeric", "src", f"[{local}]")

    def _run(self, *argv: str) -> Completed:
        program = self._which(argv[0]) or argv[0]
        return run_bounded((program, *argv[1:]), self._environment, ASK_MS_MAX)

    def _units(self, names: Sequence[str]) -> dict[str, UnitState]:
        states = dict.fromkeys(names, UnitState())
        # systemd refuses the whole question if it has a template without an instance.
        valid = [name for name in states if _UNIT.fullmatch(name) and "@." not in unit_name(name)]
        if not valid:
            return states
        properties = "--property=LoadState,ActiveState,UnitFileState,Id,TriggeredBy"
        shown = self._run("systemctl", "show", properties, *map(unit_name, valid)).out.decode()
        paragraphs = shown.split("\n\n")
        for index, name in enumerate(valid):
            lines = paragraphs[index].splitlines() if index < len(paragraphs) else []
            found = dict(line.split("=", 1) for line in lines if "=" in line)
            load = found.get("LoadState")
            states[name] = UnitState(
                is_installed=load == "loaded" if load else has_unit_file(name, UNIT_FOLDERS),
                is_enabled=found.get("UnitFileState") == "enabled",
                is_active=found.get("ActiveState") in ("active", "activating", "reloading"),
                name="" if found.get("Id") == unit_name(name) else found.get("Id", ""),
                triggers=tuple(found.get("TriggeredBy", "").split()),
            )
        return states

    def _find_hardware(self, texts: Sequence[str]) -> dict[str, str]:
        addresses = {}
        for text in texts:
            try:
                addresses[text] = ip_address(text)
            except ValueError as error:
                raise refusal("no-address", f"'{text}' is not an IP address") from error
        found = find_hardware(addresses.values())
        return {text: found[address] for text, address in addresses.items() if address in found}

    def _listeners(self) -> tuple[Listener, ...]:
        return parse_listeners(self._run("ss", "-Hltnp").out.decode(errors="replace"))


def parse_listeners(text: str) -> tuple[Listener, ...]:
    """Read the output of `ss -Hltnp`."""
    found = []
    for words in (line.split() for line in text.splitlines()):
        address, _, port = words[3].rpartition(":") if len(words) > 3 else ("", "", "")
        if port.isdecimal():
            address = address.partition("%")[0].strip("[]")
            program = re.search(r'\("([^"]*)"', " ".join(words[5:]))
            found.append(
                Listener(
                    address="*" if address in ("0.0.0.0", "::") else address,
                    port=int(port),
                    program=program[1] if program else "",
                    version={"0.0.0.0": 4, "::": 6}.get(address, 0),
                )
            )
    return tuple(dict.fromkeys(found))


def _expiry_ms(path: str) -> int:
    with contextlib.suppress(OSError):
        if os.path.isfile(path):
            with open(path, "rb") as file:
                return expiry_ms(file.read(TEXT_BYTES_MAX))
    return 0


def _ask_sites(sites: Sequence[tuple[str, str]], timeout_ms: int) -> tuple[Answer, ...]:
    from paceline.adapters.clients.service_probe import probe  # TLS is slow to load
    from paceline.model.service.check_settings import parse_target

    if len(sites) > SITES_MAX:
        raise refusal("too-many", f"more than {SITES_MAX} sites in one request")
    try:
        targets = [parse_target(url, name) for url, name in sites]
    except ValueError as error:
        raise refusal("bad-request", str(error)) from error
    return tuple(probe(each, timeout_ms) for each in targets)


def _check_path(path: str) -> None:
    if not path.startswith("/") or "\0" in path:
        raise refusal("bad-path", f"{path!r} is not an absolute path")


def _is_disk(path: str) -> bool:
    with contextlib.suppress(OSError):
        return stat.S_ISBLK(os.stat(path).st_mode)
    return False


def _paths(patterns: Sequence[str], *, with_text: bool) -> dict[str, PathState]:
    found = {}
    for pattern in patterns:
        for path in sorted(glob.glob(pattern))[:ITEMS_MAX]:
            try:
                found[path] = _path_state(path, with_text=with_text)
            except FileNotFoundError:
                continue  # A dangling link.
            except OSError as error:
                raise refusal("file-not-read", f"cannot read {path}: {error.strerror}") from error
    return found


def _path_state(path: str, *, with_text: bool) -> PathState:
    status, space = os.stat(path), os.statvfs(path)
    kind, is_empty, text = PathKind.OTHER, False, ""
    if stat.S_ISDIR(status.st_mode):
        with os.scandir(path) as entries:
            kind, is_empty = PathKind.DIRECTORY, next(entries, None) is None
    elif stat.S_ISBLK(status.st_mode):
        kind = PathKind.BLOCK_DEVICE
    elif stat.S_ISREG(status.st_mode):
        kind, is_empty = PathKind.FILE, status.st_size == 0
        if with_text:
            with open(path, "rb") as file:
                content = file.read(TEXT_BYTES_MAX + 1)
            if len(content) > TEXT_BYTES_MAX:
                raise refusal("too-large", f"{path} is larger than {TEXT_BYTES_MAX} bytes")
            text = content.decode(errors="replace")
    try:
        owner = pwd.getpwuid(status.st_uid).pw_name
    except KeyError:
        owner = str(status.st_uid)
    return PathState(
        kind=kind,
        owner=owner,
        is_empty=is_empty,
        is_mount_point=os.path.ismount(path),
        free_bytes=space.f_bavail * space.f_frsize,
        text=text,
    )


def _account(user: str) -> pwd.struct_passwd:
    try:
        return pwd.getpwnam(user)
    except (KeyError, ValueError) as error:
        raise refusal("no-user", f"the user '{user}' does not exist") from error


def _write(change: WriteFile) -> None:
    """Replace the file atomically. Links are not followed: the directory may be a user's."""
    account, path = _account(change.owner), Path(change.path)
    with replacing(path) as file:
        os.fchown(file.fileno(), account.pw_uid, account.pw_gid)
        os.fchmod(file.fileno(), change.mode & 0o777)
        file.write(change.text.encode())
    sync_folder(path.parent)


def _make_directory(change: MakeDirectory) -> None:
    account, path = _account(change.owner), Path(change.path)
    if path.is_dir():
        return
    if not path.parent.is_dir():
        _make_directory(MakeDirectory(path=str(path.parent)))
    path.mkdir(mode=0o700)
    descriptor = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    try:
        os.fchown(descriptor, account.pw_uid, account.pw_gid)
        os.fchmod(descriptor, change.mode & 0o7777)
    finally:
        os.close(descriptor)
