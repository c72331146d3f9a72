"""Apache and nginx under their OCF agents, which need a status page. Pure.

The page gets a virtual host of its own on a loopback address that nothing else uses. So the site's
redirects and proxies cannot hide it, and no client can reach it.
"""

from collections.abc import Sequence

from paceline.commands.service.addresses import is_reached_at
from paceline.commands.service.builtin.web.servers import HTTP_PORT, Layout, Listen
from paceline.commands.service.parts import Operation, Resource

STATUS_HOST, STATUS_FILE = "127.0.0.2", "paceline-status.conf"
_HEADER = "# Written by 'paceline service add web'. The cluster monitors this status page.\n"
_NGINX_MONITOR = Operation(
    name="monitor", interval="10s", timeout="30s", options={"OCF_CHECK_LEVEL": "10"}
)


def status_page(layout: Layout, port: int, listens: Sequence[Listen]) -> str:
    """Return the text of the file that serves the page."""
    place = f"{STATUS_HOST}:{port}"
    if layout.server == "nginx":
        return (
            f"{_HEADER}server {{\n    listen {place};\n    access_log off;\n"
            "    location /nginx_status { stub_status; }\n}\n"
        )
    # Apache refuses a Listen that overlaps another.
    is_heard = not listens or any(
        socket.port == port and is_reached_at(socket, STATUS_HOST) for socket, *_ in listens
    )
    return (
        f"{_HEADER}{'' if is_heard else f'Listen {place}{chr(10)}'}"
        f"<VirtualHost {place}>\n"
        "    ServerName paceline-status.invalid\n"
        "    <IfModule proxy_module>\n"
        "        ProxyPassInherit Off\n"
        "    </IfModule>\n"
        "    <Location /server-status>\n"
        "        SetHandler server-status\n"
        "        Require local\n"
        "    </Location>\n"
        "</VirtualHost>\n"
    )


def status_port(port: int, *, is_tls: bool) -> int:
    """Return the port of the page, which is plain HTTP."""
    return HTTP_PORT if is_tls else port


def agent_resource(name: str, layout: Layout, port: int) -> Resource:
    """Return the server as a resource of its agent."""
    agent, site = f"ocf:heartbeat:{layout.server}", f"http://{STATUS_HOST}:{port}"
    if layout.server == "apache":
        parameters = {"configfile": layout.config, "statusurl": f"{site}/server-status"}
        return Resource(id=name, agent=agent, parameters=parameters)
    parameters = {"configfile": layout.config, "status10url": f"{site}/nginx_status"}
    return Resource(id=name, agent=agent, parameters=parameters, operations=(_NGINX_MONITOR,))
