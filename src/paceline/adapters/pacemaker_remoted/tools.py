"""What Pacemaker's tools ask of its daemons, as requests to ours, with a remote node's rights."""

import asyncio
import errno
from collections.abc import Awaitable, Callable

import msgspec

from paceline.adapters.pacemaker_remoted.cib_calls import CibCallError, change_cib, query_cib
from paceline.adapters.pacemaker_remoted.wire import element
from paceline.cib.tree import Element
from paceline.model.status import ClusterStatus, NodeKind
from paceline.model.values.durations import parse_duration_ms
from paceline.model.values.node_name import is_same_name
from paceline.ports.daemon_protocol import (
    Ask,
    AskClearHistory,
    AskConfigure,
    AskDeclareFailed,
    AskSetAttributes,
    AskState,
    Part,
)

CHANGES_MAX = 5
"""How often a change is tried while others come between."""
_CLIENT = "pacemaker-remoted"
_ERRORS = {"not-permitted": errno.EACCES, "not-on-enough-disks": errno.ETIME}
"""What Pacemaker's tools are told for the daemon's codes."""


class _Answer(msgspec.Struct, frozen=True, kw_only=True):
    """What matters here of an answer of the daemon (`ports.daemon_protocol`)."""

    ok: bool
    code: str = ""
    version: str = ""
    configuration: str = ""
    status: ClusterStatus = ClusterStatus(now_ms=0, is_quorate=False)


class _RefusedError(Exception):
    """Our daemon said no, or the request is none that is served."""

    def __init__(self, code: str = "not-served") -> None:
        super().__init__(code)
        self.code = code


class Tools:
    """Stands for the attribute daemon, the controller, the CIB and the fencer towards one node."""

    def __init__(self, node: str, ask: Callable[[bytes], Awaitable[bytes]]) -> None:
        """`ask` answers a request to `daemon.sock` as one of this node."""
        self._node = node
        self._ask_daemon = ask
        self._cib_turn = asyncio.Lock()  # One node keeps one thread or process busy at most.

    async def answer(self, request: Element) -> tuple[Element, ...] | None:
        """Return the answers; None where it is refused, and the tool knows no word for that."""
        try:
            match request.get("t"), request.get("crm_task"):
                case "attrd", _:
                    return (await self._attributes(request),)
                case "crmd", "hello":
                    return ()
                case "crmd", _:
                    return (await self._controller(request),)
                case "cib", _:
                    async with self._cib_turn:
                        return (await self._cib(request),)
                case "stonith-ng", _:
                    return (_fencer(request),)
                case _:
                    return None
        except (_RefusedError, ValueError):
            return None

    async def _ask(self, request: Ask) -> _Answer:
        line = await self._ask_daemon(msgspec.json.encode(request))
        answer = msgspec.json.decode(line, type=_Answer)
        if not answer.ok:
            raise _RefusedError(answer.code)
        return answer

    async def _status(self) -> ClusterStatus:
        return (await self._ask(AskState(parts=(Part.STATUS,)))).status

    async def _attributes(self, request: Element) -> Element:
        name, node = request.get("attr_name", ""), request.get("attr_host", "")
        match request.get("task"):
            case "query":
                state = await self._ask(AskState(parts=(Part.STATUS,), with_private=True))
                return _values(state.status, name, node)
            case "update" | "update-both" if name:
                delay_ms = parse_duration_ms(request.get("attr_dampening") or "0")
                values = {name: request.get("attr_value")}
                is_private = request.get("attr_is_private", "0") != "0"
                await self._ask(
                    AskSetAttributes(
                        node=node, values=values, delay_ms=delay_ms, private=is_private
                    )
                )
            case "clear-failure":
                resource, every = request.get("attr_resource"), request.get("attr_clear_interval")
                await self._ask(
                    AskClearHistory(
                        nodes=(node or self._node,),
                        resources=(resource,) if resource else (),
                        task=request.get("attr_clear_operation", ""),
                        interval_ms=parse_duration_ms(every) if every else None,
                    )
                )
            case "update-delay" | "refresh":
                pass  # A delay comes with each value, and nothing waits to be written.
            case _:
                raise _RefusedError
        return element("ack", status="0")

    async def _controller(self, request: Element) -> Element:
        task = request.get("crm_task", "")
        match task:
            case "node-info":
                content = _node(await self._status(), request.get("id"), self._node)
            case "list-nodes":
                content = _members(await self._status())
            case "lrm_delete" | "lrm_fail":
                await self._change_history(request)
                task, content = "lrm_invoke", element("node_state")
            case _:
                raise _RefusedError
        echo = {name: request.get(name, "") for name in ("t", "version", "reference")}
        return element("reply", element("crm_xml", content), subt="response", crm_task=task, **echo)

    async def _change_history(self, request: Element) -> None:
        order, about = request.find("crm_xml/rsc_op"), request.find("crm_xml/rsc_op/primitive")
        if order is None or about is None:
            raise _RefusedError
        node, resource = order.get("on_node", ""), about.get("id", "")
        if request.get("crm_task") == "lrm_fail":
            await self._ask(AskDeclareFailed(resource=resource, node=node))
        else:
            await self._ask(
                AskClearHistory(resources=(resource,), nodes=(node,), only_failed=False)
            )

    async def _cib(self, request: Element) -> Element:
        echo = {name: request.get(name, "") for name in ("t", "cib_op", "cib_callid")}
        reply, number = element("cib-reply", cib_clientid=_CLIENT, **echo), 0
        try:
            if request.get("cib_op") == "cib_query":
                now = await self._ask(AskState())
                found = await query_cib(now.configuration, now.status, request)
                reply.append(element("cib_calldata", found))
            elif request.get("cib_op") != "register":
                await self._configure(request)
        except CibCallError as problem:
            number = problem.number
        except _RefusedError as problem:
            number = _ERRORS.get(problem.code, errno.EIO)
        reply.set("cib_rc", str(-number))
        return reply

    async def _configure(self, request: Element) -> None:
        for _ in range(CHANGES_MAX):
            now = await self._ask(AskState(parts=(Part.CONFIGURATION,)))
            new = await change_cib(now.configuration, request)
            try:
                await self._ask(
                    AskConfigure(configuration=new, based_on=now.version, client=_CLIENT)
                )
                return
            except _RefusedError as problem:
                if problem.code != "version-moved":
                    raise
        raise CibCallError(errno.EAGAIN)


def _values(status: ClusterStatus, name: str, host: str) -> Element:
    """Return an attribute of one node, or of all."""
    found = [
        element("node", attr_host=node.name, attr_value=value)
        for node in status.nodes
        for each, value in node.attributes
        if each == name and (not host or is_same_name(host, node.name))
    ]
    known = {"attr_name": name} if found else {}
    return element("reply", *found, t="attrd", subt="query", **known)


def _node(status: ClusterStatus, number: str | None, own_name: str) -> Element:
    """Return the member of this number, or without one the node that asks."""
    facts = {"have-quorum": "true" if status.is_quorate else "false"}
    if number is None:
        facts |= {"id": own_name, "uname": own_name, "crmd": "member", "remote_node": "true"}
    for member in _members(status):
        if member.get("id") == number:
            facts |= {name: member.get(name, "") for name in ("id", "uname")}
    return element("node", **facts)


def _members(status: ClusterStatus) -> Element:
    found = element("nodes")
    for node in status.nodes:
        if node.kind is NodeKind.MEMBER:
            state = "member" if node.is_member else "lost"
            found.append(element("node", id=str(node.node_id), uname=node.name, in_ccm=state))
    return found


def _fencer(request: Element) -> Element:
    """Let `crm_mon` in, and show it no history; a remote node has nothing else to do here."""
    if request.get("st_op") not in ("register", "st_fence_history"):
        raise _RefusedError
    echo = {name: request.get(name, "") for name in ("t", "st_op", "st_callid")}
    result = {"st_rc": "0", "rc-code": "0", "op-status": "0"}
    return element("st-reply", st_clientid=_CLIENT, **echo, **result)
