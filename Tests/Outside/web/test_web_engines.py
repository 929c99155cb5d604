"""A short day with the web client in Firefox and in WebKit."""

import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from conftest import StartNodes
from engines import ARROW_DOWN, ARROW_UP, ENTER, Engine, Firefox, WebKit
from people import PASSWORD, Person

pytestmark = pytest.mark.slow

COLLECT_ERRORS = """
    const note = (text) => { sessionStorage.errors = (sessionStorage.errors || "") + text; };
    window.addEventListener("error", (event) => note(event.message));
    window.addEventListener("unhandledrejection", (event) => note(event.reason));"""


@pytest.fixture(params=[Firefox, WebKit], ids=["Firefox", "WebKit"])
def engine(request: pytest.FixtureRequest, own_folder: Path) -> Iterator[Engine]:
    """Each browser in turn."""
    start: Callable[[Path], Engine] = request.param
    (own_folder / "browser").mkdir()
    engine = start(own_folder / "browser")
    yield engine
    engine.stop()


def test_a_day_of_chat_with_a_crash(
    engine: Engine, start_nodes: StartNodes, own_folder: Path, screenshots: Path
) -> None:
    """Unread, reply, reaction, picture, search; then what is written while the server is dead."""
    [node] = start_nodes(1).all
    site = node.site
    ada, ben = Person(site), Person(site)
    room = ada.direct(ben)
    with ben.connect() as live:
        for number in range(120):
            live.write(room, f"Line *{number}* of many")
    engine.open(site.url)
    engine.run(COLLECT_ERRORS)
    engine.shows("#auth-submit", "Sign in")
    engine.keys("[name=username]", ada.name)
    engine.keys("[name=password]", PASSWORD + ENTER)
    engine.press("#list .row")
    engine.shows(".fresh + .msg", "Line 0 of many")
    engine.press("#newest")
    engine.shows(".msg:last-child .text b", "119")

    engine.click(".msg:last-child .bubble")
    engine.press(".msg:last-child [aria-label=React]")
    engine.press(".quick button")
    engine.shows(".react[aria-pressed=true]", "1")
    # Letters are commands only on a message that was reached by keyboard.
    engine.keys(".msg:last-child", ARROW_UP + ARROW_DOWN + "r")
    picture = own_folder / "card.png"
    source = ["-f", "lavfi", "-i", "testsrc=size=1600x1200", "-frames:v", "1"]
    subprocess.run(["ffmpeg", "-loglevel", "error", *source, picture], check=True)
    engine.keys("#file", str(picture))
    engine.shows("#tray .x")
    engine.keys("#text", "A test card" + ENTER)
    engine.shows(".mine[data-seq]:has(.pics img[src]) .quote", "Line 119")
    (screenshots / f"{type(engine).__name__}.png").write_bytes(engine.screenshot())

    engine.press("#search-here")
    engine.keys("#query", '"Line 7 of"' + ENTER)
    engine.shows(".msg:focus", "Line 7 of many")

    node.kill()
    engine.shows("#banner")
    engine.keys("#text", "While it was dead" + ENTER)
    engine.shows(".wait", "While it was dead")
    engine.keys("#text", "Not finished")
    node.restart()
    engine.shows(".mine[data-seq]", "While it was dead")
    engine.open("about:blank")
    engine.open(f"{site.url}/#{room}")
    engine.shows(".mine[data-seq]", "While it was dead")
    assert engine.run("return document.getElementById('text').value") == "Not finished"
    assert not engine.run("return window.sessionStorage.getItem('errors')")
    page = site.call("GET", f"/v1/conversations/{room}/entries", token=ben.token).json()
    own = [e["message"] for e in page["entries"] if e["from"] == ada.id and "message" in e]
    assert [message["text"] for message in own] == ["A test card", "While it was dead"]
    assert own[0]["media"][0]["preview"]
