"""Write the documents that the packages carry: the manual, and the licences of their contents."""

import posixpath
import re
from collections.abc import Iterator
from importlib.metadata import Distribution
from pathlib import Path

from package_libraries import find_bundled

BESIDE_THE_MANUAL = (
    "README.md", "CHANGELOG.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "SECURITY.md", "LICENSE",
    "bench/RESULTS.md", "bench/README.md", "tests/README.md",
)  # fmt: skip
"""Files outside docs/ that the manual links to."""
_CODE_OR_LINK = re.compile(
    r"^ *```.*?^ *```|`[^`\n]*`|!?\[(?P<label>[^\[\]]*)\]\((?P<path>[^)\s#:]+)(#[^)\s]*)?\)",
    re.MULTILINE | re.DOTALL,
)
"""Code is matched too, so that what looks like a link in it is left alone."""
_LICENCE_FILE = re.compile(r"LICEN[CS]E|COPYING|NOTICE")
OWN_COPYRIGHT = """\
Paceline
Copyright: The Paceline developers
License: {license}

The text of the licence is at https://www.apache.org/licenses/LICENSE-2.0 and, on Debian and
Ubuntu, in /usr/share/common-licenses/Apache-2.0.
"""
_BUNDLED = """
The package includes the following Python libraries in /opt/paceline/libraries. They are unchanged,
except that debugging symbols may have been removed. Each has its own copyright holders and licence.
Their licence files follow this list.

"""


def write_manual(checkout: Path, folder: Path) -> None:
    """Copy the manual in the layout of the checkout, so that its relative links keep working.

    A link to something that is not copied, such as source code, becomes plain text.
    """
    sources = (*(checkout / "docs").rglob("*"), *(checkout / name for name in BESIDE_THE_MANUAL))
    names = [path.relative_to(checkout) for path in sources if path.is_file()]
    copied = {str(each) for name in names for each in (name, *name.parents)}
    for name in names:
        content = (checkout / name).read_bytes()
        if name.suffix == ".md":
            content = _without_dead_links(content.decode(), str(name.parent), copied).encode()
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)


def _without_dead_links(text: str, folder: str, copied: set[str]) -> str:
    def replace(found: re.Match[str]) -> str:
        is_dead = found["path"] and posixpath.normpath(f"{folder}/{found['path']}") not in copied
        return found["label"] if is_dead else found[0]

    return _CODE_OR_LINK.sub(replace, text)


def copyright_text(own_licence: str, libraries: Path) -> str:
    """Return Paceline's licence, and the licence files of each library in this folder.

    Raises LookupError for a library without one: it could not be redistributed.
    """
    bundled = find_bundled(libraries)
    summary = (f"  {each.name} {each.version}: {_licence_name(each)}\n" for each in bundled)
    texts = (text for each in bundled for text in _licence_texts(each))
    return "".join((OWN_COPYRIGHT.format(license=own_licence), _BUNDLED, *summary, *texts))


def _licence_name(library: Distribution) -> str:
    name = library.metadata.get("License-Expression") or library.metadata.get("License")
    return name.splitlines()[0] if name else "see its licence file below"


def _licence_texts(library: Distribution) -> Iterator[str]:
    files = sorted(each for each in library.files or () if _LICENCE_FILE.match(each.name))
    if not files:
        raise LookupError(f"the library {library.name} has no licence file in its wheel")
    for file in files:
        rule = "=" * 100
        yield f"\n{rule}\n{file}\n{rule}\n\n{file.read_text().strip()}\n"
