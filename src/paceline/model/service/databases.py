"""The reports of database agents, as the cluster carries them without knowing their content.

A report is a JSON object in a private node attribute. Of its fields, only `resource` and `node` are
known here. `services.databases` reads the rest. Agents load this module, and lack msgspec.
"""

from collections.abc import Mapping

REPORT_PREFIX = "paceline-database-"
"""Followed by the resource's id, this is the attribute's name."""

DatabaseReport = Mapping[str, object]
