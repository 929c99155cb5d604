"""A phone whose service worker syncs while no page runs."""

import json
from typing import Any

from encrypting import open_conversation
from playwright.sync_api import Browser, Page, Worker
from push_service import Inbox
from rooms import Member
from servers import wait_until
from week import NO_NETWORK, STORED, Device, Record

# An errand sets the badge last.
NOTE_ERRANDS = """() => {
  self.fetchPlainly ??= fetch.bind(self);
  Object.assign(self, { asked: [], badges: [] });
  self.fetch = (url, init) => {
    if (String(url).includes("/v1/")) asked.push(`${init.method} ${url} ${init.body ?? ""}`);
    return fetchPlainly(url, init);
  };
  navigator.setAppBadge = async (count) => void badges.push(count ?? "dot");
}"""
HAS_NO_ERRAND = """navigator.locks.query().then(({ held, pending }) =>
  ![...held, ...pending].some(({ name }) => name.includes("errand")))"""


class Phone(Device):
    """A device whose service worker is watched."""

    def __init__(self, browser: Browser, owner: Member, inbox: Inbox | None = None) -> None:
        super().__init__(browser, Record(), owner, owner.site, phone=True, inbox=inbox)
        self.context.grant_permissions(["background-sync"])
        self.await_installed()
        self.await_stored("pushed", owner.site.url)

    def __enter__(self) -> "Phone":
        return self

    def __exit__(self, *_: object) -> None:
        self.context.close()
        self.excuse(NO_NETWORK)
        assert not self.errors

    @property
    def worker(self) -> Worker:
        """The active one."""
        return self.context.service_workers[-1]

    def stored(self, *stores: str) -> str:
        """What the shelf has in these stores."""
        return "".join(self.worker.evaluate(STORED, [self.owner.id, name]) for name in stores)

    def visit(self, title: str, text: str) -> Page:
        """Opens a conversation, and waits until the shelf has a text of it."""
        open_conversation(self.page, title)
        self.await_stored("histories", text)
        return self.page

    def watch(self) -> None:
        """Notes the worker's requests and badges from now on."""
        self.worker.evaluate(NOTE_ERRANDS)

    def await_errand(self) -> list[str]:
        """Waits for the end of all errands, and returns their requests."""
        wait_until(lambda: self.worker.evaluate("badges.length > 0"), "an errand")
        wait_until(lambda: self.worker.evaluate(HAS_NO_ERRAND), "the end of all errands")
        asked: list[str] = self.worker.evaluate("asked")
        return asked

    @property
    def badge(self) -> int | str:
        """What the worker has set last."""
        badge: int | str = self.worker.evaluate("badges.at(-1)")
        return badge

    def fire(self, event: str, **fields: object) -> None:
        """Has the browser send the worker a "Sync" or a "PeriodicSync" event."""
        blank = self.context.new_page()
        session = self.context.new_cdp_session(blank)
        found: list[Any] = []
        session.on(
            "ServiceWorker.workerRegistrationUpdated", lambda e: found.extend(e["registrations"])
        )
        session.send("ServiceWorker.enable")
        wait_until(lambda: blank.evaluate("true") and bool(found), "a registered service worker")
        target = {"origin": self.site.url, "registrationId": found[0]["registrationId"]}
        session.send(
            f"ServiceWorker.dispatch{event}Event", target | fields | {"tag": self.owner.id}
        )
        blank.close()

    def sync_periodically(self) -> list[str]:
        """One errand; returns its requests."""
        self.watch()
        self.fire("PeriodicSync")
        return self.await_errand()

    def close_and_sync(self) -> list[str]:
        """Closes the page while it is offline. Then the network returns, with the page's sync."""
        tags = "navigator.serviceWorker.ready.then(({ sync }) => sync.getTags())"
        wait_until(lambda: self.page.evaluate(tags) == [self.owner.id], "a registered sync")
        self.page.close()
        wait_until(lambda: self.worker.evaluate(HAS_NO_ERRAND), "the end of all errands")
        self.watch()
        self.context.set_offline(False)
        self.fire("Sync", lastChance=False)
        return self.await_errand()

    def await_sendable(self, count: int) -> None:
        """Waits until the page has left so many items to the worker."""

        def sendable() -> int:
            records = json.loads(self.stored("pushed"))
            return sum(len(record.get("sendable", [])) for record in records)

        wait_until(lambda: sendable() == count, f"{count} items for the worker")
