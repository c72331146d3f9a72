"""Apache and nginx under their OCF agents, which need a status page. Pure.

The page gets a virtual host of its own on a loopback address that nothing else uses. So the site's
redirects and proxies cannot hide it, and no client can reach it.
"""

from collections.abc import Sequence

from paceline.commands.service.web_servers import HTTP_PORT, Layout, Listen, is_reached_at

STATUS_HOST, STATUS_FILE = "127.0.0.2", "paceline-status.conf"
_HEADER = "# Written by 'paceline service add web'. The cluster monitors this status page.\n"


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
        socket.port == port and is_reached_at(socket, STATUS_HOST) for socket, _ in listens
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


def agent_of(layout: Layout, port: int) -> tuple[str, ...]:
    """Return the agent with its parameters, for `resource create`."""
    config, site = f"configfile={layout.config}", f"http://{STATUS_HOST}:{port}"
    if layout.server == "apache":
        return ("ocf:heartbeat:apache", config, f"statusurl={site}/server-status")
    monitor = ("op", "monitor", "interval=10s", "timeout=30s", "OCF_CHECK_LEVEL=10")
    return ("ocf:heartbeat:nginx", config, f"status10url={site}/nginx_status", *monitor)
