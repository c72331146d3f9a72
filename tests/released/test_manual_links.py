"""Links to the manual of earlier releases, and the pages that messages name, still lead somewhere.

`docs/style.md` says how to keep the address of a page or a heading that you remove.
"""

import io
import re
import subprocess
import tarfile

import pytest
from tests.guide_pages import GUIDE, anchors

from paceline.lab.upgrade.history import CHECKOUT, RELEASES

STABLE_ADDRESSES = RELEASES[RELEASES.index("cfb9d1cf") :]
"""The manual keeps its addresses from 0.6.0 on."""
FILE_IN_MESSAGE = re.compile(r'^[^"#\n]*"(?!"")[^`\n]*?(docs/[\w/-]+\.md)(?:#([\w-]+))?', re.M)
TITLE_IN_MESSAGE = re.compile(r"(?:'([^'\n]+)' on )?the manual's page '([^'\n]+)'")


def git(*arguments: str) -> bytes:
    return subprocess.run(["git", *arguments], cwd=CHECKOUT, capture_output=True, check=True).stdout


def anchors_now(name: str) -> set[str]:
    page = CHECKOUT / name
    return anchors(page.read_text(encoding="utf-8")) if page.exists() else set()


@pytest.mark.parametrize("release", STABLE_ADDRESSES)
def test_every_page_and_heading_of_a_release_still_has_its_address(release: str) -> None:
    archive = git("archive", release, "docs/index.md", "docs/guide", "docs/reference")
    with tarfile.open(fileobj=io.BytesIO(archive)) as files:
        pages = {
            each.name: files.extractfile(each).read().decode() for each in files if each.isfile()
        }
    assert len(pages) > 40
    lost = [
        f"{name}#{anchor}"
        for name, text in pages.items()
        for anchor in sorted(anchors(text) - anchors_now(name))
    ]
    assert "\n".join(lost) == ""


@pytest.mark.parametrize("release", [*RELEASES, pytest.param(None, id="checkout")])
def test_pages_that_messages_name_are_there(release: str | None) -> None:
    tree = [release] if release else []
    lines = git("grep", "-hF", "-e", "docs/", "-e", "the manual's", *tree, "--", "src").decode()
    files = FILE_IN_MESSAGE.findall(lines)
    assert files
    for name, anchor in files:
        assert (CHECKOUT / name).exists(), name
        assert not anchor or anchor in anchors_now(name), f"{name}#{anchor}"
    guide = [page.read_text(encoding="utf-8") for page in GUIDE.glob("*.md")]
    for heading, title in TITLE_IN_MESSAGE.findall(lines):
        titled = [text for text in guide if re.match(rf"# {re.escape(title)}( \(.+\))?\n", text)]
        assert titled, title
        assert not heading or f"# {heading}\n" in titled[0], heading
