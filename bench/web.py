"""The web UI with 500 resources: the first view, the search, and what browsers cost a failover.

    ./dev bench web [--pairs N] [--no-record]

Two nodes and real Chromium. Results go to bench/results/web.json and into their own section of
bench/RESULTS.md.
"""

import argparse
import json
import os
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from importlib import import_module
from pathlib import Path
from typing import Any

import msgspec
from numbers_given import positive
from origin import RESULTS, Origin, origin_now

from paceline.lab import Lab
from paceline.lab.cluster import PASSWORD, set_up
from paceline.lab.page import PageDoors

HERE = Path(__file__).resolve().parent
KEPT = RESULTS / "web.json"
GROUPS, MEMBERS, SINGLES = 60, 5, 200
RESOURCES = GROUPS * MEMBERS + SINGLES
USERS = tuple(f"admin{number}" for number in range(10))
VIEWS = ("", "#resources", "#nodes", "#history", "#resource/single7")
"""What the browsers show during a failover."""
QUERIES = ("s", "single1", "single19", "member", "group4", "dummy", "worker2", "nothing-has-this")
WAIT_SECONDS_MAX = 300
REST_SECONDS = 3
"""After the cluster has settled, the history is written and the browsers catch up."""
NOTE_FIRST_VIEW = """new MutationObserver((_, observer) => {
    if (!document.querySelector("#verdict h1")) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => { window.firstViewMs = performance.now() }));
}).observe(document, { childList: true, subtree: true })"""
SEARCH = """(async (query) => {
    const painted = () => new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
    const field = document.querySelector("#search"), began = performance.now();
    field.value = query;
    field.dispatchEvent(new Event("input", { bubbles: true }));
    do await painted(); while (document.querySelector("#results")?.dataset.query !== query);
    return performance.now() - began })"""
WAIT_FOR_ALL = """
import glob, sys, time
while len(glob.glob("/run/Dummy-*.state")) < int(sys.argv[1]):
    time.sleep(0.05)
"""

Browser = Any
"""The tests' `browser.Browser`, which has no type annotations to rely on."""


class Measured(msgspec.Struct, frozen=True, kw_only=True):
    """Each run's time, in milliseconds."""

    first_view: list[int]
    search: list[int]
    failover_alone: list[int]
    failover_watched: list[int]
    origin: Origin


def main(words: list[str]) -> int:
    """Measure, print and record."""
    parser = argparse.ArgumentParser(prog="./dev bench web", description=__doc__)
    parser.add_argument("--pairs", type=positive, default=5, help="runs of each measurement")
    parser.add_argument("--no-record", action="store_true", help="write no results")
    given = parser.parse_args(words)
    with Lab(f"web-{os.getpid()}", nodes=2) as lab, PageDoors(lab, 0) as doors:
        _fill(lab)
        url = doors.urls["worker1"]
        with open_browser(url, "hacluster") as browser:
            first_view = [_first_view_ms(lab, browser, url, run) for run in range(given.pairs)]
            browser.go("#resources")
            browser.sees("#results")
            search = [round(browser.value(f"{SEARCH}({json.dumps(each)})")) for each in QUERIES]
        print(f"first view: {first_view} ms, search: {search} ms", flush=True)
        alone, watched = _failovers_ms(lab, url, given.pairs)
    measured = Measured(
        first_view=first_view,
        search=search,
        failover_alone=alone,
        failover_watched=watched,
        origin=origin_now("bench", "web", *words),
    )
    print(_table(measured))
    if not given.no_record:
        KEPT.write_bytes(msgspec.json.format(msgspec.json.encode(measured), indent=1) + b"\n")
    return 0


def _fill(lab: Lab) -> None:
    def primitive(name: str) -> str:
        return (
            f'<primitive id="{name}" class="ocf" provider="pacemaker" type="Dummy"><operations>'
            f'<op id="{name}-monitor" name="monitor" interval="600s"/></operations></primitive>'
        )

    def group(number: int) -> str:
        members = "".join(primitive(f"member{number}-{each}") for each in range(MEMBERS))
        return f'<group id="group{number}">{members}</group>'

    parts = [*map(group, range(GROUPS)), *(primitive(f"single{n}") for n in range(SINGLES))]
    set_up(lab, lambda _: None)
    lab.nodes[0].write_text("/tmp/all.xml", f"<resources>{''.join(parts)}</resources>")
    for user in USERS:
        _run(lab, f"useradd -G haclient {user} && echo {user}:{PASSWORD} | chpasswd")
    _run(lab, "pcs property set stonith-enabled=false")
    _run(lab, "cibadmin --replace --scope resources --xml-file /tmp/all.xml")
    _settle(lab)


def _run(lab: Lab, line: str) -> None:
    lab.nodes[0].shell(line, timeout_s=WAIT_SECONDS_MAX).check()


def _settle(lab: Lab) -> None:
    _run(lab, "pcs status wait")
    time.sleep(REST_SECONDS)


@contextmanager
def open_browser(url: str, user: str, *, is_elsewhere: bool = False) -> Iterator[Browser]:
    """Sign in. A browser that stands for another machine gets only idle processor time."""
    sys.path += [str(HERE.parent), str(HERE.parent / "tests" / "lab")]
    module = import_module("browser")
    launcher = ("chrt", "--idle", "0") if is_elsewhere else ()
    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile,
        closing(module.Browser(Path(profile), launcher=launcher)) as browser,
    ):
        browser.call("Page.enable")
        browser.call("Page.addScriptToEvaluateOnNewDocument", source=NOTE_FIRST_VIEW)
        browser.call("Page.navigate", url=url)
        browser.sign_in(user, PASSWORD)
        browser.sees("#link", "^live")
        yield browser


def _first_view_ms(lab: Lab, browser: Browser, url: str, run: int) -> int:
    """Return the time from the address to the painted overview, which the node has to make."""
    browser.call("Page.navigate", url="about:blank")
    _run(lab, f"pcs node attribute worker1 run={run}")
    _settle(lab)
    browser.call("Page.navigate", url=url)
    return int(browser.wait("window.firstViewMs"))


def _failovers_ms(lab: Lab, url: str, pairs: int) -> tuple[list[int], list[int]]:
    """Measure without and with browsers in turn; which comes first alternates."""
    times: dict[bool, list[int]] = {False: [], True: []}
    for number in range(pairs):
        for is_watched in (number % 2 == 1, number % 2 == 0):
            with ExitStack() as browsers:
                for at, user in enumerate(USERS if is_watched else ()):
                    browser = browsers.enter_context(open_browser(url, user, is_elsewhere=True))
                    browser.go(VIEWS[at % len(VIEWS)])
                _settle(lab)
                times[is_watched].append(_failover_ms(lab))
            print(f"browsers: {is_watched * len(USERS)}, {times[is_watched][-1]} ms", flush=True)
            lab.boot("worker2")
            lab.wait_for_node_services()
            lab.nodes[1].shell("pcs cluster start --wait", timeout_s=WAIT_SECONDS_MAX).check()
            _settle(lab)
    return times[False], times[True]


def _failover_ms(lab: Lab) -> int:
    """Return the time from a power cut until all agents' state files are on the other node."""
    began_s = time.monotonic()
    lab.crash("worker2")
    waiter = ["python3", "-c", WAIT_FOR_ALL, str(RESOURCES)]
    lab.nodes[0].run(waiter, timeout_s=WAIT_SECONDS_MAX).check()
    return round((time.monotonic() - began_s) * 1000)


def _table(measured: Measured) -> str:
    def row(title: str, times: Sequence[int]) -> str:
        spread = f"**{statistics.median(times):.0f}** ({min(times)} to {max(times)})"
        return f"| {title} | {spread} | {len(times)} |\n"

    return (
        "| | milliseconds: **median** (range) | runs |\n| --- | --- | --- |\n"
        + row("from the address to the painted overview", measured.first_view)
        + row("from typing to the painted search results", measured.search)
        + row("failover with no browser", measured.failover_alone)
        + row(f"failover with {len(USERS)} browsers", measured.failover_watched)
    )


def section() -> str:
    """Return the section of RESULTS.md, or nothing if it was never measured."""
    if not KEPT.exists():
        return ""
    measured = msgspec.json.decode(KEPT.read_bytes(), type=Measured)
    return (
        "## The web UI\n\n"
        f"Two nodes with {RESOURCES} resources, {GROUPS * MEMBERS} of them in groups, and Chromium."
        " For the first view the user is\nsigned in, and neither the browser nor the node has"
        " anything cached. A failover lasts from the power cut of\none node until all resources"
        " run on the other, which also serves the browsers. Each browser has its own\nuser and"
        " gets only idle processor time, because it stands for another machine.\n\n"
        f"{_table(measured)}\nMeasured with {measured.origin.sentence}.\n"
    )
