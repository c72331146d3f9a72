"""Routes that bring and fetch files of the fixed list, and an arbiter's certificates."""

import base64
import hmac

from msgspec import Struct

from paceline.api.pcsd.contract import Call, as_json, read_json
from paceline.model.corosync.corosync_conf import read_names
from paceline.model.errors import refusal
from paceline.ports.node_calls import (
    DeviceKeysHandled,
    DeviceStep,
    Done,
    File,
    FileName,
    FilesRead,
    GetFiles,
    HandleDeviceKeys,
    PutFiles,
)

FILE_TYPES = {
    "corosync_conf": FileName.COROSYNC_CONF,
    "corosync_authkey": FileName.COROSYNC_AUTHKEY,
    "pcmk_remote_authkey": FileName.REMOTE_AUTHKEY,
}
SETTINGS_TYPE = "pcsd_settings"


class _Sent(Struct, frozen=True, kw_only=True):
    """A file as pcs sends it: corosync.conf as text, keys as base64."""

    type: str
    data: str = ""
    rewrite_existing: bool = False


def put(call: Call) -> str:
    """Write files; where one of them cannot be taken, none."""
    sent = read_json(call.text("data_json"), dict[str, _Sent])
    files = {label: _read_file(one) for label, one in sent.items()}
    codes = {label: _code(call, files[label], one) for label, one in sent.items()}
    wanted = tuple(file for label, file in files.items() if codes[label] == "written")
    call.do(PutFiles(files=wanted), Done)
    return _as_results(codes)


def remove(call: Call) -> str:
    """Answer a set-up that clears pcsd's settings away: the node service has none."""
    sent = read_json(call.text("data_json"), dict[str, _Sent])
    if any(one.type != SETTINGS_TYPE for one in sent.values()):
        raise refusal("unknown-file", f"this route removes only files of type '{SETTINGS_TYPE}'")
    return _as_results(dict.fromkeys(sent, "not_found"))


def get_corosync_conf(call: Call) -> str:
    """Give corosync.conf."""
    for file in call.do(GetFiles(names=(FileName.COROSYNC_CONF,)), FilesRead).files:
        return file.content.decode(errors="replace")
    raise refusal("no-cluster", "the node is not in a cluster: it has no corosync.conf")


def set_corosync_conf(call: Call) -> str:
    """Replace corosync.conf."""
    call.do(PutFiles(files=(_read_conf(call.text("corosync_conf")),)), Done)
    return "Succeeded"


def get_arbiter_authority(call: Call) -> str:
    """Give the certificate of the authority of the arbiter here, as base64."""
    return _do_step(call, HandleDeviceKeys(step=DeviceStep.AUTHORITY))


def sign_for_arbiter(call: Call) -> str:
    """Give the arbiter's certificate over a node's request; both are base64."""
    request, cluster = _read_base64(call.text("certificate_request")), call.text("cluster_name")
    return _do_step(call, HandleDeviceKeys(step=DeviceStep.SIGN, cluster=cluster, content=request))


def _do_step(call: Call, step: HandleDeviceKeys) -> str:
    return base64.b64encode(call.do(step, DeviceKeysHandled).content).decode()


def _read_file(sent: _Sent) -> File:
    name = FILE_TYPES.get(sent.type)
    if name is None:
        raise refusal("unknown-file", f"the file type must be one of: {', '.join(FILE_TYPES)}")
    if name is FileName.COROSYNC_CONF:
        return _read_conf(sent.data)
    return File(name=name, content=_read_base64(sent.data))


def _read_conf(text: str) -> File:
    try:
        _, nodes = read_names(text)
    except ValueError as error:
        raise refusal("bad-corosync-conf", f"invalid corosync.conf: {error}") from error
    if not nodes:
        raise refusal("bad-corosync-conf", "this corosync.conf has no nodes")
    return File(name=FileName.COROSYNC_CONF, content=text.encode())


def _read_base64(text: str) -> bytes:
    try:
        content = base64.b64decode("".join(text.split()), validate=True)
    except ValueError:
        content = b""
    if not content:
        raise refusal("bad-request", "a key or a request is empty or is not valid base64")
    return content


def _code(call: Call, file: File, sent: _Sent) -> str:
    """Return pcsd's word for what becomes of a file: a key is replaced only on demand."""
    if sent.rewrite_existing or file.name is FileName.COROSYNC_CONF:
        return "written"
    old = call.ports.node.files.read(file.name)
    if old is None:
        return "written"
    return "same_content" if hmac.compare_digest(old, file.content) else "conflict"


def _as_results(codes: dict[str, str]) -> str:
    return as_json({"files": {name: {"code": code, "message": ""} for name, code in codes.items()}})
