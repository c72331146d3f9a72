"""Which client gets the user's certificate, and which the node's, with real TLS."""

import socket
import ssl

import pytest
from tests.api.node_on_loopback import LoopbackNode
from tests.certificates import ROOT, issue

from paceline.adapters.auth.certificates import name_of
from paceline.adapters.clients.peer_https import client_context
from paceline.model.rights import Right
from paceline.ports.node_calls import FileName, GetFiles, right_of


@pytest.fixture
def node(nodes: tuple[LoopbackNode, LoopbackNode]) -> LoopbackNode:
    """Its own certificate has its name; the user's has that too, and two others."""
    install(nodes[0], "ui.example.com", nodes[0].name, "*.example.org")
    return nodes[0]


def install(node: LoopbackNode, *names: str) -> None:
    made = issue(*names)
    node.files.write(FileName.WEB_CERTIFICATE, (made.chain + made.key).encode())


def presented(node: LoopbackNode, name: str | None, context: ssl.SSLContext | None = None) -> str:
    """Return the first name of the certificate that a client gets when it asks for `name`."""
    with (
        socket.create_connection(("127.0.0.1", node.port), timeout=20) as plain,
        (context or client_context()).wrap_socket(plain, server_hostname=name) as link,
    ):
        return name_of(ssl.DER_cert_to_PEM_cert(link.getpeercert(binary_form=True)).encode())


@pytest.mark.parametrize("name", ["ui.example.com", "UI.example.com", "any.example.org"])
def test_client_that_trusts_only_the_root_accepts_the_users_names(
    node: LoopbackNode, name: str
) -> None:
    assert presented(node, name, ssl.create_default_context(cadata=ROOT.pem)) == "ui.example.com"


def test_nodes_and_clients_that_ask_for_the_node_keep_its_certificate(node: LoopbackNode) -> None:
    for name in (None, node.name, node.name.upper(), "other.example.com", "a.b.example.org"):
        assert presented(node, name) == node.name


def test_renewal_damage_and_removal_need_no_restart(node: LoopbackNode) -> None:
    assert presented(node, "ui.example.com") == "ui.example.com"
    install(node, "new.example.com", "ui.example.com")
    assert presented(node, "ui.example.com") == "new.example.com"
    node.files.write(FileName.WEB_CERTIFICATE, b"damaged")
    assert presented(node, "ui.example.com") == node.name
    install(node, "ui.example.com")
    assert presented(node, "ui.example.com") == "ui.example.com"
    node.files.remove(FileName.WEB_CERTIFICATE)
    assert presented(node, "ui.example.com") == node.name


def test_key_is_private_and_outlives_the_cluster(node: LoopbackNode) -> None:
    node.files.remove_cluster()
    assert node.paths.web_certificate.stat().st_mode & 0o777 == 0o600
    assert not node.files.has_cluster_state()
    assert right_of(GetFiles(names=(FileName.WEB_CERTIFICATE,))) is Right.MEMBER
