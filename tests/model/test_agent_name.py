"""Names of agents, and the plain names that they are made of."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from paceline.model.errors import InvalidRequestError
from paceline.model.values.agent_name import AgentName, is_chosen_by_path, parse_agent_name
from paceline.model.values.plain_name import as_plain_name, is_plain_name

PATHS = ("../../tmp/probe", "/tmp/probe", "..", ".hidden", "a/b", "a\nb", "a\x1b[31m", "a\0")


@pytest.mark.parametrize("name", ["a\nb", "a\x1b[31m", "a\0"])
def test_name_with_a_control_character_cannot_be_made(name: str) -> None:
    for make in (
        lambda: AgentName(standard="ocf", provider="heartbeat", type=name),
        lambda: AgentName(standard="ocf", provider=name, type="Dummy"),
        lambda: AgentName(standard="stonith", type=name),
        lambda: parse_agent_name(f"lsb:{name}"),
    ):
        with pytest.raises(InvalidRequestError, match="is not a valid agent name"):
            make()


@pytest.mark.parametrize(
    "name", ["ocf:heartbeat:IPaddr2", "systemd:getty@tty1", "lsb:my-app.sh", "systemd:a\\x2db"]
)
def test_names_that_agents_have_are_taken(name: str) -> None:
    assert str(parse_agent_name(name)) == name


@pytest.mark.parametrize("name", ["external/ipmi", "external/xen0-ha", "rhcs/ilo", "external/a.sh"])
def test_plugin_of_a_family_is_a_name_for_fence_devices_only(name: str) -> None:
    assert parse_agent_name(f"stonith:{name}").type == name
    for other in ("lsb", "service", "systemd", "ocf:heartbeat"):
        assert parse_agent_name(f"{other}:{name}").is_path


@pytest.mark.parametrize(
    "rest", ["", ".", "..", "../x", "a/b", "a..b", "/x", ".x", "-x", "a b", "a;b", "$(a)", "a\n"]
)
def test_family_leads_nowhere_else(rest: str) -> None:
    for name in (f"external/{rest}", f"/external/x{rest}", f"../external/x{rest}"):
        assert is_chosen_by_path("stonith", "", name)


@given(st.text())
def test_any_text_becomes_one_name_in_its_folder(text: str) -> None:
    name = as_plain_name(text)
    assert is_plain_name(name) or not text
    assert name == text or not is_plain_name(text)


@pytest.mark.parametrize("name", PATHS)
def test_name_that_is_not_plain_counts_as_a_path(name: str) -> None:
    assert is_chosen_by_path("ocf", name, "Dummy")
    assert is_chosen_by_path("ocf", "heartbeat", name)
    assert is_chosen_by_path("lsb", "", name)
    assert is_chosen_by_path("stonith", "", name)


def test_installed_agents_and_fence_plugins_are_no_paths() -> None:
    assert not is_chosen_by_path("ocf", "heartbeat", "IPaddr2")
    assert not is_chosen_by_path("stonith", "", "external/ipmi")
    assert not is_chosen_by_path("", "", "")
    assert is_chosen_by_path("lsb", "", "external/ipmi")
