"""The comments of corosync.conf outlast its changes."""

from dataclasses import replace

from paceline.model.corosync.corosync_conf import (
    parse_corosync_conf,
    read_nodes,
    render_corosync_conf,
    with_nodes,
)

TEXT = """\
# Ask before you change this.
totem {
    # The line is slow: {see the ticket}
    token: 3000
    version: 2
    # secauth: off
}

nodelist {
    # Hall A
    node {
        # eth1
        ring0_addr: 10.0.0.1
        name: a
        nodeid: 1
    }

    # Hall B
    node {
        # eth2
        ring0_addr: 10.0.0.2
        name: b
        nodeid: 2
    }
}

quorum {
    two_node: 1
}
# End.
"""
ROOT = parse_corosync_conf(TEXT)


def with_token(text: str, token: str) -> str:
    root = parse_corosync_conf(text)
    totem = root.whole("totem").with_options([("token", token)])
    return render_corosync_conf(root.with_sections("totem", [totem]))


def test_a_changed_value_changes_nothing_else() -> None:
    assert with_token(TEXT, "5000") == TEXT.replace("3000", "5000")


def test_the_comment_of_a_removed_option_stays_in_its_section() -> None:
    assert "version: 2\n    # The line is slow" in with_token(TEXT, "")


def test_a_node_keeps_its_comments_with_another_name_and_address() -> None:
    first, second = read_nodes(ROOT)
    after = with_nodes(ROOT, [first, replace(second, name="c", addresses=("10.0.0.9",))])
    assert render_corosync_conf(after) == TEXT.replace(": b", ": c").replace("0.0.2", "0.0.9")


def test_a_removed_node_takes_only_the_comments_inside_it_along() -> None:
    text = render_corosync_conf(with_nodes(ROOT, read_nodes(ROOT)[1:]))
    assert "# Hall B\n    node {\n        # eth2\n" in text
    assert "# Hall A" in text
    assert "# eth1" not in text


def test_comments_behind_braces_and_of_sections_that_are_joined_stay() -> None:
    text = "totem { # one\ntoken: 1\n} # two\n# three\ntotem {\nversion: 2\n}\n"
    assert with_token(text, "2") == (
        "# three\ntotem {\n    # one\n    token: 2\n    version: 2\n    # two\n}\n"
    )


def test_files_that_differ_in_comments_say_the_same() -> None:
    assert parse_corosync_conf(TEXT.replace("eth", "bond")) == ROOT
