"""Bundles with the distribution's podman, Docker and agents: the tests go on from one another.

One image is made from a folder. It has BusyBox and Debian's pacemaker-remoted with its tools; the
libraries, agents and Python are the machine's, mounted, because copying them would take minutes.
"""

import re
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from on_machines import boots, cluster_of_machines, done, wait_for

import paceline
from paceline.lab.lab import Lab, Member

pytestmark = [pytest.mark.machines, pytest.mark.long, pytest.mark.in_order]

PREPARE = """
ln -sf iptables-legacy /usr/sbin/iptables; ln -sf ip6tables-legacy /usr/sbin/ip6tables
echo '[storage]
driver = "vfs"
runroot = "/run/containers"
graphroot = "/var/lib/containers"' >/etc/containers/storage.conf
mkdir -p /srv/image /srv/web/web-0 /srv/web/web-1
for n in 0 1; do echo "web-$n at $(uname -n)" >/srv/web/web-$n/index.html; done
cd /srv/image
mkdir -p usr/bin usr/sbin etc tmp run var/lib/pacemaker/cores
ln -s usr/bin usr/sbin usr/lib usr/lib64 .; ln -s ../run var
cp /etc/passwd /etc/group etc; cp /bin/busybox usr/bin; ln -s busybox usr/bin/true
cp -a /usr/local/lib/pacemaker-remote/usr/sbin usr
tar -cf ../image.tar .; podman import ../image.tar localhost/box; sync
"""
"""The kernel has NAT for the old iptables only, and no overlay lies on another."""
SYSTEM = ("/usr/bin", "/usr/lib", "/usr/lib64", "/usr/share", "/etc/alternatives")
PACELINE = sorted({sys.prefix, sys.base_prefix, str(Path(paceline.__file__).parents[1])} - {"/usr"})
WEB, DB = "192.168.222.5", "192.168.222.6"
"""With a replica's number at the end, its address."""
LOG, LOGS = "/var/log/paceline/paceline.log", "/var/log/pacemaker/bundles"


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """Two machines with fencing, and the image."""
    with cluster_of_machines() as lab:
        _prepare(lab)
        yield lab


def _prepare(lab: Lab) -> None:
    with ThreadPoolExecutor() as threads:
        list(threads.map(lambda node: done(node, PREPARE), lab.nodes))
    done(
        lab.nodes[0],
        "pcs resource op defaults update timeout=200s\n"
        "pcs resource defaults update resource-stickiness=100",
    )


def _configure(lab: Lab, *commands: str) -> None:
    """Make one change of them all."""
    lines = "".join(f"pcs -f /run/new.xml {each}\n" for each in commands)
    push = "pcs cluster cib-push --config /run/new.xml"
    done(lab.nodes[1], f"pcs cluster cib >/run/new.xml\n{lines}{push}")


def _settled(lab: Lab) -> str:
    return done(lab.nodes[1], "crm_resource --wait --timeout 230s\npcs status --full")


def _mounted(*folders: str) -> str:
    return " ".join(f"storage-map source-dir={at} target-dir={at} options=ro" for at in folders)


def _wait_for_page(lab: Lab, place: str, text: str) -> None:
    wait_for(lab.client, f"curl -sS -m 5 http://{place}/", text)


def _check_own_key(host: Member, inside: str, replica: str) -> None:
    key = done(host, f"{inside} cat /etc/pacemaker/authkey")
    assert key == done(host, f"pcs cluster authkey remote {replica}")


def test_replicas_answer_at_their_addresses_from_their_folders(lab: Lab) -> None:
    done(
        lab.nodes[0],
        "pcs resource bundle create web container podman image=localhost/box replicas=2"
        " replicas-per-host=2 options=--stop-signal=KILL"
        " run-command='/bin/busybox httpd -f -v -p 8080 -h /www'"
        f" network ip-range-start={WEB}0 host-netmask=24 port-map port=80 internal-port=8080"
        " storage-map source-dir-root=/srv/web target-dir=/www",
    )
    assert "Failed" not in _settled(lab)
    _wait_for_page(lab, f"{WEB}0", "web-0 at worker1")
    _wait_for_page(lab, f"{WEB}1", "web-1 at worker2")
    wait_for(lab.nodes[0], "podman logs web-podman-0", "response:200")


def test_a_service_inside_is_promoted_through_pacemakers_remoted(lab: Lab) -> None:
    _configure(
        lab,
        "resource bundle create db container podman image=localhost/box replicas=2 promoted-max=1"
        " options=--stop-signal=KILL"
        f" network ip-range-start={DB}0 host-netmask=24 {_mounted(*SYSTEM)}",
        "resource create store ocf:pacemaker:Stateful --no-default-ops"
        " op monitor interval=5min role=Promoted bundle db",
    )
    shown = _settled(lab)
    assert "Failed" not in shown
    assert "Promoted db-0" in shown
    assert "Unpromoted db-1" in shown
    done(lab.nodes[0], f"test -e {LOGS}/db-0/pcmk-init.log")
    wait_for(lab.nodes[0], "podman logs db-podman-0", "rsc:store action:promote")
    _check_own_key(lab.nodes[0], "podman exec db-podman-0", "db-0")


@pytest.mark.expects("paceline")
def test_containers_run_on_when_the_daemon_is_killed(lab: Lab) -> None:
    first, containers = lab.nodes[0], "pgrep -o -x busybox; pgrep -o -x pacemaker-remot"
    before = done(first, containers)
    done(first, f": >{LOG}; kill -9 $(cat /run/paceline/daemon.lock)")
    wait_for(first, f"cat {LOG}", "view-established")
    shown = _settled(lab)
    assert (done(first, containers), "Failed" in shown) == (before, False)
    assert "Promoted db-0" in shown


def test_a_killed_container_is_missed(lab: Lab) -> None:
    """The web server's only by its monitor: the next test runs in that minute."""
    done(lab.nodes[1], "podman kill web-podman-1 db-podman-1")
    wait_for(lab.nodes[1], f"cat {LOG}", "operation-began: stop db-podman-1")


def test_what_is_missing_or_taken_is_named(lab: Lab) -> None:
    podman = "container podman run-command=/bin/true image=localhost"
    wrong = {
        "image": (f"{podman}/absent", "localhost/absent"),
        "folder": (f"{podman}/box {_mounted('/srv/absent')}", "/srv/absent"),
        "port": (f"{podman}/box port-map port=2224", "2224.*in use"),
        "address": (f"{podman}/box network ip-range-start={WEB}9 host-interface=ens9", "ens9"),
    }
    _configure(
        lab,
        *(f"resource bundle create no-{name} {words}" for name, (words, _) in wrong.items()),
        "constraint location add one 'regexp%^no-' worker1 INFINITY resource-discovery=exclusive",
    )
    shown = _settled(lab)
    for name, (_, why) in wrong.items():
        assert re.search(rf"no-{name}-\S+ .*on worker1 .*{why}", shown), shown
    _configure(lab, f"resource delete {' '.join(f'no-{name}' for name in wrong)}")


def test_the_killed_containers_are_started_anew(lab: Lab) -> None:
    _wait_for_page(lab, f"{WEB}1", "web-1 at worker2")
    shown = _settled(lab)
    assert re.search(r"web-podman-1.* on worker2 .*not running", shown)
    assert re.search(r"db-(podman-)?1: .*fail-count=1", shown)
    assert "Unpromoted db-1" in shown


def test_a_lost_machines_work_goes_to_the_other(lab: Lab) -> None:
    before = boots(lab, "worker1")
    done(lab.nodes[0], "systemctl disable corosync paceline; sync")
    lab.hang("worker1")
    _wait_for_page(lab, f"{WEB}0", "web-0 at worker2")
    assert "Promoted db-1" in _settled(lab)
    assert boots(lab, "worker1") == before + 1


def test_deleted_bundles_leave_nothing(lab: Lab) -> None:
    done(lab.nodes[1], "pcs resource disable web db --wait=200\npcs resource delete web db")
    assert not re.search("web-|db-", _settled(lab))
    left = done(lab.nodes[1], "podman ps --all; ip address")
    assert not re.search(f"web-|db-|{WEB}|{DB}", left)


def test_docker_runs_our_service_in_the_place_of_pacemakers(lab: Lab) -> None:
    host = lab.nodes[1]
    done(
        host,
        f"""cd /srv/image
        ln -sf {sys.prefix}/bin/paceline-daemon usr/sbin/pacemaker-remoted
        systemctl start docker; tar -c . | docker import - localhost/box""",
    )
    _configure(
        lab,
        "resource bundle create own container docker image=localhost/box promoted-max=1"
        f" network control-port=3122 {_mounted(*SYSTEM, *PACELINE)}",
        "resource create kept ocf:pacemaker:Stateful --no-default-ops op monitor interval=5min"
        " role=Promoted meta container-attribute-target=host bundle own",
    )
    assert "Promoted own-0" in _settled(lab)
    assert done(host, "crm_attribute -N worker2 -l reboot -n master-kept -G -q").strip() == "10"
    assert "promote kept" in done(host, f"cat {LOGS}/own-0/paceline/paceline.log")
    _check_own_key(host, "docker exec own-docker-0", "own-0")
    orphan = "p=$(sleep 1 >/dev/null & echo $!); while kill -0 $p; do sleep 1; done"
    done(host, f"docker exec own-docker-0 sh -c '{orphan}'")
    done(host, "pcs resource disable own --wait=150")  # Docker would kill it after 190 s.
    assert done(host, "docker ps --all --quiet") == ""
