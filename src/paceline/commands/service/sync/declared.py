"""Put together which files a service has: its recipe's, and the user's additions."""

from glob import escape

from paceline.cib.features.synced_files import read_additions
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.recipe import Job, SyncedFiles
from paceline.commands.service.setups import mount_points
from paceline.ports.file_calls import GIT, Declared, Usage


def declare(job: Job, main: str, files: SyncedFiles) -> Declared:
    """Return the service's paths. What is on a disk that the cluster mounts is left out."""
    if files.is_off:
        return Declared()
    added = read_additions(read_configured(job), main)
    paths = {*files.paths, *files.content, *added.paths}
    excludes = {*files.excludes, *added.excludes, *map(escape, mount_points(job))}
    is_default = GIT not in excludes and not any(GIT in each.split("/") for each in paths)
    if is_default:
        excludes.add(GIT)
    return Declared(
        paths=tuple(sorted(paths)),
        excludes=tuple(sorted(excludes)),
        guessed=tuple(x for x in files.guessed if x in paths and x not in added.paths),
        used=files.used,
        may_keep_git=is_default,
    )


def usage_of(files: SyncedFiles) -> Usage:
    """Return how the service uses its files. A path of both kinds is content that is reloaded."""
    configuration = tuple(each for each in files.paths if each not in files.content)
    return Usage(writers=files.writers, configuration=configuration, content=files.content)
