"""`constraint rule`, `constraint location R rule`: a rule says which nodes a resource prefers."""

from collections.abc import Sequence

from paceline.cib.edit.constraints import (
    LOCATION,
    add_constraint,
    check_given_id,
    find_constraint,
    iterate_constraints,
)
from paceline.cib.edit.operations import MODERN_ROLES
from paceline.cib.edit.option_messages import bad_score, bad_value
from paceline.cib.edit.rule_checks import check_condition
from paceline.cib.edit.rule_parsing import RuleKind, RuleSyntaxError, parse_rule
from paceline.cib.edit.rules import add_rule, same_rule
from paceline.cib.names import already_exists, check_new_id, clean_id
from paceline.cib.tree import Element, find_by_id, remove, unique_id
from paceline.commands.constraint.ticket import check_member
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib
from paceline.commands.request.notices import note_rule_in_words
from paceline.display.configuration.constraints import tell_duplicates
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.values.scores import parse_score

DISCOVERY = ("always", "exclusive", "never")
RULE_OPTIONS = ("id", "constraint-id", "resource-discovery", "role", "score", "score-attribute")
PATTERN_PREFIX = "regexp%"


def _split_rule(words: Sequence[str]) -> tuple[dict[str, str], list[str]]:
    """Return the options before the expression, and the expression's words."""
    options: dict[str, str] = {}
    rest = list(words)
    while rest:
        name, equals, value = rest[0].partition("=")
        if not equals or name not in RULE_OPTIONS:
            break
        options[name] = value
        rest.pop(0)
    if len(rest) > 1:  # A date with its time is one of the words: date gt "2030-01-01 10:00:00".
        rest = [f'"{word}"' if word[:1].isdecimal() and " " in word else word for word in rest]
    return options, rest


def add_with_rule(request: Request, ports: Ports, subject: str, words: Sequence[str]) -> Outcome:
    """Add a constraint of `subject` (a resource or a pattern) with the rule in `words`."""
    options, expression = _split_rule(words)
    if len(expression) > 1:
        note_rule_in_words(request)

    def change(root: Element) -> str:
        rule = _RuleWanted(options, " ".join(expression), subject)
        rule.check(request, root)
        request.findings.stop_if_errors()
        rule.apply(request, root)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


class _RuleWanted:
    """A location constraint with a rule that is to be added."""

    def __init__(self, options: dict[str, str], text: str, subject: str) -> None:
        self._options = dict(options)
        self._text = text
        self._pattern = subject.startswith(PATTERN_PREFIX)
        self._subject = (
            subject.removeprefix(PATTERN_PREFIX).removeprefix("resource%").removeprefix("%")
        )

    def check(self, request: Request, root: Element) -> None:
        """Report everything that is wrong."""
        findings = request.findings
        if not self._pattern:
            check_member(request, root, self._subject)
        for name, what in (("constraint-id", "constraint id"), ("id", "rule id")):
            if name in self._options:
                findings.extend(check_new_id(root, self._options[name], what))
        if "id" in self._options and self._options["id"] == self._options.get("constraint-id"):
            findings.add(already_exists(self._options["id"]))
        if "score" in self._options and "score-attribute" in self._options:
            findings.error(
                "options-exclusive",
                "Only one of rule options 'score' and 'score-attribute' can be used",
            )
        elif "score" in self._options:
            try:
                parse_score(self._options["score"])
            except ValueError:
                findings.add(bad_score(self._options["score"]))
        self._check_role(request)
        discovery = self._options.get("resource-discovery")
        if discovery is not None and discovery not in DISCOVERY:
            allowed = ", ".join(f"'{one}'" for one in DISCOVERY)
            findings.add(bad_value("resource-discovery", discovery, allowed, is_forceable=True))
        if not self._text:
            findings.error("rule-empty", "No rule expression was specified")
            return
        try:
            findings.extend(tuple(check_condition(parse_rule(self._text, RuleKind.LOCATION))))
        except RuleSyntaxError as problem:
            findings.error("rule-invalid", str(problem))

    def _check_role(self, request: Request) -> None:
        role = self._options.get("role")
        if role is None:
            return
        modern = MODERN_ROLES.get(role.capitalize(), role.capitalize())
        if modern != role.capitalize():
            request.findings.deprecate(
                "role-deprecated",
                f"Role value '{role}' is deprecated and should not be used, use '{modern}' instead",
            )
        if modern not in ("Promoted", "Unpromoted"):
            request.findings.add(bad_value("role", role, "'Promoted', 'Unpromoted'"))
        self._options["role"] = modern

    def apply(self, request: Request, root: Element) -> None:
        """Add the constraint; without force not if there is the same already."""
        condition = parse_rule(self._text, RuleKind.LOCATION)
        attribute = "rsc-pattern" if self._pattern else "rsc"
        constraint_id = self._options.get("constraint-id") or unique_id(
            root, clean_id(f"location-{self._subject}")
        )
        pairs = [("id", constraint_id), (attribute, self._subject)]
        pairs.append(("resource-discovery", self._options.get("resource-discovery", "")))
        older = list(iterate_constraints(root, (LOCATION,)))
        constraint = add_constraint(root, LOCATION, pairs)
        score = [] if "score-attribute" in self._options else [("score", "INFINITY")]
        wanted = dict(score) | {
            name: self._options[name]
            for name in ("role", "score", "score-attribute")
            if name in self._options
        }
        rule_id = self._options.get("id") or f"{constraint_id}-rule"
        rule = add_rule(
            root, constraint, condition, rule_id,
            attributes=list(wanted.items()),
        )  # fmt: skip
        self._refuse_duplicates(request, rule, attribute, older)

    def _refuse_duplicates(
        self, request: Request, rule: Element, attribute: str, older: Sequence[Element]
    ) -> None:
        same = [
            one
            for one in older
            if one.get(attribute) == self._subject
            and any(same_rule(rule, other) for other in one.iterfind("rule"))
        ]
        if same:
            tell_duplicates(request.findings, same)
            request.findings.stop_if_errors()


def rule_add(request: Request, ports: Ports) -> Outcome:
    """Add one more rule to a location constraint (0.9): `constraint rule add ID ...`."""
    if len(request.arguments) < 2:
        raise UsageError
    wanted, *words = request.arguments
    options, expression = _split_rule(words)

    def change(root: Element) -> str:
        constraint = find_constraint(root, wanted)
        if constraint is None or constraint.tag != LOCATION:
            raise refusal("constraint-unknown", f"Unable to find constraint: {wanted}")
        try:
            condition = parse_rule(" ".join(expression), RuleKind.LOCATION)
        except RuleSyntaxError as problem:
            raise refusal("rule-invalid", str(problem)) from problem
        rule_id = options.get("id") or unique_id(root, f"{wanted}-rule")
        if "id" in options and find_by_id(root, rule_id) is not None:
            check_given_id(root, rule_id)
        attributes = [
            (name, options[name])
            for name in ("role", "score", "score-attribute")
            if name in options
        ]
        if not any(name.startswith("score") for name, _value in attributes):
            attributes.append(("score", "INFINITY"))
        add_rule(root, constraint, condition, rule_id, attributes=attributes)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def take_out_rule(root: Element, wanted: str) -> str:
    """Remove a rule, and its constraint with the last one; return what went, "" if nothing."""
    rule = find_by_id(root, wanted)
    if rule is None or rule.tag != "rule":
        return ""
    owner = rule.getparent()
    remove(rule)
    if owner is not None and owner.tag == "rsc_location" and owner.find("rule") is None:
        remove(owner)
        return f"Constraint: {owner.get('id')}"
    return f"Rule: {wanted}"


def remove_rule(request: Request, ports: Ports) -> Outcome:
    """Remove one rule of a location constraint: `constraint rule remove ID`."""
    if len(request.arguments) != 1:
        raise UsageError
    wanted = request.arguments[0]

    def change(root: Element) -> str:
        removed = take_out_rule(root, wanted)
        if not removed:
            message = f"unable to find rule with id: {wanted}"
            raise refusal("rule-unknown", message)
        request.findings.inform("removing", f"Removing {removed}")
        return ""

    edit_cib(request, ports, change)
    return Outcome()


COMMANDS = (
    Command(
        words="constraint rule add",
        handler=rule_add,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<constraint id> [id=<rule id>] [role=...] [score=...] <expression>",
        help="Add a rule to a location constraint that already has a rule.",
        is_hidden=True,
    ),
    Command(
        words="constraint rule delete",
        handler=remove_rule,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<rule id>",
        help="Remove a rule from a location constraint. Removing the last rule deletes the "
        "constraint.",
        aliases=(Alias(words="constraint rule remove"),),
    ),
)
