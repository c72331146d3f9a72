"""Run the real Ansible against nodes with systemd."""

import re
import subprocess
from pathlib import Path

from paceline.lab.systemd_node import SystemdNode

ANSIBLE = "/usr/bin/ansible-playbook"
PLAY_SECONDS_MAX = 900
PATH = "/usr/local/sbin:/usr/sbin:/usr/bin"


def play(folder: Path, playbook: Path, *options: str) -> list[int]:
    """Use the folder's hosts.json. Return how many tasks changed something, node by node."""
    done = subprocess.run(
        [ANSIBLE, "-i", folder / "hosts.json", playbook, *options],
        env={"PATH": PATH, "HOME": str(folder), "LC_ALL": "C.UTF-8"},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=PLAY_SECONDS_MAX,
        check=False,
    )
    print(done.stdout, done.stderr)
    assert done.returncode == 0
    return [int(count) for count in re.findall(r" changed=(\d+)", done.stdout)]


def way_in(node: SystemdNode, folder: Path) -> dict[str, str | bool]:
    """Return a host of the inventory: in ssh's place stands what runs its last word in the node."""
    enter = folder / f"enter-{node.name}"
    enter.write_text(f'#!/bin/bash\nexec {" ".join(node.entering)} sh -c "${{!#}}"\n')
    enter.chmod(0o755)
    return {
        "ansible_ssh_executable": str(enter),
        "ansible_ssh_transfer_method": "piped",
        "ansible_pipelining": True,
        "ansible_remote_tmp": "/run/ansible",
        "ansible_python_interpreter": "/usr/bin/python3",
    }
