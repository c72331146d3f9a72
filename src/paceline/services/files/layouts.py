"""Tell from a path whether the folder around a document root may be the rest of its application.

It may, unless it is one of the usual places for unrelated sites.
"""

import re

from paceline.model.service.file_paths import why_forbidden
from paceline.model.service.file_tree import parent_of

PROGRAM_SUFFIXES = (".php", ".py", ".pl", ".rb", ".cgi", ".fcgi", ".wsgi")
SCRATCH_FILES = ("*.log", "*.log.[0-9]*", "*.pid", "__pycache__")
SCRATCH_FOLDERS = (b"log", b"logs", b"tmp")
"""Each node writes its own. These count only at the top, because a library may have such a name."""
_OF_THE_SYSTEM = re.compile(
    rb"/(srv|mnt|media|data|root|export|home(/[^/]+)?|usr/local(/share|/nginx|/apache2)?)"
    rb"|/(etc|usr/(?!local/)[^/]+|var/cache)(/.*)?"
)
_OF_SITES = re.compile(rb"www|html|htdocs|http|(web)?sites|vhosts|domains|(web)?apps|releases")
_ALONE = re.compile(rb".*\.[a-z]{2,}|.*acme-challenges?")
"""A folder with the name of a domain is a whole site, and ACME challenges belong to none."""


def may_be_application_of(path: bytes, *, is_folder: bool = True) -> bool:
    """Say whether the folder that has this path may have more that the path needs."""
    folder, name = parent_of(path), path.rpartition(b"/")[2]
    if why_forbidden(folder) or _OF_THE_SYSTEM.fullmatch(folder):
        return False
    if is_folder and _ALONE.fullmatch(name):
        return False
    # Frameworks are often unpacked into /var/www/html, and serve its folder `public`.
    return name == b"public" or not _OF_SITES.fullmatch(folder.rpartition(b"/")[2])
