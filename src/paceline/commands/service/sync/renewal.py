"""A sync of only certificates, as the hook of an ACME client runs it.

Nobody watches such a hook, and the client does not repeat it. So the node that has renewed
reloads before any other node is asked, whatever becomes of the sync.
"""

from collections.abc import Sequence

from paceline.commands.service.sync.site import Site
from paceline.model.findings import Findings
from paceline.model.service.file_tree import is_within
from paceline.ports.file_calls import Reload


def is_renewal(site: Site, paths: Sequence[bytes]) -> bool:
    """Say whether each path has certificates, and no configuration folder or document root."""
    certificates = [each.encode() for each in site.certificates]
    others = [each.encode() for each in site.other_paths]
    return bool(paths) and all(
        any(is_within(path, each) or is_within(each, path) for each in certificates)
        and not any(is_within(each, path) for each in others)
        for path in paths
    )


def reload_source(site: Site, source: str, findings: Findings) -> None:
    """Have the source's server use its certificates. The sync goes on if that fails."""
    answers, failures = site.nodes.ask_each({source: Reload(activation=site.online[source])})
    if why := failures[source].message if failures else answers[source].failure:
        findings.warn("not-reloaded", f"{source} could not reload its certificates first: {why}")
    elif answers[source].is_reloaded:
        site.progress(f"{source}: reloaded its certificates")
