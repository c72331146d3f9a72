"""The web UI names files in strings, which neither the linter nor the type checker follows."""

import re

from paceline.api.web.site import FILES


def test_every_route_has_a_view_and_a_stylesheet() -> None:
    modules = re.findall(r'module: "(.*?)"', (FILES / "core/routes.js").read_text())
    assert "status/overview.js" in modules
    for view in (FILES / each for each in modules):
        assert re.search(r"export (async )?(function|const) open\b", view.read_text()), view
        assert view.with_name("style.css").exists(), view


def test_page_preloads_the_core_modules() -> None:
    page = (FILES / "index.html").read_text()
    preloaded = re.findall(r'"modulepreload" href="/page/core/(.*?)"', page)
    assert {*preloaded, "records.js"} == {each.name for each in (FILES / "core").iterdir()}
