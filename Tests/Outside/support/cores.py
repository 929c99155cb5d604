"""The web client's encryption below its screens: a signed-in tab, driven through its store."""

from typing import Any, Self

from encrypting import phrase_of
from keyholders import Keyholder
from people import Person
from playwright.sync_api import Page
from tabs import Tabs, is_listed, reload

# The page keeps its store to itself, but calls this method whenever the window gets the focus.
FIND_STORE = """async () => {
  const { Store } = await import("./data/store.js");
  const { saveDrafts } = Store.prototype;
  Store.prototype.saveDrafts = function () {
    globalThis.store = this;
    Store.prototype.saveDrafts = saveDrafts;
  };
  document.dispatchEvent(new Event("visibilitychange"));
}"""

# Scripts see `store`, its encryption `e`, the conversation `c`, and their argument `x`.
SCRIPT = """async ([room, x]) => {
  const e = await store.loadEncryption();
  const c = room && (await store.known(room));
  return await (%s);
}"""

MESSAGES = """c.history.load().then(() => e.open(c.history.entries)).then(() =>
  c.history.entries.filter((entry) => entry.message).map((entry) =>
    ({ ...entry.message, seq: entry.seq, from: entry.from, marks: e.marksOf(entry) })))"""


class Core:
    """One tab. After a reload, call `attach` again."""

    def __init__(self, page: Page) -> None:
        self.page = page
        self.attach()

    @classmethod
    def of(cls, tabs: Tabs, person: Person) -> Self:
        """A new device on which somebody is signed in."""
        return cls(tabs.sign_in(person))

    def attach(self) -> None:
        """Finds the store of the page."""
        is_listed(self.page)
        self.page.evaluate(FIND_STORE)

    def reload(self) -> None:
        """Loads the page anew."""
        reload(self.page)
        self.attach()

    def run(self, expression: str, room: str = "", x: object = None) -> Any:
        """The value of an expression, as SCRIPT describes it."""
        return self.page.evaluate(SCRIPT % expression, [room, x])

    def refusal(self, expression: str, room: str = "", x: object = None) -> str | None:
        """The code with which a promise is rejected."""
        catch = "then(() => null, (error) => error.code ?? Promise.reject(error))"
        code: str | None = self.run(f"({expression}).{catch}", room, x)
        return code

    def until(self, condition: str, room: str = "", x: object = None, seconds: int = 20) -> None:
        """Waits until an expression is true."""
        waiting = f"""(async () => {{
          for (const end = performance.now() + {seconds * 1000}; performance.now() < end; ) {{
            if (await ({condition})) return true;
            await new Promise((resolve) => setTimeout(resolve, 30));
          }}
        }})()"""
        assert self.run(waiting, room, x), f"never true: {condition} with {x!r}"

    # ---- the device ----

    @property
    def state(self) -> str:
        """Whether the device is unlocked, after it has asked the server."""
        return str(self.run("e.refresh().then(() => e.state)"))

    def set_up(self) -> str:
        """Sets up encryption, and returns the recovery phrase."""
        return self._create("setUp")

    def replace_keys(self) -> str:
        """Replaces the keys, and returns the new recovery phrase."""
        return self._create("replaceKeys")

    def _create(self, verb: str) -> str:
        words = self.run("e.newPhrase()")
        self.run(f"e.{verb}(x)", x=words)
        return " ".join(words)

    def unlock(self, phrase: str) -> None:
        """Enters a recovery phrase."""
        self.run("e.unlock(x)", x=phrase)

    # ---- conversations ----

    def turn_on(self, room: str) -> None:
        """Encrypts a conversation for the members that the page knows."""
        self.run("e.turnOn(c, c.members.map(({ user }) => user))", room)

    def queue(self, room: str, text: str, **fields: object) -> None:
        """Puts a message into the outbox."""
        self.run("store.outbox.add(c, x)", room, {"text": text, **fields})

    def send(self, room: str, text: str, **fields: object) -> None:
        """Sends a message, and waits until the server has it."""
        self.queue(room, text, **fields)
        self.until("store.outbox.of(c).every((item) => item.error)", room)
        assert self.run("store.outbox.of(c).map((item) => item.error)", room) == []

    def edit(self, room: str, seq: int, text: str) -> None:
        """Changes the text of a message."""
        self.run('store.write(c, "edit", x)', room, {"target": seq, "text": text})

    def questions(self, room: str) -> list[tuple[str, str]]:
        """The kind and the user of each open question."""
        return [(one["kind"], one["user"]) for one in self.run("e.questionsOf(c)", room)]

    def approve(self, room: str) -> None:
        """Waits for questions, and agrees to all."""
        self.until("e.questionsOf(c).length", room)
        self.run("Promise.all(e.questionsOf(c).map((one) => e.approve(c, one)))", room)

    def messages(self, room: str) -> list[dict[str, Any]]:
        """The loaded messages, each with its `seq`, `from` and `marks`."""
        messages: list[dict[str, Any]] = self.run(MESSAGES, room)
        return messages

    def reads(self, room: str, *expected: str) -> None:
        """Waits until these are the texts. An unreadable message counts as its (state)."""
        words = "(one) => one.encrypted && one.state !== 'open' ? `(${one.state})` : one.text"
        texts = f"{MESSAGES}.then((all) => all.filter((one) => !one.erased).map({words}))"
        try:
            self.until(f"{texts}.then((all) => `${{all}}` === `${{x}}`)", room, expected)
        finally:
            assert self.run(texts, room) == list(expected)


def unlocked(tabs: Tabs, person: Keyholder) -> Core:
    """A new device of somebody who has set up encryption from Python."""
    core = Core.of(tabs, person)
    core.unlock(phrase_of(person.keys.secret))
    return core
