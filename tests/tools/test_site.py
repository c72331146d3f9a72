"""The manual as a website: its search in a real browser, and its check of links."""

import shutil
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import closing
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from tests.lab.browser import Browser

pytestmark = pytest.mark.long

CHECKOUT = Path(__file__).resolve().parents[2]
FIRST_RESULTS = {
    "failover": "guide/concepts",
    "split brain": "guide/split-brain",
    "STONITH": "guide/fencing",
    "BMC": "guide/fencing",
    "quorum": "guide/two-nodes-and-quorum",
    "troubleshooting": "guide/troubleshooting",
    "logs": "guide/troubleshooting",
    "backup": "guide/backup-and-restore",
    "upgrade": "guide/upgrading",
    "downtime": "guide/patching",
    "VMware": "guide/fencing",
    "SELinux": "reference/platforms",
    "maintenance": "guide/patching",
    "virtual IP": "guide/first-cluster",
    "keepalived": "guide/coming-from-keepalived",
    "PostgreSQL": "guide/postgresql",
}


def build(checkout: Path, site: Path) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "mkdocs", "build", "--site-dir", str(site)]
    return subprocess.run(command, cwd=checkout, capture_output=True, text=True, check=False)


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """Build the site, serve it on loopback, and return its address."""
    folder = tmp_path_factory.mktemp("site")
    built = build(CHECKOUT, folder)
    assert built.returncode == 0, built.stderr
    handler = partial(SimpleHTTPRequestHandler, directory=folder)
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/"
        server.shutdown()


@pytest.fixture(scope="module")
def browser(site: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Browser]:
    with closing(Browser(tmp_path_factory.mktemp("browser"))) as opened:
        opened.call("Page.navigate", url=site)
        opened.wait("document.readyState == 'complete' && document.forms.search.query != null")
        yield opened


def first_result(browser: Browser, query: str) -> str:
    """Type into the search box, and return the address of the first result."""
    box = "document.forms.search.query"
    link = "document.querySelector('.md-search-result__link')"
    release_key = f"{box}.dispatchEvent(new KeyboardEvent('keyup'))"  # The site then reads the box.
    browser.wait(f"{box}.focus(), {box}.value = '', {release_key}, !{link}")
    browser.call("Input.insertText", text=query)
    return browser.wait(f"{release_key}, {link}.href")


@pytest.mark.parametrize(("query", "page"), FIRST_RESULTS.items())
def test_search_leads_to_the_right_page(site: str, browser: Browser, query: str, page: str) -> None:
    assert first_result(browser, query).partition("?")[0] == f"{site}{page}.html"


def test_site_loads_nothing_from_other_hosts(site: str, browser: Browser) -> None:
    first_result(browser, "fencing")
    loaded = browser.value("performance.getEntriesByType('resource').map((each) => each.name)")
    assert any("search_index" in address for address in loaded)
    assert [address for address in loaded if not address.startswith(site)] == []


def test_build_fails_on_broken_links_also_in_included_files(tmp_path: Path) -> None:
    """A small checkout with the real configuration."""
    config = (CHECKOUT / "mkdocs.yml").read_text().partition("  included:\n")[0]
    included = "  included: {readme.md: README.md}\n  search_weights: {}\nnav: [index.md]\n"
    (tmp_path / "mkdocs.yml").write_text(config + included)
    for folder in ("docs", "tools"):
        (tmp_path / folder).mkdir()
    shutil.copy(CHECKOUT / "tools/site_hooks.py", tmp_path / "tools")
    (tmp_path / "docs/index.md").write_text("# Manual\n\n[source](../tools/site_hooks.py)\n")
    readme = tmp_path / "README.md"

    readme.write_text("[manual](docs/index.md#manual)\n")
    built = build(tmp_path, tmp_path / "site")
    assert built.returncode == 0, built.stderr

    for link, named in (("docs/index.md#nowhere", "#nowhere"), ("tools/gone.py", "gone.py")):
        readme.write_text(f"[manual]({link})\n")
        built = build(tmp_path, tmp_path / "site")
        assert built.returncode == 1
        assert named in built.stderr
