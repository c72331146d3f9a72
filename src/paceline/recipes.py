"""The public names for recipes of other packages. docs/guide/own-service-kinds.md explains them."""

from paceline.commands.service.cleanup import remove_files
from paceline.commands.service.parts import Clone, Colocation, Operation, Order, Resource
from paceline.commands.service.prefer import PREFER_OPTIONS
from paceline.commands.service.recipe import (
    ADDRESS,
    MORE_ADDRESSES,
    Check,
    Job,
    MovePolicy,
    Option,
    OptionType,
    OwnFile,
    Plan,
    Recipe,
    SyncedFiles,
    address_resources,
    endpoint,
    report_missing,
)
from paceline.commands.service.warm import STANDBY_OPTIONS, with_standby
from paceline.ports.host_calls import InspectHost, RunProgram

__all__ = [
    "ADDRESS",
    "MORE_ADDRESSES",
    "PREFER_OPTIONS",
    "STANDBY_OPTIONS",
    "Check",
    "Clone",
    "Colocation",
    "InspectHost",
    "Job",
    "MovePolicy",
    "Operation",
    "Option",
    "OptionType",
    "Order",
    "OwnFile",
    "Plan",
    "Recipe",
    "Resource",
    "RunProgram",
    "SyncedFiles",
    "address_resources",
    "endpoint",
    "remove_files",
    "report_missing",
    "with_standby",
]
