"""An export holds no secret, and applying it keeps the present ones."""

import shlex

import pytest
from tests.commands.command_line import CommandLine

from paceline.commands.cluster.apply import NOTHING
from paceline.model.secrecy.secret_word import PLACEHOLDER

SECRET = "Sesame0123456789abc"
CREATE = "resource create A ocf:pacemaker:Dummy --force"
WEBHOOK = "alert create id=chat path=paceline:webhook"
WITH_SECRET = {
    "parameter": [f"{CREATE} 'password={SECRET} & <\"more' passwd_script=/etc/get"],
    "in a command line": [f"{CREATE} 'fake=-v /data -e DB_PASSWORD={SECRET} -p 80'"],
    "login in a URL": [f"{CREATE} fake=https://me:{SECRET}@example.org/"],
    "token as a login": [f"{CREATE} fake=https://{SECRET}@example.org/"],
    "webhook in a command": [f"{CREATE} 'fake=curl https://hooks.example.org/services/{SECRET}'"],
    "client's option": [f"{CREATE} 'fake=mysql -u app -p{SECRET} -e \"select 1\"'"],
    "token in a check's path": [f"{CREATE} meta paceline-check=http://192.0.2.1/up/{SECRET}"],
    "check": [f"{CREATE} meta paceline-check=http://192.0.2.1/health?token={SECRET}"],
    "in XML": [f"{CREATE} op monitor interval=5s description=ftp://me:{SECRET}@a"],
    "description": [f"{CREATE} password={SECRET}", f"alert create path=/x description={SECRET}"],
    "default": [f"resource defaults update token={SECRET}"],
    "node": [f"node attribute worker1 bmc_password={SECRET}"],
    "rule": [CREATE, f"constraint location A rule 'site_key eq {SECRET}'"],
    "webhooks": [
        WEBHOOK,
        *(f"alert recipient add chat value=https://example.org/{SECRET}{x}" for x in "12"),
    ],
    "alert agent": [f"alert create path=/x options url=https://example.org/{SECRET}"],
}


def cluster(lines: list[str]) -> CommandLine:
    pcs = CommandLine()
    for line in lines:
        pcs.ok(line)
    return pcs


@pytest.mark.parametrize("file", ["all.pcs", "all.yaml"])
@pytest.mark.parametrize("case", WITH_SECRET)
def test_export_has_no_secret_and_is_no_difference(case: str, file: str) -> None:
    here, there = cluster(WITH_SECRET[case]), CommandLine()
    here.ok(f"cluster export {file}")
    assert SECRET not in here.files.texts[file]
    assert ("cibadmin" in here.files.texts[file]) == (case == "in XML")
    assert here(f"cluster apply {file}") == (0, f"{NOTHING}\n", "")
    there.files, before = here.files, there.text
    status, _, err = there(f"cluster apply {file} --force")
    assert (status, there.text) == (1, before)
    assert "the cluster has no value for it" in err and "--with-secrets" in err
    here.ok(f"cluster export {file} --with-secrets --overwrite")
    assert SECRET not in "".join(there(f"cluster apply {file}")[1:])
    assert SECRET in there.text


def edited(case: str, old: str, new: str) -> CommandLine:
    pcs = cluster(WITH_SECRET[case])
    text = pcs.ok("cluster export")
    assert old in text
    pcs.files.texts["f"] = text.replace(old, new)
    return pcs


def test_other_edits_keep_the_newest_secret() -> None:
    pcs = edited("parameter", "/etc/get", "/etc/other")
    pcs.files.texts["f"] += "\npcs resource group add G A"
    pcs.ok("resource update A password=rotated --force")
    pcs.ok("cluster apply f")
    assert 'value="rotated"' in pcs.text and "/etc/other" in pcs.text and 'id="G"' in pcs.text


def test_edit_around_a_placeholder_is_refused() -> None:
    status, _, err = edited("in a command line", " -p 80", "")("cluster apply f")
    assert status == 1 and f"'fake' of 'A' has {PLACEHOLDER}, but the rest of its text" in err


@pytest.mark.parametrize("command", ["plan f", "plan f --json", "apply f --dry-run", "apply f"])
def test_new_secret_is_a_difference_that_shows_neither_value(command: str) -> None:
    pcs = edited("parameter", PLACEHOLDER, "abc")
    said = pcs.ok(f"cluster {command}")
    assert "(changed)" in said and "abc" not in said
    assert ('value="abc"' in pcs.text) == (command == "apply f")


def test_error_in_a_file_does_not_repeat_its_secret() -> None:
    pcs = CommandLine()
    pcs.files.texts["f"] = f"pcs resource create A ocf:pacemaker:Dummy password={SECRET}"
    status, _, err = pcs("cluster apply f")
    assert status == 1 and SECRET not in err


def test_stashed_secret_and_stars_are_exported_as_they_are() -> None:
    text = cluster([f"{CREATE} password=lrm:// fake=********"]).ok("cluster export")
    assert "password=lrm://" in text and "********" in text and PLACEHOLDER not in text


@pytest.mark.parametrize(("form", "refused"), [("cmd", ": "), ("yaml", "format: 2")])
def test_only_an_export_without_its_secrets_begins_with_what_0_7_0_refuses(form, refused) -> None:
    pcs, export = cluster(WITH_SECRET["parameter"]), f"cluster export --output-format {form}"
    assert pcs.ok(export).replace('"', "").startswith(refused)
    assert not pcs.ok(f"{export} --with-secrets").replace('"', "").startswith(refused)


def test_exported_command_cannot_store_the_placeholder() -> None:
    text = cluster(WITH_SECRET["parameter"]).ok("cluster export")
    line = text.replace("\\\n", "").splitlines()[1]
    status, _, err = CommandLine()(shlex.join(shlex.split(line)[1:]))
    assert status == 1 and "stands for a secret that an export has left out" in err
