"""Take what `cibsecret` keeps now out of a configuration of the past.

A result names the parameters it ran with by their digest. So that a kept moment is still decided
on as it was, and not as if the parameter had just been changed, those digests are translated.
"""

from collections.abc import Collection, Iterator, Mapping

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.tree import Element, parse_cib, serialize
from paceline.model.past import Moment
from paceline.model.secret_names import is_secret_name
from paceline.model.secret_word import SECRET_WORD
from paceline.model.status import ClusterStatus, HistoryEntry

Secret = tuple[str, str]
"""A resource, and the name of one of its parameters."""


class KeptConfiguration(Struct, frozen=True, kw_only=True):
    """A configuration, and for digests of results that fitted it once those that fit it now."""

    time_ms: int
    document: bytes
    digests: dict[str, str] = {}


def secrets_in(document: bytes) -> frozenset[Secret]:
    """Return the parameters whose values a configuration does not tell."""
    if SECRET_WORD.encode() not in document:
        return frozenset()
    pairs = _parameters(parse_cib(document))
    return frozenset(name for name, pair in pairs if pair.get("value") == SECRET_WORD)


def without_secrets(kept: KeptConfiguration, secrets: Collection[Secret]) -> KeptConfiguration:
    """Return it without any value that these parameters had; the same object where it has none."""
    root = parse_cib(kept.document)
    told = [pair for name, pair in _parameters(root) if name in secrets]
    if all(pair.get("value") == SECRET_WORD for pair in told):
        return kept
    before = tuple(_digests(root, secrets, kept.time_ms))
    for pair in told:
        pair.set("value", SECRET_WORD)
    new = dict(zip(before, _digests(root, secrets, kept.time_ms), strict=True))
    # A key is a resource and a digest, for two resources may have the same parameters.
    older = {first: new.get(then, then) for first, then in kept.digests.items()}
    return replace(kept, document=serialize(root), digests=new | older)


def without_passwords(moment: Moment) -> Moment:
    """Return a moment without the parameters that are called password, key or the like."""
    names = {name for name, _ in _parameters(parse_cib(moment.configuration))}
    kept = KeptConfiguration(time_ms=moment.status.now_ms, document=moment.configuration)
    kept = without_secrets(kept, {name for name in names if is_secret_name(name[1])})
    return Moment(configuration=kept.document, status=with_digests(moment.status, kept.digests))


def with_digests(status: ClusterStatus, digests: Mapping[str, str]) -> ClusterStatus:
    """Return the status as it fits a configuration that lost its secrets."""

    def translate(row: HistoryEntry) -> HistoryEntry:
        new = digests.get(_key(row.resource, row.digest))
        return row if new is None else replace(row, digest=new.partition(" ")[2])

    nodes = (replace(node, history=tuple(map(translate, node.history))) for node in status.nodes)
    return replace(status, nodes=tuple(nodes))


def _key(resource: str, digest: str) -> str:
    return f"{resource.partition(':')[0]} {digest}"


def _parameters(root: Element) -> Iterator[tuple[Secret, Element]]:
    for primitive in root.iterfind("configuration/resources//primitive"):
        for pair in primitive.iterfind("instance_attributes/nvpair"):
            yield (primitive.get("id", ""), pair.get("name", "")), pair


def _digests(root: Element, secrets: Collection[Secret], now_ms: int) -> Iterator[str]:
    """Yield those of every operation of these resources on every node, always in one order."""
    # The scheduler is large, and nothing else that keeps the past needs it.
    from paceline.cib.read import read_configuration
    from paceline.model.snapshot import Snapshot
    from paceline.scheduler.digests import digest_of
    from paceline.scheduler.parameters import operation_parameters
    from paceline.scheduler.reading import read_state

    status = ClusterStatus(now_ms=now_ms, is_quorate=True)
    work, _ = read_state(Snapshot(configuration=read_configuration(root), status=status))
    names = {resource for resource, _ in secrets}
    for rsc in (each for each in work.primitives() if each.id.partition(":")[0] in names):
        for task, interval_ms in (("", 0), *((op.name, op.interval_ms) for op in rsc.operations)):
            for node in work.nodes:
                parameters = operation_parameters(work, rsc, node, task, interval_ms)
                yield _key(rsc.id, digest_of(parameters))
