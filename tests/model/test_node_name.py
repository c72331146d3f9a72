"""What a node can be called, and which names are the same."""

import pytest

from paceline.model.values.node_name import find_name, is_host_name_of, is_node_name


@pytest.mark.parametrize("name", ["n1", "DB-A", "web1.example.com", "192.0.2.1", "fd00::1", "a_b"])
def test_host_names_and_addresses_are_names(name: str) -> None:
    assert is_node_name(name)


@pytest.mark.parametrize(
    "name",
    [
        "",
        "n1\n}",
        "n1{",
        "a b",
        "-h",
        ".",
        "../n1",
        "n1:2224",
        "n1;n2",
        "a" * 254,
        "n\u00e4",
        "n1\n",
    ],
)
def test_what_would_be_more_than_one_word_is_no_name(name: str) -> None:
    assert not is_node_name(name)


def test_a_name_is_found_in_any_case_and_as_it_is_written_there() -> None:
    assert find_name("DB-A", ("db-b", "db-a")) == "db-a"
    assert find_name("db-a", ("DB-A", "db-a")) == "db-a"
    assert find_name("db-a", ("db-a.example.com",)) is None


def test_a_host_is_called_by_its_name_with_its_domain_or_without() -> None:
    assert is_host_name_of("web1", "WEB1.example.com")
    assert is_host_name_of("web1.example.com", "web1")
    assert not is_host_name_of("web1", "web10.example.com")
    assert not is_host_name_of("web1.example.com", "web1.example.org")
