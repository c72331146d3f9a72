"""Find resources that need each other, but that nothing keeps together or in order.

An order alone is not a mistake: an application may wait for a database on another node. So a
dependency counts only where the agents show that it is local.
"""

from collections.abc import Iterator, Sequence
from pathlib import PurePosixPath

from paceline.foresight.design.agents import Purpose, unit_of
from paceline.foresight.design.members import Member
from paceline.foresight.design.mistake import Mistake
from paceline.foresight.design.relations import PROMOTED, Relations

_PATH_PARAMETERS = (
    "configfile", "config", "datadir", "pgdata", "directory", "device", "path",
    "nfs_shared_infodir", "binfile", "workdir", "encrypted_dev",
)  # fmt: skip
"""Parameters of the common agents that name a file, directory or device that they use."""
_USERS = (Purpose.SERVER, Purpose.OTHER)


def find_missing_constraints(members: Sequence[Member], relations: Relations) -> Iterator[Mistake]:
    """Yield at most one mistake for each pair of top-level resources."""
    seen: set[frozenset[str]] = set()
    for find in (_addresses_apart, _storage_used, _orders_alone):
        for user, provider, mistake in find(members, relations):
            pair = frozenset((user.top, provider.top))
            if pair not in seen:
                seen.add(pair)
                yield mistake


_Found = Iterator[tuple[Member, Member, Mistake]]


def _addresses_apart(members: Sequence[Member], relations: Relations) -> _Found:
    """Pair each address that serves nothing with a server that has no address."""
    addresses = [each for each in members if each.purpose is Purpose.ADDRESS]
    unserved = [each for each in members if _is_server(each) and not _has_address(each, relations)]
    unserved.sort(key=lambda each: each.purpose is not Purpose.SERVER)
    rank = {each.id: number for number, each in enumerate(unserved)}
    taken: set[str] = set()
    rest = iter(unserved)  # What it has passed is taken, so no address needs to look at it again.
    for address in addresses if unserved else ():
        if address.has_copies or any(
            _serves(each, address, relations) for each in relations.company(address, *_USERS)
        ):
            continue
        users = {each.id for each in relations.company(address, *_USERS)}
        related = {x for x in relations.related(address) if x in rank and (x in users or not users)}
        near = sorted(rank[name] for name in related or users if name in rank)
        candidates = (unserved[number] for number in near) if related or users else rest
        server = next((each for each in candidates if each.top not in taken), None)
        if server is not None:
            taken.add(server.top)
            yield address, server, _address_apart(address, server, relations)


def _is_server(member: Member) -> bool:
    """An unknown unit that the cluster moves around most likely has clients, too."""
    is_unit = member.purpose is Purpose.OTHER and bool(unit_of(member.primitive.agent))
    return member.purpose is Purpose.SERVER or (is_unit and not member.is_cloned)


def _needs_primary(member: Member) -> bool:
    return member.is_promotable and member.known.has_primary


def _serves(server: Member, address: Member, relations: Relations) -> bool:
    return relations.is_with(address, server, promoted=_needs_primary(server))


def _has_address(server: Member, relations: Relations) -> bool:
    company = relations.company(server, Purpose.ADDRESS)
    return any(_serves(server, each, relations) for each in company)


def _address_apart(address: Member, server: Member, relations: Relations) -> Mistake:
    promoted = _needs_primary(server)
    name = f"the promoted {server.id}" if promoted else server.id
    dependent, primary = (address, server) if server.is_cloned else (server, address)
    return Mistake(
        code="address-apart",
        resources=(server.id, address.id),
        title=f"nothing keeps the address {address.id} on the same node as {name}",
        consequence=f"When they are on different nodes, clients of {address.id} cannot reach "
        f"{name}, although both resources are started.",
        remedy="Keep them on one node",
        commands=_colocating(dependent, primary, relations, promoted=promoted),
        is_certain=server.purpose is Purpose.SERVER,
    )


def _colocating(
    dependent: Member, primary: Member, relations: Relations, *, promoted: bool
) -> tuple[str, ...]:
    """Return the commands that add a mandatory colocation, in place of a weaker one."""
    old = relations.find_colocation(dependent, primary)
    role = f"{PROMOTED} " if promoted else ""
    add = f"pcs constraint colocation add {dependent.top} with {role}{primary.top}"
    return (f"pcs constraint delete {old.id}", add) if old else (add,)


def _storage_used(members: Sequence[Member], relations: Relations) -> _Found:
    """Check each resource whose parameters lead into what a storage resource provides."""
    provided: dict[str, list[Member]] = {}
    for member in members:
        for name in _provides(member):
            provided.setdefault(name, []).append(member)
    for user in members if provided else ():
        for path, is_named in _uses(user):
            providers = [each for each in provided.get(path, ()) if each is not user]
            beside = [each for each in providers if _is_beside(user, each, relations)]
            if beside and not any(relations.starts_after(user, each) for each in beside):
                yield user, beside[0], _missing_order(user, beside[0])
            elif providers and not beside and (is_named or _is_unused(providers[0], relations)):
                yield user, providers[0], _storage_apart(user, providers[0], relations)


def _is_beside(user: Member, provider: Member, relations: Relations) -> bool:
    if _is_everywhere(provider) and relations.starts_after(user, provider):
        return True
    return relations.is_with(user, provider, promoted=provider.is_promotable)


def _is_everywhere(member: Member) -> bool:
    """Published guides only order a resource after a shared file system on every node."""
    return member.has_copies and not member.is_promotable


def _provides(member: Member) -> Iterator[str]:
    values = member.parameters
    if member.ocf_type == "Filesystem" and values.get("directory", "").startswith("/"):
        yield str(PurePosixPath(values["directory"]))
    elif member.ocf_type in ("LVM", "LVM-activate"):
        if group := values.get("vgname") or values.get("volgrpname"):
            yield str(PurePosixPath("/dev", group, values.get("lvname", "")))
    elif member.ocf_type == "drbd":
        yield f"/dev/drbd/by-res/{values.get('drbd_resource')}"
        yield "/dev/drbd"


def _uses(member: Member) -> Iterator[tuple[str, bool]]:
    """Yield the paths that it uses and their parents, each with whether a parameter names it."""
    named = [member.parameters.get(name, "") for name in _PATH_PARAMETERS]
    for path in map(PurePosixPath, (each for each in named if each.startswith("/"))):
        if path.match("/dev/drbd[0-9]*"):  # Only DRBD's own files say whose minor this is.
            yield "/dev/drbd", True
        is_own_mount = member.ocf_type == "Filesystem" and not path.is_relative_to("/dev")
        for each in path.parents if is_own_mount else (path, *path.parents):
            if str(each) != "/dev/drbd":
                yield str(each), True
    if not {"datadir", "pgdata"} & set(member.parameters):
        for usual in member.known.data:
            yield from ((usual, False), (f"{usual}/html", False), (f"{usual}/data", False))


def _is_unused(provider: Member, relations: Relations) -> bool:
    return next(relations.company(provider, *_USERS), None) is None


def _storage_apart(user: Member, provider: Member, relations: Relations) -> Mistake:
    promoted = provider.is_promotable
    name = f"the promoted {provider.id}" if promoted else provider.id
    order = () if relations.starts_after(user, provider) else (_ordering(user, provider),)
    return Mistake(
        code="storage-apart",
        resources=(user.id, provider.id),
        title=f"{user.id} uses the storage {provider.id}, but nothing keeps it with {name}",
        consequence=f"On another node, {user.id} fails or runs without its data.",
        remedy="Keep them on one node",
        commands=(*_colocating(user, provider, relations, promoted=promoted), *order),
    )


def _ordering(user: Member, provider: Member) -> str:
    if user.group and user.group == provider.group:
        return f"pcs resource group add {user.group} {provider.id} --before {user.id}"
    action = "promote" if provider.is_promotable else "start"
    return f"pcs constraint order {action} {provider.top} then start {user.top}"


def _missing_order(user: Member, provider: Member) -> Mistake:
    return Mistake(
        code="missing-order",
        resources=(user.id, provider.id),
        title=f"{user.id} uses the storage {provider.id}, but does not start after it",
        consequence=f"{user.id} can start before its data is there, and {provider.id} can fail "
        "to stop while it is still in use.",
        remedy=f"Start {provider.id} first",
        commands=(_ordering(user, provider),),
    )


def _orders_alone(_members: Sequence[Member], relations: Relations) -> _Found:
    """Check each order after something that is of use only on its own node."""
    for order in relations.orders:
        firsts, then = relations.named(order.first), relations.named(order.then)[0]
        first = firsts[-1]
        promoted = order.waits_for_promotion and first.is_promotable
        if not order.is_mandatory or relations.is_with(then, first, promoted=promoted):
            continue
        old = relations.find_colocation(then, first)
        if (old is None or old.score > 0) and _is_local(firsts, then, relations):
            yield then, first, _order_alone(then, first, relations, promoted=promoted)


def _is_local(firsts: Sequence[Member], then: Member, relations: Relations) -> bool:
    purposes = {each.purpose for each in firsts}
    if not purposes <= {Purpose.STORAGE, Purpose.ADDRESS} or then.purpose is Purpose.HELPER:
        return False
    if _is_everywhere(firsts[0]):
        return False
    if then.has_copies and not firsts[0].has_copies:
        return False  # A clone that waits for one resource reaches it over the network.
    if Purpose.STORAGE in purposes:
        return True
    return then.purpose in _USERS and _is_unused(firsts[0], relations)


def _order_alone(then: Member, first: Member, relations: Relations, *, promoted: bool) -> Mistake:
    name = f"the promoted {first.id}" if promoted else first.id
    return Mistake(
        code="order-without-colocation",
        resources=(then.id, first.id),
        title=f"{then.id} starts after {name}, but nothing keeps them on the same node",
        consequence=f"An order says when, not where: {then.id} can start on a node that does not "
        f"have {name}.",
        remedy="Keep them on one node",
        commands=_colocating(then, first, relations, promoted=promoted),
    )
