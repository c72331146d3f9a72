"""What ACLs hide from a user is never reported to that user as missing."""

import pytest
from msgspec.structs import replace
from tests.commands.command_line import NOW_MS, CibInMemory, CommandLine
from tests.commands.status_cib import CIB

from paceline.commands.request.snapshots import status_of
from paceline.daemon.permissions import readable_by
from paceline.ports.cib_store import CibSnapshot

DEVICE = '<resources><primitive id="power" class="stonith" type="fence_lab"/>'
ACLS = """<constraints/><acls><acl_role id="r">{}</acl_role>
<acl_target id="ann"><role id="r"/></acl_target></acls>"""


class RestrictedCib(CibInMemory):
    """Answers as the daemon answers ann."""

    def read(self) -> CibSnapshot:
        whole = super().read()
        status = replace(status_of(whole, NOW_MS), local_node="web1")
        shown = readable_by("ann", whole.document, status)
        return CibSnapshot(shown.configuration, "1", shown.status, is_partial=shown.is_partial)


def as_ann(*permissions: tuple[str, str]) -> CommandLine:
    rules = "".join(
        f'<acl_permission id="p{number}" kind="{kind}" xpath="{xpath}"/>'
        for number, (kind, xpath) in enumerate(permissions)
    )
    document = CIB.decode().replace('"stonith-enabled" value="false"', '"enable-acl" value="true"')
    document = document.replace("<resources>", DEVICE).replace("<constraints/>", ACLS.format(rules))
    pcs = CommandLine()
    pcs.cib = RestrictedCib(document)
    return pcs


@pytest.mark.parametrize(
    "permissions",
    [
        [("read", "/cib/status")],
        [("read", "/cib"), ("deny", "//primitive[@class='stonith']")],
    ],
)
def test_hidden_fence_device_is_not_called_missing(permissions) -> None:
    pcs = as_ann(*permissions)
    assert "WARNINGS" not in pcs.ok("status")
    overview = " ".join(pcs.ok("overview").split())
    assert "no fence device" not in overview and "cannot be fenced" not in overview
    assert "you may not read the whole configuration" in overview
    assert "web2 is offline" in overview
    assert "fence device" not in pcs.ok("overview resource Web")


def test_hidden_acls_limit_nothing() -> None:
    assert "may not read" not in as_ann(("read", "/cib"), ("deny", "//acls")).ok("overview")
