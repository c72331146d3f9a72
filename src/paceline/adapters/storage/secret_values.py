"""Secrets of resources: what stands in the configuration for a value, and the value itself.

The configuration names `lrm://`; each node has the value in a file of its own, which only root
reads. `cibsecret` writes the files; whoever runs an agent puts the values in at the last moment.
"""

from collections.abc import Iterable
from pathlib import Path

from paceline.model.secrecy.masking import Secrets
from paceline.model.secrecy.secret_names import secret_values
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.model.values.plain_name import is_plain_name
from paceline.ports.node_calls import secret_instance

Pairs = tuple[tuple[str, str], ...]


class MissingSecretError(Exception):
    """A value is not on this node, or cannot be read."""


def with_secret_values(folder: Path, resource: str, parameters: Pairs) -> Pairs:
    """Return the parameters as the agent wants them. Raises MissingSecretError."""
    return tuple(
        (name, _read(folder, resource, name) if value == SECRET_WORD else value)
        for name, value in parameters
    )


def without_secrets(parameters: Pairs) -> Pairs:
    """Return the parameters that the configuration itself has."""
    return tuple(pair for pair in parameters if pair[1] != SECRET_WORD)


def secrets_of_run(configured: Pairs, given: Pairs, names: Iterable[str]) -> Secrets:
    """Return what to mask in an agent's output: secret parameters, and all that `cibsecret` keeps.

    `given` are the `configured` parameters with their real values. `names` stay readable, and so
    does the name of the user who logs in.
    """
    kept = {name for name, value in configured if value == SECRET_WORD}
    values = [*secret_values(given), *(value for name, value in given if name in kept)]
    users = (value for name, value in configured if name.endswith(("user", "username", "login")))
    return Secrets(values, public=(*names, *users))


def _read(folder: Path, resource: str, name: str) -> str:
    instance = secret_instance(resource, name)
    try:
        if not is_plain_name(instance):
            raise ValueError(f"{instance!r} is not a valid file name")
        return (folder / instance).read_text(encoding="utf-8")
    except (OSError, ValueError) as error:
        problem = f"the secret '{name}' of {resource} is not on this node (try `cibsecret sync`)"
        raise MissingSecretError(problem) from error
