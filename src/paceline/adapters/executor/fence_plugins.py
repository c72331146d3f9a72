"""Linux-HA's fence plug-ins: run by the program `stonith`, with parameters in its environment.

Source: stonith(8) and README.external of cluster-glue, and what that program does when it is run.
"""

import re
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from paceline.model.values.node_name import find_name

if TYPE_CHECKING:  # Commands use this module too, and need no asyncio.
    from paceline.adapters.process.spawn import Ended

PROGRAM = "stonith"
PROGRAM_IN_WORDS = f"the program '{PROGRAM}' from the package cluster-glue"
_QUESTIONS = {"monitor": "-S", "list": "-l", "status": "-l"}
_SWITCHES = {
    "reboot": "reset", "reset": "reset", "off": "off", "poweroff": "off", "on": "on",
    "poweron": "on",
}  # fmt: skip
_HOST = re.compile(r"\w[\w.:-]*", re.ASCII)
"""The program hands a host's name to a shell as it is."""
_MESSAGES_TO_US = {"HA_LOGD": "no", "HA_LOGFACILITY": "none", "HA_LOGFILE": "/dev/stderr"}
"""Else only syslog learns why a plug-in failed."""
_DEFAULTS = {"external/ipmi": {"passwd_method": "env"}}
"""Its own default puts the password among ipmitool's words."""
_LOG_HEAD = re.compile(rb"^\S+:\t(\w+): .*?\d\d:\d\d:\d\d ", re.MULTILINE)
_FAILED = 1


class PluginCallError(ValueError):
    """No plug-in can be asked for that."""


class PluginCall:
    """One run of a plug-in, made of the options that a fence agent would read."""

    def __init__(self, plugin: str, options: Mapping[str, str]) -> None:
        """Take the action and the target out of the options; the rest are parameters."""
        self._plugin = plugin
        self._parameters = dict(options)
        self._action = self._parameters.pop("action")
        plug = self._parameters.pop("plug", "")
        self._host = plug or self._parameters.get("nodename", "")
        if plug and self._parameters.get("port") == plug:
            del self._parameters["port"]  # The fencer's; a plug-in means a network's port by it.
        if self._action == "status" and not self._host:
            self._action = "monitor"

    def words(self, program: Path) -> tuple[str, ...]:
        """Return the program's words. Raises PluginCallError."""
        head = (str(program), "-t", self._plugin)
        if self._action == "metadata":
            return (*head, "-m")
        if self._action in _QUESTIONS:
            return (*head, "-E", _QUESTIONS[self._action])
        if self._action not in _SWITCHES:
            raise PluginCallError(f"fence plug-in {self._plugin} has no action '{self._action}'")
        if not _HOST.fullmatch(self._host):
            raise PluginCallError(f"{self._host!r} is not a valid host for plug-in {self._plugin}")
        return (*head, "-E", "-T", _SWITCHES[self._action], self._host)

    @property
    def lists_hosts(self) -> bool:
        """Whether the program is asked for its hosts."""
        return _QUESTIONS.get(self._action) == "-l"

    @property
    def environment(self) -> dict[str, str]:
        """What the program reads its parameters from."""
        given = {name: value for name, value in self._parameters.items() if "=" not in name}
        return {**_DEFAULTS.get(self._plugin, {}), **given, **_MESSAGES_TO_US}

    def as_agent(self, ended: "Ended") -> "Ended":
        """Return the end as a fence agent would have had it.

        No plug-in tells the state of one machine, and some switch theirs whichever host is named.
        So `status` is good only for a host on the list, and no failure ends with 2, an agent's
        word for "known, and off".
        """
        if ended.status == 0 and self._action in ("list", "status"):
            lines = (line.split() for line in ended.output.decode(errors="replace").splitlines())
            hosts = [words[0] for words in lines if len(words) == 1]  # The others are messages.
            if self._action == "status" and find_name(self._host, hosts) is None:
                said = f"{self._host} is not among the hosts of {self._plugin}"
                return replace(ended, status=_FAILED, output=said.encode())
            return replace(ended, output="".join(f"{host}\n" for host in hosts).encode())
        output = _LOG_HEAD.sub(rb"\1: ", ended.output).decode(errors="replace")
        if ended.status > 0 and not output.strip():
            output = f"{PROGRAM} exited with status {ended.status}; see syslog for the reason"
        return replace(ended, status=min(ended.status, _FAILED), output=output.encode())
