"""Two hosts of two releases on loopback; each is run by its release's own code.

`two_hosts.py FOLDER` listens, says its port, and ends with its standard input.
`two_hosts.py FOLDER PORT` gets to know the host at that port, makes both members of one cluster,
and says what it was answered.
"""

import sys
from pathlib import Path

import paceline

CHECKOUT = Path(paceline.__file__).parents[2]
sys.path[:0] = [str(CHECKOUT / "tests" / "api"), str(CHECKOUT)]

from node_on_loopback import PASSWORD, LoopbackNode  # noqa: E402  (this release's own one)

from paceline.ports import node_calls as calls  # noqa: E402
from paceline.ports.peers import Place  # noqa: E402


def serve(folder: Path) -> None:
    """Be the host that is asked."""
    node = LoopbackNode("two", folder)
    node.start()
    print(node.port, flush=True)
    sys.stdin.read()
    node.stop()


def ask(folder: Path, port: int) -> None:
    """Do what `host auth` and `cluster setup` do; print a line for each answer."""
    one = LoopbackNode("one", folder)
    ((_, greeting),) = one.peers.greet([Place(name="two", address="127.0.0.1", port=port)])
    print(greeting.name)
    ((_, host),) = one.peers.authenticate(
        [greeting], user="hacluster", password=PASSWORD, holder="one"
    )
    one.tokens.remember([host])
    authority, key = one.certificates.make_authority("demo")
    asked = [(name, calls.MakeCertificateRequest()) for name in ("one", "two")]
    for name, answer in one.peers.ask(asked, calls.CertificateRequested):
        signed = one.certificates.sign(
            answer.request.encode(), authority=authority, key=key, name=name
        )
        files = (
            calls.File(name=calls.FileName.CLUSTER_CA, content=authority),
            calls.File(name=calls.FileName.NODE_CERTIFICATE, content=signed),
        )
        ((_, done),) = one.peers.ask([(name, calls.PutFiles(files=files))], calls.Done)
        print(name, type(done).__name__)
    # From here on a token alone is not enough: both show their certificates.
    ((_, done),) = one.peers.ask([("two", calls.RevokeTokens(holders=()))], calls.Done)
    print(done.detail)


if __name__ == "__main__":
    if len(sys.argv) == 2:
        serve(Path(sys.argv[1]))
    else:
        ask(Path(sys.argv[1]), int(sys.argv[2]))
