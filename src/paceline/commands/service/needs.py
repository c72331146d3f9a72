"""The option `--needs` of every kind: its checks, and the orders that it creates.

An order is mandatory and works one way. So a server does not start before what it needs, and keeps
running while that restarts or moves. An optional order would be ignored where it matters most:
a database on DRBD, or a primary, comes up only in a later plan.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import has_id
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.edit import read_cib
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.service.parts import Order, Words, render
from paceline.commands.service.recipe import Job, Plan
from paceline.display.problems import names_text
from paceline.display.services import is_disabled, serving_nodes
from paceline.model.configuration import Configuration
from paceline.model.errors import refusal
from paceline.model.service.services import NEEDS, WARM, Service
from paceline.model.stateless import find_stateless
from paceline.services.needs import all_needs, awaited_resources, need_id, needing, waiting_resource
from paceline.services.records import read_services


def check_needs(job: Job) -> None:
    """Raise InvalidRequestError if the command names services that this one cannot need."""
    name, program = job.name, job.request.program
    own = Service(name=name, kind="", resources=(), answers=job.answers)
    if not (job.request.has(NEEDS) and own.needs):
        return
    services = read_services(read_configuration(read_cib(job.ports))) | {name: own}
    for each in own.needs:
        if each == name:
            raise refusal("needs-cycle", f"--needs: service '{name}' cannot need itself")
        if each not in services:
            advice = f"  Add it first. To list the services: {program} service list"
            message = f"--needs: service '{each}' does not exist"
            raise refusal("service-unknown", message, advice=advice)
        if name in all_needs(services, each):
            how = "" if name in services[each].needs else " through another service"
            raise refusal(
                "needs-cycle",
                f"--needs: '{each}' needs '{name}'{how}, so neither could start first",
                advice=f"  To see what it needs: {program} service show {each}",
            )


def check_needs_run(request: Request, ports: Ports, needs: Sequence[str], name: str) -> None:
    """Raise InvalidRequestError if a service could not start now, because it needs another."""
    if not any(needs):
        return
    read = ports.cib.read()
    configuration, view = read_configuration(read.document), view_of_snapshot(read, ports.now_ms())
    services = read_services(configuration)
    for needed in (services[each] for each in needs if each in services):
        if serving_nodes(view, tuple(awaited_resources(configuration, needed))):
            continue
        advice = f"  To see why: {request.program} why {needed.resources[0]}"
        if is_disabled(view, needed.resources[0]):
            advice = f"  Start it first: {request.program} service start {needed.name}"
        raise refusal(
            "needs-down",
            f"service '{name}' could not start, because it needs '{needed.name}', which is not "
            "running; nothing was changed",
            advice=advice,
        )


def find_needing(ports: Ports, name: str) -> list[Service]:
    """Return the services that need this one."""
    services = read_services(read_configuration(read_cib(ports)))
    return [services[each] for each in needing(services, name)]


def check_unneeded(job: Job) -> None:
    """Raise InvalidRequestError if another service needs this one."""
    if others := find_needing(job.ports, job.name):
        lines = (
            f"  {job.request.program} service update {each.name} --needs "
            + (",".join(x for x in each.needs if x != job.name) or "none")
            for each in others
        )
        raise refusal(
            "service-needed",
            f"service '{job.name}' is needed by {names_text(x.name for x in others)}; nothing was "
            "changed",
            advice="\n".join(("  To end that first:", *lines)),
        )


def order_changes(
    job: Job, plan: Plan, old: Service | None = None, earlier: Sequence[Words] = ()
) -> Iterator[Words]:
    """Yield the commands that give a service its orders. They follow the `earlier` commands."""
    answers = {NEEDS: job.answers[NEEDS], WARM: "yes" * plan.move.is_warm}
    new = Service(name=job.name, kind="", resources=plan.resources, answers=answers)
    if not new.needs and not (old and old.needs):
        return
    root = read_cib(job.ports)
    configuration = read_configuration(root)
    were, wanted = _orders(configuration, old) if old else {}, _orders(configuration, new)
    for name in were:
        delete = ("constraint", "delete", name)
        if name not in wanted and has_id(root, name) and delete not in earlier:
            yield delete
    for name, order in wanted.items():
        if not has_id(root, name) and (name not in were or job.request.has(NEEDS)):
            yield from render(replace(order, options={**order.options, "id": name}))


def _orders(configuration: Configuration, service: Service) -> dict[str, Order]:
    """Return the orders by their ids."""
    services, stateless = read_services(configuration), find_stateless(configuration)
    return {
        need_id(service, first): Order(
            first=first,
            first_action="promote" if is_promoted else "start",
            then=waiting_resource(service),
            # An address that others wait for would no longer be stateless.
            options={"kind": "Optional" if first in stateless else "", "symmetrical": "false"},
        )
        for name in service.needs
        if name in services
        for first, is_promoted in awaited_resources(configuration, services[name]).items()
    }
