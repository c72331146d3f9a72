"""What `crm_mon` may be asked for. Read without anything slow, to know whether it will watch."""

from paceline.commands.tools.exit_statuses import EXIT_USAGE
from paceline.commands.tools.options import (
    NO_EFFECT,
    REFUSED,
    Given,
    Option,
    ToolError,
    Usage,
    check_refused,
)
from paceline.model.values.durations import parse_duration_ms

CRM_MON = Usage(
    "show the status of the cluster, continuously or once",
    forms=(
        "[-1] [-i SECONDS] [SECTIONS] [--node NODE] [--resource RESOURCE]",
        "--output-as=text|xml|html|json [--output-to=FILE [-d -p PIDFILE]]",
        "-s",
    ),
    options={
        "Mode": (
            Option("one-shot", "1", "", "show the status once and exit"),
            Option("interval", "i", "SECONDS", "the refresh interval (default: 5 seconds)"),
            Option("disable-ncurses", "N", "",
                   "refresh only at that interval; by default a terminal is redrawn at each "
                   "change and accepts keys (press ? for a list)"),
            Option("daemonize", "d", "", "run in the background; needs --output-to"),
            Option("pid-file", "p", "FILE", "with --daemonize: write the process id to this file"),
        ),
        "What to show": (
            Option("inactive", "r", "", "also show inactive resources"),
            Option("group-by-node", "n", "", "group the resources by node"),
            Option("show-node-attributes", "A", "", "show the node attributes"),
            Option("failcounts", "f", "", "show the fail counts"),
            Option("operations", "o", "", "show the operation history"),
            Option("timing-details", "t", "", "show the operation history with timing details"),
            Option("tickets", "c", "", "show the tickets"),
            Option("neg-locations", "L", "[BEGIN]",
                   "show the constraints that ban resources from nodes; with a value, only those "
                   "whose ids start with it"),
            Option("fence-history", "m", "[LEVEL]",
                   "show the fencing history: 0 none, 1 failed and pending actions, 2 (the "
                   "default) also successful ones, 3 also repeated ones"),
            Option("hide-headers", "D", "", "hide the cluster summary"),
            Option("show-detail", "R", "", "show more details of nodes and clone instances"),
            Option("show-description", "", "", "show the descriptions of resources"),
            Option("quiet", "Q", "", "hide the times of the last update and change"),
            Option("xml-file", "x", "FILE", "show this CIB once; '-' is standard input"),
            Option("brief", "b", "", "show counts instead of lists of resources"),
            Option("node", "", "NODE",
                   "show only this node, or the nodes with this tag, and their resources"),
            Option("resource", "", "RESOURCE",
                   "show only this resource, or the resources with this tag"),
            Option("include", "I", "SECTION,...",
                   "also show these sections; --include=? lists them"),
            Option("exclude", "U", "SECTION,...", "hide these sections"),
        ),
        "Output format": (
            Option("output-as", "", "text|console|xml|html|json", "the output format"),
            Option("output-to", "", "FILE", "write to a file instead of the terminal"),
            Option("simple-status", "s", "",
                   "print one line for a monitoring system; the exit status is 1 for a warning "
                   "and 2 for a critical state"),
            Option("classic", "", "", "print in the layout of CentOS 7"),
            Option("as-html", "h", "FILE", "--output-as=html --output-to=FILE"),
            Option("as-cgi", "w", "", "--output-as=html --html-cgi", ("web-cgi",)),
            Option("as-xml", "X", "", "print XML in the legacy format"),
        ),
        "HTML": (
            Option("html-title", "", "TITLE", "the page's title"),
            Option("html-stylesheet", "", "URI", "link to this stylesheet"),
            Option("html-cgi", "", "", "begin with the HTTP header that a CGI program prints"),
        ),
        REFUSED: (
            Option("external-agent", "E", "PROGRAM", "pcs alert create path=PROGRAM"),
            Option("external-recipient", "e", "RECIPIENT", "pcs alert recipient add"),
            Option("watch-fencing", "W", "", "pcs alert create; alerts report fencing too"),
        ),
        NO_EFFECT: (Option("pending", "j", "", "pending operations are always shown"),),
    },
    examples=(
        ("-1rf", "Show the status once, with inactive resources and fail counts."),
        ("-1 --resource db -o -t", "Show the operation history of one resource."),
        ("--output-as=xml", "Print the status for a script."),
    ),
)  # fmt: skip
SUMMARY = ("stack", "dc", "times", "counts", "options", "maint-mode")
HEADERS = tuple(each for each in SUMMARY if each != "options")
"""The sections that the name `summary` stands for."""
FENCING = ("fencing-failed", "fencing-pending", "fencing-succeeded")
SECTIONS = (
    *SUMMARY, *FENCING, "nodes", "resources", "attributes", "failcounts", "operations", "failures",
    "tickets", "bans",
)  # fmt: skip
PAGE_SECTIONS = (
    "stack", "dc", "times", "counts", "maint-mode", "nodes", "resources", "failures",
    "fencing-failed", "fencing-pending",
)  # fmt: skip
"""What text and pages have if nothing else is said; the other forms have all."""
OF_OPTIONS = {
    "show-node-attributes": "attributes", "failcounts": "failcounts", "operations": "operations",
    "timing-details": "operations", "tickets": "tickets", "neg-locations": "bans",
    "fence-history": "fencing-succeeded",
}  # fmt: skip
API_VARIABLE = "PACELINE_XML_API"
"""Names an older version of the XML API, whose schema the output must satisfy."""
INTERVAL_MS_DEFAULT = 5_000
INTERVAL_MS_MIN = 500


def check_options(given: Given) -> None:
    """Raise ToolError for bad options; they are reported also where no cluster answers."""
    check_refused(given, CRM_MON)
    sections_of(given)
    interval_ms(given)
    if given.get("fence-history") not in ("", "0", "1", "2", "3"):
        raise ToolError("Fence history must be 0-3", EXIT_USAGE)
    for option in CRM_MON.options["HTML"]:
        if given.has(option.name) and form_of(given) != "html":
            raise ToolError(f"--{option.name} requires --output-as=html", EXIT_USAGE)


def form_of(given: Given) -> str:
    """Return the output format: text, xml, html, json or none."""
    form = given.get("output-as", "text")
    if form == "console":
        form = "text"
    if given.has("as-xml"):
        return "xml"
    return "html" if given.has("as-html") or given.has("as-cgi") else form


def sections_of(given: Given) -> frozenset[str]:
    """Return the sections that are wanted: with what `--include` names, without `--exclude`.

    All options count in the order in which they are written.
    Raises ToolError for a section that is none.
    """
    default = PAGE_SECTIONS if form_of(given) in ("text", "html") else SECTIONS
    found = set(default)
    for name, value in given.pairs:
        if name == "fence-history" and value in ("0", "1"):
            found -= {*FENCING} if value == "0" else {"fencing-succeeded"}
        elif name in OF_OPTIONS:
            found.add(OF_OPTIONS[name])
        elif name in ("hide-headers", "quiet"):
            found -= {"times"} if name == "quiet" else {*HEADERS}
        for word in value.split(",") if name in ("include", "exclude") else ():
            is_all = word == ("all" if name == "include" else "none")
            if is_all or word in ("all", "none", "default"):
                found = set(SECTIONS if is_all else default if word == "default" else ())
            elif name == "include":
                found |= _named(word)
            else:
                found -= _named(word)
    return frozenset(found)


def _named(word: str) -> set[str]:
    groups = {"": (), "summary": HEADERS, "fencing": FENCING}
    if word in groups:
        return set(groups[word])
    if word not in SECTIONS:
        known = ", ".join(("all", "none", "default", "summary", "fencing", *SECTIONS))
        raise ToolError(f"'{word}' is not a section; use one of: {known}", EXIT_USAGE)
    return {word}


def output_path(given: Given) -> str:
    """Return the file to write, "" for the terminal."""
    path = given.get("as-html") or given.get("output-to")
    return "" if path == "-" else path


def is_watching(given: Given) -> bool:
    """Say whether the status is to be shown again and again, not once."""
    if given.has("daemonize"):
        return True
    once = ("one-shot", "simple-status", "as-cgi", "html-cgi", "xml-file", "version")
    if any(given.has(name) for name in once):
        return False
    return form_of(given) == "text" or bool(output_path(given))


def interval_ms(given: Given) -> int:
    """Return the time between two looks. Raises ToolError where it is none."""
    if not given.has("interval"):
        return INTERVAL_MS_DEFAULT
    try:
        return max(parse_duration_ms(given.get("interval")), INTERVAL_MS_MIN)
    except ValueError as problem:
        raise ToolError(f"Invalid value for -i: {given.get('interval')}", EXIT_USAGE) from problem
