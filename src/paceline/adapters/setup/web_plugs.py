"""List the machines of a Redfish BMC, a vCenter or a Proxmox VE cluster, with their UUIDs.

The fence agents do not report UUIDs, and give one error for a wrong address and a wrong password.
Sources: DMTF DSP0266 (Redfish), the vSphere Automation REST API, and the Proxmox VE API viewer.
"""

import base64
import http.client
import json
import re
import ssl
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from http import HTTPStatus
from urllib.parse import quote, urlencode

from msgspec.structs import replace

from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.host.machine_uuid import is_same_uuid
from paceline.model.values.json import Json
from paceline.ports.setup_calls import DeviceError, Plug, PlugsRead, ReadPlugs

REQUEST_S_MAX = 15
SEARCH_S_MAX = 60
"""A UUID takes one request for each virtual machine, and a vCenter may have thousands."""
ANSWER_BYTES_MAX = 8 * 1024 * 1024
_PROXMOX_PORT = 8006
_ROLES_WITHOUT_POWER = ("ReadOnly", "NoAccess")
_ACCOUNTS_MAX = 32


class _Api:
    """JSON over HTTPS. It follows no redirect, so the password goes only to the named host."""

    def __init__(self, parameters: Mapping[str, str], port: int = http.client.HTTPS_PORT) -> None:
        self._host, self._port = parameters["ip"], int(parameters.get("ipport", port))
        self._tls = ssl.create_default_context()
        # Python 3.13 would reject a CA without key usage, such as Proxmox's. The agents accept it.
        self._tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
        if "ssl_insecure" in parameters:
            self._tls.check_hostname, self._tls.verify_mode = False, ssl.CERT_NONE
        self.headers: dict[str, str] = {}

    def ask(self, path: str, method: str = "GET", form: Mapping[str, str] | None = None) -> Json:
        """Return the answer to one request. Raises InvalidRequestError."""
        status, body = self._exchange(path, method, form)
        if status == HTTPStatus.UNAUTHORIZED:
            raise refusal(DeviceError.LOGIN, "the user name or the password is wrong")
        if status != HTTPStatus.OK:
            raise refusal(DeviceError.OTHER, f"{method} {path} failed with HTTP status {status}")
        try:
            answer: Json = json.loads(body or b"null")
        except (ValueError, RecursionError) as error:
            raise refusal(DeviceError.OTHER, f"the answer to {path} is not JSON") from error
        return answer

    def _exchange(
        self, path: str, method: str, form: Mapping[str, str] | None
    ) -> tuple[int, bytes]:
        headers = {"Accept": "application/json", **self.headers}
        if form is not None:
            headers["Content-Type"] = "application/x-www-form-urlencoded"
        link = http.client.HTTPSConnection(
            self._host, self._port, timeout=REQUEST_S_MAX, context=self._tls
        )
        try:
            link.request(method, path, None if form is None else urlencode(form), headers)
            answer = link.getresponse()
            return answer.status, answer.read(ANSWER_BYTES_MAX)
        except ssl.SSLCertVerificationError as error:
            message = f"its TLS certificate is not trusted ({error.verify_message})"
            raise refusal(DeviceError.CERTIFICATE, message) from error
        except (OSError, http.client.HTTPException, ValueError) as error:
            why = getattr(error, "strerror", None) or error
            message = f"no HTTPS connection to port {self._port}/tcp: {why}"
            raise refusal(DeviceError.UNREACHABLE, message) from error
        finally:
            link.close()


def redfish_plugs(request: ReadPlugs) -> PlugsRead:
    """Return the BMC's systems; a plug is the URI of one."""
    parameters = dict(request.parameters)
    api = _Api(parameters)
    api.headers = _basic_login(parameters)
    root = api.ask("/redfish/v1/")
    systems = api.ask(_text(root, "Systems", "@odata.id") or "/redfish/v1/Systems")
    user = parameters.get("username", "")
    if (role := _find_redfish_role(api, root, user)) in _ROLES_WITHOUT_POWER:
        why = f"the user {user} has the role {role}, and cannot switch the power. It needs Operator"
        raise refusal(DeviceError.OTHER, why)
    uris = [_text(member, "@odata.id") for member in _items(systems, "Members")]
    found = ((uri, api.ask(uri)) for uri in uris)
    plugs = (Plug(id=uri, name=_text(each, "Id"), uuid=_text(each, "UUID")) for uri, each in found)
    return PlugsRead(plugs=tuple(plugs))


def _find_redfish_role(api: _Api, root: Json, user: str) -> str:
    """Return the user's role, or "" if the BMC does not show it.

    fence_redfish ignores a refused power command, so only a fencing would show it otherwise.
    """
    with suppress(InvalidRequestError):
        service = _text(root, "AccountService", "@odata.id")
        accounts = service and _text(api.ask(service), "Accounts", "@odata.id")
        for member in _items(api.ask(accounts), "Members")[:_ACCOUNTS_MAX] if accounts else ():
            try:
                account = api.ask(_text(member, "@odata.id"))
            except InvalidRequestError as error:  # A user may be allowed to read only their own.
                if error.reports[0].code != DeviceError.OTHER:
                    raise
                continue
            if _text(account, "UserName") == user:
                return _text(account, "RoleId")
    return ""


def vmware_plugs(request: ReadPlugs) -> PlugsRead:
    """Return vCenter's virtual machines; a plug is the name of one."""
    parameters = dict(request.parameters)
    api, session = _Api(parameters), "/rest/com/vmware/cis/session"
    api.headers = _basic_login(parameters)
    try:
        api.headers = {"vmware-api-session-id": _text(api.ask(session, "POST"), "value")}
    except InvalidRequestError as error:
        if error.reports[0].code != DeviceError.OTHER:
            raise
        why = "A standalone ESXi host lacks vCenter's REST API; its agent is fence_vmware_soap"
        raise refusal(DeviceError.OTHER, f"{error.reports[0].message}. {why}") from error
    try:
        try:
            listed = api.ask("/rest/vcenter/vm")
        except InvalidRequestError:  # It refuses to list more than 1000 machines.
            names = {f"filter.names.{n}": name for n, name in enumerate(request.names, start=1)}
            listed = api.ask(f"/rest/vcenter/vm?{urlencode(names)}")
        machines = [
            (Plug(id=_text(each, "name"), name=_text(each, "name")), quote(_text(each, "vm")))
            for each in _items(listed, "value")
        ]
        return _with_uuids(
            request,
            machines,
            lambda vm: _text(api.ask(f"/rest/vcenter/vm/{vm}"), "value", "identity", "bios_uuid"),
        )
    finally:
        with suppress(InvalidRequestError):
            api.ask(session, "DELETE")


def proxmox_plugs(request: ReadPlugs) -> PlugsRead:
    """Return the QEMU machines of a Proxmox VE cluster; a plug is a VMID."""
    parameters = dict(request.parameters)
    api = _Api(parameters, _PROXMOX_PORT)
    login = {name: parameters.get(name, "") for name in ("username", "password")}
    ticket = _text(api.ask("/api2/json/access/ticket", "POST", login), "data", "ticket")
    api.headers = {"Cookie": f"PVEAuthCookie={ticket}"}
    machines = [
        (
            Plug(id=_text(each, "vmid"), name=_text(each, "name")),
            quote(f"/api2/json/nodes/{_text(each, 'node')}/qemu/{_text(each, 'vmid')}/config"),
        )
        for each in _items(api.ask("/api2/json/cluster/resources?type=vm"), "data")
        if _text(each, "type") == "qemu"
    ]

    def read_uuid(path: str) -> str:
        found = re.search(r"(?:^|,)uuid=([^,]+)", _text(api.ask(path), "data", "smbios1"))
        return found[1] if found else ""

    return _with_uuids(request, machines, read_uuid)


def _with_uuids(
    request: ReadPlugs, machines: Sequence[tuple[Plug, str]], read_uuid: Callable[[str], str]
) -> PlugsRead:
    """Return the plugs, with the UUIDs of the likely ones and of as many others as it takes."""

    def is_likely(plug: Plug) -> bool:
        return any(name == plug.id or name.lower() in plug.name.lower() for name in request.names)

    missing, deadline = list(request.uuids), time.monotonic() + SEARCH_S_MAX
    plugs = []
    for plug, key in sorted(machines, key=lambda machine: not is_likely(machine[0])):
        uuid = ""
        if (missing or is_likely(plug)) and time.monotonic() < deadline:
            with suppress(InvalidRequestError):  # The account may lack the right for this machine.
                uuid = read_uuid(key)
        missing = [each for each in missing if not is_same_uuid(each, uuid)]
        plugs.append(replace(plug, uuid=uuid))
    return PlugsRead(plugs=tuple(plugs))


def _basic_login(parameters: Mapping[str, str]) -> dict[str, str]:
    login = f"{parameters.get('username', '')}:{parameters.get('password', '')}"
    return {"Authorization": f"Basic {base64.b64encode(login.encode()).decode()}"}


def _text(value: Json, *keys: str) -> str:
    for key in keys:
        value = value.get(key) if isinstance(value, Mapping) else None
    return str(value) if isinstance(value, str | int) else ""


def _items(value: Json, key: str) -> Sequence[Json]:
    found = value.get(key) if isinstance(value, Mapping) else None
    return found if isinstance(found, list) else ()
