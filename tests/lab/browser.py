"""A real Chromium without a window, steered through its DevTools pipe as a person would use it."""

import base64
import json
import os
import select
import shutil
import subprocess
import time
from pathlib import Path
from typing import Any

import pytest

PATIENCE_S = 90
OPTIONS = (
    "--headless", "--remote-debugging-pipe", "--no-first-run", "--disable-gpu", "--hide-scrollbars",
    "--disable-dev-shm-usage", "--disable-extensions", "--password-store=basic", "--lang=en-GB",
    # It reaches nothing but the lab, whose authority it does not know. Root can have no sandbox.
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--no-proxy-server",
    "--disable-background-networking", "--disable-component-update", "--disable-sync",
    "--disable-features=MediaRouter", "--ignore-certificate-errors", "--no-sandbox",
)  # fmt: skip
KEYS = {"Enter": 13, "Tab": 9, "Escape": 27, "ArrowDown": 40}


def need_browser() -> str:
    """Return the program; skip the test where there is none."""
    program = shutil.which("chromium")
    if program is None or program.startswith("/snap/"):
        pytest.skip("the page is not tried in a browser: that needs chromium, and not as a snap")
    return program


class Browser:
    """One tab. `faults` are the page's exceptions, and what its security policy has refused."""

    def __init__(self, folder: Path) -> None:
        self._process = subprocess.Popen(
            ["sh", "-c", 'exec "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1', "-", need_browser(),
             *OPTIONS, f"--user-data-dir={folder}", "about:blank"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0,
            env={"PATH": os.environ["PATH"], "HOME": str(folder)},
        )  # fmt: skip
        self._rest, self._number, self._tab = b"", 0, {}
        self.faults: list[str] = []
        target = self.call("Target.createTarget", url="about:blank")
        self._tab = self.call("Target.attachToTarget", **target, flatten=True)
        self.call("Runtime.enable")
        self.call("Log.enable")
        self.look_like(1200, 800)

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
        answer = self.call("Runtime.evaluate", expression=script, returnByValue=True)
        return None if "exceptionDetails" in answer else answer.get("result", {}).get("value")

    def wait(self, script: str) -> Any:
        """Return the value of a script once it is true."""
        deadline = time.monotonic() + PATIENCE_S
        while not (found := self.value(script)):
            is_patient = time.monotonic() < deadline and not self.faults
            assert is_patient, f"{script}\n{self.faults}\n{self.value('document.body.innerText')}"
            time.sleep(0.05)
        return found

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
        self.call("Input.dispatchKeyEvent", type="keyDown", text="\r" * (key == "Enter"), **which)
        self.call("Input.dispatchKeyEvent", type="keyUp", **which)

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
        """Keep what is seen, where PACELINE_PICTURES names a folder."""
        if folder := os.environ.get("PACELINE_PICTURES"):
            self.value("scrollTo(0, 0)")
            taken = self.call("Page.captureScreenshot", format="webp", quality=75)["data"]
            Path(folder, f"{name}.webp").write_bytes(base64.b64decode(taken))


def _finder(selector: str, pattern: str) -> str:
    return (
        f"[...document.querySelectorAll({json.dumps(selector)})].find((each) =>"
        f" each.checkVisibility() && RegExp({json.dumps(pattern)}, 's').test(each.innerText))"
    )
