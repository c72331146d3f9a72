"""Whether the configuration has anything for `watching` to do, without loading that part."""

from pathlib import Path

from paceline.cib.features.builtin_alerts import MAIL, WEBHOOK
from paceline.cib.options.service_meta import CHECK, SERVICE
from paceline.cib.parse.option_names import FENCE_TESTS

SIGNS = tuple(word.encode() for word in (MAIL, WEBHOOK, CHECK, SERVICE, FENCE_TESTS))


class WatchedWork:
    """Searches the stored configuration, and again only when the file has changed."""

    def __init__(self, cib_file: Path, signs: tuple[bytes, ...] = SIGNS) -> None:
        """Read nothing yet. There is work if the configuration contains one of the `signs`."""
        self._cib_file, self._signs = cib_file, signs
        self._seen: tuple[int, int] | None = None
        self._exists = False

    def exists(self) -> bool:
        """Say whether it may have a built-in alert, check, service or schedule of fence tests."""
        try:
            status = self._cib_file.stat()
            if (stamp := (status.st_ino, status.st_mtime_ns)) != self._seen:
                document = self._cib_file.read_bytes()
                self._seen, self._exists = stamp, any(sign in document for sign in self._signs)
        except OSError:
            self._seen, self._exists = None, False
        return self._exists
