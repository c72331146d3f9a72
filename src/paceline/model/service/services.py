"""A service that `paceline service` manages: ordinary resources, and a record that names them."""

from collections.abc import Mapping
from dataclasses import dataclass


@dataclass(frozen=True, slots=True, kw_only=True)
class Service:
    """The record of a service. `resources` are top-level ids, main one first."""

    name: str
    kind: str
    resources: tuple[str, ...]
    answers: Mapping[str, str]
