"""A real Chromium without a window, steered through its DevTools pipe as a person would use it."""

import base64
import json
import os
import select
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
from tests.harness.waiting import wait_until

PATIENCE_S = 90
OPTIONS = (
    "--headless", "--remote-debugging-pipe", "--no-first-run", "--disable-gpu", "--hide-scrollbars",
    "--disable-dev-shm-usage", "--disable-extensions", "--password-store=basic", "--lang=en-GB",
    # It reaches nothing but the lab, whose authority it does not know. Root can have no sandbox.
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--no-proxy-server",
    "--disable-background-networking", "--disable-component-update", "--disable-sync",
    "--disable-features=MediaRouter", "--ignore-certificate-errors", "--no-sandbox",
)  # fmt: skip
KEYS = {
    "Enter": 13, "Tab": 9, "Escape": 27, "Backspace": 8, " ": 32, "/": 191, "End": 35, "Home": 36,
    "ArrowLeft": 37, "ArrowUp": 38, "ArrowRight": 39, "ArrowDown": 40,
}  # fmt: skip
TABS_MAX = 300
DESKTOP, PHONE = (1200, 800), (390, 844)
AXE = Path(__file__).parents[2] / "node_modules/axe-core/axe.min.js"
SERIOUS_VIOLATIONS = """axe.run({ preload: false, resultTypes: ["violations"] }).then((found) =>
    found.violations.filter((each) => ["serious", "critical"].includes(each.impact)).flatMap(
        (each) => each.nodes.map((node) => `${each.id}: ${node.html} ${node.failureSummary}`)))"""


def need_browser() -> str:
    """Return the program; skip the test where there is none."""
    program = shutil.which("chromium")
    if program is None or program.startswith("/snap/"):
        pytest.skip("the page is not tried in a browser: that needs chromium, and not as a snap")
    return program


class Browser:
    """One tab. `faults` are the page's exceptions, and what its security policy has refused."""

    def __init__(
        self, folder: Path, options: Sequence[str] = OPTIONS, launcher: Sequence[str] = ()
    ) -> None:
        self._process = subprocess.Popen(
            ["sh", "-c", 'exec "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1', "-", *launcher,
             need_browser(), *options, f"--user-data-dir={folder}", "about:blank"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0,
            env={"PATH": os.environ["PATH"], "HOME": str(folder)},
        )  # fmt: skip
        self._rest, self._number, self._tab = b"", 0, {}
        self.faults: list[str] = []
        target = self.call("Target.createTarget", url="about:blank")
        self._tab = self.call("Target.attachToTarget", **target, flatten=True)
        self.call("Runtime.enable")
        self.call("Log.enable")
        self.look_like(*DESKTOP)

    def close(self) -> None:
        with self._process:  # it ends with its pipe
            self._process.terminate()

    def call(self, method: str, **parameters: object) -> dict[str, Any]:
        self._number += 1
        message = {"id": self._number, "method": method, "params": parameters, **self._tab}
        self._process.stdin.write(json.dumps(message).encode() + b"\0")
        while (answer := self._next()).get("id") != self._number:
            event = answer.get("params", {})
            if "exceptionDetails" in event or event.get("entry", {}).get("source") == "security":
                self.faults.append(json.dumps(event))
        # While a page loads nothing can be asked of it.
        assert "result" in answer or method == "Runtime.evaluate", answer
        return answer.get("result", {})

    def _next(self) -> dict[str, Any]:
        while b"\0" not in self._rest:
            assert select.select([self._process.stdout], [], [], PATIENCE_S)[0], "the browser hangs"
            chunk = self._process.stdout.read(1 << 20)
            assert chunk, "the browser has ended"
            self._rest += chunk
        line, _, self._rest = self._rest.partition(b"\0")
        return json.loads(line)

    def value(self, script: str) -> Any:
        """Return the value of a script, or of the promise that it gives; None if it fails."""
        answer = self.call(
            "Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True
        )
        return None if "exceptionDetails" in answer else answer.get("result", {}).get("value")

    def wait(self, script: str) -> Any:
        """Return the value of a script once it is true."""

        def shown() -> str:
            return f"{script}\n{self.faults}\n{self.value('document.body.innerText')}"

        def find() -> Any:
            found = self.value(script)
            assert found or not self.faults, shown()
            return found

        return wait_until(find, shown, seconds=PATIENCE_S)

    def sees(self, selector: str, pattern: str = "") -> str:
        """Wait until something visible has such a text; return all of its text."""
        return self.wait(f"[{_finder(selector, pattern)}.innerText]")[0]

    def click(self, selector: str, pattern: str = "") -> None:
        """Click once a mouse could hit it; in one step, as the page may move at any moment."""
        self.wait(f"""{{
            const it = {_finder(selector, pattern)}; it.scrollIntoView({{block: "center"}});
            const box = it.getBoundingClientRect();
            const at = [box.x + box.width / 2, box.y + box.height / 2];
            !it.disabled && it.contains(document.elementFromPoint(...at))
                && (it.click(), true) }}""")

    def press(self, key: str) -> None:
        which = {"key": key, "windowsVirtualKeyCode": KEYS[key]}
        text = "\r" if key == "Enter" else key * (len(key) == 1)
        self.call("Input.dispatchKeyEvent", type="keyDown", text=text, **which)
        self.call("Input.dispatchKeyEvent", type="keyUp", **which)

    def type(self, text: str) -> None:
        """Type into whatever has the focus."""
        self.call("Input.insertText", text=text)

    def fill(self, selector: str, text: str) -> None:
        """Replace the text of a visible field."""
        self.wait(f"""{{
            const it = {_finder(selector, "")}; it.focus(); it.select();
            document.activeElement === it }}""")
        if text:
            self.type(text)
        else:
            self.press("Backspace")

    def choose(self, selector: str, pattern: str) -> None:
        """Choose the first option of a visible list that has such a text."""
        self.wait(f"""{{
            const it = {_finder(selector, "")}, wanted = RegExp({json.dumps(pattern)});
            [...it.options].find((each) => wanted.test(each.text)).selected = true;
            for (const kind of ["input", "change"])
                it.dispatchEvent(new Event(kind, {{ bubbles: true }}));
            true }}""")

    def tab_to(self, selector: str, pattern: str = "") -> None:
        """Press Tab until something with such a text has the focus."""
        self.sees(selector, pattern)
        for _ in range(TABS_MAX):
            if self.value(f"{_finder(selector, pattern)} === document.activeElement"):
                return
            self.press("Tab")
        raise AssertionError(f"the keyboard does not reach {selector} {pattern}")

    def go(self, address: str) -> None:
        """Open an address of the web UI, such as `#resource/Web`."""
        self.value(f"location.hash = {json.dumps(address)}")

    def sign_in(self, user: str, password: str) -> None:
        self.sees("#sign-in")
        for name, text in (("user", user), ("password", password)):
            self.value(f"{{ const it = document.forms[0].{name}; it.focus(); it.select() }}")
            self.call("Input.insertText", text=text)
        self.press("Enter")

    def look_like(self, width: int, height: int, scheme: str = "light") -> None:
        size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        self.call("Emulation.setDeviceMetricsOverride", **size)
        likes = {"prefers-color-scheme": scheme, "prefers-reduced-motion": "reduce"}
        features = [{"name": name, "value": value} for name, value in likes.items()]
        self.call("Emulation.setEmulatedMedia", features=features)

    def picture(self, name: str) -> None:
        """Keep what is seen, as WebP and PNG, if PACELINE_PICTURES names a folder."""
        if folder := os.environ.get("PACELINE_PICTURES"):
            self.value("scrollTo(0, 0)")
            Path(folder).mkdir(parents=True, exist_ok=True)
            for kind in ("webp", "png"):
                taken = self.call("Page.captureScreenshot", format=kind, quality=75)["data"]
                Path(folder, f"{name}.{kind}").write_bytes(base64.b64decode(taken))

    def check_view(self, name: str) -> None:
        """Assert that the view fits the screen, and that axe-core finds no serious violation.

        It checks a light desktop and a dark phone, and takes pictures of all four combinations.
        """
        if not self.value("'axe' in window"):
            assert AXE.exists(), "axe-core is missing: ./dev test installs it"
            self.value(AXE.read_text())
        for device, size, scheme, is_checked in (
            ("phone", PHONE, "dark", True),
            ("phone", PHONE, "light", False),
            ("desktop", DESKTOP, "dark", False),
            ("desktop", DESKTOP, "light", True),
        ):
            self.look_like(*size, scheme)
            self.picture(f"{name}-{device}-{scheme}")
            if is_checked:
                where = f"{name}, {device}, {scheme}"
                self._wait_for("document.documentElement.scrollWidth - innerWidth", 0, where)
                self._wait_for(SERIOUS_VIOLATIONS, [], where)

    def _wait_for(self, script: str, wanted: object, where: str) -> None:
        """A live view can be drawn again while it is checked, so only a lasting finding counts."""
        for _ in range(3):
            if (found := self.value(script)) == wanted:
                return
        raise AssertionError(f"{where}: {found}")


def _finder(selector: str, pattern: str) -> str:
    return (
        f"[...document.querySelectorAll({json.dumps(selector)})].find((each) =>"
        f" each.checkVisibility() && RegExp({json.dumps(pattern)}, 's').test(each.innerText))"
    )
