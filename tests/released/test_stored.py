"""What a release stored or sent is read, whole, by this one.

`tests/released/COMMIT` holds what that commit wrote. `samples.jsonl` has a sample of every class
that goes over the ring, into the journal, through the daemon's socket or between nodes
(`write_samples.py`). `state` is the folder of one of three nodes of a lab; its keys open nothing
any more. Beside it stands what the release's commands saved.
"""

import json
import shlex
import shutil
from base64 import b64decode
from pathlib import Path

import pytest
from old_release import EMPTY, TODAY, Line
from read_samples import read

from paceline.adapters.auth.certificates import NodeCertificates, is_signed_by, name_of
from paceline.adapters.auth.token_store import FileTokenBook
from paceline.adapters.node_paths import node_paths
from paceline.adapters.storage.checkpoints import KeptCheckpoints
from paceline.adapters.storage.cib_mirror import check_cib_files, read_cib_copy
from paceline.adapters.storage.journal import JournalFile
from paceline.cib.xml_text import parse_text
from paceline.replica.member.storage.recovery import recover

HERE = Path(__file__).parent
RELEASES = sorted(path.parent for path in HERE.glob("*/samples.jsonl"))
SAMPLES = [
    pytest.param(sample, id=f"{release.name}-{sample['kind']}-{sample['class']}")
    for release in RELEASES
    for sample in map(json.loads, (release / "samples.jsonl").read_text().splitlines())
]


def holds(found: object, wanted: object) -> bool:
    """Say whether all that was written is there; a newer release may know more fields."""
    if isinstance(wanted, dict) and isinstance(found, dict):
        return all(name in found and holds(found[name], wanted[name]) for name in wanted)
    if isinstance(wanted, list) and isinstance(found, list | tuple):
        return len(found) == len(wanted) and all(map(holds, found, wanted))
    return found == wanted


@pytest.mark.parametrize("sample", SAMPLES)
def test_what_was_sent_or_stored_is_read_as_it_was(sample: dict[str, str]) -> None:
    found = read(sample["kind"], sample["class"], b64decode(sample["bytes"]))
    assert holds(found.get("content"), sample["content"]), found


@pytest.fixture(params=RELEASES, ids=lambda path: path.name)
def saved(request: pytest.FixtureRequest, tmp_path: Path) -> Path:
    """Return a copy of all that a release left."""
    return Path(shutil.copytree(request.param, tmp_path / "saved"))


@pytest.fixture
def state(saved: Path) -> Path:
    """Return a copy of the state folder that a release left."""
    return saved / "state"


def pcs(folder: Path, *lines: str) -> list[str]:
    """Type lines with this release in a folder; all have to succeed. Return their outputs."""
    typed = [Line(program="pcs", words=tuple(shlex.split(line))) for line in lines]
    answers = TODAY.type_lines(typed, folder)
    for line, said in zip(lines, answers, strict=True):
        assert said.status == 0, f"{line}\n{said.out}{said.err}"
    return [said.out for said in answers]


def test_journal_of_a_release_gives_back_the_configuration_and_its_tickets(state: Path) -> None:
    stored = JournalFile(state).open()
    recovered = recover(stored)
    assert (recovered.is_damaged, recovered.detail) == (False, "")
    assert recovered.state is not None
    assert recovered.state.cluster_name == "lab"
    assert [ticket.ticket for ticket in recovered.state.tickets] == ["T"]
    assert (
        parse_text(recovered.state.configuration).find(".//primitive[@id='VirtualIP']") is not None
    )
    assert list(state.glob("journal.*")) == []


def test_configuration_files_of_a_release_are_sound(state: Path) -> None:
    assert check_cib_files(state) == ""
    copy = read_cib_copy(state)
    assert copy is not None and copy.version
    kept = KeptCheckpoints({"PACELINE_STATE_DIR": str(state)})
    numbers = [checkpoint.number for checkpoint in kept.all_kept()]
    assert numbers == [1, 2, 3, 4, 5, 6, 7]
    assert all(kept.read(number) for number in numbers)


def test_keys_tokens_and_known_hosts_of_a_release_go_on_to_count(state: Path) -> None:
    paths = node_paths({"PACELINE_STATE_DIR": str(state)})
    before = paths.node_certificate.read_bytes()
    NodeCertificates(paths, name="worker1").ensure_own()
    assert paths.node_certificate.read_bytes() == before
    member = (paths.cluster / "node.crt").read_bytes()
    assert is_signed_by(member, (paths.cluster / "ca.crt").read_bytes())
    assert name_of(member) == "worker1"
    issued_s = max(token["issued"] for token in json.loads(paths.tokens.read_text())["tokens"])
    book = FileTokenBook(paths, now_s=lambda: issued_s)
    hosts = book.known_hosts()
    assert sorted(hosts) == ["worker1", "worker2", "worker3"]
    holder = book.find(hosts["worker1"].token)
    assert holder is not None and holder.name == "worker1"


@pytest.mark.parametrize("name", ["cluster.sh", "cluster.yaml"])
def test_exported_cluster_of_a_release_is_applied_whole(saved: Path, name: str) -> None:
    (saved / "cib.xml").write_text(EMPTY)
    pcs(saved, f"-f cib.xml cluster apply {name}")
    form = {".sh": "cmd", ".yaml": "yaml"}[Path(name).suffix]
    [exported] = pcs(saved, f"-f cib.xml cluster export --output-format={form}")
    assert exported.strip() == (saved / name).read_text().strip()


def test_checkpoints_of_a_release_are_shown_and_compared(saved: Path) -> None:
    viewed, compared = pcs(saved, "config checkpoint view 3", "config checkpoint diff 3 7")
    assert "cluster-name=lab" in viewed
    assert "+ resource VirtualIP" in compared


def test_files_of_a_backup_of_a_release_are_restored(saved: Path) -> None:
    pcs(saved, "config restore --local backup.tar.bz2")
    assert "cluster_name: lab" in (saved / "corosync" / "corosync.conf").read_text()
    assert len((saved / "corosync" / "authkey").read_bytes()) == 256
