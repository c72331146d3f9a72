"""The intents of `service update`, `service check` and `service files`.

A sentence rests on the resources and constraints, not on the service's record, which `pcs` can
change alone. The history stores the sentences, so they have no value that may be a secret.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from urllib.parse import urlsplit

from paceline.cib.diff.compare import Facts, Thing
from paceline.cib.features.stickiness import STICKINESS
from paceline.cib.options.service_meta import (
    EXCLUDED_FILES,
    FAILOVER_CHOSEN,
    FILES,
    OPTIONS,
    RESOURCES,
    CheckMeta,
    check_attributes,
    check_name_in,
)
from paceline.history.intents.comparison import Comparison, ConfiguredService, Setting, resource
from paceline.model.config_change import Intent
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.model.service.preference import PREFER, PREFER_AFTER, preference_ids
from paceline.model.service.services import NEEDS, WARM
from paceline.model.stateless import STATELESS
from paceline.model.values.booleans import is_true

_PUBLIC_OPTIONS = (
    "address",
    "more-addresses",
    "port",
    "nodes",
    "mode",
    "max-lag",
    "rejoin",
    PREFER_AFTER,
)
"""Their values are shown. An option of another package's kind may be a password."""
_PARAMETERS = {"mode": "synchronous"}
"""The agents' parameters that are not named after their options."""
_ADDRESS_PARAMETERS = ("ip", "cidr_netmask", "nic")
_OTHER_THAN = re.compile(
    r" expression\(attribute=#uname operation=ne (?:type=string )?value=(\S+)\)"
)
_CHECK_SETTINGS = CheckMeta("URL", "interval", "timeout", "host name", "strictness")


def is_ban(thing: Thing, facts: Facts) -> bool:
    """Say whether this is the constraint that `--nodes` creates for another node."""
    if facts.keys() - {"resource-discovery"} != {"rsc", "node", "score"}:
        return False
    is_named = thing.name == f"location-{facts['rsc']}-{facts['node']}"
    return is_named and facts["score"] == "-INFINITY"


def only_nodes(facts: Facts) -> set[str]:
    """Return the nodes of a constraint that keeps a resource off all others, or else none."""
    rules = [value for path, value in facts.items() if path.startswith("rule ")]
    nodes = _OTHER_THAN.findall("".join(rules))
    rest = [_OTHER_THAN.sub("", each) for each in rules]
    return {*nodes} if rest == ["boolean-op=and score=-INFINITY"] else set()


def is_failover_rule(thing: Thing, facts: Facts) -> bool:
    """Say whether this is the constraint that lets the check move a service."""
    return thing.name == f"location-{facts.get('rsc')}-serves-clients"


def is_needs_order(thing: Thing, facts: Facts, own: Collection[str]) -> bool:
    """Say whether this is an order that `--needs` creates for one of these resources."""
    then = facts.get("then", "")
    return then in own and thing.name == f"order-{then}-needs-{facts.get('first')}"


class Update:
    """A service that exists in both versions."""

    def __init__(self, found: Comparison, old: ConfiguredService, new: ConfiguredService) -> None:
        """Tell the intents to `found`."""
        self._found, self._old, self._new = found, old, new
        self._name, self._main = new.record.name, new.main
        self._own = {*old.parts, *new.parts}
        self._constraints = found.constraints(self._own)
        self._of_options: dict[str, list[Intent]] = {}
        """What explains the change of each recorded option."""
        self._of_members: dict[str, Intent] = {}
        """What explains that a resource came into the group, or left it."""

    def tell(self) -> None:
        """Find all intents. The later ones explain what follows from the earlier ones."""
        self._addresses()
        self._timers()
        self._warm()
        self._stateless()
        self._nodes()
        self._preference()
        self._needs()
        self._options()
        self._members()
        self._checks()
        self._failover()
        lists = [(self._main, f"meta {each}") for each in (FILES, EXCLUDED_FILES)]
        if any(self._found.is_changed(*each) for each in lists):
            self._found.tell("change", f"which files of {self._name} are synced", lists)

    def _tell(self, option: str, verb: str, what: str, settings: Iterable[Setting]) -> Intent:
        intent = self._found.tell(verb, what, settings)
        self._of_options.setdefault(option, []).append(intent)
        return intent

    def _answers(self, option: str) -> tuple[str, str]:
        return self._old.record.answers.get(option, ""), self._new.record.answers.get(option, "")

    def _come_and_go(
        self, option: str, noun: str, old: dict[str, str], new: dict[str, str]
    ) -> None:
        for verb, way, these, others in (("add", "to", new, old), ("remove", "from", old, new)):
            for part in (each for each in these if each not in others):
                if settings := self._found.whole([resource(part)]):
                    what = f"the {noun} {these[part]} {way} {self._name}"
                    self._of_members[part] = self._tell(option, verb, what, settings)

    def _addresses(self) -> None:
        old, new = self._old.addresses, self._new.addresses
        for part in (each for each in new if each in old):
            option = "address" if part == f"{self._name}-ip" else "more-addresses"
            lengths = self._found.values(resource(part), "cidr_netmask")
            was, now = old[part], new[part]
            if lengths[0] != lengths[1]:
                was, now = (
                    f"{x}/{n}".rstrip("/") for x, n in zip((was, now), lengths, strict=True)
                )
            if was != now and {"", SECRET_WORD}.isdisjoint((old[part], new[part])):
                settings = [(resource(part), each) for each in _ADDRESS_PARAMETERS]
                if self._found.is_changed(resource(part), "nic"):
                    now += (
                        f" on {self._found.after.value(resource(part), 'nic') or 'any interface'}"
                    )
                self._tell(
                    option, "change", f"the address of {self._name} from {was} to {now}", settings
                )
        self._come_and_go("more-addresses", "address", old, new)
        if f"{self._name}-ip" in old.keys() ^ new.keys():
            self._of_options["address"] = self._of_options.get("more-addresses", [])

    def _timers(self) -> None:
        self._come_and_go("timer", "timer", self._old.timers, self._new.timers)

    def _warm(self) -> None:
        clone = max(self._old.record.resources, self._new.record.resources, key=len)[-1]
        server = clone.removesuffix("-clone")
        is_warm = clone in self._new.parts
        if (
            is_warm == (clone in self._old.parts)
            or server not in self._old.parts.keys() & self._new.parts
        ):
            return
        ties = [
            thing
            for thing, facts, named in self._constraints
            if named == {self._main.name, clone} or (clone in named and is_ban(thing, facts))
        ]
        settings = [*self._found.whole([resource(clone), *ties]), (self._main, f"meta {RESOURCES}")]
        where = "all nodes (warm)" if is_warm else "one node only (not warm)"
        intent = self._tell(WARM, "make", f"the server of {self._name} run on {where}", settings)
        self._of_members[server] = intent
        if self._old.record.needs == self._new.record.needs:
            self._found.explain([intent], self._needs_orders())

    def _stateless(self) -> None:
        setting = (self._main, f"meta {STATELESS}")
        was, now = map(is_true, self._found.values(*setting))
        if was != now:
            what = "stateless" if now else "wait for fencing (not stateless)"
            self._tell("stateless", "make", f"{self._name} {what}", [setting])

    def _nodes(self) -> None:
        for thing, facts, named in self._constraints:
            if not (is_ban(thing, facts) and named == {self._main.name}):
                continue
            node, is_added = facts["node"], thing in self._found.after.things
            settings = self._found.whole(
                each
                for each, its, tied in self._constraints
                if is_ban(each, its) and tied <= self._own and its["node"] == node
                if (each in self._found.after.things) == is_added
            )
            if is_added:
                self._tell("nodes", "keep", f"{self._name} off {node}", settings)
            elif not self._found.is_removed(Thing("node", node)):
                self._tell("nodes", "let", f"{self._name} run on {node}", settings)

    def _preference(self) -> None:
        things = [Thing("location constraint", each) for each in preference_ids(self._main.name)]
        was, now = self._found.values(things[0], "node")
        if was != now and (was, now) == self._answers(PREFER):
            changed = [(x, path) for x in things for path in self._found.changed.get(x, ())]
            settings = [*self._found.whole(things), *changed, (self._main, f"meta {STICKINESS}")]
            self._tell(PREFER, "make", f"{self._name} prefer {now or 'no node'}", settings)

    def _needs_orders(self) -> list[Setting]:
        return self._found.whole(
            x for x, facts, _ in self._constraints if is_needs_order(x, facts, self._own)
        )

    def _needs(self) -> None:
        old, new, orders = self._old.record.needs, self._new.record.needs, self._needs_orders()
        for need, these, others in (("need", new, old), ("no longer need", old, new)):
            for other in (each for each in these if orders and each not in others):
                self._tell(NEEDS, "make", f"{self._name} {need} {other}", orders)

    def _options(self) -> None:
        """Explain the record. For an option with no effect that is known here, say only that."""
        names = sorted({*self._old.record.answers, *self._new.record.answers})
        for option in (each for each in names if len({*self._answers(each)}) > 1):
            (was, now), copies = self._answers(option), list(self._copies(option))
            if not self._of_options.get(option):
                noun = f"option --{option}" if copies else f"recorded option --{option}"
                what = f"the {'port' if option == 'port' else noun} of {self._name}"
                if option in _PUBLIC_OPTIONS or option.endswith("-timeout"):
                    what += f" from {was}" * bool(was) + f" to {now or 'its default'}"
                self._tell(option, "change", what, ())
            self._found.explain(
                self._of_options[option], [(self._main, f"meta {OPTIONS}"), *copies]
            )

    def _copies(self, option: str) -> Iterator[Setting]:
        """Yield the changed settings that hold an option, perhaps in another unit or spelling."""
        was, now = self._answers(option)
        parameter = _PARAMETERS.get(option, option.replace("-", "_"))
        limit = Thing("location constraint", f"location-{self._main.name}")
        for thing in (*map(resource, self._own), limit):
            is_own = thing != limit
            nodes = set() if is_own else only_nodes(self._found.after.things.get(thing, {}))
            for path in self._found.changed.get(thing, ()):
                old, new = self._found.values(thing, path)
                is_same = path == parameter
                is_at_port = option == "port" and new == old.replace(f":{was}/", f":{now}/")
                is_rule = option == "nodes" and path.startswith("rule ")
                if (is_own and (is_same or is_at_port)) or (is_rule and nodes == {*now.split(",")}):
                    yield thing, path

    def _members(self) -> None:
        """Explain the group's list, unless another member came, went or changed its place."""
        setting = (self._main, "members")
        old, new = (
            [name for name in each.split() if name not in self._of_members]
            for each in self._found.values(*setting)
        )
        if old == new:
            self._found.explain(self._of_members.values(), [setting])

    def _checks(self) -> None:
        paths = self._found.changed.get(self._main, ())
        for name in sorted({check_name_in(each.removeprefix("meta ")) for each in paths}):
            settings = [(self._main, f"meta {each}") for each in check_attributes(name)]
            was, now = self._found.values(*settings[0])
            check = f"the check {name}".strip()
            if now and not was:
                self._found.tell("add", f"{check} to {self._name}", settings)
            elif was and not now:
                self._found.tell("remove", f"{check} from {self._name}", settings)
            elif now:
                self._found.explain(self._followed_by(was, now), settings[:1])
                self._tell_check_settings(check, settings)

    def _tell_check_settings(self, check: str, settings: Sequence[Setting]) -> None:
        changed = {
            label: each
            for label, each in zip(_CHECK_SETTINGS, settings, strict=True)
            if self._found.is_changed(*each) and each not in self._found.explained
        }
        if changed:
            what = f"{check} of {self._name} ({', '.join(changed)})"
            self._found.tell("change", what, changed.values())

    def _followed_by(self, was: str, now: str) -> list[Intent]:
        """Return the new address or port, if a check's URL differs only by following them."""
        try:
            old, new = urlsplit(was), urlsplit(now)
            is_port_new = old.port != new.port
        except ValueError:
            return []
        if old._replace(netloc="") != new._replace(netloc="") or "@" in old.netloc + new.netloc:
            return []
        causes = []
        if old.hostname != new.hostname:
            is_own = new.hostname in {each.lower() for each in self._new.addresses.values()}
            causes.append(self._of_options.get("address", []) if is_own else [])
        if is_port_new:
            is_own = str(new.port) == self._answers("port")[1]
            causes.append(self._of_options.get("port", []) if is_own else [])
        return [each for cause in causes for each in cause] if all(causes) else []

    def _failover(self) -> None:
        for thing, facts, named in self._constraints:
            if is_failover_rule(thing, facts) and named == {self._main.name}:
                settings = [*self._found.whole([thing]), (self._main, f"meta {FAILOVER_CHOSEN}")]
                verb = "enable" if thing in self._found.after.things else "disable"
                self._found.tell(verb, f"failover by the check of {self._name}", settings)
