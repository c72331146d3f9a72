"""A command is shown as it can be typed, without its secrets."""

import shlex

import pytest

from paceline.model.secrecy.masked_command import masked_command


@pytest.mark.parametrize(
    "line",
    [
        "stonith update bmc password={}",
        "stonith update bmc hexadecimal_kg={}",
        "stonith update pdu community={}",
        "stonith update pdu snmp_priv_passwd={}",
        "stonith update cloud apikey={}",
        "stonith update cloud access_key={}",
        "alert webhook {}",
        "alert recipient add chat value={}",
        "alert update chat options secret-url={}",
    ],
)
def test_secret_is_masked(line: str) -> None:
    secret = "https://chat.example.com/a?b=c" if line.startswith("alert") else "it's a=secret"
    words = [word.format(secret) for word in line.split()]
    assert masked_command(words) == f"pcs {line.format('********')}"


def test_password_inside_a_value_is_masked() -> None:
    shown = masked_command(["resource", "update", "db", "url=pg://app:Tr0ub4dor@db/shop"])
    assert shlex.split(shown)[-1] == "url=pg://app:********@db/shop"


def test_other_arguments_stay_as_they_are() -> None:
    words = [
        "passwd=",
        "passwd=lrm://",
        "password_script=/opt/get",
        "statusurl=http://a/",
        "a b",
        "",
    ]
    assert shlex.split(masked_command(words)) == ["pcs", *words]
