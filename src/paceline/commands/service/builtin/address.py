"""The recipe `address`: virtual IPs that move together, for software outside the cluster."""

from dataclasses import replace
from functools import partial

from paceline.commands.service import stateless
from paceline.commands.service.own_answers import examine_answers
from paceline.commands.service.prefer import PREFER_OPTIONS
from paceline.commands.service.recipe import (
    ADDRESS,
    MORE_ADDRESSES,
    Check,
    Job,
    Option,
    OptionType,
    Plan,
    Recipe,
    address_resources,
    endpoint,
)
from paceline.commands.service.user_commands import with_commands
from paceline.model.service.services import ADDRESS_KIND


def plan(job: Job) -> Plan:
    """Plan a group of the virtual IPs."""
    port = job.answers["port"]
    planned = Plan(
        parts=address_resources(job, group=job.name),
        check=Check(endpoint(job, "tcp", port)) if port else None,
        ports=(int(port),) if port else (),
    )
    planned = replace(planned, examine=partial(examine_answers, job, planned))
    return stateless.with_stateless(job, planned, may_offer=True)


_RECIPE = Recipe(
    kind=ADDRESS_KIND,
    help="Move virtual IPs together, for software that runs outside the cluster.",
    options=(
        ADDRESS,
        replace(MORE_ADDRESSES, is_advanced=False),
        Option(
            name="port",
            help="TCP port that clients use, for the end-to-end check",
            type=OptionType.PORT,
        ),
        replace(stateless.OPTION, help=stateless.HELP),
        *PREFER_OPTIONS,
    ),
    plan=plan,
    changeable=(
        "address",
        "more-addresses",
        "port",
        "nodes",
        "prefer",
        "prefer-after",
        "stateless",
    ),
)
RECIPE = with_commands(_RECIPE)
