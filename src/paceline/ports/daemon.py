"""The typed client of this node's daemon (`/run/paceline/daemon.sock`).

There is one method for each request of `daemon_protocol`, which explains the fields. That module
needs msgspec and is not imported here: agents call the tools at every monitor, so they must start
fast. `tests/ports/test_daemon.py` checks that the two agree.
"""

from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from typing import Literal

from paceline.model.errors import UnreachableError
from paceline.model.values.json import Json, JsonRecord

TIMEOUT_MS = 60_000
"""Longer than the 50 s after which the daemon answers that a change's outcome is unknown."""

PartName = Literal["configuration", "status"]
GoalName = Literal["idle", "quorate", "settled"]


class AnswerLostError(UnreachableError):
    """The request was sent and no answer came: nobody can say whether it took effect."""


class DaemonAnswer:
    """The daemon's answer to a request. Unless `is_ok`, `code` and `message` say why not."""

    def __init__(self, record: JsonRecord) -> None:
        """Read the answer. Fields that it lacks are empty."""
        self.record = record
        self.is_ok = record.get("ok") is True
        self.code = self._text("code")
        self.message = self._text("message") or self._text("detail") or self.code

    @property
    def is_denied(self) -> bool:
        """Whether the user lacks the permission."""
        return self.code == "not-permitted"

    def _text(self, name: str) -> str:
        return str(self.record.get(name) or "")

    def _mapping(self, name: str) -> JsonRecord:
        found = self.record.get(name)
        return found if isinstance(found, Mapping) else {}


class ChangeAnswer(DaemonAnswer):
    """The answer to a change. One that is accepted but not yet durable `waits_for` something."""

    def __init__(self, record: JsonRecord) -> None:
        """Read the answer."""
        super().__init__(record)
        self.is_not_yet_safe = record.get("outcome") == "not-yet-safe"
        self.is_unknown = record.get("outcome") == "unknown"
        self.waits_for = self._text("waits_for")


class StateAnswer(DaemonAnswer):
    """The state. `status` is a `ClusterStatus` as JSON; parts that were not asked for are empty."""

    def __init__(self, record: JsonRecord) -> None:
        """Read the answer."""
        super().__init__(record)
        self.version = self._text("version")
        self.configuration = self._text("configuration").encode()
        self.is_pending = record.get("is_pending") is True
        self.is_partial = record.get("is_partial") is True
        self.is_read_only = record.get("is_read_only") is True
        self.status = self._mapping("status")
        self.conditions = self._mapping("conditions")

    @property
    def nodes(self) -> tuple[JsonRecord, ...]:
        """The nodes of the status, sorted by name."""
        found = self.status.get("nodes")
        nodes = found if isinstance(found, Sequence) else ()
        return tuple(each for each in nodes if isinstance(each, Mapping))


class InternalsAnswer(DaemonAnswer):
    """The daemon's internal state and metrics, by name."""

    def __init__(self, record: JsonRecord) -> None:
        """Read the answer."""
        super().__init__(record)
        self.values = {name: str(value) for name, value in self._mapping("internals").items()}


class IdentityAnswer(DaemonAnswer):
    """The asking process as the daemon knows it."""

    def __init__(self, record: JsonRecord) -> None:
        """Read the answer."""
        super().__init__(record)
        self.node, self.stamp = self._text("node"), self._text("stamp")
        self.pid = int(self._text("pid") or 0)


class Daemon(ABC):
    """Requests to the daemon. A subclass provides the transport, `ask`.

    Every method raises as `ask` does. A refusal is no exception: the answer's `is_ok` is false.
    """

    @abstractmethod
    def ask(self, request: JsonRecord, *, timeout_ms: int = TIMEOUT_MS) -> JsonRecord:
        """Send a request as it is and return the answer. Callers use the typed methods below.

        Raises UnreachableError where no daemon listens (the cluster does not run here),
        AnswerLostError where the connection breaks or the time is over after it was sent.
        """

    def state(
        self,
        *parts: PartName,
        with_private: bool = False,
        with_history: bool = True,
        conditions_of: str = "",
        timeout_ms: int = TIMEOUT_MS,
    ) -> StateAnswer:
        """Read the configuration's version and the named parts of the state."""
        request = _request("state", parts=list(parts), with_private=with_private)
        if not with_history:
            request = {**request, "with_history": False}
        if conditions_of:
            request = {**request, "conditions_of": conditions_of}
        return StateAnswer(self.ask(request, timeout_ms=timeout_ms))

    def internals(self, *, timeout_ms: int = TIMEOUT_MS) -> InternalsAnswer:
        """Read the daemon's internal state and metrics."""
        return InternalsAnswer(self.ask(_request("internals"), timeout_ms=timeout_ms))

    def identify(self) -> IdentityAnswer:
        """Ask how the daemon knows this process."""
        return IdentityAnswer(self.ask(_request("identify")))

    def hear(self, address: str) -> JsonRecord | None:
        """Probe the network of a virtual IP. Return a `Hearing` as JSON, or None without one."""
        hearing = self.ask(_request("hear", address=address)).get("hearing")
        return hearing if isinstance(hearing, Mapping) else None

    def wait(
        self, until: GoalName, *, timeout_ms: int, waited_ms: int = 0, slack_ms: int = 0
    ) -> DaemonAnswer:
        """Wait for a goal; the code is `timeout` if it is not reached in time.

        The answer may come `slack_ms` later than usual before it counts as lost.
        """
        request = _request("wait", until=until, timeout_ms=timeout_ms, waited_ms=waited_ms)
        return DaemonAnswer(self.ask(request, timeout_ms=timeout_ms + slack_ms))

    def watch(self, seen: str, *, timeout_ms: int) -> str:
        """Return the state's mark once it is not `seen`, or after the timeout; "" if refused."""
        request = _request("watch", seen=seen, timeout_ms=timeout_ms)
        return str(self.ask(request, timeout_ms=timeout_ms).get("mark", ""))

    def configure(
        self,
        configuration: bytes,
        *,
        based_on: str,
        user: str,
        client: str,
        request_id: str,
        force: bool = False,
        durable: bool = False,
        repeated: bool = False,
        continues: int = 0,
    ) -> ChangeAnswer:
        """Replace the configuration, if its version is still `based_on`.

        `continues` is the epoch that the same command made with its previous change, if any.
        """
        return self._change(
            "configure", configuration=configuration.decode(), based_on=based_on, user=user,
            client=client, request_id=request_id, force=force, durable=durable, repeated=repeated,
            continues=continues,
        )  # fmt: skip

    def try_configure(self, configuration: bytes, *, based_on: str) -> ChangeAnswer:
        """Ask whether the user may make this change, without making it."""
        return self._change(
            "try-configure", configuration=configuration.decode(), based_on=based_on
        )

    def set_attributes(
        self,
        values: Mapping[str, str | None],
        *,
        node: str = "",
        delay_ms: int = 0,
        private: bool = False,
        timeout_ms: int = TIMEOUT_MS,
    ) -> ChangeAnswer:
        """Set transient attributes of a node, by default of this one. None deletes one."""
        return self._change(
            "set-attributes", timeout_ms, node=node, values=values, delay_ms=delay_ms,
            private=private,
        )  # fmt: skip

    def store_attributes(self, values: Mapping[str, str | None]) -> ChangeAnswer:
        """Try once to change permanent attributes of this node, durably. None deletes one."""
        return self._change("store-attributes", values=values)

    def clear_history(
        self,
        resources: Sequence[str],
        nodes: Sequence[str],
        *,
        only_failed: bool,
        task: str = "",
        interval_ms: int | None = None,
    ) -> ChangeAnswer:
        """Forget failures or all results. No resources, or no nodes, means all of them."""
        return self._change(
            "clear-history", resources=list(resources), nodes=list(nodes), only_failed=only_failed,
            task=task, interval_ms=interval_ms,
        )  # fmt: skip

    def declare_failed(self, resource: str, node: str) -> ChangeAnswer:
        """Count a resource as failed on a node."""
        return self._change("declare-failed", resource=resource, node=node)

    def set_ticket(
        self, ticket: str, values: Mapping[str, str | None] | None, *, durable: bool = False
    ) -> ChangeAnswer:
        """Set attributes of a ticket, or remove the ticket if `values` is None."""
        return self._change(
            "set-ticket", ticket=ticket, values=values or {}, remove=values is None, durable=durable
        )

    def fence(
        self, node: str, task: str, *, client: str, delay_ms: int = 0, timeout_ms: int
    ) -> ChangeAnswer:
        """Fence a node (`task` is off or reboot) or unfence it (on), and wait for the result."""
        return self._change(
            "fence", timeout_ms, node=node, task=task, client=client, delay_ms=delay_ms
        )

    def confirm_off(
        self, node: str, *, user: str = "", timeout_ms: int = TIMEOUT_MS
    ) -> ChangeAnswer:
        """Confirm that a node is powered off."""
        return self._change("confirm-off", timeout_ms, node=node, user=user)

    def forget_fencing(self, node: str, *, user: str = "") -> ChangeAnswer:
        """Drop the fencing history of a node, or with "" of all nodes."""
        return self._change("forget-fencing", node=node, user=user)

    def forget_node(
        self, node: str, *, is_off: bool = False, is_trial: bool = False
    ) -> ChangeAnswer:
        """Drop what is known of a removed node. With `is_trial` only check the permission."""
        return self._change("forget-node", node=node, is_off=is_off, is_trial=is_trial)

    def release(self, resource: str, node: str, *, user: str = "") -> ChangeAnswer:
        """Confirm that a resource is not active on a node."""
        return self._change("release", resource=resource, node=node, user=user)

    def _change(self, do: str, timeout_ms: int = TIMEOUT_MS, /, **fields: Json) -> ChangeAnswer:
        return ChangeAnswer(self.ask(_request(do, **fields), timeout_ms=timeout_ms))


def _request(do: str, /, **fields: Json) -> JsonRecord:
    return {"do": do, **fields}
