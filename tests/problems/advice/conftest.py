import pytest

from paceline.sim.admins.shell import Shell


@pytest.fixture(autouse=True)
def agreeing_user(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Shell, "ask", lambda *_, **__: "y")
