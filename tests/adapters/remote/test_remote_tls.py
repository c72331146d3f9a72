"""Port 3121: a session comes about between a member and the node that it means, and no others."""

import ssl
from contextlib import suppress

import pytest

from paceline.adapters.remote.tls import member_context, node_context
from paceline.model.secrecy.remote_keys import node_key_file

OURS, THEIRS = b"o" * 32, b"t" * 32


def shake_hands(dialling: ssl.SSLContext, key_file: bytes) -> str | None:
    there, back = ssl.MemoryBIO(), ssl.MemoryBIO()
    member = dialling.wrap_bio(back, there)
    node = node_context(key_file).wrap_bio(there, back, server_side=True)
    for side in (member, node, member):
        with suppress(ssl.SSLWantReadError):
            side.do_handshake()
    node.do_handshake()
    return node.selected_alpn_protocol()


@pytest.mark.parametrize("key_file", [node_key_file(OURS, "far"), OURS], ids=["own", "copied"])
def test_a_member_and_its_node_agree(key_file: bytes) -> None:
    assert shake_hands(member_context(OURS, "far"), key_file) == "paceline-remote/1"


@pytest.mark.parametrize(("key", "name"), [(OURS, "other"), (THEIRS, "far")])
def test_a_member_refuses_another_node(key: bytes, name: str) -> None:
    with pytest.raises(ssl.SSLCertVerificationError):
        shake_hands(member_context(OURS, "far"), node_key_file(key, name))


@pytest.mark.parametrize("key", [None, THEIRS, node_key_file(OURS, "other")], ids=range(3))
def test_a_node_refuses_who_is_no_member(key: bytes | None) -> None:
    dialling = member_context(key, "far") if key else ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    dialling.check_hostname, dialling.verify_mode = False, ssl.CERT_NONE
    with pytest.raises(ssl.SSLError, match="CERTIFICATE"):
        shake_hands(dialling, node_key_file(OURS, "far"))


def test_a_short_key_is_none() -> None:
    with pytest.raises(ValueError, match="is 6 bytes long"):
        node_context(b"secret")
