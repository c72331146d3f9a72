"""The documented differences between our tools and Pacemaker 2.1.5's.

`NEWER` is where we follow a later release; with Pacemaker 3.0 as the peer these do not occur.
`DELIBERATE` is where we differ from all releases. Each entry quotes its row in
docs/reference/differences-from-pcs.md or docs/internals/tool-differences.md, and matches only the
situation that the row describes. A difference that is simply not fixed yet belongs in neither.
"""

import re
from dataclasses import dataclass

from fuzz_tools_compare import Difference
from fuzz_tools_draws import Draw
from lxml import etree


@dataclass(frozen=True)
class Known:
    """A documented difference. `kind`, `detail` and `options` are regular expressions."""

    reason: str
    """Words of the manual's row."""
    kind: str
    """Searched in the tool's name, a space, and the kind of difference."""
    detail: str = ""
    options: str = ""
    """Searched in the call's options, written as `name=value` or `name` with a space after each."""
    element: str = ""
    """An XPath that must be true at the differing element."""
    cib: str = ""
    """An XPath that must be true in the call's CIB. `$id` is the differing element's id without an
    instance number, `$node` its node, and `$resource` the value of `--resource`."""


_STATUS = r"^crm_(mon|simulate|resource) output "
_SAVED = r"^crm_simulate file "
_UNCLEAN = "/*//nodes/node[@unclean='true']/@name"
NEWER = (
    Known(
        "the attributes `maintenance` and `description`",
        _STATUS + r".*/(resource|group|clone|bundle)@(maintenance|description) extra",
    ),
    Known("`removed`, beside", _STATUS + r".*/(resource|resource_history)@removed extra"),
    Known(
        "all attributes of a ticket",
        r"^crm_mon output \S+/ticket@(?!status |standby |last-granted )\S+ extra",
        cib="//ticket_state[@id=$id]",
    ),
    Known(
        "`fencing-enabled` and `fencing-timeout-ms`",
        r"^crm_mon output \S+/cluster_options@fencing-(enabled|timeout-ms) extra",
    ),
    Known(
        "without a command, it runs `--query`",
        r"^cibadmin status of \S*: 64, ours (0|105)",
        options=r"^(?!.*\b(query|create|modify|replace|delete|bump|erase|upgrade|empty|md5-sum)\b)",
    ),
    Known(
        "`<resource-settings>`",
        r"^crm_resource output pacemaker-result/resource-settings extra",
        options=r"^set-parameter=",
    ),
    Known(
        "`node-attribute` of a colocation",
        r"^crm_resource output \S+/rsc_colocation@node-attribute extra",
    ),
    Known(
        "`--why` names unhealthy nodes",
        r"^crm_resource output \S+/check@unhealthy extra",
        cib="//nvpair[@name='node-health-strategy']",
    ),
    Known("records `on_node`", _SAVED + r"\S+/lrm_rsc_op@on_node extra"),
    Known(
        "the value of an injected fail count",
        r"^crm_simulate output \S+/inject_attr@value differs",
        detail=r"fail-count-\S+ 'value\+\+', ours '\d+'$",
    ),
    Known(
        "changes permanent attributes by `--pattern`",
        r"^crm_attribute status of (update|delete): 64, ours (0|105)",
        detail="pattern can only be used",
    ),
    Known(
        "names no host for a `--default`",
        r"^crm_attribute output \S+/attribute@host missing",
        options="default=",
    ),
    Known(
        "`--empty` does not take the next option for a schema name",
        r"^cibadmin output cib@validate-with differs",
        detail="cib: '-",
    ),
    Known(
        "`--modify --allow-create` raises `epoch`",
        r"^cibadmin file cib@(epoch|num_updates) differs",
        detail="'1', ours '[02]'$",
        options=r"^modify .*allow-create",
    ),
    Known(
        "of `-A` and `-o` the later one counts in a query",
        r"^cibadmin status of query: 105, ours 0",
        options=r"xpath=.* scope=",
    ),
    Known("lists its errors in the XML", r"^crm_verify output \S+/status/errors extra"),
    Known("`--reset --force` creates a missing copy", r"^crm_shadow status of reset: 105, ours 0"),
    Known(
        "`--commit` writes to `CIB_file`",
        r"^crm_shadow file cib\S* (differs|extra|missing)",
        options=r"^commit=trial .*force",
    ),
    Known(
        "`--create-empty` needs no `--force` while another copy is active",
        r"^crm_shadow status of create-empty: 64, ours 0",
        detail="not the same as the active one",
    ),
    Known(
        "exits with 64 if no command is given",
        r"^crm_shadow status of batch: 105, ours 64",
        detail="No shadow instance provided",
    ),
)
DELIBERATE = (
    Known(
        "an invalid section, lifetime, XPath or option; missing XML",
        r"^cibadmin status of \S+: (70|78|105), ours 64",
        options=r"^(?!.*\bxml-(text|file|pipe))(create|modify|replace|delete) ",
    ),
    Known(
        "an invalid section, lifetime, XPath or option; missing XML",
        r"^crm_diff status of \S*: 65, ours 64",
        options=r"^(?!.*original=.*new=)",
    ),
    Known(
        "an invalid section, lifetime, XPath or option; missing XML",
        r"^crm_master status of \S+: 1, ours 64",
        detail="No resource specified",
    ),
    Known(
        "an invalid section, lifetime, XPath or option; missing XML",
        r"^crm_ticket status of \S+: 105, ours 64",
        detail="ours: crm_ticket: Must supply ticket",
    ),
    Known(
        "raises `epoch` for each step",
        r"^crm_resource file cib@epoch differs",
        detail="'[3-9]', ours '2'$",
        options=r"^(move|ban|clear|set-parameter|delete-parameter)\b",
    ),
    Known(
        'adds `clone="0"`',
        r"^crm_resource output \S+/xml \S+@clone missing",
        detail=r"'\d+', ours None$",
    ),
    Known(
        "over a constraint with a lifetime",
        r"^crm_resource status of (ban|move): 78, ours 0",
        cib="//rsc_location[starts-with(@id, 'cli-')][@rsc=$resource]/rule",
    ),
    Known(
        "the primitive inside a unique clone or a bundle",
        r"^crm_resource status of \S+: 105, ours (0|3|64|108|109)",
        detail=r"real: crm_resource: Resource '\S+' not found",
        cib="//bundle/primitive[@id=$resource] | //clone[meta_attributes/nvpair"
        "[@name='globally-unique'][@value='true']]//*[@id=$resource]",
    ),
    Known(
        "looks at its first instance only",
        r"^crm_resource (status of (move|ban): (0|108), ours (0|64|108)"
        r"|file cib/configuration/constraints/rsc_location missing)",
        options=r"^(move|ban) ",
        cib="//clone//*[@id=$resource]",
    ),
    Known(
        "moves the element to the end",
        r"^cibadmin file (\S+ order|cib@epoch) differs",
        detail=r"^(?!cib: )|^cib: '2', ours '1'$",
        options=r"^replace .*xpath=",
    ),
    Known(
        "takes the section for the XPath",
        r"^cibadmin (file cib|status of delete(-all)?: 0, ours 78)",
        options=r"^delete(-all)? xpath=.* scope=",
    ),
    Known(
        "adds what is missing",
        r"^cibadmin status of replace: 105, ours (0|78)",
        options="allow-create",
    ),
    Known(
        "creates the section",
        r"^cibadmin status of create: 70, ours (0|78)",
        options=r"scope=(acls|alerts|fencing-topology|op_defaults|rsc_defaults|tags) ",
    ),
    Known(
        "status 105, unless the XML is a section",
        r"^cibadmin status of (create|modify): (0|78), ours (0|105)",
        options=r"^(?!.*\b(scope|xpath)=)(create |modify .*allow-create)",
    ),
    Known(
        "a `<cib>` that lacks the section",
        r"^cibadmin status of \S+: 70, ours 105",
        detail="ours: cibadmin: the input has no section",
    ),
    Known(
        "does nothing, status 109",
        r"^crm_(attribute|standby|master) status of delete: 0, ours 109",
    ),
    Known(
        "`crm_standby -D` of an unknown node",
        r"^crm_standby status of delete: 0, ours 105",
        detail="real: crm_attribute: Could not map",
    ),
    Known(
        "with a space in the value",
        r"^crm_(standby|master) file \S+/nvpair@value differs",
        detail="'two', ours 'two words'$",
    ),
    Known(
        "some are in hash order",
        _STATUS + r".*/(tickets|resource|nodes/node) order differs",
    ),
    Known(
        "some are in hash order",
        r"^crm_resource output pacemaker-result/constraints order differs",
        detail=r"^(?:\S+ )*(rsc_location:[^:]+:)\S+ \1",
    ),
    Known(
        "a guest or bundle node that has no status",
        r"^crm_(attribute|master|standby) status of \S+: 105, ours 0",
        detail=r"Could not map name=(b\d+-\d+|g-vm\d+) ",
        cib="//bundle | //nvpair[@name='remote-node']",
    ),
    Known(
        "adds `rsc-id` and `uname` to failures",
        _SAVED + r"\S+/lrm_rsc_op@(rsc-id|uname) missing",
    ),
    Known(
        "`exitreason` in XML, if none was recorded",
        _STATUS + r".*/failure@exitreason differs",
        detail="'none', ours ''$",
    ),
    Known(
        "a red or yellow `#health` attribute",
        _STATUS + r".*/node@health differs",
        detail="'green', ours",
        cib="//*[@uname=$node]//nvpair[starts-with(@name, '#health')]",
    ),
    Known(
        "a resource that failed on a node that is lost or must be fenced",
        _STATUS + r".*/(resource|clone|bundle)@failed differs",
        detail="'false', ours 'true'$",
        element=f".//node[@name={_UNCLEAN} or @cached='false']",
    ),
    Known(
        "a resource frozen by a lost ticket",
        _STATUS + r".*/(resource|group|clone)@(blocked|managed) differs",
        element="descendant-or-self::resource[@blocked='true'][@managed='false']",
        cib="//resources//*[.//@id=$id][@id=//rsc_ticket[@loss-policy='freeze']/@rsc]",
    ),
    Known(
        "a remote node whose connection is lost",
        _STATUS + r".*/node@(online|unclean) differs",
        element="self::node[@type='remote'][@unclean='true'][@online='false']",
    ),
    Known(
        "active only on a node that is down",
        _STATUS + r".*/resources/(group|clone|bundle) extra",
        element=".//node and not(.//node[@cached='true'])",
    ),
    Known(
        'a start that failed with "not installed"',
        _STATUS + r".*/failures(/failure)? extra",
        element="not(descendant-or-self::failure[@exitcode!='5'])",
        cib="//nvpair[@name='symmetric-cluster'][@value='false']",
    ),
    Known(
        "an operation in progress",
        _STATUS + r".*(resource@pending extra|operation_history@rc_text differs)",
        detail="(None, ours 'Monitoring'|'unknown', ours 'pending')$",
    ),
    Known(
        "a remote or guest node whose connection is unmanaged",
        _STATUS + r".*/node@maintenance differs",
        element="self::node[@type='remote'][@maintenance='true']",
        cib="not(//node_state[@uname=$node][@in_ccm='true'])",
    ),
    Known(
        "a node in standby that has never joined",
        _STATUS + r".*/node@standby differs",
        detail="'false', ours 'true'$",
        cib="not(//node_state[@uname=$node]) and //node[@uname=$node]//nvpair[@name='standby']",
    ),
    Known(
        "in a cluster that has never had quorum",
        _STATUS + r".*/cluster_options@no-quorum-policy differs",
        detail="'stop', ours 'suicide'$",
        cib="not(/cib[@have-quorum='1' or @have-quorum='true'])",
    ),
    Known(
        "listed as a ban from nodes that are down",
        r"^crm_mon output \S+/bans(/ban)? missing",
        cib="//rsc_location/rule[@id=$id][@boolean-op='or'][not(starts-with(@score, '-'))]",
    ),
    Known(
        "`crm_resource --why` in maintenance",
        r"^crm_resource output \S+/check@unmanaged extra",
        cib="//nvpair[contains(@name, 'maintenance')]",
    ),
    Known(
        "`crm_verify` with a failed resource or an unclean node",
        r"^crm_verify status of \S+: 78, ours 0",
        detail="Warnings found",
        cib="//node_state[@in_ccm='false' or @crmd='offline' or @join!='member']"
        " | //lrm_rsc_op[contains(@id, '_last_failure_')] | //nvpair[@name='terminate']",
    ),
    Known(
        "`on-fail=fence` while fencing is off",
        r"^crm_verify status of \S+: 0, ours 78",
        cib="//op[@on-fail='fence'] and //nvpair[@name='stonith-enabled'][@value='false']",
    ),
    Known(
        "of a ticket that is not granted",
        r"^crm_ticket status of delete-attr: 4, ours 0",
        options=r"^delete-attr=granted ",
    ),
    Known(
        "leaves out some numbers",
        r"^crm_error output \S+/result-code(@code|@description)? (extra|differs)",
        options=r"^(?!.*code=)",
    ),
    Known(
        "also has each event as text",
        r"^crm_simulate output \S+/(modifications|modification) extra",
        element="descendant-or-self::modification/@text",
    ),
    Known(
        "events without `-R` or `-S`",
        r"^crm_simulate output \S+/actions extra",
        options=r"^(?!run |simulate |in-place ).*(node-|ticket-|quorum|op-inject)",
    ),
    Known(
        "fewer, with other names",
        r"^crm_simulate output \S+/transition/pseudo_action (extra|missing)",
        detail='task="(load[_-]stopped|stonith-|one-or-more:|clone-one-or-more:)',
    ),
    Known(
        "in another order",
        r"^crm_simulate output \S+/(transition|actions) order differs",
    ),
    Known(
        "the most direct cause",
        r"^crm_simulate output \S+_action@reason (differs|missing|extra)",
        detail=r"(: |ours )'(unrunnable|required) ",
    ),
    Known(
        "numbers calls per resource, counts each update",
        _SAVED + r"(cib@num_updates|\S+/lrm_resources order) differs",
    ),
    Known(
        "numbers calls per resource, counts each update",
        _SAVED + r"\S+/lrm_rsc_op@(call-id|transition-key|transition-magic) differs",
        detail=r": '((?:\d+:\d+;)?)\d+([^']*)', ours '\1\d+\2'$",
    ),
    Known("sets `crm-debug-origin`", _SAVED + r"\S+/node_state@crm-debug-origin "),
    Known(
        "leaves a failed node `crmd=online`",
        _SAVED + r"\S+/node_state@(crmd|join) differs",
        options="node-fail",
        element="self::*[@in_ccm='false']",
    ),
    Known(
        "records cancellations and notifications",
        _SAVED + r"\S+/lrm_rsc_op missing",
        element="self::*[@operation='cancel' or @operation='notify'"
        " or @operation='monitor' and @interval=../*[@operation='cancel']/@interval]",
    ),
    Known(
        "keeps monitors and failures of stopped resources",
        _SAVED + r"\S+/lrm_rsc_op missing",
        options="in-place",
        element="self::*[@interval!='0' or contains(@id, '_last_failure_')]"
        "/../lrm_rsc_op[@crm-debug-origin='crm_simulate'][@operation='stop' or @operation='start'"
        " or @operation='demote' or @operation='promote']",
    ),
)


def find_known(draw: Draw, difference: Difference) -> Known | None:
    """Return the entry that explains a difference."""
    options = "".join(
        f"{each.name} " if each.value is None else f"{each.name}={each.value} "
        for each in draw.arguments
    )
    for known in (*NEWER, *DELIBERATE):
        if (
            re.search(known.kind, f"{draw.tool} {difference.kind}")
            and re.search(known.detail, difference.detail, re.DOTALL)
            and re.search(known.options, options, re.DOTALL)
            and _is_in_situation(known, draw, difference.element)
        ):
            return known
    return None


def _is_in_situation(known: Known, draw: Draw, element: etree._Element | None) -> bool:
    if known.element and (element is None or not element.xpath(known.element)):
        return False
    if not known.cib:
        return True
    first = () if element is None else element.iter()
    named = next((each for each in first if each.get("id")), {})
    return bool(
        etree.fromstring(draw.cib).xpath(
            known.cib,
            id=named.get("id", "").partition(":")[0],
            node=named.get("name", ""),
            resource=next((each.value for each in draw.arguments if each.name == "resource"), ""),
        )
    )
