"""paceline.conf as editors save it, and as people mistype it."""

import pytest

from paceline.daemon.settings import read_settings

CLEAN = "PACELINE_WATCHDOG=/dev/watchdog\n# a comment\n\nhttps_proxy='http://proxy:3128'\n"


def read(tmp_path, text):
    (tmp_path / "paceline.conf").write_bytes(text.encode())
    return read_settings({}, tmp_path / "paceline.conf", tmp_path)


@pytest.mark.parametrize("mark", ["", "\ufeff"])
@pytest.mark.parametrize("end", ["\n", "\r\n"])
def test_byte_order_mark_and_crlf_change_nothing(tmp_path, mark, end):
    settings = read(tmp_path, mark + CLEAN.replace("\n", end))
    assert (str(settings.watchdog), settings.mistakes) == ("/dev/watchdog", ())
    assert settings == read(tmp_path, CLEAN)


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("PACELINE_HISTROY_DAYS=90", "did you mean PACELINE_HISTORY_DAYS?"),
        ("paceline_log_level=debug", "did you mean PACELINE_LOG_LEVEL?"),
        ("PACELIN_PLATFORM=aws", "did you mean PACELINE_PLATFORM?"),
        ("PACELINE_COLOUR=red", "PACELINE_COLOUR is not a setting"),
        ("PACELINE_LOG_LEVEL: hidden", "line 5: ignored"),
        ("two='a\nb'\n[daemon]", "line 7: ignored"),
        ('PACELINE_PLATFORM="aws\npassword="hidden"', "a quote that is not closed"),
    ],
)
def test_line_without_effect_is_reported_but_not_quoted(tmp_path, line, said):
    (mistake,) = read(tmp_path, f"{CLEAN}{line}\n").mistakes
    assert said in mistake
    assert "hidden" not in mistake
