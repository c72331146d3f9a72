"""Phase: every configured resource, with what the containers of guest nodes bring."""

from paceline.model.configuration import (
    AttributeSet,
    Bundle,
    ConfiguredResource,
    Operation,
    Primitive,
)
from paceline.model.identifiers import ResourceId
from paceline.model.plan import Agent
from paceline.model.values.scores import INFINITY
from paceline.scheduler.state.resources import (
    add_colocation,
    adopt_remote_node,
    make_primitive,
    make_resource,
    sort_resources,
)
from paceline.scheduler.work import Colocation, Resource, Work

GUEST_CONNECT_TIMEOUT = "60s"


def make_resources(work: Work) -> None:
    """Create every configured resource, and the connections of guest nodes."""
    for configured in work.snapshot.configuration.resources:
        rsc = make_any(work, configured)
        if rsc is None:
            continue
        work.resources.append(rsc)
    for rsc in list(work.primitives()):
        _add_guest_connection(work, rsc)
        adopt_remote_node(work, rsc)
    for each in work.walk():
        _link_container(work, each)
    _colocate_with_containers(work)
    for number, each in enumerate(work.walk()):
        each.sort_index = number
    for rsc in work.primitives():
        if rsc.is_fence_device:
            work.has_fence_device = True
    if work.snapshot.status.has_watchdog_fencing:
        work.has_fence_device = True
    sort_resources(work)


def make_any(work: Work, configured: ConfiguredResource) -> Resource | None:
    """Return a resource that stands in no other one, with its children."""
    if isinstance(configured, Bundle):
        from paceline.scheduler.state.bundles import make_bundle

        return make_bundle(work, configured)
    return make_resource(work, configured, None)


def _add_guest_connection(work: Work, rsc: Resource) -> None:
    """Create the connection resource of a guest node that `remote-node` names."""
    name = rsc.meta.get("remote-node")
    if not name or "remote-node" not in rsc.extra_meta or name in work.by_id:
        return
    get = rsc.meta.get
    timeout = get("remote-connect-timeout", GUEST_CONNECT_TIMEOUT)
    operations = (
        Operation(
            id=f"{name}-monitor-interval-30s",
            name="monitor",
            interval_ms=30_000,
            interval="30s",
            attributes=(("timeout", "30s"),),
        ),
        Operation(id=f"{name}-start-interval-0", name="start", attributes=(("timeout", timeout),)),
    )
    parameters = [("addr", get("remote-addr", "")), ("port", get("remote-port", ""))]
    meta = [("internal_rsc", "true"), ("container", str(rsc.id))]
    if "remote-allow-migrate" in rsc.meta:
        meta.append(("allow-migrate", rsc.meta["remote-allow-migrate"]))
    if "is-managed" in rsc.meta:
        meta.append(("is-managed", rsc.meta["is-managed"]))
    configured = Primitive(
        id=ResourceId(name),
        agent=Agent(agent_class="ocf", provider="pacemaker", agent_type="remote"),
        operations=operations,
        parameters=(
            AttributeSet(id=f"{name}-parameters", pairs=tuple(p for p in parameters if p[1])),
        ),
        meta=(AttributeSet(id=f"{name}-meta", pairs=tuple(meta)),),
    )
    connection = make_primitive(work, configured, None)
    work.resources.append(connection)


def _link_container(work: Work, rsc: Resource) -> None:
    name = rsc.meta.get("container")
    if not name or rsc.container is not None:
        return
    if rsc.bundle is not None:
        return
    container = work.by_id.get(name)
    if container is not None and container is not rsc:
        rsc.container = container
        container.fillers.append(rsc)


def _colocate_with_containers(work: Work) -> None:
    """A connection, or what fills a container that is no guest node, goes where that goes."""
    from paceline.scheduler.state.remote import goes_with_container

    for rsc in work.walk():
        if rsc.container is None or not goes_with_container(rsc):
            continue
        with_it = Colocation(f"container:{rsc.id}", INFINITY, rsc, rsc.container, influence=True)
        add_colocation(work, with_it)
