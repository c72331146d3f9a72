"""Paceline acts for a user who cannot read its installation, and gives them no more rights."""

import gzip
import os
import shutil
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import lxml
import pytest
from tests.private_installation import install_privately, run_from

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")

USER = """
import os
from paceline.adapters.process.as_user import UserFiles
from paceline.adapters.process.user_ids import UserIds, rights_of
ann = UserIds(uid=64998, gid=64997, groups=())
"""
READ = f"""{USER}
from paceline.adapters.storage.local_files import LocalFiles
print(ascii(UserFiles(LocalFiles(sys.argv[1]), ann).read("cib.xml.gz")))
"""
IMPORT = f"""{USER}
from importlib import import_module
finders = list(sys.meta_path)
with rights_of(ann):
    try:
        print(type(import_module(sys.argv[1]).__spec__.loader).__name__)
    except Exception as error:
        print(type(error).__name__)
    print(os.geteuid(), os.getegid())
assert sys.meta_path == finders
"""
IMPORT_IN_THREAD = f"""{USER}
from concurrent.futures import ThreadPoolExecutor
with ThreadPoolExecutor() as pool, rights_of(ann):
    print(type(pool.submit(__import__, "paceline.sim").exception()).__name__)
"""
METADATA = f"""{USER}
from paceline.adapters.agents.metadata import AgentMetadataError, AgentName, InstalledAgents
agents = InstalledAgents(dict(OCF_ROOT=sys.argv[1], PACELINE_CACHE_DIR=sys.argv[1]), asker=ann)
try:
    print(agents.metadata(AgentName(standard="ocf", provider=sys.argv[2], type=sys.argv[3])))
except AgentMetadataError as error:
    print(error)
"""


@pytest.fixture(scope="module")
def source(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return install_privately(tmp_path_factory.mktemp("home"))


@pytest.fixture
def public() -> Iterator[Path]:
    with TemporaryDirectory() as name:
        Path(name).chmod(0o755)
        yield Path(name)


def test_users_file_is_decompressed_and_decoded(source: Path, public: Path) -> None:
    file = public / "cib.xml.gz"
    file.write_bytes(gzip.compress(b'<?xml version="1.0" encoding="cp1252"?><a>\x80</a>'))
    file.chmod(0o644)
    assert r"<a>\u20ac</a>" in run_from(source, READ, str(public))


@pytest.mark.parametrize(
    ("module", "outcome"),
    [
        ("paceline.cib.tree", "SourceFileLoader"),
        ("lxml.etree", "ExtensionFileLoader"),
        ("namespace", "NamespaceLoader"),
        ("broken", "ZeroDivisionError"),
        ("missing", "ModuleNotFoundError"),
    ],
)
def test_users_rights_apply_again_after_an_import(source: Path, module: str, outcome: str) -> None:
    (source / "broken.py").write_text("1 / 0")
    (source / "namespace").mkdir(exist_ok=True)
    shutil.copytree(Path(lxml.__file__).parent, source / "lxml", dirs_exist_ok=True)
    assert run_from(source, IMPORT, module) == f"{outcome}\n64998 64997\n"


def test_cached_bytecode_does_not_belong_to_the_user(source: Path) -> None:
    (source / "fresh.py").write_text("")
    run_from(source, IMPORT, "fresh")
    (cached,) = source.glob("__pycache__/fresh.*")
    assert (cached.stat().st_uid, cached.stat().st_gid) == (0, os.getegid())


def test_import_in_another_thread_does_not_restore_root(source: Path) -> None:
    assert run_from(source, IMPORT_IN_THREAD) == "ModuleNotFoundError\n"


def test_user_gets_the_metadata_of_our_agents(source: Path, public: Path) -> None:
    agents = sorted(source.glob("paceline/adapters/own_agents/[a-z]*/*"))
    assert agents
    for agent in agents:
        printed = run_from(source, METADATA, str(public), agent.parent.name, agent.name)
        assert f'<resource-agent name="{agent.name}"' in printed


def test_user_gets_the_metadata_through_a_link_to_our_agent(source: Path, public: Path) -> None:
    link = public / "resource.d" / "site" / "postgresql"
    link.parent.mkdir(parents=True)
    link.symlink_to(source / "paceline/adapters/own_agents/paceline/postgresql")
    assert "<resource-agent" in run_from(source, METADATA, str(public), "site", "postgresql")


def test_user_cannot_run_another_private_agent(source: Path, tmp_path: Path) -> None:
    agent = tmp_path / "resource.d" / "site" / "Private"
    agent.parent.mkdir(parents=True)
    agent.write_text("#!/bin/sh\necho '<resource-agent/>'\n")
    agent.chmod(0o700)
    assert "Permission denied" in run_from(source, METADATA, str(tmp_path), "site", "Private")
