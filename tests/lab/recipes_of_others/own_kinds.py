"""A package for release 0.5.0. Later releases have a kind and options with the same names."""

from paceline.recipes import (
    ADDRESS,
    Job,
    Option,
    OptionType,
    Plan,
    Recipe,
    Resource,
    address_resources,
)


def plan(job: Job) -> Plan:
    own = (f"{name}:{x}" for name, x in job.answers.items() if x and name != "address")
    server = Resource(
        id=f"{job.name}-server",
        agent="ocf:heartbeat:Dummy",
        parameters={"state": f"/run/{'+'.join(own)}"},
        group=job.name,
    )
    return Plan(parts=(*address_resources(job, group=job.name), server))


def recipe(kind: str, *options: Option) -> Recipe:
    names = ("address", *(each.name for each in options))
    return Recipe(kind=kind, help="Own.", options=(ADDRESS, *options), changeable=names, plan=plan)


def flag(name: str) -> Option:
    return Option(name=name, help="Own", type=OptionType.FLAG)


def text(name: str) -> Option:
    return Option(name=name, help="Own")


OWN_ADDRESS = recipe("address", text("label"), flag("on-standby"), text("check-command"))
MIRROR = recipe(
    "mirror", flag("sync-files"), flag("prefer"), text("prefer-after"), text("on-active")
)
