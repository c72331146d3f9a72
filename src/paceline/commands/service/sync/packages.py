"""Keep a sync from copying the files of one version of a package over those of another."""

from collections.abc import Iterator

from msgspec.structs import replace

from paceline.commands.service.sync.site import FileNodes
from paceline.commands.service.sync.syncing import Prepared
from paceline.model.reports import Report
from paceline.ports.file_calls import FindPackages


def find_package_conflicts(
    nodes: FileNodes, prepared: Prepared, only: tuple[bytes, ...]
) -> Iterator[Report]:
    """Yield an error for each such package and node."""
    source = prepared.source
    requests = {
        node: FindPackages(plan=each.planned.id, only=only, is_source=node == source)
        for node, each in prepared.plans.items()
        if node == source or each.planned.step_count
    }
    answers, _ = nodes.ask_each(requests if len(requests) > 1 else {})
    names = tuple(sorted({name for each in answers.values() for name in each.owners}))
    if not names or answers.pop(source, None) is None:
        return
    own = nodes.ask(source, replace(requests[source], packages=names))
    answers, _ = nodes.ask_each(
        {node: replace(requests[node], packages=names, edited=own.edited) for node in answers}
    )
    for node, answer in answers.items():
        for name, version in answer.packages.items():
            if name in (*own.owners, *answer.owners) and version != own.packages.get(name):
                yield Report(
                    code="package-differs",
                    message=f"the sync would change files of the package {name} on {node}, which "
                    f"has version {version}; {source} has {own.packages.get(name, 'none')}",
                    advice=f"  Install the same version of {name} on all nodes, then sync again.\n"
                    "  Until then, name only the other paths, or exclude the package's folder: "
                    f"paceline service files exclude {nodes.service} PATH",
                )
