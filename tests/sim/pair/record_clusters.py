"""Run the real `init` on hosts in memory, and write what it configures for `sim --pair`.

    PYTHONPATH=. .venv/bin/python tests/sim/pair/record_clusters.py

`./dev regress` calls `run_init` itself, with each release and that release's hosts in memory.
"""

import re
import tempfile
from pathlib import Path

import msgspec
from lxml import etree
from tests.commands.init.test_init import INIT, IPMI
from tests.commands.init.test_init_fallback import Guarded

from paceline.ports.node_calls import FileName
from paceline.sim.pair import clusters
from paceline.sim.pair.history import Fencing

RECORDED = Path(clusters.__file__).with_suffix(".json")
COMMANDS = {
    Fencing.NONE: f"{INIT} --fencing none",
    Fencing.BMC: IPMI,
    Fencing.WATCHDOG: f"{INIT} --fencing watchdog --qdevice arbiter",
    Fencing.FALLBACK: f"{IPMI} --qdevice arbiter --watchdog-fallback",
}


def run_init(fencing: Fencing, is_virtual: bool) -> clusters.Cluster:
    with tempfile.TemporaryDirectory() as folder:
        pair = Guarded(Path(folder))
        for host in pair.hosts.values():
            host.platform = "virtual" if is_virtual else "bare-metal"
        pair(COMMANDS[fencing])
        files, cib = pair.host.files, pair.replicas.pcs.read().document
    timeout = re.search(rb"WATCHDOG_TIMEOUT=(\d+)", files.get(FileName.DAEMON_SETTINGS, b""))
    configuration = etree.fromstring(cib).find("configuration")
    etree.indent(configuration)
    return clusters.Cluster(
        fencing=fencing,
        is_virtual=is_virtual,
        watchdog_ms=int(timeout[1]) * 1000 if timeout else 0,
        corosync_conf=stable_lines(files[FileName.COROSYNC_CONF]),
        cib=stable_lines(etree.tostring(configuration).replace(b'"', b"'")),
    )


def stable_lines(content: bytes) -> tuple[str, ...]:
    lines = content.decode().splitlines()
    return tuple(x for x in lines if x.strip() and not re.search("cluster_uuid|dc-version", x))


def record() -> bytes:
    found = [run_init(fencing, each) for fencing in Fencing for each in (False, True)]
    return msgspec.json.format(msgspec.json.encode(found)) + b"\n"


if __name__ == "__main__":
    RECORDED.write_bytes(record())
