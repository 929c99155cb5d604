"""What end-to-end encryption costs in Debian's Chromium and on the server, in three tables.

    page      from a click on a conversation until its page of 50 messages is painted. "Cold" is a
              new page whose device has never loaded that conversation; "warm" opens it again.
    member    from the call that adds the hundredth member until the new key epoch is taken
    server    processor time for each message that one socket sends and another hears

Rounds are interleaved, and each figure is a median with its range.

    .venv-outside/bin/python Benchmarks/server/encryption_costs.py [--rounds 9] [--only page]
"""

import argparse
import asyncio
import json
import os
import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from statistics import median

import outside_path  # noqa: F401
from chromium import launch
from cores import Core
from encrypting import await_decrypting_worker, phrase_of
from json_socket import JSON_FRAMES
from keyholders import Body, Keyholder, new_cid
from playwright.sync_api import expect, sync_playwright
from servers import Server
from tabs import Tabs, row
from websockets.asyncio.client import ClientConnection, connect

TEXT = "Shall we meet at the station at half past nine, or is that too early for you?"
PAGE = 50
IN_FLIGHT = 32

# Milliseconds until the frame after the one in which all texts stand in the log.
OPEN = """(link, last) => new Promise((resolve, reject) => {
  const start = performance.now();
  const look = () => {
    const texts = [...document.querySelectorAll("#entries:not([hidden]) .msg .body")];
    if (texts.at(-1)?.textContent === last && texts.every((one) => one.textContent.length > 50))
      setTimeout(() => resolve(performance.now() - start));
    else if (performance.now() - start > 30_000) reject(new Error(document.body.innerText));
    else requestAnimationFrame(look);
  };
  link.click();
  requestAnimationFrame(look);
})"""
ADD = """(async () => {
  const start = performance.now();
  await e.addMembers(c, [x]);
  return performance.now() - start;
})()"""


def figure(values: list[float], digits: int = 0) -> str:
    """A median with its range."""
    return f"{median(values):.{digits}f} ({min(values):.{digits}f} to {max(values):.{digits}f})"


def in_turn(number: int) -> tuple[bool, bool]:
    """Whether to encrypt, in the order of a round."""
    return (False, True) if number % 2 else (True, False)


def sends(writer: Keyholder, room: str, texts: list[str], *, is_encrypted: bool) -> list[Body]:
    """The fields of a send for each text."""
    if not is_encrypted:
        return [{"cid": new_cid(), "text": text} for text in texts]
    held = writer.newest(room)
    made = (held.send(writer.keys, text) for text in texts)
    return [{"cid": one["cid"], "encrypted": one["encrypted"]} for one in made]


def unlocked(tabs: Tabs, person: Keyholder) -> Core:
    """A browser of theirs whose service worker has all files."""
    core = Core.of(tabs, person)
    core.unlock(phrase_of(person.keys.secret))
    # Unlocking replaces the worker, whose downloads would disturb the measurement.
    await_decrypting_worker(core.page)
    return core


def measure_pages(server: Server, tabs: Tabs, options: argparse.Namespace) -> None:
    """The messages are read already, or the page would load them before the click."""
    ann, bob = (Keyholder(server.sites[0]).set_up() for _ in range(2))
    titles = {(n, kind): f"Room {n} {kind}" for n in range(options.rounds) for kind in in_turn(n)}
    for (_, is_encrypted), title in titles.items():
        room = (bob.encrypted_group if is_encrypted else bob.group)(ann, title=title)
        texts = [f"{TEXT} {title} {number + 1}" for number in range(PAGE)]
        for send in sends(bob, room, texts, is_encrypted=is_encrypted):
            seq = bob.post(room, send).json()["seq"]
        with ann.connect() as live:
            live.ask({"mark": {"marks": [{"conversation": room, "delivered": seq, "read": seq}]}})
    core = unlocked(tabs, ann)
    times: dict[tuple[str, bool], list[float]] = {}
    for (_, is_encrypted), title in titles.items():
        core.reload()
        core.until("store.link.isReady")
        for warmth in ("cold", "warm"):
            link = row(core.page, title)
            ms = link.evaluate(OPEN, f"{TEXT} {title} {PAGE}")
            times.setdefault((warmth, is_encrypted), []).append(ms)
            core.page.keyboard.press("Escape")
            core.page.wait_for_selector("#open", state="hidden")
    print(f"| Page of {PAGE} | Plain, ms | Encrypted, ms | Later by, ms | Bar |")
    print("|---|---|---|---|---|")
    for warmth in ("cold", "warm"):
        plain, encrypted = times[warmth, False], times[warmth, True]
        later = [one - other for one, other in zip(encrypted, plain)]
        print(f"| {warmth} | {figure(plain)} | {figure(encrypted)} | {figure(later)} | 100 |")


def measure_member(server: Server, tabs: Tabs, options: argparse.Namespace) -> None:
    """Each round has a new page and a new group of 99."""
    ann, *others, last = (Keyholder(server.sites[0]).set_up() for _ in range(100))
    core, times = unlocked(tabs, ann), []
    for _ in range(options.rounds):
        room = ann.encrypted_group(*others)
        core.reload()
        core.run("e.review(c)", room)
        times.append(core.run(ADD, room, last.id))
        assert len(last.newest(room).epoch.members) == 100
    print(f"| Group | ms | Bar |\n|---|---|---|\n| the hundredth member | {figure(times)} | 2000 |")


def processor_ns(server: Server) -> int:
    """What the server's threads have used so far."""
    threads = Path(f"/proc/{server.process.pid}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads)


async def exchange(writer: Keyholder, reader: Keyholder, frames: list[str]) -> None:
    """Sends the frames, some at a time, until the reader has heard all."""

    async def receive(socket: ClientConnection, kind: str) -> None:
        while kind not in (frame := json.loads(await socket.recv())):
            assert not frame.keys() & {"error", "gap"}, frame

    def dial() -> connect:
        return connect(writer.site.socket_url, subprotocols=JSON_FRAMES, proxy=None)

    async with dial() as out, dial() as back:
        for socket, person in ((out, writer), (back, reader)):
            await socket.send(json.dumps({"id": "0", "auth": {"token": person.token}}))
            await receive(socket, "ready")
        for index in range(len(frames) + IN_FLIGHT):
            if index < len(frames):
                await out.send(frames[index])
            if index >= IN_FLIGHT:
                await receive(out, "sent")
                await receive(back, "entry")


def measure_server(server: Server, options: argparse.Namespace) -> None:
    """A plain message is also indexed, so each round ends with a search that waits for that."""
    ann, bob = (Keyholder(server.sites[0]).set_up() for _ in range(2))
    rooms = {False: ann.group(bob), True: ann.encrypted_group(bob)}
    times: dict[bool, list[float]] = {False: [], True: []}
    for number in range(-1, options.rounds):
        for is_encrypted in in_turn(number):
            room = rooms[is_encrypted]
            bodies = sends(ann, room, [TEXT] * options.messages, is_encrypted=is_encrypted)
            frames = [json.dumps({"id": "1", "send": {"conversation": room, **b}}) for b in bodies]
            before = processor_ns(server)
            asyncio.run(exchange(ann, bob, frames))
            bob.hits("nothing")
            if number >= 0:
                times[is_encrypted].append((processor_ns(server) - before) / 1000 / len(frames))
    ratios = [one / other for one, other in zip(times[True], times[False])]
    print("| Server | Plain, µs | Encrypted, µs | Ratio | Bar |\n|---|---|---|---|---|")
    cells = [figure(times[False], 1), figure(times[True], 1), figure(ratios, 2)]
    print(f"| {len(TEXT)} bytes of text | {' | '.join(cells)} | 1.2 |")


def in_chromium(
    measure: Callable[[Server, Tabs, argparse.Namespace], None],
) -> Callable[[Server, argparse.Namespace], None]:
    """Gives a measurement a browser of its own."""

    def run(server: Server, options: argparse.Namespace) -> None:
        with sync_playwright() as playwright:
            chromium = playwright.chromium
            with launch(chromium) as browser:
                measure(server, Tabs(browser), options)

    return run


def main() -> None:
    """Prints the tables, each measured on a new server."""
    parts = {"page": in_chromium(measure_pages), "member": in_chromium(measure_member)}
    parts["server"] = measure_server
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--messages", type=int, default=5_000, help="in each round of `server`")
    parser.add_argument("--only", choices=parts)
    options = parser.parse_args()
    os.environ["MAGPIE_PASSWORD_HASHING"] = "weak"
    expect.set_options(timeout=30_000)
    for name in [options.only] if options.only else parts:
        with ExitStack() as stack:
            folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="magpie-encryption-"))
            server = Server(Path(folder), "--rate-limits", "off", "--backups", "off")
            stack.callback(server.stop)
            parts[name](server, options)
            print(flush=True)


if __name__ == "__main__":
    main()
