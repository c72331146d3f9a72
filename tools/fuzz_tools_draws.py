"""Draw command lines for the low-level tools.

The options, their spellings and whether they take a value come from the real tool's help. `FORMS`
says which options go together. It is also the list of what is safe: an option that no form names
is never drawn, so nothing contacts a daemon, stays in the background or runs an agent.
The tools that always contact a daemon (such as crm_failcount and crm_node) have no forms.
"""

import copy
import random
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from fuzz_tools_files import File, make_file
from lxml import etree

DRAWS_PER_FILE = 10
STRAY_OPTION_CHANCE = 0.15
MISSING_OPTION_CHANCE = 0.05
UNKNOWN_NAME_CHANCE = 0.06

# A form lists long options. `a|b` is one of them, `?a` is optional, `!a` is never left out, and
# `a=b` has a fixed value. The first option is the command. All attributes but cluster options
# get `!node`, because without it the tools ask the cluster for the name of the local node.
_RESOURCE_SET = "?meta|meta|utilization|element ??set-name ??nvpair ??force"
_NODE_SET = "lifetime|type=nodes|type=status|utilization"
FORMS: Mapping[str, tuple[str, ...]] = {
    "crm_resource": (
        "list|list-raw ??resource",
        "list-operations|list-all-operations ?resource ?node",
        "query-xml|query-xml-raw|locate resource ??quiet",
        "constraints|stack resource ??recursive ??force",
        "why ?resource ?node",
        "digests resource node",
        "get-parameter resource ?meta|meta|utilization|element",
        f"set-parameter resource parameter-value {_RESOURCE_SET} ??recursive",
        "set-parameter resource parameter-value meta ??recursive ??force",
        f"delete-parameter resource {_RESOURCE_SET}",
        "move|ban resource ?node ??lifetime ??promoted|master ??force",
        "move|ban resource node ?lifetime",
        "clear ?resource ?node ?expired ??promoted ??force",
        "delete resource resource-type",
    ),
    "crm_attribute": (
        "query name ??type=crm_config ??default ??quiet ??set-name ??id",
        "update|update|delete name ?type=crm_config ??set-name ??id ??score",
        "query|update|delete name type !node",
        f"query name|name|pattern !node ?{_NODE_SET} ??default ??quiet",
        f"update|update|delete name|name|name|pattern !node ?{_NODE_SET} ??set-name ??id",
        "query|update|delete promotion !node ?lifetime",
    ),
    "crm_standby": ("query|update|delete !node ?lifetime ??quiet",),
    "crm_master": ("query|update|delete resource !node ?lifetime ??quiet",),
    "cibadmin": (
        "query ?scope ??no-children ??local ??sync-call",
        "query xpath ??node-path ??no-children",
        "create|modify|replace|delete xml-text|xml-file|xml-pipe ?scope ??allow-create",
        "create|modify|replace xml-text|xml-file|xml-pipe scope ??allow-create ??score",
        "delete|delete-all xpath ?force",
        "modify|replace xpath xml-text",
        "bump|erase|upgrade|empty ?force",
        "md5-sum|md5-sum-versioned xml-file|xml-text",
    ),
    "crm_shadow": (
        "create|create-empty|reset|switch !batch ?force ??validate-with",
        "commit|delete !batch ?force ??all",
        "which|display|diff|file !batch",
    ),
    "crm_ticket": (
        "info|details|raw|query-xml|constraints ?ticket",
        "grant|revoke|standby|activate|cleanup ticket ?force",
        "get-attr ticket ?default",
        "set-attr ticket attr-value ?force",
        "delete-attr ticket ?force",
    ),
    "crm_mon": (
        "!one-shot !output-as=xml ??node ??resource ??inactive ??include ??exclude",
        "!one-shot ??group-by-node ??inactive ??failcounts ??operations ??timing-details ??tickets"
        " ??neg-locations ??show-node-attributes ??hide-headers ??show-detail ??brief",
    ),
    "crm_simulate": (
        "run|simulate !live-check|xml-file|xml-pipe ??show-attrs ??show-failcounts ??set-datetime",
        "in-place !xml-file ?node-up|node-down|ticket-grant",
        "run !live-check|xml-file ?node-up|node-down|node-fail|op-inject ??quorum ??save-input"
        " ??ticket-grant|ticket-revoke|ticket-standby|ticket-activate",
    ),
    "crm_verify": ("live-check|xml-file|xml-pipe|xml-text ??verbose ??save-xml ??quiet",),
    "crm_rule": ("check rule ??rule ?date",),
    "crm_diff": ("original new ?cib|no-version",),
    "crmadmin": ("!nodes ??bash-export ??quiet",),
    "crm_error": ("CODE ?name ?exit|rc",),
    "iso8601": (
        "date ?duration ?seconds|epoch|ordinal|week ??local ??expected",
        "period|duration ??seconds|epoch|ordinal|week",
    ),
}
WEIGHTS = {"crm_resource": 10, "crm_attribute": 6, "cibadmin": 6, "crm_mon": 3, "crm_ticket": 3}
"""How often a tool is drawn; 1 for the others."""
_NEVER_STRAY = {"crm_attribute": {"lifetime", "type", "utilization", "promotion"}}
"""These would make a node attribute of a cluster option, without naming a node."""
_VALUE_NOT_IN_HELP = {"date", "rule", "xml-text", "validate-with"}
_HELP_LINE = re.compile(r"^ {1,2}(?:-(\S), )?--([a-z][\w-]*)(\[?=)?", re.MULTILINE)


@dataclass(frozen=True)
class Option:
    """An option as a tool's help declares it."""

    letter: str
    takes_value: bool


@dataclass(frozen=True)
class Argument:
    """An option with its value, spelled as it is passed. A pinned one survives shrinking."""

    name: str
    value: str | None
    words: tuple[str, ...]
    is_pinned: bool = False


@dataclass(frozen=True)
class Draw:
    """One call of a tool. `input` is both its standard input and the file `input.xml`."""

    tool: str
    arguments: tuple[Argument, ...]
    cib: bytes
    input: bytes = b""

    @property
    def words(self) -> list[str]:
        """The command line after the tool's name."""
        return [word for each in self.arguments for word in each.words]


def options_of(help_text: str) -> dict[str, Option]:
    """Return the options that a help text lists, by their long names."""
    return {
        name: Option(letter, bool(equals) or name in _VALUE_NOT_IN_HELP)
        for letter, name, equals in _HELP_LINE.findall(help_text)
    }


def make_draw(seed: int, tools: Mapping[str, Mapping[str, Option]]) -> Draw | None:
    """Return the call of a seed; None if its tool is not among `tools`."""
    chance = random.Random(f"draw {seed}")
    (tool,) = chance.choices(sorted(FORMS), [WEIGHTS.get(name, 1) for name in sorted(FORMS)])
    if tool not in tools:
        return None
    options = tools[tool]
    values = _Values(chance, make_file(seed // DRAWS_PER_FILE), tool)
    arguments = []
    for term in _terms(chance, tool):
        name, _, fixed = chance.choice(term.lstrip("?!").split("|")).partition("=")
        if name == "CODE":
            code = str(chance.choice((0, 1, 2, 7, 22, 62, 64, 78, 102, 105, 112, 124, 201, 203)))
            arguments.append(Argument("code", code, (code,)))
        elif name in options:
            value = (fixed or values.draw(name)) if options[name].takes_value else None
            words = _spell(chance, name, options[name].letter, value)
            arguments.append(Argument(name, value, words, is_pinned=term.startswith("!")))
    return Draw(tool, tuple(arguments), values.file.content, values.input)


def _terms(chance: random.Random, tool: str) -> list[str]:
    """Return the terms of one form, sometimes with one too few or one from another form."""
    form = chance.choice(FORMS[tool]).split()
    terms = [term for term in form if chance.random() < 0.5 ** term.count("?")]
    if chance.random() < MISSING_OPTION_CHANCE:
        missing = chance.choice(terms)
        terms = [term for term in terms if term != missing or term.startswith("!")]
    if chance.random() < STRAY_OPTION_CHANCE:
        taken = {*re.findall(r"[\w-]+", " ".join(terms)), *_NEVER_STRAY.get(tool, ())}
        others = [term for each in FORMS[tool] for term in each.split()[1:]]
        strays = [term for term in others if not taken & set(re.findall(r"[\w-]+", term))]
        terms += chance.sample(strays, min(1, len(strays)))
    if "output-as" not in " ".join(terms) and chance.random() < 0.6:
        terms.append("output-as=xml")
    return terms


def _spell(chance: random.Random, name: str, letter: str, value: str | None) -> tuple[str, ...]:
    if value is None:
        return (f"-{letter}" if letter and chance.random() < 0.5 else f"--{name}",)
    if letter and chance.random() < 0.5 and name not in ("nodes", "empty", "show-access"):
        return (f"-{letter}", value)
    return (f"--{name}={value}",)


_SCOPES = (
    "configuration", "nodes", "resources", "constraints", "crm_config", "rsc_defaults",
    "op_defaults", "acls", "fencing-topology", "tags", "alerts", "status",
)  # fmt: skip
_NEW_ELEMENTS = (
    ("resources", '<primitive id="new" class="ocf" provider="heartbeat" type="Dummy"/>'),
    ("resources", '<primitive id="new" class="ocf"/>'),
    ("resources", '<group id="new"><primitive id="in" class="systemd" type="cron"/></group>'),
    ("resources", "<resources/>"),
    ("constraints", '<rsc_location id="new" rsc="{resource}" node="{node}" score="5"/>'),
    ("constraints", '<rsc_location id="new" rsc="{resource}" node="{node}" score="much"/>'),
    ("constraints", "<constraints/>"),
    ("nodes", '<node id="9" uname="n9"/>'),
    ("crm_config", '<cluster_property_set id="new"><nvpair id="p" name="a" value="1"/>'
     "</cluster_property_set>"),
    ("rsc_defaults", '<meta_attributes id="new"><nvpair id="p" name="priority" value="1"/>'
     "</meta_attributes>"),
    ("op_defaults", '<op_defaults><meta_attributes id="new"/></op_defaults>'),
    ("tags", '<tag id="new"><obj_ref id="{resource}"/></tag>'),
    ("alerts", '<alert id="new" path="/bin/true"/>'),
    ("acls", '<acls><acl_role id="new"/></acls>'),
    ("fencing-topology", '<fencing-level id="new" target="{node}" index="1" devices="Fence"/>'),
    ("configuration", '<cib admin_epoch="admin_epoch++"/>'),
)  # fmt: skip
_DATES = (
    "2020-02-29", "2019-12-31 23:59:59Z", "2021-06-30 12:00:00 +02:00", "2020-W01-3", "2019-040",
    "20200301T120000Z", "2090-02-01 00:00:00Z", "2021-02-30", "2005-01-31 08:15:00 -05:30", "soon",
)  # fmt: skip
_DURATIONS = ("P1D", "PT1H", "P1M", "P1Y2M3DT4H5M6S", "P2W", "PT90M", "P-1M", "later")
_SECTIONS = ("nodes", "resources", "attributes", "failcounts", "operations", "bans", "tickets")
_WORDS: Mapping[str, tuple[str, ...]] = {
    "parameter-value": ("Stopped", "Started", "true", "false", "5", "two words"),
    "update": ("1", "true", "off", "INFINITY", "-5", "two words", "value++", "value+=2"),
    "attr-value": ("true", "false", "7"),
    "default": ("none", "0"),
    "lifetime": ("reboot", "forever"),
    "crm_resource lifetime": _DURATIONS,
    "type": ("rsc_defaults", "op_defaults"),
    "pattern": ("ra.*", "^standby$", ".*", "fail-count", "nothing"),
    "resource-type": ("primitive", "primitive", "group", "clone"),
    "ticket": ("site-a", "site-a", "site-b", "site-c"),
    "ticket-attribute": ("granted", "standby", "owner", "color"),
    "shadow": ("trial", "trial", "other"),
    "validate-with": ("pacemaker-3.5", "pacemaker-3.9"),
    "empty": ("pacemaker-3.5", "pacemaker-3.9"),
    "include": (*_SECTIONS, "summary"),
    "exclude": (*_SECTIONS, "summary", "all"),
    "quorum": ("1",),
    "nodes": ("all", "cluster", "guest", "remote", "cluster,remote"),
    "date": _DATES,
    "set-datetime": _DATES[:3],
    "duration": _DURATIONS,
    "period": ("2020-01-31/P1M", "P3D/2020-03-01", "2019-040/2019-043", "2020-01-01"),
    "expected": ("2020-02-29 00:00:00Z", "2020-03-01 00:00:00Z"),
    "original": ("cib.xml",),
    "save-xml": ("saved.xml",),
    "save-input": ("saved.xml",),
}
_SAME_VALUES = {
    "shadow": ("create", "create-empty", "reset", "switch", "commit", "delete"),
    "ticket": ("ticket-grant", "ticket-revoke", "ticket-standby", "ticket-activate"),
    "ticket-attribute": ("get-attr", "set-attr", "delete-attr"),
    "node": ("node-up", "node-down", "node-fail"),
    "resource": ("promotion",),
    "parameter": ("get-parameter", "set-parameter", "delete-parameter"),
    "id": ("nvpair",),
}
_RESOURCES = "//resources//*[self::primitive or self::group or self::clone or self::bundle]"
_NAMES = {
    "resource": (f"{_RESOURCES}/@id | //tag/@id", ()),
    "node": ("//node/@uname | //node_state/@uname", ()),
    "rule": ("//rule/@id", ()),
    "parameter": ("//resources//nvpair/@name", ("target-role", "is-managed", "description", "a")),
    "name": ("//nvpair[not(ancestor::resources)]/@name", ("rack", "standby", "batch-limit")),
    "set-name": ("//nvpair/../@id", ("my-set",)),
    "id": ("//nvpair/@id", ("my-pair",)),
}
"""Where in the CIB the values of an option are found, and further ones."""


class _Values:
    """Draw the values of one call's options, mostly from the names in its file."""

    def __init__(self, chance: random.Random, file: File, tool: str) -> None:
        self.chance, self.file, self.tool = chance, file, tool
        self.scope, self.input = "", b""
        self.changed: etree._Element | None = None
        if tool == "cibadmin":
            self.scope, self.input = self._fragment()
        elif tool in ("crm_diff", "crm_shadow", "crm_verify"):
            self.input = self._changed_cib()
        elif tool == "crm_simulate":
            self.input = file.content

    def draw(self, option: str) -> str:
        kind = next((key for key, same in _SAME_VALUES.items() if option in same), option)
        special: dict[str, Callable[[], str]] = {
            "xml-text": self.input.decode,
            "xml-file": lambda: "input.xml",
            "new": lambda: "input.xml",
            "scope": lambda: self.scope if self._mostly() else self.chance.choice(_SCOPES),
            "xpath": self._xpath,
            "op-inject": self._operation,
        }
        if kind in special:
            return special[kind]()
        if kind in _NAMES:
            return self._name(kind) if self._mostly() else "nosuch"
        return self.chance.choice(_WORDS.get(f"{self.tool} {kind}") or _WORDS[kind])

    def _mostly(self) -> bool:
        return self.chance.random() >= UNKNOWN_NAME_CHANCE

    def _name(self, kind: str) -> str:
        xpath, further = _NAMES[kind]
        return self.chance.choice([*self.file.names(xpath), *further] or ["nosuch"])

    def _element(self, root: etree._Element) -> etree._Element:
        return self.chance.choice(root.xpath("configuration/*//*[@id]"))

    def _xpath(self) -> str:
        is_related = self.changed is not None and self.chance.random() < 0.8
        each = self.changed if is_related else self._element(self.file.root)
        one = f"//{each.tag}[@id='{each.get('id')}']"
        return self.chance.choice((one, one, one, f"//{each.tag}", f"{one}/@id", "//nosuch"))

    def _operation(self) -> str:
        resource = self.chance.choice(self.file.names("//resources//primitive/@id"))
        task = self.chance.choice(("monitor_10000", "start_0", "stop_0"))
        return f"{resource}_{task}@{self._name('node')}={self.chance.choice((1, 7))}"

    def _fragment(self) -> tuple[str, bytes]:
        """Return a section and XML for it: new, or a changed element of the file."""
        if self.chance.random() < 0.4:
            scope, text = self.chance.choice(_NEW_ELEMENTS)
            names = {kind: self._name(kind) for kind in ("resource", "node")}
            return scope, text.format_map(names).encode()
        found = self.changed = self._element(self.file.root)
        element = copy.deepcopy(found)
        if self.chance.random() < 0.3:
            element[:] = []
        self._change(element)
        section = list(found.iterancestors())[-3]
        return str(section.tag), etree.tostring(element, with_tail=False)

    def _changed_cib(self) -> bytes:
        root = copy.deepcopy(self.file.root)
        for _ in range(self.chance.randint(0, 2)):
            element = self._element(root)
            if element.tag in ("nvpair", "op") and self.chance.random() < 0.4:
                element.getparent().remove(element)
            else:
                self._change(element)
        return etree.tostring(root)

    def _change(self, element: etree._Element) -> None:
        if element.tag == "nvpair":
            element.set("value", self.chance.choice(("true", "false", "3")))
        elif element.get("score"):
            element.set("score", self.chance.choice(("25", "-INFINITY")))
        elif element.tag in ("primitive", "group", "clone", "node", "op"):
            element.set("description", "changed")
