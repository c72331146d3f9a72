"""A secret is read from its folder, and from nowhere else."""

from pathlib import Path

import pytest

from paceline.adapters.storage.secret_values import MissingSecretError, with_secret_values
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.ports.node_calls import secret_instance


def test_name_that_is_a_path_reads_nothing(tmp_path: Path) -> None:
    (tmp_path / secret_instance("R", "passwd")).write_text("secret")
    (tmp_path / "below").mkdir()
    asked = (("passwd", SECRET_WORD),)
    assert with_secret_values(tmp_path, "R", asked) == (("passwd", "secret"),)
    with pytest.raises(MissingSecretError):
        with_secret_values(tmp_path / "below", "../R", asked)
