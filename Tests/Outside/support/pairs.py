"""Ann in a browser and Bob in Python, who have both set up encryption."""

from pathlib import Path
from typing import Any

from encrypting import open_conversation, phrase_of, unlock
from encryption_formats import Content, decrypt_file, unb64
from keeping import download, entries
from keyholders import Keyholder
from people import Site
from playwright.sync_api import Locator, Page, expect
from servers import wait_until
from tabs import Tabs

# The page's requests with a body, and its frames. Playwright does not tell the bytes of a Blob.
NOTE_REQUESTS = """() => {
  window.left = [];
  const note = (where, body) => left.push(new Response(body).text().then((text) => where + text));
  const { open, send, setRequestHeader } = XMLHttpRequest.prototype;
  Object.assign(XMLHttpRequest.prototype, {
    open(method, url) { this.head = `${method} ${url}\\n`; open.call(this, method, url); },
    setRequestHeader(name, value) {
      this.head += `${name}: ${value}\\n`;
      setRequestHeader.call(this, name, value);
    },
    send(body) { note(this.head, body); send.call(this, body); },
  });
  const sendFrame = WebSocket.prototype.send;
  WebSocket.prototype.send = function (frame) { note("frame ", frame); sendFrame.call(this, frame); };
  const fetchPlainly = fetch;
  window.fetch = (url, init) => { note(`fetch ${url}\\n`, init?.body); return fetchPlainly(url, init); };
}"""


def has_loaded(picture: Locator) -> None:
    """Waits until an <img> shows something."""
    wait_until(lambda: picture.evaluate("(img) => img.naturalWidth > 0"), "the picture shows")


def saved(page: Page, link: Locator) -> tuple[str, bytes]:
    """The name and the bytes of what a click downloads."""
    with page.expect_download() as event:
        link.click()
    return event.value.suggested_filename, Path(event.value.path()).read_bytes()


class Pair:
    """They share the encrypted group "Secret" and the plain group "Open"."""

    page: Page

    def __init__(self, site: Site) -> None:
        self.ann, self.bob = (
            Keyholder(site, site.register(displayName=name)).set_up() for name in ("Ann", "Bob")
        )
        self.secret = self.bob.encrypted_group(self.ann, title="Secret")
        self.plain = self.bob.group(self.ann, title="Open")
        for room in (self.secret, self.plain):
            self.ann.await_listed(room)

    def use(self, page: Page, title: str = "Secret") -> Page:
        """Unlocks a tab in which Ann is signed in, and opens a conversation."""
        self.page = page
        page.context.add_init_script(f"({NOTE_REQUESTS})()")
        page.evaluate(NOTE_REQUESTS)
        unlock(page, phrase_of(self.ann.keys.secret))
        open_conversation(page, title)
        return page

    def open(self, tabs: Tabs, title: str = "Secret", *, phone: bool = False) -> Page:
        """The same in a new tab."""
        return self.use(tabs.sign_in(self.ann, phone=phone), title)

    def left(self) -> list[str]:
        """All that Ann's page has sent since it was loaded, each as a text."""
        sent: list[str] = self.page.evaluate("Promise.all(left)")
        return sent

    def has_sent(self, text: str) -> bool:
        """Whether a text is in any of that. It is looked for in the page, as files are large."""
        script = "async (text) => (await Promise.all(left)).some((one) => one.includes(text))"
        return bool(self.page.evaluate(script, text))

    def await_message(self, room: str, count: int = 1) -> Any:
        """The newest entry with a message, once there are `count` and Ann's outbox is empty."""
        expect(self.page.locator(".msg.wait")).to_have_count(0)
        wait_until(lambda: len(entries(self.bob, room)) >= count, f"{count} messages")
        return entries(self.bob, room)[-1]

    def files(self, entry: Any) -> list[tuple[Content, bytes]]:
        """What Bob finds in an encrypted message: each item of `media` with its plain bytes."""
        content = self.bob.contents(entry["conversation"])[int(entry["seq"])]
        assert content
        return [
            (
                item,
                decrypt_file(unb64(item["key"]), unb64(item["digest"]), download(self.bob, outer)),
            )
            for item, outer in zip(content["media"], entry["message"]["media"], strict=True)
        ]
