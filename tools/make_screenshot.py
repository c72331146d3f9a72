"""Take the README's screenshot of the web UI, after a failover on a real two-node lab.

.venv/bin/python tools/make_screenshot.py      # needs what the lab needs, and chromium
"""

import base64
import os
import sys
import tempfile
from contextlib import closing
from pathlib import Path

from paceline.lab import cluster
from paceline.lab.lab import Lab
from paceline.lab.page import PageDoors

ROOT = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(ROOT), str(ROOT / "tests" / "lab")]

from browser import Browser  # noqa: E402 (it is found through the line above)

RESOURCES = """set -e
pcs cluster cib /tmp/cib.xml
for node in worker1 worker2; do
    pcs -f /tmp/cib.xml stonith create fence-$node fence_lab plug=$node pcmk_host_list=$node
    pcs -f /tmp/cib.xml constraint location fence-$node avoids $node=1000
done
pcs cluster cib-push /tmp/cib.xml --config --wait=60
paceline service add web --address 192.168.222.30/24 --stateless
paceline service add address gateway --address 192.168.222.40/24 --stateless --check-command true
paceline service add address vpn --address 192.168.222.50/24 --stateless --check-command true
paceline service move web worker2
"""


def main() -> None:
    """Write docs/images/web-ui.png."""
    with Lab(f"shot-{os.getpid()}", nodes=2, token_ms=3000) as lab:
        cluster.set_up(lab, print)
        lab.shell_everywhere("echo '<html>Hello</html>' >/var/www/html/index.html")
        lab.nodes[0].shell(RESOURCES, timeout_s=300).check()
        with (
            tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile,
            PageDoors(lab, 0) as doors,
            closing(Browser(Path(profile))) as page,
        ):
            page.call("Page.navigate", url=doors.urls["worker1"])
            page.sign_in("hacluster", cluster.PASSWORD)
            page.sees("#services tr", r"^\s*web.*worker2.*passing.*worker1")
            lab.crash("worker2")
            page.sees("#services tr", r"^\s*web.*worker1.*passing.*worker2")
            lab.nodes[0].shell("pcs stonith history cleanup worker2").check()
            page.sees("#verdict", "No problems found")
            page.sees(".happening", "worker2 was lost.*down for")
            page.look_like(1160, 712)
            picture = page.call("Page.captureScreenshot", format="png")["data"]
    (ROOT / "docs/images/web-ui.png").write_bytes(base64.b64decode(picture))


if __name__ == "__main__":
    main()
