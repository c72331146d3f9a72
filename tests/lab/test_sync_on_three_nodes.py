"""`service sync` on three nodes with nginx, a live SQLite database, a log and a bind mount."""

import pytest
from real_things import need_programs
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.in_order]

ADDRESS, ROOT, SYNC = "192.168.222.30", "/srv/www", "paceline service sync web"
OVERVIEW = "paceline service verify web; paceline overview | xargs -d '\\n' | tr -s ' '"
PREPARE = f"""set -e
mkdir -p {ROOT}/media /srv/media /etc/nginx /var/log/nginx /var/lib/nginx
echo one >{ROOT}/index.html
cat >/etc/nginx/nginx.conf <<END
user www-data;
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
events {{}}
http {{
    include /etc/nginx/conf.d/*.conf;
    server {{
        listen 80;
        root {ROOT};
    }}
}}
END
cat >/root/rows.py <<END
import os, sqlite3, sys, time
db = sqlite3.connect("{ROOT}/site.sqlite", isolation_level=None)
db.executescript("pragma journal_mode=wal; create table if not exists rows(text)")
db.executemany("insert into rows values (randomblob(3000))", [()] * int(sys.argv[1]))
while os.path.exists("/root/go-on"):
    with open("{ROOT}/debug.log", "a") as log:
        log.write("line")
    time.sleep(0.02)
for query in ("pragma integrity_check", "select count(*) from rows"):
    print(*db.execute(query).fetchone(), end=" ")
END
cd /srv/media; seq 300 | xargs touch
mount --bind /srv/media {ROOT}/media"""


def run(node, line, *, is_ok=True):
    done = node.shell(f"exec 2>&1\n{line}", timeout_s=300)
    print(f"{node.name}# {line}\n{done.out}")
    assert done.is_ok == is_ok
    return done.out


def wait_for(node, line, text):
    wait_until(lambda: text in node.shell(line).out, lambda: node.shell(line).out, pause_s=2)


@pytest.fixture(scope="module")
def lab():
    need_programs("/usr/sbin/nginx")
    with CheckedLab("sync", nodes=3) as made:
        set_up(made, print)
        made.shell_everywhere(PREPARE)
        one = made.nodes[0]
        run(one, "pcs property set stonith-enabled=false --force")
        run(one, f"paceline service add web --server nginx --address {ADDRESS}/24")
        if "running on worker1" not in run(one, "paceline service show web"):
            run(one, "paceline service move web worker1")
        run(one, f"python3 /root/rows.py 1 && {SYNC} --yes")
        yield made


def test_missing_bind_mount_deletes_nothing(lab):
    one, two, _ = lab.nodes
    run(two, f"umount {ROOT}/media")
    assert SYNC not in run(two, OVERVIEW)
    assert "was a mount point on worker2" in run(two, f"{SYNC} --yes", is_ok=False)
    run(two, f"! {SYNC} --yes --force --overwrite && mount --bind /srv/media {ROOT}/media")
    assert run(one, "ls /srv/media | wc -l") == "300\n"


def test_large_deletion_needs_its_code_only_for_unsynced_files(lab):
    one, two, _ = lab.nodes
    fill = f"mkdir {ROOT}/old; cd {ROOT}/old; seq 20 | xargs touch"
    run(two, f"{fill}; {SYNC} && cd / && rm -r {ROOT}/old && {SYNC} --yes")
    run(one, f"test ! -e {ROOT}/old && {{ {fill}; }}")
    said = run(two, f"{SYNC} --yes --overwrite", is_ok=False)
    run(one, f"test -e {ROOT}/old/1")
    run(two, said.partition("exactly this: ")[2].splitlines()[0])
    run(one, f"test ! -e {ROOT}/old")


def test_live_database_is_not_replaced(lab):
    one, two, _ = lab.nodes
    run(two, "python3 /root/rows.py 50")
    run(one, "touch /root/go-on; setsid -f python3 /root/rows.py 9 </dev/null >/root/result 2>&1")
    wait_for(one, f"ls {ROOT}", "debug.log")
    assert f"{SYNC} --from worker2 --dry-run" in run(one, OVERVIEW)
    forced = f"{SYNC} --from worker2 --yes --force"
    assert f"conflict {ROOT}/site.sqlite\n" in run(one, forced, is_ok=False)
    assert "open for writing" in run(one, f"{forced} --overwrite", is_ok=False)


def test_growing_log_stops_neither_a_sync_nor_a_new_node(lab):
    one, two, three = lab.nodes
    said = run(one, f"echo two >{ROOT}/index.html; {SYNC}", is_ok=False)
    assert f"skip     {ROOT}/debug.log" in said
    assert run(two, f"cat {ROOT}/index.html") == "two\n"
    run(three, f"pcs cluster stop && rm -r /var/lib/paceline/files {ROOT}/*.* && pcs cluster start")
    wait_for(three, f"cat {ROOT}/index.html", "two")
    run(one, "rm /root/go-on")
    wait_for(one, "cat /root/result", "ok 10")
    run(one, f"{SYNC} --overwrite && paceline service move web worker3")
    assert run(three, "python3 /root/rows.py 0") == "ok 10 "
    wait_for(lab.client, f"curl -s -m 2 http://{ADDRESS}/", "two")
