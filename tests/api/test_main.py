"""The node service as a process: where it listens, and what is left when it cannot."""

import os
import socket
import subprocess
import sys
from pathlib import Path

from paceline.api.listeners import listen_tcp

SERVICE = """
import sys
from paceline.api import main
main.PORT = int(sys.argv[1])
sys.exit(main.main())
"""
ON_LOOPBACK = """\
listen = main.listen_tcp
main.listen_tcp = lambda _hosts, port: listen(("127.0.0.1",), port)
main.PORT ="""


def test_port_that_is_taken_is_named_and_nobody_goes_on_serving_commands(tmp_path: Path) -> None:
    places = ("STATE_DIR", "RUNTIME_DIR", "COROSYNC_DIR", "BOOTH_DIR", "SBD_CONFIG")
    environment = {f"PACELINE_{name}": str(tmp_path / name) for name in places}
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        done = subprocess.run(
            [sys.executable, "-c", SERVICE, str(port)],
            env=os.environ | environment,
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )
    assert f"cannot listen on port {port}: Address already in use" in done.stderr
    assert done.returncode == 1
    assert not (tmp_path / "RUNTIME_DIR" / "api.sock").exists()


def test_a_certificate_that_cannot_be_used_ends_the_service(tmp_path: Path) -> None:
    places = ("STATE_DIR", "RUNTIME_DIR", "COROSYNC_DIR", "BOOTH_DIR", "SBD_CONFIG")
    (tmp_path / "STATE_DIR").mkdir()
    (tmp_path / "STATE_DIR" / "node.crt").write_text("no certificate")
    done = subprocess.run(
        [sys.executable, "-c", SERVICE.replace("main.PORT =", ON_LOOPBACK), "0"],
        env=os.environ | {f"PACELINE_{name}": str(tmp_path / name) for name in places},
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    assert "the API service cannot start" in done.stderr
    assert done.returncode == 1


def test_only_the_address_that_is_named_is_listened_on() -> None:
    [listener] = listen_tcp(("127.0.0.1",), 0)
    with listener:
        assert listener.getsockname()[0] == "127.0.0.1"
