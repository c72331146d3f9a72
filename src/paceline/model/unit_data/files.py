"""Tell a unit's data from its other files, as an expression for find(1).

Only names, modes and owners are used. In doubt a file is data: a wrong refusal costs an option,
and a wrong acceptance costs the data.
"""

from collections.abc import Iterable
from glob import escape

from paceline.model.unit_data.places import Place

CONFIGURATION = ("*.conf", "*.cnf", "*.cfg", "*.cf", "*.ini", "*.toml", "*.yaml", "*.yml")
SCRIPTS = ("*.sh", "*.py", "*.js", "*.rb", "*.pl")
_SCRATCH_FOLDERS = (
    "cache", ".cache", "log", "logs", "tmp", "temp", "run", "lost+found", ".ssh", "__pycache__",
)  # fmt: skip
_NEVER_DATA = (
    "*.log", "*.log.*", "*_log", "*.pid", "*.lock", "*.lck", "*.tmp", "*.cache", "*.conf", "*.cnf",
    "*.cfg", "*.ini", ".bash*", ".profile", ".*_history", ".lesshst", ".viminfo", "root.key",
    "root.hints", "*.drift", "*.prom", "autosave.json", "instance.uuid", "last_clean.json",
)  # fmt: skip
_PROGRAM_FOLDERS = (
    ".git", ".npm", ".venv", "venv", "node_modules", "site-packages", "vendor", "bin", "lib",
    "dist", "static", "assets", "templates", "locale", "locales", "conf", "config", "etc", "jre",
)  # fmt: skip
_PROGRAM_FILES = (
    *CONFIGURATION, *SCRIPTS, "*.pyc", "*.mjs", "*.cjs", "*.ts", "*.map", "*.php", "*.go", "*.rs",
    "*.c", "*.h", "*.jar", "*.war", "*.class", "*.so", "*.so.*", "*.dll", "*.html", "*.htm",
    "*.css", "*.svg", "*.ico", "*.woff*", "*.ttf", "*.pem", "*.crt", "*.key", "*.env", ".env*",
    "*.properties", "*.service", "*.example", ".git*", ".*rc", ".*ignore", "go.mod", "go.sum",
    "README*", "LICENSE*", "COPYING*", "NOTICE*", "CHANGELOG*", "VERSION", "Makefile", "Dockerfile",
    "Containerfile", "Caddyfile", "Corefile", "Gemfile", "requirements*.txt", "robots.txt",
    "package*.json", "composer.json", "*config.json", "*settings*.json", "*.deps.json",
)  # fmt: skip


def search_words(
    place: Place, *, is_folder: bool, skipped: Iterable[str], writer: str, newer_than: str
) -> tuple[str, ...]:
    """Return the `find` command for the data in a place, without its action.

    It does not enter the `skipped` folders. If they are not "", it lists only what the user
    `writer` may change, and what is newer than the file `newer_than`.
    """
    folders = (*_SCRATCH_FOLDERS, *(() if place.is_for_data else _PROGRAM_FOLDERS))
    names = (*_NEVER_DATA, *(() if place.is_for_data else _PROGRAM_FILES))
    pruned = _any(*(("-name", x) for x in folders), *(("-path", escape(x)) for x in skipped))
    return (
        "find", place.path, "-ignore_readdir_race", "-mindepth", str(int(is_folder)),
        "-type", "d", *pruned, "-prune", "-o",
        "-type", "f", "-size", "+0", "!", *_any(*(("-name", x) for x in names)),
        *(() if place.is_for_data else ("-perm", "/222", "!", "-perm", "/111")),
        *(_any(("-user", writer), ("-perm", "/022")) if writer else ()),
        *(("-newer", newer_than) if newer_than else ()),
    )  # fmt: skip


def _any(*tests: tuple[str, str]) -> tuple[str, ...]:
    return ("(", *[word for each in tests for word in ("-o", *each)][1:], ")")
