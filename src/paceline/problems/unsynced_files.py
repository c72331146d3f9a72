"""What a standby lacks although the user relies on the sync: a part of the site, or a renewal."""

import shlex
from collections.abc import Iterator, Sequence
from itertools import permutations

from paceline.display.dates import date_text
from paceline.display.problems import names_text
from paceline.display.service_files import left_out_of, left_out_remedies
from paceline.model.health.problem import Impact, Problem, Remedy, ServiceState, Severity, resource
from paceline.model.service.readiness import Readiness
from paceline.model.service.services import Service
from paceline.services.readiness import find_file_difference


def unsynced_problems(service: Service, results: Sequence[Readiness]) -> Iterator[Problem]:
    """Yield one problem for all that is left out, and one for each node that lacks a renewal."""
    main = service.resources[0]
    if left_out := left_out_of(each.files for each in results if each.files):
        yield Problem(
            code="files-left-out",
            severity=Severity.WARNING,
            subject=resource(main),
            title=f"{service.name} uses {names_text([each.path for each in left_out])}, "
            "which the sync leaves out",
            cause="After a failover, that part of the site may be old or missing.",
            evidence=tuple(f"{each.path}: {each.why}" for each in left_out),
            remedies=tuple(left_out_remedies(service.name, left_out)),
            affected=(Impact(service=main, state=ServiceState.AT_RISK),),
        )
    found = (x for pair in permutations(results, 2) for x in _undelivered(service, *pair))
    yield from {each.key: each for each in found}.values()


def _undelivered(service: Service, own: Readiness, other: Readiness) -> Iterator[Problem]:
    """Before the first sync, each node may have the certificate that its package has made."""
    if not (own.setup and own.files and other.setup and other.files and other.files.current):
        return
    if own.files.current != other.files.current:
        return
    # Nodes that cannot reach each other cannot compare their files either.
    if not (own.files.is_behind or find_file_difference(own, other)):
        return
    synced, ends = other.files.certificates, dict(other.setup.certificates)
    sync = ("paceline", "service", "sync", service.name, *synced, "--from", other.node)
    for path, end_ms in own.setup.certificates:
        if end_ms < ends.get(path, 0) and any(f"{path}/".startswith(f"{x}/") for x in synced):
            yield Problem(
                code="certificate-not-delivered",
                severity=Severity.WARNING,
                subject=resource(service.resources[0]),
                key=own.node,
                title=f"the renewed certificate {path} of {other.node} has not reached {own.node}",
                cause=f"That of {own.node} is not valid after {date_text(end_ms)}. No sync has run "
                "since the renewal, or it has failed.",
                remedies=(Remedy(text="Copy it, or see why that fails", command=shlex.join(sync)),),
                affected=(Impact(service=service.resources[0], state=ServiceState.AT_RISK),),
            )
