"""Strip the compiled libraries in the package, and list all that it bundles, with versions."""

import json
import subprocess
import sys
from importlib.metadata import Distribution, distributions
from pathlib import Path

from package_lock import PYTHONS

_HEADER = f"""\
The libraries that this package bundles in /opt/paceline/libraries. Updates of your distribution do
not reach them: a fix in one of them needs a new Paceline package.

Python itself is not bundled: Paceline runs with the system's Python {PYTHONS[0]} to {PYTHONS[-1]}.
Its module ssl uses the system's OpenSSL.

Each Python library is followed by the libraries that are compiled into it.

"""
_ASK_VERSIONS = """\
import ctypes, json, sys
sys.path.insert(0, sys.argv[1])
from lxml import etree
from yaml import _yaml
lxml = ctypes.CDLL(etree.__file__)
lxml.zlibVersion.restype = ctypes.c_char_p
exslt = ctypes.c_int.in_dll(lxml, "exsltLibexsltVersion").value
iconv = ctypes.c_int.in_dll(lxml, "_libiconv_version").value
in_lxml = [
    "libxml2 %d.%d.%d" % etree.LIBXML_VERSION,
    "libxslt %d.%d.%d" % etree.LIBXSLT_VERSION,
    "libexslt %d.%d.%d" % (exslt // 10000, exslt // 100 % 100, exslt % 100),
    "libiconv %d.%d" % divmod(iconv, 256),
    "zlib " + lxml.zlibVersion().decode(),
]
print(json.dumps({"lxml": in_lxml, "pyyaml": ["libyaml " + _yaml.get_version_string()]}))
"""
"""For the wheels that have no software bill of materials (SBOM), but report the versions."""
_WITHOUT_VERSION = {"aiohttp": "llhttp", "cffi": "libffi"}
"""These wheels neither record nor report the version of a library that they contain."""


class LibraryError(Exception):
    """The libraries cannot be stripped or loaded; the text says why."""


def find_bundled(libraries: Path) -> list[Distribution]:
    """Return the Python libraries in this folder, except Paceline, sorted by name."""
    found = sorted(distributions(path=[str(libraries)]), key=lambda each: each.name.lower())
    return [each for each in found if each.name != "paceline"]


def strip_objects(libraries: Path) -> None:
    """Remove symbol tables and debugging information. Raises LibraryError.

    auditwheel copies shared libraries into NAME.libs, and patches them and the modules that load
    them from $ORIGIN. strip can corrupt such patched files, so they stay as they are.
    """
    objects = [
        path
        for path in sorted(libraries.rglob("*.so"))
        if path.parent.suffix != ".libs" and b"$ORIGIN" not in path.read_bytes()
    ]
    if objects:
        _run("strip", "--strip-unneeded", "--remove-section=.comment", *map(str, objects))


def bundled_text(libraries: Path) -> str:
    """Return the list of the libraries in this folder. Raises LibraryError."""
    # Without site-packages, only the folder's libraries can answer.
    asking = (sys.executable, "-I", "-S", "-B", "-c", _ASK_VERSIONS, str(libraries))
    reported = json.loads(_run(*asking))
    lines = []
    for library in find_bundled(libraries):
        name = library.name.lower()
        parts = {*reported.get(name, ()), *_recorded_parts(library)}
        if name in _WITHOUT_VERSION:
            parts.add(f"{_WITHOUT_VERSION[name]} (the wheel does not report its version)")
        lines.append(f"{library.name} {library.version}\n")
        lines += (
            f"    {part}\n" for part in sorted(parts, key=lambda each: ("crate" in each, each))
        )
    return _HEADER + "".join(lines)


def _recorded_parts(library: Distribution) -> set[str]:
    """Return the components in a wheel's CycloneDX files (PEP 770), and auditwheel's copies."""
    parts = set()
    for file in library.files or ():
        if file.parent.suffix == ".libs":
            parts.add(file.name)
        elif file.parent.name == "sboms" and file.suffix == ".json":
            for part in json.loads(file.read_text()).get("components", ()):
                if part.get("scope") != "excluded":  # Those only helped to build it.
                    note = " (Rust crate)" if part.get("purl", "").startswith("pkg:cargo/") else ""
                    parts.add(f"{part['name']} {part.get('version', '(no version)')}{note}")
    return parts


def _run(*words: str) -> str:
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise LibraryError(f"{words[0]} failed on the package's libraries:\n{done.stderr.strip()}")
    return done.stdout
