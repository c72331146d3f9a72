"""The verbs `import` and `break` of `paceline lab`."""

import argparse

from paceline.lab.importing.breaking import break_resource
from paceline.lab.lab import Lab


def add_import_arguments(verb: argparse.ArgumentParser) -> None:
    """Declare what `import` takes."""
    verb.add_argument("-f", dest="file", help="of `pcs cluster cib`; else this node's cluster")
    verb.add_argument("--corosync_conf", metavar="FILE", help="for token, links and quorum")
    verb.add_argument(
        "--times", metavar="FILE", help="the JSON of `paceline history times` on a node"
    )
    verb.add_argument("--dry-run", action="store_true", help="only say what the twin would be")
    verb.add_argument("--output-format", choices=("text", "json"), default="text")


def add_break_arguments(verb: argparse.ArgumentParser) -> None:
    """Declare what `break` takes."""
    verb.add_argument("resource", help="it dies, and does not start again")
    verb.add_argument("node", nargs="?", default="", help="only there")
    verb.add_argument("--stop", action="store_true", help="it runs on, and its stop fails")


def run_import(words: argparse.Namespace) -> int:
    """Carry out `import`. Raises LabError."""
    from paceline.lab.importing.building import run  # brings the scheduler, which loads slowly

    return run(words)


def run_break(words: argparse.Namespace) -> int:
    """Carry out `break`. Raises LabError."""
    break_resource(Lab(words.name), words.resource, words.node, is_stop=words.stop)
    return 0
