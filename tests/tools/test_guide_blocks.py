"""Every shell block of the guide is run by a test, or says why it cannot be."""

import re
import shlex

import pytest
from tests.guide_pages import GUIDE, pages, parse, problems, read

from paceline.commands.dispatch.reading import own_options, read_words

OWN_PARSERS = ("lab", "learn", "demo", "sim", "simulate", "top", "install", "uninstall")
"""Programs of `paceline` that are not in its table of commands."""


@pytest.mark.parametrize("page", pages())
def test_every_shell_block_is_run_or_has_a_reason(page: str) -> None:
    assert problems(read(page)) == []


@pytest.mark.parametrize(
    "block",
    [
        "```sh\nls\n```",
        "<!-- run: somewhere -->\n```sh\nls\n```",
        "<!-- not run: -->\n```sh\nls\n```",
        "<!-- run: worker1 -->\n\n```sh\nls\n```",
        "```\nls\n```",
        "```bash\nls\n```",
        "```text\npcs status\n```",
        "    pcs status",
    ],
)
def test_block_that_would_escape_the_tests_is_reported(block: str) -> None:
    assert len(problems(f"# Title\n\nText:\n\n{block}\n")) == 1


def test_commands_that_are_not_run_exist_and_have_their_options() -> None:
    scripts = [
        block.text.replace("\\\n", " ")
        for page in pages()
        if page != "own-service-kinds"  # Its commands need its package; test_plugins.py runs them.
        for block in parse(read(page))
        if block.language == "sh" and not block.places
    ]
    lines = re.findall(r"^(?:pcs|paceline) ([^|>;\n]+)", "".join(scripts), re.MULTILINE)
    assert len(lines) > 20
    for line in lines:
        arguments = shlex.split(line, comments=True)
        if arguments[0] not in OWN_PARSERS:
            parsed, route = read_words(arguments)
            assert route is not None, line
            assert parsed.options.keys() <= own_options(route.command).keys(), line


def test_readme_and_install_guide_show_the_same_three_commands() -> None:
    readme = parse((GUIDE.parents[1] / "README.md").read_text(encoding="utf-8"))
    (example,) = (block.text for block in readme if block.heading == "Make a cluster")
    typed = [line.split()[:2] for line in example.splitlines()]
    assert typed == [["apt", "install"], ["paceline", "init"], ["paceline", "service"]]
    assert example in [block.text for block in parse(read("install"))]


def test_readme_shows_only_what_the_demo_has_printed() -> None:
    page = (GUIDE.parents[1] / "README.md").read_text(encoding="utf-8")
    shown = page.partition("## Pull the plug")[2].split("```")[1].splitlines()[1:]
    printed = iter((GUIDE.parent / "walk-through.txt").read_text(encoding="utf-8").splitlines())
    assert shown and [line for line in shown if line != "..." and line not in printed] == []
