"""Keep `crm_mon` usable by the original pcs where an older Pacemaker is still installed.

pcs validates the status against Pacemaker's installed API schema, and fails on any attribute that
is newer than the schema. It always asks with the same arguments.
"""

import os
import re
from collections.abc import MutableMapping, Sequence

from paceline.commands.tools.crm_mon_options import API_VARIABLE

PCS_ARGUMENTS = ("--one-shot", "--inactive", "--output-as", "xml")
SCHEMA_FOLDER = "/usr/share/pacemaker/api"


def answer_pcs_in_its_version(
    words: Sequence[str], environment: MutableMapping[str, str], folder: str = SCHEMA_FOLDER
) -> None:
    """If the arguments are those that pcs uses, select the API version of the installed schema.

    The version is stored in `environment`, unless the caller has already set one there.
    """
    if tuple(words) != PCS_ARGUMENTS:
        return
    try:
        names = os.listdir(folder)
    except OSError:
        return  # Without a schema, pcs validates nothing.
    found = (re.fullmatch(r"api-result-2\.(\d+)\.rng", name) for name in names)
    minors = [int(each[1]) for each in found if each]
    if minors:
        environment.setdefault(API_VARIABLE, f"2.{max(minors)}")
