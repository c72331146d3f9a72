"""Take what `cibsecret` keeps now out of a configuration of the past.

A result names the parameters it ran with by their digest. So that a kept moment is still decided
on as it was, and not as if the parameter had just been changed, those digests are translated.
"""

from collections.abc import Collection, Iterator, Mapping

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.access.masking import mask_document
from paceline.cib.diff.write_status import cib_with_status
from paceline.cib.tree import Element, parse_cib, serialize
from paceline.model.history import Moment
from paceline.model.identifiers import base_name
from paceline.model.secrecy.masking import Secrets
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.model.status import ClusterStatus, HistoryEntry

Secret = tuple[str, str]
"""A resource, and the name of one of its parameters."""
_RESOURCE_TAGS = ("primitive", "group", "clone", "master", "bundle")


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
    names = {resource for resource, _ in secrets}
    before = tuple(_digests(root, names, kept.time_ms))
    for pair in told:
        pair.set("value", SECRET_WORD)
    new = dict(zip(before, _digests(root, names, kept.time_ms), strict=True))
    # A key is a resource and a digest, for two resources may have the same parameters.
    older = {first: new.get(then, then) for first, then in kept.digests.items()}
    return replace(kept, document=serialize(root), digests=new | older)


def masked_input(moment: Moment, secrets: Secrets) -> Element:
    """Return a moment as a CIB with its status and no secrets, which gives the same decision."""
    now_ms = moment.status.now_ms
    root = parse_cib(cib_with_status(moment.configuration, moment.status))
    original = parse_cib(moment.configuration)
    changed = mask_document(root, secrets)
    affected = _affected_resources(root, changed)
    if not affected:
        return root
    before, after = (_digests(each, affected, now_ms) for each in (original, root))
    digests = dict(zip(before, after, strict=True))
    for resource in root.iterfind("status//lrm_resource"):
        for operation in resource.iterfind("lrm_rsc_op[@op-digest]"):
            new = digests.get(_key(resource.get("id", ""), operation.get("op-digest", "")))
            if new is not None:
                operation.set("op-digest", new.partition(" ")[2])
    return root


def _affected_resources(root: Element, changed: Collection[Element]) -> set[str]:
    """Return the resources with results whose parameters may have changed with these elements."""
    known = {base_name(each.get("id", "")) for each in root.iterfind("status//lrm_resource")}
    shared = {each.get("id-ref") for each in root.iterfind("configuration//*[@id-ref]")}
    found: set[str] = set()
    for element in changed:
        owners = (element, *element.iterancestors())
        if any(
            each.tag in ("template", "op_defaults") or each.get("id") in shared for each in owners
        ):
            return known
        owner = next((each for each in owners if each.tag in _RESOURCE_TAGS), None)
        if owner is not None:
            found.update(each.get("id", "") for each in owner.iter("primitive"))
            if owner.tag == "bundle":
                found.update(name for name in known if name.startswith(f"{owner.get('id')}-"))
    return found & known


def with_digests(status: ClusterStatus, digests: Mapping[str, str]) -> ClusterStatus:
    """Return the status as it fits a configuration that lost its secrets."""

    def translate(row: HistoryEntry) -> HistoryEntry:
        new = digests.get(_key(row.resource, row.digest))
        return row if new is None else replace(row, digest=new.partition(" ")[2])

    nodes = (replace(node, history=tuple(map(translate, node.history))) for node in status.nodes)
    return replace(status, nodes=tuple(nodes))


def _key(resource: str, digest: str) -> str:
    return f"{base_name(resource)} {digest}"


def _parameters(root: Element) -> Iterator[tuple[Secret, Element]]:
    for primitive in root.iterfind("configuration/resources//primitive"):
        for pair in primitive.iterfind("instance_attributes/nvpair"):
            yield (primitive.get("id", ""), pair.get("name", "")), pair


def _digests(root: Element, names: Collection[str], now_ms: int) -> Iterator[str]:
    """Yield those of every operation of these resources on every node, always in one order."""
    # The scheduler is large, and nothing else that keeps the past needs it.
    from paceline.cib.parse.document import read_configuration
    from paceline.model.snapshot import Snapshot
    from paceline.scheduler.reading import read_state
    from paceline.scheduler.state.digests import digest_of
    from paceline.scheduler.state.parameters import operation_parameters

    status = ClusterStatus(now_ms=now_ms, is_quorate=True)
    work, _ = read_state(Snapshot(configuration=read_configuration(root), status=status))
    for rsc in (each for each in work.primitives() if base_name(each.id) in names):
        for task, interval_ms in (("", 0), *((op.name, op.interval_ms) for op in rsc.operations)):
            for node in work.nodes:
                parameters = operation_parameters(work, rsc, node, task, interval_ms)
                yield _key(rsc.id, digest_of(parameters))
