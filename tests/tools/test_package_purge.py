"""The script that purges Paceline, with its paths moved into a folder, and without systemd."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
from package_scripts import deb_scripts, rpm_scripts
from tests.adapters.test_installation import put

from paceline.adapters.auth.pcsd_hosts import write_copy
from paceline.adapters.host.installation import MANIFEST
from paceline.adapters.host.purge import PURGE, PURGE_PROGRAM
from paceline.commands.service import earlier_units
from paceline.commands.service.builtin import nfs, timers, unit
from paceline.commands.service.builtin.web import recipe as web
from paceline.commands.service.builtin.web import status_page
from paceline.model.secrecy.remote_keys import node_key_file

UNITS = "etc/systemd/system"
OURS = {
    "var/lib/paceline/cluster/secrets/fence/password": "secret",
    "var/lib/paceline/.run/boot-1/started/web": "",
    "var/lib/paceline/cib.xml": '<primitive id="db" class="systemd" type="mariadb">\n',
    "var/lib/pacemaker/cib/cib.xml": "",
    "var/lib/pacemaker/cib/cib.xml.before-edits": "",
    "var/log/paceline/paceline.log": "",
    "var/run/postgresql/.paceline-db.pgpass": "secret",
    "etc/paceline/paceline.conf": "PACELINE_WATCHDOG=/dev/watchdog",
    earlier_units.PATH[1:]: "apache2 web enabled running\nredis cache disabled stopped\n",
    f"{UNITS}/apache2.service.d/00-paceline.conf": web._QUICK_STOP,
    f"{UNITS}/apache2.service.d/paceline.conf": web._MOVED,
    f"{UNITS}/cups.service.d/00-paceline-sockets.conf": unit._WITH_SOCKETS,
    f"{UNITS}/paceline-timer-a.target": timers.target_text("a.timer", "a.service"),
    nfs._DROP_IN[1:]: nfs._DROP_IN_TEXT,
    f"etc/nginx/conf.d/{status_page.STATUS_FILE}": status_page._HEADER,
}
COROSYNC = {"etc/corosync/corosync.conf": "", "etc/corosync/authkey": "secret"}
THEIRS = {
    "etc/paceline/notify.sh": "",
    f"{UNITS}/apache2.service.d/override.conf": "",
    f"{UNITS}/mariadb.service.d/paceline.conf": "# My settings for Paceline\n",
    "var/lib/postgresql/15/db/paceline.conf": "",
    "var/www/html/index.html": "",
}
SYSTEMCTL = """\
for unit; do :; done
case $* in
    *is-*) [ -e "${0%/*}/on/$unit" ] ;;
    *disable*) rm "${0%/*}/on/$unit" ;;
esac"""


@pytest.fixture
def root(tmp_path: Path) -> Path:
    root, programs = tmp_path / "root", tmp_path / "bin"
    for name, text in (OURS | COROSYNC | THEIRS).items():
        put(root, name, text)
    os.utime(root / "etc/corosync/corosync.conf", (0, 0))
    (root / "var/lib/pcsd").mkdir()
    write_copy(root / "var/lib/pcsd/known-hosts", ())
    put(programs, "on/corosync.service", "")
    for name in ("cut", "find", "grep", "readlink", "rm", "rmdir", "sed", "sort"):
        (programs / name).symlink_to(shutil.which(name) or name)
    stand_ins = {
        "systemctl": SYSTEMCTL,
        "getent": "echo hacluster:hash:1",
        "usermod": 'echo "$*" >"${0%/*}/usermod.log"',
    }
    for name, text in stand_ins.items():
        put(programs, name, f"#!/bin/sh\n{text}\n")
        (programs / name).chmod(0o755)
    return root


def purge(root: Path, status: int = 0) -> str:
    """Run the script, without the programs that would change this machine."""
    script = re.sub(r"""(?<=[\s="'])/(?=usr|etc|run|var)""", f"{root}/", f"{PURGE}\npurge")
    assert not re.findall(r"""[\s="'(]/[\w$]{2,}""", script.replace(f"{root}/", "ROOT/"))
    environment = {"PATH": str(root.parent / "bin")}
    done = subprocess.run(
        ["/bin/sh", "-ec", script], env=environment, capture_output=True, text=True, check=False
    )
    assert done.returncode == status, done.stderr
    return done.stdout + done.stderr


def files(root: Path) -> set[str]:
    return {str(x.relative_to(root)) for x in root.rglob("*") if x.is_file() or x.is_symlink()}


def test_only_what_paceline_made_is_deleted_and_the_rest_is_named(root: Path) -> None:
    put(root, "etc/pacemaker/authkey", node_key_file(b"k" * 32, "remote1").decode())
    put(root.parent / "bin", "on/sbd.service", "")
    for link in ("paceline.service.requires/sbd", "sysinit.target.wants/paceline-watchdog@softdog"):
        (root / UNITS / link).parent.mkdir()
        (root / UNITS / f"{link}.service").symlink_to(root / "gone")
    said = purge(root)
    assert files(root) == THEIRS.keys()
    assert files(root.parent / "bin/on") == set()
    assert (root.parent / "bin/usermod.log").read_text() == "--password ! hacluster\n"
    assert "stopped and disabled: apache2 mariadb\n" in said
    assert f"Kept {root}/etc/paceline/notify.sh" in said
    assert "stopped and disabled:" not in purge(root)


def test_cluster_that_went_back_to_pacemaker_keeps_its_corosync(root: Path) -> None:
    pacemakers = {"var/lib/pacemaker/cib/cib.xml", "var/lib/pacemaker/cib/cib.xml.sig"}
    pacemakers |= {"var/lib/pcsd/known-hosts", "etc/pacemaker/authkey"}
    for name in pacemakers:
        put(root, name, "theirs")
    put(root.parent / "bin", "on/pcsd.service", "")
    assert "Kept Corosync" in purge(root)
    assert files(root) == {*THEIRS, *COROSYNC, *pacemakers}
    assert files(root.parent / "bin/on") == {"corosync.service", "pcsd.service"}
    assert not (root.parent / "bin/usermod.log").exists()


def test_pacemaker_that_has_not_signed_its_configuration_yet_keeps_all(root: Path) -> None:
    (root / "var/lib/pacemaker/cib/cib.xml.before-edits").unlink()
    (root / UNITS / "paceline.service.requires").mkdir()
    (root / UNITS / "paceline.service.requires/sbd.service").symlink_to(root / "gone")
    for name in ("pacemaker", "sbd"):
        put(root.parent / "bin", f"on/{name}.service", "")
    purge(root)
    assert files(root) == {*THEIRS, *COROSYNC, "var/lib/pacemaker/cib/cib.xml"}
    assert files(root.parent / "bin/on") == {"corosync.service", "pacemaker.service", "sbd.service"}


def test_cluster_without_certificates_is_known_by_its_journal(root: Path) -> None:
    shutil.rmtree(root / "var/lib/paceline/cluster")
    put(root, "var/lib/paceline/journal", "")
    purge(root)
    assert files(root) == THEIRS.keys()


def test_corosync_of_a_node_that_never_joined_a_cluster_is_left_alone(root: Path) -> None:
    shutil.rmtree(root / "var/lib/paceline/cluster")
    purge(root)
    assert files(root) == {*THEIRS, *COROSYNC}


def test_corosync_that_was_configured_after_the_removal_is_left_alone(root: Path) -> None:
    os.utime(root / "var/lib/paceline", (1, 1))
    (root / "etc/corosync/corosync.conf").write_text("another program's cluster")
    assert "Kept Corosync" in purge(root)
    assert files(root) == {*THEIRS, *COROSYNC}
    assert files(root.parent / "bin/on") == {"corosync.service"}


def test_units_of_a_release_without_a_record_are_named(root: Path) -> None:
    (root / earlier_units.PATH[1:]).unlink()
    assert "stopped and disabled: mariadb\n" in purge(root)


@pytest.mark.parametrize(("target", "is_kept"), [("var/data", True), ("var/paceline", False)])
def test_link_is_followed_only_to_a_folder_of_paceline(
    root: Path, target: str, *, is_kept: bool
) -> None:
    (root / "var/log/paceline").rename(root / target)
    (root / "var/log/paceline").symlink_to(root / target)
    assert (f"Kept {root}/{target}" in purge(root)) == is_kept
    assert (root / target / "paceline.log").exists() == is_kept


def test_state_in_another_folder_is_named(root: Path) -> None:
    put(root, "etc/paceline/paceline.conf", f'PACELINE_STATE_DIR="{root}/var/www"\n')
    assert f"Kept {root}/var/www, which" in purge(root)
    assert files(root) == THEIRS.keys()


def test_nothing_is_deleted_while_a_daemon_runs(root: Path) -> None:
    (root / "run/systemd/system").mkdir(parents=True)
    put(root.parent / "bin", "on/paceline-remote.service", "")
    before = files(root)
    assert "Paceline is running" in purge(root, 1)
    assert files(root) == before


def test_nothing_is_deleted_while_paceline_is_installed(root: Path) -> None:
    put(root, MANIFEST, "{}")
    before = files(root)
    assert "nothing was deleted" in purge(root, 1)
    assert files(root) == before


def test_both_packages_have_the_script() -> None:
    assert PURGE in deb_scripts("1.0")["postrm"]
    assert PURGE_PROGRAM in rpm_scripts().replace("%%", "%")
