"""The API service's main process holds no library that only rare requests need."""

import subprocess
import sys

CODE = """
import sys
import paceline.api.main
from paceline.api.warm_up import warm_up
warm_up({})
print(*sys.modules)
"""
RARE = {"aiohttp", "asyncio", "cryptography", "email", "pam", "ssl", "tarfile", "yaml"}


def test_large_libraries_are_left_to_the_processes_that_use_them() -> None:
    done = subprocess.run([sys.executable, "-c", CODE], capture_output=True, text=True, check=True)
    loaded = set(done.stdout.split())
    assert "paceline.commands.tools.crm_mon" in loaded
    assert {"paceline.commands.service.verify", "paceline.runtime.peer_client"} <= loaded
    assert RARE & loaded == set()
