"""The recipe `web`: Apache, nginx or haproxy in a group with a virtual IP.

The agents' status page gets a virtual host of its own on a loopback address that nothing else
uses. So the site's redirects and proxies cannot hide it, and no client can reach it.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from paceline.commands.request.questions import ask_value
from paceline.commands.service.cleanup import inspect_for_cleanup
from paceline.commands.service.preflight import refuse_if_managed
from paceline.commands.service.recipe import (
    ADDRESS,
    Job,
    Option,
    OptionType,
    Plan,
    Recipe,
    address_of,
    create_address,
    endpoint,
    report_missing,
)
from paceline.ports.host_calls import (
    HostChange,
    HostInspected,
    InspectHost,
    MakeDirectory,
    RemoveFile,
    RunProgram,
    WriteFile,
)

STATUS_HOST, STATUS_FILE = "127.0.0.2", "paceline-status.conf"
HTTP_PORT, HTTPS_PORT = 80, 443
_HEADER = "# Written by 'paceline service add web'. The cluster monitors this status page.\n"
_PACKAGES = {
    "apache": {"debian": "apache2", "redhat": "httpd", "suse": "apache2"},
    "nginx": dict.fromkeys(("debian", "redhat", "suse"), "nginx"),
    "haproxy": dict.fromkeys(("debian", "redhat", "suse"), "haproxy"),
}
_WILDCARDS = ("", "*", "0.0.0.0", "::")
_LISTEN = re.compile(
    r"(?:^|[{;])[ \t]*(?:listen|bind)[ \t]+(?:(\S*):)?(\d+)(?![\w.-])", re.I | re.M
)
_PROGRAMS = ("apache2ctl", "apache2", "httpd", "nginx", "haproxy")


@dataclass(frozen=True, slots=True, kw_only=True)
class Layout:
    """Where a distribution keeps a server. `folder` has the files that `config` includes."""

    server: str
    unit: str
    config: str
    test: tuple[str, ...]
    """The arguments with which its program checks the configuration."""
    programs: tuple[str, ...]
    folder: str = ""
    more: tuple[str, ...] = ()

    @property
    def files(self) -> tuple[str, ...]:
        """The files that may say where it listens."""
        return (self.config, *self.more, *((f"{self.folder}/*.conf",) if self.folder else ()))


LAYOUTS = (
    Layout(
        server="apache", unit="apache2", config="/etc/apache2/apache2.conf",
        programs=("apache2ctl",), test=("-t",), folder="/etc/apache2/conf-enabled",
        more=("/etc/apache2/ports.conf", "/etc/apache2/sites-enabled/*.conf"),
    ),
    Layout(
        server="apache", unit="httpd", config="/etc/httpd/conf/httpd.conf",
        programs=("httpd", "apache2"), test=("-t", "-f", "/etc/httpd/conf/httpd.conf"),
        folder="/etc/httpd/conf.d",
    ),
    Layout(
        server="nginx", unit="nginx", config="/etc/nginx/nginx.conf", programs=("nginx",),
        test=("-t",), folder="/etc/nginx/conf.d", more=("/etc/nginx/sites-enabled/*",),
    ),
    Layout(
        server="haproxy", unit="haproxy", config="/etc/haproxy/haproxy.cfg", programs=("haproxy",),
        test=("-c", "-f", "/etc/haproxy/haproxy.cfg"), more=("/etc/haproxy/conf.d/*.cfg",),
    ),
)  # fmt: skip


def plan(job: Job) -> Plan:
    """Plan a group of the virtual IP and the server."""
    layout = _choose_layout(job)
    refuse_if_managed(job, (layout.server, layout.unit))
    hosts = job.inspect(
        InspectHost(programs=(*layout.programs, "wget", "curl"), files=layout.files)
    )
    texts = {node: _text_of(host) for node, host in hosts.items()}
    port = _choose_port(job, layout, texts)
    status_port = HTTP_PORT if port == HTTPS_PORT else port
    changes: list[tuple[str, HostChange]] = []
    for node, host in hosts.items():
        _check_node(job, layout, node, host)
        if not layout.folder:
            continue
        path = f"{layout.folder}/{STATUS_FILE}"
        text = _status_page(layout, status_port, _listens(texts[node]))
        if path not in host.paths or host.paths[path].text != text:
            if not any(each.startswith(f"{layout.folder}/") for each in host.paths):
                changes.append((node, MakeDirectory(path=layout.folder)))
            changes.append((node, WriteFile(path=path, text=text)))
    is_tcp = layout.server == "haproxy" and any(
        re.search(r"mode\s+tcp", t) or not re.search(r"mode\s+http", t) for t in texts.values()
    )
    scheme = "tcp" if is_tcp else "https" if port == HTTPS_PORT else "http"
    group = ("group", job.name)
    server = ("resource", "create", f"{job.name}-server", *_agent(layout, status_port), *group)
    return Plan(
        resources=(job.name,),
        commands=(create_address(job, *group), server),
        check=endpoint(job, scheme, port) + ("" if is_tcp else "/"),
        detected={"server": layout.server, "port": str(port)},
        ports=(port,),
        programs=("apache2", "httpd") if layout.server == "apache" else layout.programs,
        units=(layout.unit,),
        changes=tuple(changes),
        notes=("Keep the server's configuration and content the same on all nodes.",),
    )


def _choose_layout(job: Job) -> Layout:
    """Return the server that was asked for or is installed. It must be on every node."""
    hosts = job.inspect(
        InspectHost(
            programs=_PROGRAMS,
            paths=tuple(each.config for each in LAYOUTS),
            units=tuple(each.unit for each in LAYOUTS),
        )
    )

    def nodes_with(layout: Layout) -> list[str]:
        return [
            node
            for node, host in hosts.items()
            if layout.config in host.paths
            and any(each in host.programs for each in layout.programs)
        ]

    def rank(layout: Layout) -> tuple[bool, int]:
        is_running = any(host.units[layout.unit].is_active for host in hosts.values())
        return is_running and bool(nodes_with(layout)), len(nodes_with(layout))

    server = job.answers["server"]
    if not server:
        installed = list(dict.fromkeys(each.server for each in LAYOUTS if nodes_with(each)))
        server = max(LAYOUTS, key=rank).server
        if len(installed) > 1:
            server = ask_value(
                job.request, "server", "Web server", default=server, choices=installed
            )
    layout = max((each for each in LAYOUTS if each.server == server), key=rank)
    for node, host in hosts.items():
        if node in nodes_with(layout):
            continue
        if any(each.server == server and node in nodes_with(each) for each in LAYOUTS):
            message = f"{node} has no {layout.config}: all nodes need the same paths for {server}"
            job.error("different-paths", message, "Choose nodes of one distribution with --nodes.")
        else:
            report_missing(job, node, host, server, **_PACKAGES[server])
    job.request.findings.stop_if_errors()
    return layout


def _text_of(host: HostInspected) -> str:
    """Return the server's configuration without comments and without the status page."""
    texts = (state.text for path, state in host.paths.items() if not path.endswith(STATUS_FILE))
    return re.sub(r"#.*", "", "\n".join(texts))


def _listens(text: str) -> list[tuple[str, int]]:
    return [(host.strip("[]"), int(port)) for host, port in _LISTEN.findall(text)]


def _choose_port(job: Job, layout: Layout, texts: Mapping[str, str]) -> int:
    """Return the port that clients use. The server must listen on it at the virtual IP."""
    listens = {node: _listens(text) for node, text in texts.items()}
    ports = {
        node: [port for host, port in found if host in (*_WILDCARDS, address_of(job))]
        for node, found in listens.items()
    }
    first = ports[job.nodes[0]]
    usual = next((each for each in (HTTP_PORT, HTTPS_PORT, *first) if each in first), HTTP_PORT)
    port = int(job.answers["port"] or usual)
    for node, found in ports.items():
        if port in found:
            continue
        message = f"{layout.server} on {node} does not listen on {address_of(job)}, port {port}"
        if job.answers["port"]:  # The directive may be in a file that was not read.
            job.request.findings.warn(
                "not-listening", f"{message}, as far as {layout.config} shows"
            )
        else:
            advice = (
                f"Add that to {layout.config}. If another file has it, name the port with --port."
            )
            job.error("not-listening", message, advice)
    return port


def _check_node(job: Job, layout: Layout, node: str, host: HostInspected) -> None:
    if layout.folder and not host.programs.keys() & {"wget", "curl"}:
        what = "curl, which the agent needs to read the status page,"
        report_missing(job, node, host, what, debian="curl", redhat="curl", suse="curl")
    program = next(each for each in layout.programs if each in host.programs)
    done = job.hosts.query(node, RunProgram(argv=(program, *layout.test)))
    # nginx also tries to bind, and the virtual IP is not there yet.
    if done.status and "Cannot assign requested address" not in done.err:
        said = "".join(f"\n  {line}" for line in (done.err or done.out).splitlines()[-5:])
        job.error(
            "invalid-server-config",
            f"the configuration of {layout.server} on {node} is invalid:{said}",
        )


def _status_page(layout: Layout, port: int, listens: Sequence[tuple[str, int]]) -> str:
    place = f"{STATUS_HOST}:{port}"
    if layout.server == "nginx":
        return (
            f"{_HEADER}server {{\n    listen {place};\n    access_log off;\n"
            "    location /nginx_status { stub_status; }\n}\n"
        )
    # Apache refuses a Listen that overlaps another.
    is_heard = not listens or any(each == port and host in _WILDCARDS for host, each in listens)
    return (
        f"{_HEADER}{'' if is_heard else f'Listen {place}{chr(10)}'}"
        f"<VirtualHost {place}>\n"
        "    ServerName paceline-status.invalid\n"
        "    <Location /server-status>\n"
        "        SetHandler server-status\n"
        "        Require local\n"
        "    </Location>\n"
        "</VirtualHost>\n"
    )


def _agent(layout: Layout, port: int) -> tuple[str, ...]:
    config, site = f"configfile={layout.config}", f"http://{STATUS_HOST}:{port}"
    if layout.server == "apache":
        return ("ocf:heartbeat:apache", config, f"statusurl={site}/server-status")
    if layout.server == "nginx":
        monitor = ("op", "monitor", "interval=10s", "timeout=30s", "OCF_CHECK_LEVEL=10")
        return ("ocf:heartbeat:nginx", config, f"status10url={site}/nginx_status", *monitor)
    return ("systemd:haproxy", "op", "monitor", "interval=10s", "timeout=100s")


def after_remove(job: Job) -> Sequence[str]:
    """Remove the status page."""
    server = job.answers["server"]
    paths = tuple(
        f"{each.folder}/{STATUS_FILE}" for each in LAYOUTS if each.server == server and each.folder
    )
    for node, host in inspect_for_cleanup(job, paths).items():
        for path in host.paths:
            job.hosts.change(node, RemoveFile(path=path))
    return (f"The configuration and content of {server} were kept. It does not start at boot.",)


RECIPE = Recipe(
    kind="web",
    help="Run Apache, nginx or haproxy with a virtual IP.",
    options=(
        ADDRESS,
        Option(
            name="server",
            help="Web server (default: the one that is installed)",
            type=OptionType.CHOICE,
            choices=tuple(_PACKAGES),
        ),
        Option(
            name="port",
            help="Port for clients (default: from the server's configuration)",
            type=OptionType.PORT,
        ),
    ),
    plan=plan,
    after_remove=after_remove,
)
