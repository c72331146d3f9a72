"""corosync.conf: read into sections, written back in the layout people know, built for a cluster.

The file is nested sections of `name: value` lines. Order is kept. A comment stays above the line
that it stood above; where that line goes it moves to the end of its section, and goes with that.
Source: corosync.conf(5).
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace

from paceline.model.errors import refusal
from paceline.model.values.numbers import clamped_int

BYTE_ORDER_MARK = "\ufeff"
DEPTH_MAX = 8
INDENT = "    "
UDP_PORT = 5405
"""Corosync's port of link 0; with knet, link N has this plus N unless its section says other."""
LOG_FILE_DEFAULT = "/var/log/corosync/corosync.log"
TWO_NODES = 2
TWO_NODE = "two_node"
_TELLING_OPTIONS = (
    "nodeid", "ring0_addr", "linknumber", "ringnumber", "memberaddr", "subsys", "name",
    "uid", "gid",
)  # fmt: skip
"""What tells sections of one name apart, the most lasting first."""
_END = "}"

Place = tuple[str, ...]
"""A line: the labels of the sections around it, then an option's name, a label, or the end."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Section:
    """A section; the root has the name ""."""

    name: str = ""
    options: tuple[tuple[str, str], ...] = ()
    sections: tuple["Section", ...] = ()
    comments: tuple[tuple[Place, str], ...] = field(default=(), compare=False)
    """The root has those of the whole file, so that they outlast sections that are made anew."""

    def find_option(self, name: str) -> str | None:
        """Return the value of an option; the last one counts, as it does for Corosync."""
        return next((value for key, value in reversed(self.options) if key == name), None)

    def all_named(self, name: str) -> Iterator["Section"]:
        """Give the direct subsections of that name, in order."""
        return (section for section in self.sections if section.name == name)

    def whole(self, name: str) -> "Section":
        """Return all direct subsections of that name as one, an empty one where there is none.

        Corosync makes no difference between one `totem` section and two.
        """
        found = tuple(self.all_named(name))
        return Section(
            name=name,
            options=tuple(option for section in found for option in section.options),
            sections=tuple(inner for section in found for inner in section.sections),
        )

    def with_options(self, changes: Sequence[tuple[str, str]]) -> "Section":
        """Return the section with options replaced in place, added at the end, or removed by ""."""
        wanted = dict(changes)
        kept = [(key, wanted.get(key, value)) for key, value in self.options]
        known = {key for key, _ in kept}
        kept += [(key, value) for key, value in wanted.items() if key not in known]
        return replace(self, options=tuple((key, value) for key, value in kept if value != ""))

    def with_sections(self, name: str, sections: Sequence["Section"]) -> "Section":
        """Return the section with all direct subsections of that name replaced by these."""
        others = tuple(section for section in self.sections if section.name != name)
        place = next((i for i, s in enumerate(self.sections) if s.name == name), len(others))
        return replace(self, sections=(*others[:place], *sections, *others[place:]))


def _label(section: Section) -> str:
    """Return what a section is known by through a change. A number 0 is as good as none."""
    values = (section.find_option(name) for name in _TELLING_OPTIONS)
    return f"{section.name} {next((each for each in values if each and each != '0'), '')} {{"


@dataclass(slots=True)
class _OpenSection:
    """A section while it is read. `waiting` are comments whose line has not come yet."""

    name: str
    options: list[tuple[str, str]] = field(default_factory=list)
    sections: list[Section] = field(default_factory=list)
    comments: list[tuple[Place, str]] = field(default_factory=list)
    waiting: list[str] = field(default_factory=list)

    def add_option(self, name: str, value: str) -> None:
        self._put_comments_above(name)
        self.options.append((name, value))

    def add_section(self, inner: Section) -> None:
        label = _label(inner)
        self._put_comments_above(label)
        self.comments += [((label, *place), text) for place, text in inner.comments]
        self.sections.append(replace(inner, comments=()))

    def close(self) -> Section:
        self._put_comments_above(_END)
        return Section(
            name=self.name,
            options=tuple(self.options),
            sections=tuple(self.sections),
            comments=tuple(self.comments),
        )

    def _put_comments_above(self, line: str) -> None:
        self.comments += [((line,), text) for text in self.waiting]
        self.waiting.clear()


def parse_corosync_conf(text: str) -> Section:
    """Return the root section. Raises ValueError, naming the line, where the text is broken.

    As for Corosync, a line with `{` begins a section, whatever follows, and else one with a colon
    is an option. The mark that some editors put before the first letter is none of the text.
    """
    open_sections = [_OpenSection("")]
    for number, raw in enumerate(text.removeprefix(BYTE_ORDER_MARK).splitlines(), start=1):
        line, section = raw.strip(), open_sections[-1]
        comment = [line[line.index("#") :]] if "#" in line else []
        if not line or line.startswith("#"):
            section.waiting += comment
        elif "{" in line:
            name = line.partition("{")[0].strip()
            if not name or len(open_sections) > DEPTH_MAX:
                raise ValueError(
                    f"line {number}: a section needs a name, and sections can be nested at most"
                    f" {DEPTH_MAX} levels deep"
                )
            open_sections.append(_OpenSection(name, waiting=[] if "#" in name else comment))
        elif "}" in line and ":" not in line:
            if len(open_sections) == 1:
                raise ValueError(f"line {number}: '}}' has no matching opening brace")
            section.waiting += comment
            open_sections.pop()
            open_sections[-1].add_section(section.close())
        else:
            key, colon, value = line.partition(":")
            if not colon or not key.strip():
                raise ValueError(f"line {number}: expected 'name: value' or a section")
            section.add_option(key.strip(), value.strip())
    if len(open_sections) != 1:
        raise ValueError(f"the section '{open_sections[-1].name}' is not closed")
    return open_sections[0].close()


def render_corosync_conf(root: Section) -> str:
    """Return the text: options first, an empty line before each further section.

    Raises InvalidRequestError for what would be read as something else: after a line break or an
    opening brace a value would go on as lines and sections of its own.
    """
    places = set(_places(root, ()))
    comments: dict[Place, list[str]] = {}
    for place, text in root.comments:
        comments.setdefault(place if place in places else (*place[:-1], _END), []).append(text)
    return "\n".join(_lines(root, (), comments)) + "\n"


def _places(section: Section, around: Place) -> Iterator[Place]:
    """Give the places of all options and sections inside a section."""
    yield from ((*around, key) for key, _ in section.options)
    for inner in section.sections:
        place = (*around, _label(inner))
        yield place
        yield from _places(inner, place)


def _lines(section: Section, around: Place, comments: dict[Place, list[str]]) -> list[str]:
    """Return the lines inside a section, and take their comments out of `comments`."""
    indent = INDENT * len(around)

    def above(line: str) -> list[str]:
        return [f"{indent}{text}" for text in comments.pop((*around, line), ())]

    lines = []
    for key, value in section.options:
        _check_line(f"{key}: {value}", is_wrong=":" in key or key.startswith("#"))
        lines += [*above(key), f"{indent}{key}: {value}"]
    for inner in section.sections:
        _check_line(inner.name)
        if lines:
            lines.append("")
        label = _label(inner)
        lines += [*above(label), f"{indent}{inner.name} {{"]
        lines += [*_lines(inner, (*around, label), comments), f"{indent}}}"]
    return lines + above(_END)


def _check_line(line: str, *, is_wrong: bool = False) -> None:
    """Raise InvalidRequestError where a line would not be read back as the one that it is."""
    if is_wrong or "{" in line or line.splitlines() != [line]:
        words = f"corosync.conf cannot contain {line!a}: line breaks and braces are not allowed"
        raise refusal("conf-text", words, advice="  remove them from the value")


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfNode:
    """A node of the node list. `addresses` are in the order of the links."""

    name: str
    nodeid: int
    addresses: tuple[str, ...]
    links: tuple[int, ...] = ()
    """The number of each address's link, where these are not 0, 1 and so on."""
    options: tuple[tuple[str, str], ...] = ()
    """What else the file says of the node: `quorum_votes`."""
    is_named: bool = True
    """False where the file has no name for it."""

    def linked(self) -> tuple[tuple[int, str], ...]:
        """Return the number of each link with the node's address there."""
        numbers = self.links or range(len(self.addresses))
        return tuple(zip(numbers, self.addresses, strict=True))


def read_nodes(root: Section) -> tuple[ConfNode, ...]:
    """Return the node list; a node without a name is called by its first address."""
    nodes = []
    for node_list in root.all_named("nodelist"):
        for node in node_list.all_named("node"):
            rings = {key: value for key, value in node.options if _link_of(key) is not None}
            links = sorted((_link_of(key) or 0, value) for key, value in rings.items())
            numbers = tuple(number for number, _ in links)
            addresses = tuple(value for _, value in links)
            nodeid = node.find_option("nodeid") or "0"
            known = {*rings, "name", "nodeid"}
            nodes.append(
                ConfNode(
                    name=node.find_option("name") or next(iter(addresses), ""),
                    nodeid=clamped_int(nodeid) if nodeid.isdecimal() else 0,
                    addresses=addresses,
                    links=() if numbers == tuple(range(len(numbers))) else numbers,
                    options=tuple((key, value) for key, value in node.options if key not in known),
                    is_named=bool(node.find_option("name")),
                )
            )
    return tuple(nodes)


def _link_of(option: str) -> int | None:
    """Return the link whose address an option `ringN_addr` of a node is."""
    number = option.removeprefix("ring").removesuffix("_addr")
    return clamped_int(number) if option == f"ring{number}_addr" and number.isdecimal() else None


def read_link_numbers(root: Section) -> tuple[int, ...]:
    """Return the numbers of the links that the nodes have addresses for."""
    return tuple(sorted({number for node in read_nodes(root) for number, _ in node.linked()}))


def read_link_ports(root: Section) -> dict[int, int]:
    """Return the UDP port of each link, by its number."""
    is_knet = all(t.find_option("transport") in (None, "knet") for t in root.all_named("totem"))
    ports = {link: UDP_PORT + link if is_knet else UDP_PORT for link in read_link_numbers(root)}
    for totem in root.all_named("totem"):
        for interface in totem.all_named("interface"):
            link = interface.find_option("linknumber") or "0"
            port = interface.find_option("mcastport") or ""
            if link.isdecimal() and port.isdecimal() and clamped_int(link) in ports:
                ports[int(link)] = int(port)
    return ports


def read_cluster_name(root: Section) -> str:
    """Return the cluster's name, or ""."""
    names = (totem.find_option("cluster_name") for totem in root.all_named("totem"))
    return next((name for name in names if name), "")


def is_package_example(text: str) -> bool:
    """Say whether this is the file that a distribution's package brings: one node, on loopback.

    Such a file makes no cluster; Debian installs one and starts Corosync with it.
    """
    try:
        nodes = read_nodes(parse_corosync_conf(text))
    except ValueError:
        return False
    return len(nodes) == 1 and nodes[0].addresses in (("127.0.0.1",), ("::1",))


def read_names(text: str) -> tuple[str, tuple[str, ...]]:
    """Return the cluster's name and its nodes' names. Raises ValueError where it is broken."""
    root = parse_corosync_conf(text)
    return read_cluster_name(root), tuple(node.name for node in read_nodes(root))


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterConf:
    """What a new cluster's corosync.conf is made of.

    `links` are option sets of links with their number (`linknumber`), names as in the file.
    `system` is for machines where Corosync may not do all it wants (labs, containers).
    """

    name: str
    nodes: tuple[ConfNode, ...]
    transport: str = "knet"
    transport_options: tuple[tuple[str, str], ...] = ()
    crypto: tuple[tuple[str, str], ...] = (("cipher", "aes256"), ("hash", "sha256"))
    compression: tuple[tuple[str, str], ...] = ()
    links: tuple[tuple[tuple[str, str], ...], ...] = ()
    totem: tuple[tuple[str, str], ...] = ()
    quorum: tuple[tuple[str, str], ...] = ()
    system: tuple[tuple[str, str], ...] = ()
    uuid: str = ""
    log_file: str = LOG_FILE_DEFAULT
    """"" for none: then the system's log has all."""
    extra: tuple[Section, ...] = field(default=())


def build_corosync_conf(conf: ClusterConf) -> str:
    """Return the corosync.conf of a new cluster; two nodes get `two_node`."""
    root = Section(
        sections=(
            _totem(conf),
            Section(name="nodelist", sections=tuple(node_section(node) for node in conf.nodes)),
            _quorum(conf),
            Section(
                name="logging",
                options=(
                    ("to_logfile", "yes" if conf.log_file else "no"),
                    *((("logfile", conf.log_file),) if conf.log_file else ()),
                    ("to_syslog", "yes"),
                    ("timestamp", "on"),
                ),
            ),
            *((Section(name="system", options=conf.system),) if conf.system else ()),
            *conf.extra,
        )
    )
    return render_corosync_conf(root)


def _totem(conf: ClusterConf) -> Section:
    is_knet = conf.transport == "knet"
    options = [
        ("version", "2"),
        ("cluster_name", conf.name),
        ("transport", conf.transport),
        *conf.totem,
        *conf.transport_options,
        *((f"knet_compression_{key}", value) for key, value in conf.compression),
        *((f"crypto_{key}", value) for key, value in conf.crypto if is_knet),
        *((("cluster_uuid", conf.uuid),) if conf.uuid else ()),
    ]
    ordered = sorted(conf.links, key=lambda one: dict(one).get("linknumber", "0"))
    links = tuple(Section(name="interface", options=options) for options in ordered)
    return Section(name="totem", options=tuple(options), sections=links)


def node_section(node: ConfNode) -> Section:
    """Return a node's section in the node list."""
    rings = tuple((f"ring{link}_addr", address) for link, address in node.linked())
    own = (*((("name", node.name),) if node.is_named else ()), ("nodeid", str(node.nodeid)))
    return Section(name="node", options=(*rings, *own, *node.options))


def _quorum(conf: ClusterConf) -> Section:
    given = Section(name="quorum", options=conf.quorum)
    two = ((TWO_NODE, "1"),) if _wants_two_node(len(conf.nodes), given) else ()
    return Section(name="quorum", options=(("provider", "corosync_votequorum"), *two, *conf.quorum))


def with_nodes(root: Section, nodes: Sequence[ConfNode]) -> Section:
    """Return the configuration with these nodes, and what follows from their number."""
    node_list = Section(name="nodelist", sections=tuple(node_section(node) for node in nodes))
    return with_two_node(root.with_sections("nodelist", (node_list,)))


def with_two_node(root: Section) -> Section:
    """Return the configuration with `two_node` as its nodes and its quorum section want it."""
    quorum = root.whole("quorum")
    value = "1" if _wants_two_node(len(read_nodes(root)), quorum) else ""
    return root.with_sections("quorum", (quorum.with_options(((TWO_NODE, value),)),))


def _wants_two_node(nodes: int, quorum: Section) -> bool:
    """Decide for every way in which a corosync.conf is made or changed: is `two_node` to be set?

    It lets either of two nodes go on without the other. Beside a quorum device or
    auto_tie_breaker, which say that only one of them may, both halves of a cut would go on, or
    Corosync would not start. Source: votequorum(5).
    """
    has_device = next(quorum.all_named("device"), None) is not None
    has_tie_breaker = quorum.find_option("auto_tie_breaker") == "1"
    return nodes == TWO_NODES and not has_device and not has_tie_breaker


def is_tie_breaker_ignored(root: Section) -> bool:
    """Say whether Corosync passes over auto_tie_breaker, as it does with an odd number of votes.

    With wait_for_all it counts also there. Source: what votequorum says at its start.
    """
    options = dict(root.whole("quorum").options)
    votes = [dict(node.options).get("quorum_votes", "1") for node in read_nodes(root)]
    if "expected_votes" in options:  # It overrides the sum.
        votes = [options["expected_votes"]]
    is_odd = sum(clamped_int(each) for each in votes if each.isdecimal()) % 2 == 1
    is_wanted = options.get("auto_tie_breaker") == "1"
    return is_odd and is_wanted and options.get("wait_for_all") != "1"


def find_quorum_fault(root: Section) -> str:
    """Return why Corosync would end at its start because of its quorum options, "" if it would not.

    Where it would pass over auto_tie_breaker, last_man_standing may not be set.
    """
    is_standing = root.whole("quorum").find_option("last_man_standing") == "1"
    if is_standing and is_tie_breaker_ignored(root):
        return (
            "with an odd number of votes, auto_tie_breaker=1 together with last_man_standing=1"
            " requires wait_for_all=1"
        )
    return ""
