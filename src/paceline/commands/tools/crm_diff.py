"""`crm_diff`: the difference between two configurations as a patch, and patches applied."""

from collections.abc import Sequence

from paceline.cib.diff.patches import PatchError, apply_patch, make_patch
from paceline.cib.tree import Element
from paceline.commands.tools.contract import Said, ToolPorts
from paceline.commands.tools.documents import parse_xml, xml_text
from paceline.commands.tools.exit_statuses import EXIT_USAGE
from paceline.commands.tools.options import AS_XML, Given, Option, ToolError, Usage
from paceline.commands.tools.options import parse_options as parse
from paceline.commands.tools.output import document_tag, reply

CRM_DIFF = Usage(
    "compare two CIBs and print a patch, or apply a patch",
    forms=("-o FILE -n FILE [-u] [-c]", "-o FILE -p PATCH"),
    options={
        "Options": (
            Option("original", "o", "FILE", "the old configuration"),
            Option("original-string", "O", "XML", "the same, as an XML string"),
            Option("new", "n", "FILE", "the new configuration"),
            Option("new-string", "N", "XML", "the same, as an XML string"),
            Option("stdin", "s", "", "read the missing documents from standard input"),
            Option("patch", "p", "FILE", "print the old configuration with this patch applied"),
            Option(
                "no-version",
                "u",
                "",
                "omit the version numbers, so that the patch applies to other versions too",
            ),
            Option("cib", "c", "", "add a digest of the result"),
            AS_XML,
        ),
    },
    examples=(
        (
            "-o before.xml -n after.xml > change.xml",
            "Save the changes as a patch. The exit status is 1 if the files differ.",
        ),
        ("-o before.xml -p change.xml", "Print the patched configuration."),
    ),
)
EXIT_DIFFERENT = 1
EXIT_UNREADABLE = 65


def crm_diff(words: Sequence[str], ports: ToolPorts) -> Said:
    """Show the patch between two documents (status 1 where they differ), or apply one."""
    given = parse(words, CRM_DIFF.all_options)
    old = _document("original", given, ports)
    if given.has("patch"):
        patch = parse_xml(_read(given.get("patch"), ports))
        try:
            apply_patch(old, patch)
        except PatchError as problem:
            raise ToolError(f"Could not apply patch: {problem}") from problem
        text = xml_text(old)
        return reply("crm_diff", given, words, Said(text), document_tag("updated", text))
    new = _document("new", given, ports)
    patch_made = make_patch(old, new, has_versions=not given.has("no-version"))
    if patch_made is None:
        return Said()
    if given.has("cib"):
        from paceline.cib.diff.digests import configuration_digest

        patch_made.set("digest", configuration_digest(new, is_versioned=True))
    said = Said(xml_text(patch_made), status=EXIT_DIFFERENT)
    return reply("crm_diff", given, words, said, document_tag("patchset", said.out))


def _document(name: str, given: Given, ports: ToolPorts) -> Element:
    """Return the original or the new document. Raises ToolError where it is not given."""
    if given.has(f"{name}-string"):
        return parse_xml(given.get(f"{name}-string").encode())
    if given.has(name):
        return parse_xml(_read(given.get(name), ports))
    if given.has("stdin"):
        return parse_xml(ports.read_input())
    raise ToolError(f"specify the {name} document with --{name} FILE", EXIT_USAGE)


def _read(path: str, ports: ToolPorts) -> bytes:
    try:
        return ports.read_input() if path == "-" else ports.read_file(path)
    except OSError as problem:
        raise ToolError(f"cannot read {path}: {problem}", EXIT_UNREADABLE) from problem
