"""Give a host in memory units, and real files that the real `find` and `grep` search."""

import json
import shlex
import subprocess
from pathlib import Path

from tests.commands.service.hosts_with_servers import RUNNING
from tests.commands.system_in_memory import MemorySystem

from paceline.ports.host_calls import HostChanged, PathKind, PathState, RunProgram

ACCOUNTS = {
    "app": "/home/app",
    "mysql": "/nonexistent",
    "gitea": "/var/lib/gitea",
    "postgres": "/var/lib/postgresql",
    "prometheus": "/var/lib/prometheus",
}
"""Their homes. All of them have the id of `nobody`."""


def command(line: str, name: str = "ExecStart") -> str:
    return f"{name}={{ path={line.split()[0]} ; argv[]={line} ; ignore_errors=no ; pid=0 }}"


class UnitHost:
    """`engine` has the answers of the container engine, by a word of the question."""

    def __init__(self, system: MemorySystem, root: Path) -> None:
        self.system, self.root = system, root.resolve()
        self.settings: dict[str, str] = {}
        self.engine: dict[str, object] = {}
        self.packaged: set[str] = set()
        system.run = self._run

    def add_unit(self, name: str, *settings: str) -> None:
        self.system.units[name.removesuffix(".service")] = RUNNING
        self.settings[name] = "\n".join(settings)
        paths = (x.partition("path=")[2].partition(" ")[0] for x in settings)
        self.system.programs |= set(filter(None, paths))

    def write(
        self, path: str, text: str = "row\n", *, owner: str = "root", mode: int = 0o644
    ) -> None:
        (file := self._real(path)).parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(mode)
        self.system.write(path, text)
        for folder in Path(path).parents:
            self.system.paths[str(folder)] = PathState(kind=PathKind.DIRECTORY, owner=owner)

    def link(self, path: str, target: str) -> None:
        self._real(path).parent.mkdir(parents=True, exist_ok=True)
        self._real(path).symlink_to(self._real(target))
        self.system.paths[path] = self.system.paths[target]

    def _real(self, path: str) -> Path:
        return Path(f"{self.root}{path}")

    def _run(self, program: RunProgram) -> HostChanged:
        match argv := program.argv:
            case ("systemctl", "show", _, "--", *units):
                return HostChanged(out="\n\n".join(self.settings.get(x, "Id=") for x in units))
            case ("getent", "passwd", _, user):
                return HostChanged(out=f"{user}:x:65534:65534::{ACCOUNTS[user]}:/bin/sh\n")
            case ("dpkg-query", *paths):
                return HostChanged(out="".join(f"app: {x}\n" for x in paths if x in self.packaged))
            case ("env", *words):
                asked = shlex.join(words)
                found = next((x for key, x in self.engine.items() if key in asked), [])
                return HostChanged(out=found if isinstance(found, str) else json.dumps(found))
            case ("find" | "grep" | "realpath", *_):
                words = [
                    str(self._real(x)) if x[:1] == "/" and not x[1:].isdecimal() else x
                    for x in ("nobody" if each in ACCOUNTS else each for each in argv)
                ]
                done = subprocess.run(words, capture_output=True, text=True, check=False)
                return HostChanged(out=done.stdout.replace(str(self.root), ""))
        return HostChanged()
