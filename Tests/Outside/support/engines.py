"""Debian's Firefox and WebKit, which Playwright can't drive, behind the same few verbs."""

import base64
import json
import os
import subprocess
from abc import ABC, abstractmethod
from pathlib import Path
from typing import Any

from marionette_driver.marionette import Marionette
from people import Site
from ports import free_port
from servers import Program, listens, wait_until

ENTER, ARROW_UP, ARROW_DOWN = "\ue007", "\ue013", "\ue015"


class Engine(ABC):
    """A browser with one window."""

    @abstractmethod
    def open(self, url: str) -> None:
        """Loads a page."""

    @abstractmethod
    def run(self, script: str, *arguments: object) -> Any:
        """What the body of a function returns in the page."""

    @abstractmethod
    def click(self, selector: str) -> None:
        """Clicks on an element that is there."""

    @abstractmethod
    def keys(self, selector: str, text: str) -> None:
        """Types into an element that is there; gives a file to a file input."""

    @abstractmethod
    def screenshot(self) -> bytes:
        """The window as a PNG."""

    @abstractmethod
    def stop(self) -> None:
        """Ends the browser."""

    def shows(self, selector: str, text: str = "") -> None:
        """Waits until such an element is shown, with that text in it."""
        script = """return [...document.querySelectorAll(arguments[0])].some(
            (node) => node.getClientRects().length && node.textContent.includes(arguments[1]))"""
        wait_until(lambda: bool(self.run(script, selector, text)), f"{selector} with {text!r}", 60)

    def press(self, selector: str) -> None:
        """Clicks on an element once it is shown."""
        self.shows(selector)
        self.click(selector)


class Firefox(Engine):
    """Without a window, by Marionette. It accepts any certificate."""

    def __init__(self, folder: Path, preferences: dict[str, object] | None = None) -> None:
        port = free_port()
        # It is to talk to the server under test alone.
        settings = {"marionette.port": port, "network.dns.disabled": True, **(preferences or {})}
        (folder / "user.js").write_text(
            "".join(f"user_pref({json.dumps(k)}, {json.dumps(v)});\n" for k, v in settings.items())
        )
        command = ["firefox-esr", "--headless", "--marionette", "--no-remote"]
        self._program = Program([*command, "--profile", str(folder)], folder)
        wait_until(lambda: listens(port), "Firefox", 120)
        self._driver = Marionette("127.0.0.1", port=port)
        self._driver.start_session(
            {"strictFileInteractability": False, "acceptInsecureCerts": True}
        )

    def open(self, url: str) -> None:
        """Loads a page."""
        self._driver.navigate(url)

    def run(self, script: str, *arguments: object) -> Any:
        """What the body of a function returns in the page."""
        return self._driver.execute_script(script, arguments)

    def evaluate(self, function: str, argument: object = None) -> Any:
        """What a function resolves to. Unlike with `run`, the page sees the objects that it makes."""
        script = f"return ({function})(arguments[0])"
        return self._driver.execute_script(script, [argument], sandbox=None)

    def click(self, selector: str) -> None:
        """Clicks on an element that is there."""
        self._driver.find_element("css selector", selector).click()

    def keys(self, selector: str, text: str) -> None:
        """Types into an element that is there."""
        self._driver.find_element("css selector", selector).send_keys(text)

    def screenshot(self) -> bytes:
        """The window as a PNG."""
        return bytes(self._driver.screenshot(format="binary", full=False))

    def stop(self) -> None:
        """Ends the browser."""
        self._driver.delete_session()
        self._program.stop()


class WebKit(Engine):
    """On a screen of its own, by WebDriver."""

    def __init__(self, folder: Path) -> None:
        self._screen = Program(["Xvfb", "-displayfd", "1", "-screen", "0", "1280x900x24"], folder)
        port = free_port()
        display = {"DISPLAY": f":{self._screen.first_line().strip()}", "HOME": str(folder)}
        self._driver = subprocess.Popen(
            ["WebKitWebDriver", f"--port={port}"],
            env={**os.environ, **display, "WEBKIT_DISABLE_COMPOSITING_MODE": "1"},
            stderr=subprocess.DEVNULL,
        )
        wait_until(lambda: listens(port), "WebKit's driver")
        self._site, self._session = Site(f"http://127.0.0.1:{port}"), "/session"
        self._session += "/" + self._call("POST", "", {"capabilities": {}})["sessionId"]

    def _call(self, method: str, path: str, body: object = None) -> Any:
        answer = self._site.call(method, self._session + path, body)
        assert answer.status == 200, answer
        return answer.json()["value"]

    def _element(self, selector: str) -> str:
        found = self._call("POST", "/element", {"using": "css selector", "value": selector})
        return f"/element/{next(iter(found.values()))}"

    def open(self, url: str) -> None:
        """Loads a page."""
        self._call("POST", "/url", {"url": url})

    def run(self, script: str, *arguments: object) -> Any:
        """What the body of a function returns in the page."""
        return self._call("POST", "/execute/sync", {"script": script, "args": arguments})

    def click(self, selector: str) -> None:
        """Clicks on an element that is there."""
        self._call("POST", self._element(selector) + "/click", {})

    def keys(self, selector: str, text: str) -> None:
        """Types into an element that is there."""
        self._call("POST", self._element(selector) + "/value", {"text": text})

    def screenshot(self) -> bytes:
        """The window as a PNG."""
        return base64.b64decode(self._call("GET", "/screenshot"))

    def stop(self) -> None:
        """Ends the browser."""
        try:
            self._call("DELETE", "")
        finally:
            self._driver.terminate()
            self._driver.wait()
            self._screen.stop()
