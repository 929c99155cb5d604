"""Looks at a screen of the web client: with axe-core's rules of accessibility, and in pictures."""

from pathlib import Path
from typing import Literal

from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import Page

SCHEMES: tuple[Literal["dark", "light"], ...] = ("dark", "light")
RULES = {"runOnly": ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa"], "resultTypes": ["violations"]}
# Contrast is measured once colours have stopped fading.
SETTLE = """() => Promise.allSettled(document.getAnimations()
  .filter((one) => one.effect.getComputedTiming().endTime < 1000).map((one) => one.finished))
  .then(() => {})"""


class Screens:
    """Gathers what breaks WCAG 2.1 AA. With a folder, it keeps four pictures of each screen."""

    def __init__(self, topic: str, folder: Path | None) -> None:
        self._topic, self._folder = topic, folder
        self.violations: list[str] = []

    def look(self, page: Page, name: str) -> None:
        """Checks the page as it is now, light and dark."""
        for scheme in SCHEMES:
            page.emulate_media(color_scheme=scheme)
            page.evaluate(SETTLE)
            self.violations += [
                f"{name}, {scheme}: {rule['id']} at {node['target']}: {node['failureSummary']}"
                for rule in Axe().run(page, options=RULES).response["violations"]
                for node in rule["nodes"]
            ]
        if self._folder:
            self._picture(page, self._folder / f"{self._topic}-{name}")

    @staticmethod
    def _picture(page: Page, stem: Path) -> None:
        size = page.viewport_size
        assert size
        for shape, width, height in (("wide", 1440, 900), ("narrow", 390, 844)):
            page.set_viewport_size({"width": width, "height": height})
            for scheme in SCHEMES:
                page.emulate_media(color_scheme=scheme)
                page.screenshot(path=f"{stem}-{shape}-{scheme}.png", animations="disabled")
        page.set_viewport_size(size)
