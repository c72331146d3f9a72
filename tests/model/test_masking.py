"""Known secrets are masked in every spelling, and the text around them stays readable."""

import html
import json
import re
import shlex
from collections.abc import Callable
from urllib.parse import quote, quote_plus
from xml.sax.saxutils import escape

import pytest
from hypothesis import given
from hypothesis import strategies as st

from paceline.model.secrecy.masking import Secrets
from paceline.model.secrecy.secret_names import MASK

AWKWARD = "Can<ary> & 'so' \"on\" \\ $é😀/+%end"
SPELLINGS: dict[str, Callable[[str], str]] = {
    "plain": str,
    "xml": escape,
    "html": html.escape,
    "ascii-xml": lambda text: escape(text).encode("ascii", "xmlcharrefreplace").decode(),
    "json": lambda text: json.dumps(text)[1:-1],
    "json-twice": lambda text: json.dumps(json.dumps(text)[1:-1])[1:-1],
    "url": quote,
    "form": quote_plus,
    "shell": lambda text: shlex.quote(text)[1:-1],
    "shell-trace": lambda text: text.replace("'", "'\\''"),
    "backslashes": lambda text: re.sub(r"([ -/<>\\])", r"\\\1", text),
}


@pytest.mark.parametrize("spelling", SPELLINGS)
def test_secret_is_masked_however_it_is_escaped(spelling: str) -> None:
    text = f"before x{SPELLINGS[spelling](AWKWARD)}y after"
    assert Secrets([AWKWARD]).mask(text) == f"before x{MASK}y after"


@pytest.mark.parametrize("spelling", SPELLINGS)
def test_secret_is_masked_with_any_control_character(spelling: str) -> None:
    secret = f"CANARY1{''.join(map(chr, range(32)))}x"
    assert Secrets([secret]).mask(f"({SPELLINGS[spelling](secret)})") == f"({MASK})"


@pytest.mark.parametrize("spelling", SPELLINGS)
@pytest.mark.parametrize("character", "\n\t\x01\"' $&é😀")
def test_secret_with_many_backslashes_is_found_or_given_up_without_trying_all_splits(
    character: str, spelling: str
) -> None:
    secret = "CANARY1" + f"a\\{character}" * 60 + "end"
    text = f"({SPELLINGS[spelling](secret)})"
    assert Secrets([secret]).mask(text) == f"({MASK})"
    assert Secrets([secret]).mask(text.replace("end", "enough")).endswith("enough)")


@given(st.text(max_size=30), st.sampled_from(["plain", "xml", "html", "json", "url", "form"]))
def test_any_long_secret_is_masked(middle: str, spelling: str) -> None:
    secret = f"CANARY1{middle}x"
    assert Secrets([secret]).mask(f"({SPELLINGS[spelling](secret)})") == f"({MASK})"


@pytest.mark.parametrize("secret", ["1", "a", "on", "2026", "start", "Failed", "webshop", "db"])
def test_tiny_secret_common_word_or_id_is_masked_only_where_a_password_stands(secret: str) -> None:
    secrets = Secrets([secret], public=["webshop-db"])
    line = "2026-01-31 a: Failed to start webshop-db on a (rc=1)"
    assert secrets.mask(line) == line
    assert secrets.mask(f"mysql -p{secret} -P {secret} pg://u:{secret}@h") == (
        f"mysql -p{MASK} -P {MASK} pg://u:{MASK}@h"
    )


def test_short_secret_is_masked_as_a_whole_word() -> None:
    text = "login with 'tiger' or -ptiger failed for tigers"
    assert Secrets(["tiger"]).mask(text) == f"login with '{MASK}' or -p{MASK} failed for tigers"


def test_overlapping_secrets_leave_no_part() -> None:
    assert Secrets(["abcd1234", "1234wxyz"]).mask("<abcd1234wxyz>") == f"<{MASK}>"


def test_key_is_masked_line_by_line() -> None:
    secrets = Secrets(["first+line1\nsecond+line2\n"])
    assert secrets.mask("got second+line2.") == f"got {MASK}."
    assert secrets.mask("first+line1 | second+line2") == MASK


def test_empty_secret_and_the_placeholder_of_cibsecret_mask_nothing() -> None:
    assert Secrets(["", " ", "lrm://"]).mask("-p lrm:// x") == "-p lrm:// x"


def test_very_long_secret_or_value_is_masked() -> None:
    secret = "!#" * 5000
    assert Secrets([secret]).mask(f"a {secret} b") == f"a {MASK} b"
    assert Secrets().mask_value("note", f"a pw={secret} b") == f"a pw={MASK} b"
    assert Secrets().mask_value("note", "x" * 100_000) == MASK
