"""Secrets go to a remote node with the operation that needs them, and stay in its /run."""

from pathlib import Path

from msgspec.structs import replace

from paceline.adapters.storage.durable_files import write_private
from paceline.adapters.storage.secret_values import MissingSecretError, with_secret_values
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.model.values.plain_name import is_plain_name
from paceline.ports.node_calls import secret_instance
from paceline.replica.effects import Dial, HangUp, Say
from paceline.replica.remote.messages import Run


def with_secrets(folder: Path, effect: Dial | Say | HangUp) -> Dial | Say | HangUp:
    """Return it with the secrets of its operation; where one is missing, the node will say so."""
    if not isinstance(effect, Say) or not isinstance(effect.message, Run):
        return effect
    action = effect.message.operation.action
    hidden = tuple(pair for pair in action.parameters if pair[1] == SECRET_WORD)
    try:
        values = with_secret_values(folder, action.resource, hidden)
    except MissingSecretError:
        return effect
    return replace(effect, message=replace(effect.message, secrets=values))


def keep_secrets(folder: Path, run: Run) -> None:
    """Put them where the node's executor reads them. Raises OSError."""
    for name, value in run.secrets:
        instance = secret_instance(run.operation.action.resource, name)
        if is_plain_name(instance):
            folder.mkdir(mode=0o700, exist_ok=True)
            write_private(folder / instance, value.encode(), syncs=False)
