"""Judge the plan of a node with release 0.5.0, which protects none of its files by itself."""

from collections.abc import Collection

from msgspec.structs import replace

from paceline.commands.service.sync.site import Site
from paceline.model.errors import refusal
from paceline.model.service.file_tree import Harm, is_within, path_text
from paceline.ports.file_calls import Names, Planned
from paceline.services.files.protection import consent_code, main_file_of
from paceline.services.files.scope import Regions


def judge_plan(site: Site, node: str, planned: Planned, shared: Collection[bytes]) -> Planned:
    """Return the plan, with all content that an active node would lose marked as harm.

    Raises InvalidRequestError if the node might write to one of the `shared` folders.
    """
    lost = (*planned.replaced.first, *planned.deleted.first)
    named = [each.encode() for each in (*planned.added.first, *lost)]
    for folder in sorted(shared):
        if len(named) < planned.step_count or any(is_within(each, folder) for each in named):
            raise refusal(
                "old-release",
                f"{node} runs an older release of Paceline, which could write to the shared folder "
                f"{path_text(folder)}; upgrade it first, or name only other paths",
            )
    configuration = Regions({x.encode(): True for x in ("/etc", *site.usage.configuration)})
    journals = (x for x in planned.added.first if main_file_of(x.encode()) != x.encode())
    content = tuple(each for each in (*lost, *journals) if each.encode() not in configuration)
    count = len(content) + planned.replaced.count + planned.deleted.count - len(lost)
    if not count or node not in site.active:
        return planned
    code = consent_code((planned.replaced, planned.deleted, content))
    return replace(planned, harm={Harm.UNKNOWN: Names(count, content)}, harm_code=code)
