"""Which files of a web server are the same on all nodes, and how it is tested and reloaded."""

from collections.abc import Iterator
from glob import escape
from posixpath import basename, dirname

from msgspec.structs import replace

from paceline.commands.service.builtin.web import servers
from paceline.commands.service.builtin.web.files import ServerFiles, virtual_ips
from paceline.commands.service.builtin.web.servers import Layout
from paceline.commands.service.builtin.web.status_page import STATUS_FILE
from paceline.commands.service.recipe import Job, SyncedFiles
from paceline.commands.service.setups import PATHS_MAX, mount_points
from paceline.commands.service.sync.choosing import is_turned_off
from paceline.ports.file_calls import Examination
from paceline.ports.host_calls import RunProgram
from paceline.services.files.certbot import CERTBOT, CERTBOT_SCRATCH
from paceline.services.server_text import with_definitions, without_comments

_USUAL_USERS = ("www-data", "apache", "wwwrun")
"""PHP-FPM runs as one of these, whichever user the server has."""
_EDITORS = (".*.sw[nop]",)
_NGINX_WORKERS = RunProgram(argv=("pgrep", "-f", "^nginx: worker process"))
"""Its reload only sends a signal. If the master cannot use the configuration, it keeps these."""


def synced_files(job: Job, layout: Layout, files: ServerFiles, *, is_unit: bool) -> SyncedFiles:
    """Return the files that the configuration of one node names."""
    folder = dirname(layout.folder or layout.config)
    # The site may write below a document root, so nothing there may name further paths.
    roots = tuple(f"{each}/" for each in _content(files.text))
    trusted = {path: text for path, text in files.texts.items() if not path.startswith(roots)}
    text = without_comments("\n".join(trusted.values()))
    included = trusted if len(trusted) == len(files.texts) else ()
    tls_files = servers.read_tls_files(with_definitions(text))
    named = (*(x for x in included if not x.startswith("/usr/")), *tls_files)
    paths = map(_with_certbot, named)
    outside = (
        x for x in dict.fromkeys(paths) if x not in files.texts or not x.startswith(folder + "/")
    )
    program, *options = files.command.argv
    test = "-c" if layout.server == "haproxy" else "-t"
    content = dict.fromkeys(_content(text))
    # A change of a certificate or an included file needs a reload, also below a document root.
    mixed = [x for x in content if any(y.startswith(f"{x}/") for y in (*files.texts, *named))]
    return SyncedFiles(
        paths=(folder, *mixed, *outside)[:PATHS_MAX],
        content=tuple(content)[:PATHS_MAX],
        guessed=(*content, *(x for x in included if not x.startswith("/etc/"))),
        used=tuple(x for x in servers.read_other_paths(text) if x not in content)[:PATHS_MAX],
        certificates=tuple(dict.fromkeys(map(_with_certbot, tls_files))),
        is_off=is_turned_off(job),
        excludes=(STATUS_FILE, *CERTBOT_SCRATCH, *_EDITORS),
        test=replace(files.command, argv=(program, test, *options)),
        excuses=(*mount_points(job), *_binding_errors(job)),
        examination=Examination(
            list_files=replace(files.command, argv=(program, *layout.test, *options)),
            files=tuple(map(escape, files.texts)),
            virtual_ips=tuple(virtual_ips(job)),
        ),
        reload=_reload(job, layout, files.command, is_unit=is_unit),
        server=f"{job.name}-server",
        is_running=RunProgram(argv=("systemctl", "is-active", layout.unit)) if is_unit else None,
        workers=_NGINX_WORKERS if layout.server == "nginx" else None,
        writers=tuple(sorted({servers.read_user(text), *_USUAL_USERS} - {"", "root"})),
    )


def _with_certbot(path: str) -> str:
    return CERTBOT if path.startswith(f"{CERTBOT}/") else path


def _binding_errors(job: Job) -> Iterator[str]:
    """A standby lacks the virtual IPs. Any other address would keep nginx from starting there."""
    return (f"bind() to [{x}]" if ":" in x else f"bind() to {x}" for x in virtual_ips(job))


def _content(text: str) -> list[str]:
    return [*servers.read_folders(text), *servers.read_aliases(text)]


def _reload(job: Job, layout: Layout, command: RunProgram, *, is_unit: bool) -> RunProgram:
    if is_unit:
        return RunProgram(argv=("systemctl", "reload", layout.unit))
    if layout.server == "nginx":
        return replace(command, argv=(*command.argv, "-s", "reload"))
    # The agent chooses this file, unless the configuration names one.
    name = basename(command.argv[0]).removesuffix("ctl")
    pid_file = f"PidFile /run/{name}-{job.name}-server.pid"
    return replace(command, argv=(*command.argv, "-C", pid_file, "-k", "graceful"))
