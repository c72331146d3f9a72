"""Standing caveats of services. Each is said once, with the services that it concerns."""

from collections.abc import Collection, Iterable, Mapping

from paceline.model.service.check_result import CheckResult

_ANY_NODE_LOSES_POWER = (
    "If a node loses power, so does its fence device, and the failover waits until you confirm"
    " that the node is off."
)


def group_by_text(texts: Iterable[tuple[str, str]]) -> dict[str, list[str]]:
    """Return the names that share each text, given pairs of a name and a text or ""."""
    found: dict[str, list[str]] = {}
    for name, text in texts:
        if text:
            found.setdefault(text, []).append(name)
    return found


def standing_caveats(
    services: Collection[str],
    power: Mapping[str, str],
    verdicts: Mapping[str, CheckResult | None],
) -> list[str]:
    """Return a sentence for each caveat, which begins with its services.

    `power` has the caveat of each service's failover, and `verdicts` the result of its check.
    """
    found = group_by_text(sorted(power.items()))
    if len(found) > 1:  # They differ only in the names of the node and its devices.
        found = {_ANY_NODE_LOSES_POWER: sorted(name for name in power if power[name])}
    found |= group_by_text(
        (name, f"The check gets only {x.caveat}, which does not prove that the application works.")
        for name, x in verdicts.items()
        if x and x.caveat
    )
    return [
        f"{'All services' if len(names) == len(services) > 1 else ', '.join(names)}: {text}"
        for text, names in found.items()
    ]
