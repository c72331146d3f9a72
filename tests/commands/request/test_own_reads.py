"""Which changes since a command's first read keep it from writing a setting."""

import pytest

from paceline.cib.tree import parse_cib
from paceline.commands.request.own_reads import OwnReads
from paceline.model.errors import InvalidRequestError
from paceline.ports.cib_store import CibSnapshot, PushOutcome


def with_priority(value: int) -> bytes:
    return f"""<cib><configuration><crm_config/><nodes/><resources>
    <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="m">
    <nvpair id="p" name="priority" value="{value}"/></meta_attributes></primitive>
    </resources><constraints/></configuration></cib>""".encode()


class Store:
    is_live = True
    document = with_priority(1)

    def read(self) -> CibSnapshot:
        return CibSnapshot(document=self.document, version=self.document.decode())

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        self.document = document
        return PushOutcome()


def test_command_may_overwrite_its_own_change_but_not_that_of_another() -> None:
    store = Store()
    ours, theirs = OwnReads(store), OwnReads(store)
    theirs.read()
    ours.push(with_priority(2), based_on=ours.read().version)
    wanted = parse_cib(with_priority(3))
    ours.check_not_overtaken(parse_cib(ours.read().document), wanted)
    with pytest.raises(InvalidRequestError, match="someone else changed resource web"):
        theirs.check_not_overtaken(parse_cib(theirs.read().document), wanted)
