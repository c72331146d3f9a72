"""A cluster's files and configuration in an archive, and back."""

import io
import tarfile
from dataclasses import replace

import pytest
from tests.commands.command_line import CibInMemory
from tests.commands.nodes_in_memory import PASSWORD, MemoryNetwork, ask, ports_of

from paceline.commands.cluster.services import start
from paceline.commands.cluster.setup import set_up
from paceline.commands.config.backup import backup, restore
from paceline.commands.host import auth_hosts
from paceline.commands.request.archives import archive_of
from paceline.commands.request.contract import Ports
from paceline.daemon.checking import check_configuration
from paceline.model.errors import InvalidRequestError
from paceline.model.findings import ErrorsHaveOccurredError
from paceline.ports.node_calls import FileName, Service

OLD = """<cib epoch="1"><configuration><crm_config/><nodes>
<node id="1" uname="n1"><instance_attributes id="nodes-1"><nvpair id="nodes-1-rack" name="rack"
value="7"/></instance_attributes></node><node id="2" uname="n2"/></nodes>
<resources><primitive id="A" class="ocf" provider="pacemaker" type="Dummy"/></resources>
<constraints/></configuration></cib>"""
NEW = """<cib epoch="9"><configuration><crm_config/><nodes>
<node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources/><constraints/>
</configuration></cib>"""


class Archives:
    """Archives by path."""

    def __init__(self) -> None:
        self.contents: dict[str, bytes] = {}

    def collect(self, since_ms: int, until_ms: int) -> tuple[tuple[str, bytes], ...]:
        raise AssertionError("no logs are wanted")

    def write(self, path: str, content: bytes, *, replaces: bool = False) -> None:
        if path in self.contents and not replaces:
            raise FileExistsError(17, "File exists", path)
        self.contents[path] = content

    def read(self, path: str, *, bytes_max: int) -> bytes:
        if path not in self.contents:
            raise FileNotFoundError(2, "No such file or directory", path)
        return self.contents[path]


class Story:
    """Two nodes n1 and n2 that are a cluster, seen from n1, with a backup of it."""

    def __init__(self) -> None:
        self.network = MemoryNetwork()
        self.network.add("n1", "n2")
        self.archives = Archives()
        self.cib = CibInMemory(OLD, is_live=True)
        auth_hosts(ask("host auth", "n1", "n2", u="hacluster", p=PASSWORD).request, self.ports)
        set_up(ask("cluster setup", "demo", "n1", "n2").request, self.ports)
        self.backup()

    @property
    def ports(self) -> Ports:
        known = ports_of(self.network, "n1")
        return replace(known, cib=self.cib, open_report_files=lambda: self.archives)

    def backup(self, **options: str) -> str:
        asked = ask("config backup", "kept", **options)
        backup(asked.request, self.ports)
        return "\n".join(report.message for report in asked.request.findings.reports)

    def reinstall(self, *others: str) -> None:
        """Replace both nodes by empty machines, which n1 is authenticated to."""
        self.network.add("n1", "n2")
        asked = ask("host auth", "n1", "n2", *others, u="hacluster", p=PASSWORD)
        auth_hosts(asked.request, self.ports)
        self.cib.document = NEW.encode()

    def strip_backup(self) -> None:
        """Make the backup one of an earlier release."""
        with tarfile.open(fileobj=io.BytesIO(self.archives.contents["//kept.tar.bz2"])) as archive:
            parts = [
                (entry.name, file.read())
                for entry in archive
                if "/" not in entry.name and (file := archive.extractfile(entry))
            ]
        self.archives.contents["//kept.tar.bz2"] = archive_of(parts, mode="w:bz2", now_ms=0)

    def restore(self, name: str = "kept.tar.bz2", **options: str) -> str:
        asked = ask("config restore", name, **options)
        restore(asked.request, self.ports)
        said = [report.message for report in asked.request.findings.reports]
        return "\n".join((*asked.shown, *said))

    def start(self) -> None:
        start(ask("cluster start", all="").request, self.ports)


def test_restore_advises_only_its_own_options_when_a_node_is_silent() -> None:
    story = Story()
    story.network.silent.add("n2")
    asked = ask("config restore", "kept.tar.bz2")
    with pytest.raises(ErrorsHaveOccurredError):
        restore(asked.request, story.ports)
    said = asked.request.findings.reports[-1].message
    assert "--local" in said and "--skip-offline" not in said


def test_backup_has_the_layout_of_pcs() -> None:
    story = Story()
    content = story.archives.contents["//kept.tar.bz2"]
    with tarfile.open(fileobj=io.BytesIO(content)) as archive:
        assert [name for name in archive.getnames() if not name.startswith("paceline/")] == [
            "version.txt", "cib.xml", "corosync.conf", "corosync_authkey", "pacemaker_authkey",
        ]  # fmt: skip
        assert {entry.mode for entry in archive} == {0o600}
        version = archive.extractfile("version.txt")
        assert version is not None
        assert version.read() == b"1"


def test_backup_replaces_another_only_when_forced() -> None:
    story = Story()
    with pytest.raises(InvalidRequestError, match=r"'kept\.tar\.bz2' already exists"):
        story.backup()
    story.backup(force="")


def test_lost_cluster_comes_back_files_first_then_its_configuration() -> None:
    story = Story()
    lost = {name: dict(node.files) for name, node in story.network.nodes.items()}
    for node in story.network.nodes.values():
        del node.files[FileName.COROSYNC_CONF]
        node.files[FileName.COROSYNC_AUTHKEY] = b"another"
    assert "the configuration is not yet" in story.restore()
    assert {name: node.files for name, node in story.network.nodes.items()} == lost
    story.cib.document = NEW.encode()
    assert story.cib.pushes == 0
    story.start()
    story.restore()
    assert b'<primitive id="A"' in story.cib.document
    assert b'name="rack"' in story.cib.document


def test_files_are_never_changed_under_a_running_cluster() -> None:
    story = Story()
    story.start()
    story.network.nodes["n1"].files[FileName.COROSYNC_AUTHKEY] = b"another"
    with pytest.raises(InvalidRequestError, match="'corosync authkey' would change"):
        story.restore()
    with pytest.raises(InvalidRequestError, match="You need to stop the cluster"):
        story.restore(local="")
    assert story.network.nodes["n1"].files[FileName.COROSYNC_AUTHKEY] == b"another"
    assert story.cib.pushes == 0


def test_local_restore_touches_this_node_only() -> None:
    story = Story()
    for node in story.network.nodes.values():
        node.files[FileName.COROSYNC_AUTHKEY] = b"another"
    story.network.silent.add("n2")
    story.restore(local="")
    assert story.network.nodes["n1"].files[FileName.COROSYNC_AUTHKEY] != b"another"
    assert story.network.nodes["n2"].files[FileName.COROSYNC_AUTHKEY] == b"another"


def test_nothing_is_sent_with_dry_run_or_while_a_node_is_silent() -> None:
    story = Story()
    story.network.nodes["n1"].files[FileName.COROSYNC_AUTHKEY] = b"another"
    assert "Would send 'corosync.conf'" in story.restore(**{"dry-run": ""})
    story.network.silent.add("n2")
    with pytest.raises(InvalidRequestError):
        story.restore()
    assert story.network.nodes["n1"].files[FileName.COROSYNC_AUTHKEY] == b"another"


WITH_SECRET = OLD.replace(
    'type="Dummy"/>',
    'type="Dummy"><instance_attributes id="i"><nvpair id="p" name="passwd" value="lrm://"/>'
    "</instance_attributes></primitive>",
)
SECRET = (FileName.RESOURCE_SECRET, "A:passwd")
DEVICE = b"quorum {\n device {\n model: net\n net {\n host: q\n }\n }\n}\n"


def test_every_file_of_a_node_comes_back_on_empty_machines() -> None:
    story = Story()
    for name, node in story.network.nodes.items():
        node.files[FileName.SBD_CONFIG] = f"SBD_OPTS=-n {name}".encode()
        node.files[FileName.DAEMON_SETTINGS] = f"PACELINE_WATCHDOG=/dev/{name}".encode()
        node.files[FileName.DR_CONFIG] = b"{}"
        node.more_files = {(FileName.RESOURCE_SECRET, f"R{n}:passwd"): b"%d" % n for n in range(40)}
        node.more_files[FileName.COROSYNC_UIDGID, "pcs-uidgid-a-b"] = b"uidgid {}"
        node.more_files[FileName.BOOTH_CONFIG, "booth"] = b"authfile = /etc/booth/authkey"
        node.more_files[FileName.BOOTH_KEY, "authkey"] = b"key"
        node.enabled = {Service.SBD: True, Service.COROSYNC: name == "n2"}
    lost = dict(story.network.nodes)
    kinds = {*lost["n1"].files, *(kind for kind, _ in lost["n1"].more_files)}
    # An old web certificate must not come back in place of its renewal.
    left_out = {FileName.PACEMAKER_AUTHKEY, FileName.WEB_CERTIFICATE}
    assert set(FileName) - kinds == left_out, "a new kind: back it up, too"
    assert story.backup(force="") == ""
    story.reinstall()
    assert "backup" not in story.restore()
    for name, node in story.network.nodes.items():
        assert node is not lost[name]
        assert (node.files, node.more_files) == (lost[name].files, lost[name].more_files)
        assert node.enabled == {each: True for each, is_on in lost[name].enabled.items() if is_on}


def test_secrets_are_restored_with_the_configuration_of_a_running_cluster() -> None:
    story = Story()
    story.cib.document = WITH_SECRET.encode()
    story.network.nodes["n1"].more_files[SECRET] = b"then"
    story.backup(force="")
    story.network.nodes["n1"].more_files.clear()
    story.start()
    story.restore(**{"dry-run": ""})
    assert story.network.nodes["n1"].more_files == {}
    assert story.restore() == ""
    assert [node.more_files[SECRET] for node in story.network.nodes.values()] == [b"then"] * 2


def test_running_cluster_keeps_a_changed_secret_that_is_no_password() -> None:
    story, state = Story(), (FileName.RESOURCE_SECRET, "A:state")
    story.cib.document = WITH_SECRET.encode()
    files = story.network.nodes["n1"].more_files
    files.update({SECRET: b"then", state: b"then"})
    story.backup(force="")
    files.update({SECRET: b"now", state: b"now"})
    story.start()
    assert "cibsecret set A state VALUE" in story.restore()
    assert (files[SECRET], files[state]) == (b"then", b"now")


def test_backup_names_what_it_could_not_collect() -> None:
    story = Story()
    story.cib.document = WITH_SECRET.encode()
    story.network.silent.add("n2")
    said = story.backup(force="")
    assert "lacks the node settings of n2" in said
    assert "lacks the secrets 'A passwd'" in said
    story.network.silent.clear()
    assert "no settings for n2" in story.restore()


def test_backup_of_an_earlier_release_is_restored_and_its_gaps_are_named() -> None:
    story = Story()
    story.cib.document = WITH_SECRET.encode()
    story.backup(force="")
    story.strip_backup()
    story.reinstall()
    said = story.restore()
    assert "no cibsecret values, no settings for sbd" in said
    assert all(FileName.NODE_CERTIFICATE in node.files for node in story.network.nodes.values())
    story.start()
    assert "no value for the secrets 'A passwd'" in story.restore()
    assert b"lrm://" in story.cib.document


@pytest.mark.parametrize("is_authenticated", [True, False])
def test_quorum_device_signs_new_certificates_or_is_named(is_authenticated: bool) -> None:
    story = Story()
    story.network.nodes["n1"].files[FileName.COROSYNC_CONF] += DEVICE
    story.backup(force="")
    story.network.add("q")
    story.network.nodes["q"].set_up_arbiter()
    story.reinstall(*["q"] * is_authenticated)
    said = story.restore()
    assert ("Run 'pcs host auth q'" in said) is not is_authenticated
    assert "port 5403/tcp on q is closed for n1" in said
    for node in (story.network.nodes["n1"], story.network.nodes["n2"]):
        assert FileName.COROSYNC_CONF in node.files
        assert node.enabled.get(Service.QDEVICE, False) is is_authenticated
        assert bool(node.device_keys) is is_authenticated


@pytest.mark.parametrize(
    ("old", "new", "warning"),
    [
        (
            "<constraints/>",
            '<constraints><rsc_location id="l" rsc="gone" node="n1" score="1"/></constraints>',
            "Restored with an error: <rsc_location id='l'>: there is no resource 'gone'",
        ),
        (
            "<crm_config/>",
            '<crm_config><cluster_property_set id="s"><nvpair id="w" value="1s" '
            'name="stonith-watchdog-timeout"/></cluster_property_set></crm_config>',
            "Watchdog fencing is not restored. stonith-watchdog-timeout=1s: too short",
        ),
    ],
)
def test_one_flaw_does_not_refuse_the_whole_backup(old: str, new: str, warning: str) -> None:
    story = Story()
    story.cib.document = OLD.replace(old, new).encode()
    story.backup(force="")
    story.cib.document = NEW.encode()
    story.start()
    assert warning in story.restore()
    assert b'<primitive id="A"' in story.cib.document
    assert b"watchdog" not in story.cib.document


@pytest.mark.parametrize(("kind", "keeps_role"), [("read", True), ("deny", False)])
def test_unenforceable_permission_is_left_out_and_nobody_gains_by_it(
    kind: str, keeps_role: bool
) -> None:
    acls = f"""<acls><acl_role id="r"><acl_permission id="all" kind="write" xpath="/cib"/>
    <acl_permission id="bad" kind="{kind}" xpath="//["/></acl_role>
    <acl_target id="u"><role id="r"/></acl_target></acls></configuration>"""
    story = Story()
    story.cib.document = OLD.replace("</configuration>", acls).encode()
    story.backup(force="")
    story.cib.document = NEW.encode()
    story.start()
    assert "'bad' cannot be enforced" in story.restore()
    assert check_configuration(NEW.encode(), story.cib.document, is_forced=False) == ""
    assert b'<primitive id="A"' in story.cib.document
    assert (b'<role id="r"' in story.cib.document) is keeps_role


def _archive(**parts: bytes) -> bytes:
    whole = io.BytesIO()
    with tarfile.open(fileobj=whole, mode="w:bz2") as archive:
        for name, content in parts.items():
            entry = tarfile.TarInfo(name.replace("_", "."))
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))
    return whole.getvalue()


@pytest.mark.parametrize(
    "content",
    [
        b"",
        b"no archive",
        _archive(version_txt=b"1")[:-9],
        _archive(cib_xml=OLD.encode()),
        _archive(version_txt=b"2", cib_xml=OLD.encode(), corosync_conf=b""),
        _archive(version_txt=b"1", cib_xml=OLD.encode()),
        _archive(version_txt=b"1", cib_xml=OLD.encode(), corosync_conf=b"totem {\n"),
        _archive(version_txt=b"1", cib_xml=OLD.encode(), corosync_conf=b"\xff"),
        _archive(version_txt=b"1", cib_xml=OLD.encode(), corosync_conf=b"totem {\n}\n"),
    ],
)
def test_what_is_no_backup_is_refused(content: bytes) -> None:
    story = Story()
    story.archives.contents["//bad"] = content
    with pytest.raises(InvalidRequestError, match="not a valid backup"):
        story.restore("bad")
    with pytest.raises(InvalidRequestError, match="cannot read 'missing'"):
        story.restore("missing")
