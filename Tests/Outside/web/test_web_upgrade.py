"""A browser that a released web client has used meets today's client."""

import shutil
from pathlib import Path

import pytest
from conftest import Keep
from encrypting import bar, message, open_conversation, open_details, set_up
from keyholders import Keyholder
from old_clients import KEPT_APP, PROXY, await_stored, renew_worker, unpack_released_client
from people import Site
from playwright.sync_api import expect
from ports import free_port
from proxies import Nginx
from rooms import Member
from servers import Server, wait_until
from tabs import Tabs, enter, is_listed, press, row, write
from week import STORED

VERIFIED = "Verified on this device"
# The next message reaches the server, but the page hears nothing from then on.
LOSE_THE_ANSWER = """() => {
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (frame) {
    if (JSON.parse(frame).send) this.onmessage = null;
    send.call(this, frame);
  };
}"""


def texts(person: Member, room: str) -> list[str]:
    """The messages of a conversation as the server has them."""
    entries = person.get(f"/v1/conversations/{room}/entries?limit=200")["entries"]
    return [entry["message"]["text"] for entry in entries if "message" in entry]


def draft(person: Member, room: str) -> str:
    """Their draft as the server has it."""
    return str(person.get(f"/v1/conversations/{room}").get("mine", {}).get("draft", ""))


@pytest.mark.parametrize("commit", ["35c5ef4", "69bca017"])
def test_unsent_messages_and_drafts_outlive_an_upgrade(
    commit: str, server: Server, site: Site, tabs: Tabs, own_folder: Path, keep: Keep
) -> None:
    """A proxy serves a release's files in front of today's server, until they are removed.

    The API is out of reach until today's client has taken over. Otherwise the released one, which
    still opens from the worker's cache, would send everything itself.
    """
    released, outage, port = own_folder / "released", own_folder / "outage", free_port()
    unpack_released_client(released, commit)
    settings = PROXY.format(port=port, files=released, outage=outage, server=server.url)
    keep(Nginx(own_folder / "nginx", settings, port))
    address = f"http://127.0.0.1:{port}/"
    ada, ben = Member(site), Member(site)
    garden, kitchen = ben.group(ada, title="Garden"), ben.group(ada, title="Kitchen")
    question = ben.say(kitchen, "What is for dinner?")
    tabs.expected += ["status of 503", "WebSocket connection"]

    # The released client loses its connection, and Ada writes on.
    old = tabs.open(address)
    enter(old, ada.name)
    is_listed(old)
    old_app = (released / "app.js").read_text()
    wait_until(lambda: old.evaluate(KEPT_APP) == old_app, "the released client in the cache")
    await_stored(old, ada, "histories", "dinner")
    row(old, "Garden").click()
    old.evaluate(LOSE_THE_ANSWER)
    write(old, "Arrived")
    wait_until(lambda: texts(ben, garden) == ["Arrived"], "the message whose answer is lost")
    outage.touch()
    old.context.set_offline(True)
    write(old, "Waiting")
    old.set_input_files("#file", {"name": "seeds.txt", "mimeType": "text/plain", "buffer": b"Peas"})
    expect(old.locator("#tray")).to_contain_text("seeds.txt")
    write(old, "With a file")
    old.fill("#text", "Half a thought")
    row(old, "Kitchen").click()
    write(old, "Elsewhere")
    old.locator(".msg", has_text="dinner").press("r")
    expect(old.locator("#about")).to_be_visible()
    old.fill("#text", "Soup, perhaps")
    for text in ("Arrived", "Waiting", "With a file", "Elsewhere"):
        await_stored(old, ada, "outbox", text)
    for text in ("Half a thought", "Soup, perhaps"):
        await_stored(old, ada, "drafts", text)
    await_stored(old, ada, "conversations", "Kitchen")
    await_stored(old, ada, "histories", "dinner")
    context = old.context
    old.close()

    # The server is upgraded. The page opens from the cache, and its worker fetches today's files.
    shutil.rmtree(released)
    context.set_offline(False)
    between = context.new_page()
    between.goto(address)
    expect(row(between, "Garden")).to_be_visible()
    renew_worker(between, address, site)
    assert texts(ben, garden) == ["Arrived"]

    # Today's client shows all that Ada wrote, without the server and without a new sign-in.
    new = context.new_page()
    errors: list[str] = []
    new.on("pageerror", lambda error: errors.append(str(error)))
    new.goto(address)
    row(new, "Garden").click()
    expect(new.locator(".msg.wait .body")).to_have_text(["Arrived", "Waiting", "With a file"])
    expect(new.locator("#text")).to_have_value("Half a thought")
    row(new, "Kitchen").click()
    expect(new.locator(".msg.wait .body")).to_have_text(["Elsewhere"])
    expect(new.locator("#text")).to_have_value("Soup, perhaps")
    new.locator(".msg[data-seq] .bubble", has_text="dinner").click(button="right")
    press(new, "👍")
    await_stored(new, ada, "outbox", "👍")

    # With a connection, it sends each message once and saves the drafts.
    outage.unlink()
    new.reload()
    wait_until(lambda: new.evaluate(STORED, [ada.id, "outbox"]) == "[]", "an empty outbox")
    assert texts(ben, garden) == ["Arrived", "Waiting", "With a file"]
    assert texts(ben, kitchen) == ["What is for dinner?", "Elsewhere"]
    assert ben.entry(kitchen, question)["message"]["reactions"] == [{"emoji": "👍", "count": 1}]
    [file] = ben.get(f"/v1/conversations/{garden}")["last"]["message"]["media"]
    assert (file["name"], site.call("GET", file["url"]).body) == ("seeds.txt", b"Peas")
    wait_until(lambda: draft(ada, garden) == "Half a thought", "the first draft on the server")
    wait_until(lambda: draft(ada, kitchen) == "Soup, perhaps", "the second draft on the server")
    new.click("#send")
    wait_until(lambda: "Soup, perhaps" in texts(ben, kitchen), "the draft as a message")
    reply = ben.get(f"/v1/conversations/{kitchen}")["last"]["message"]
    assert int(reply["replyTo"]) == question
    assert not errors


@pytest.mark.parametrize("commit", ["2e0e595", "69bca017"])
def test_keys_and_verifications_outlive_an_upgrade(
    commit: str, server: Server, site: Site, tabs: Tabs, own_folder: Path, keep: Keep
) -> None:
    """Ann sets up encryption with a released client, and never types her recovery phrase."""
    released, port = own_folder / "released", free_port()
    unpack_released_client(released, commit)
    settings = PROXY.format(port=port, files=released, outage=own_folder / "no", server=server.url)
    keep(Nginx(own_folder / "nginx", settings, port))
    address = f"http://127.0.0.1:{port}/"
    ann = Member(site)
    bob, carl = (Keyholder(site, site.register(displayName=n)).set_up() for n in ("Bob", "Carl"))
    with_bob, with_carl = ann.direct(bob), ann.direct(carl)

    # With the released client, Ann writes to both and verifies Bob.
    old = tabs.open(address)
    enter(old, ann.name)
    is_listed(old)
    set_up(old)
    assert old.evaluate(KEPT_APP) == (released / "app.js").read_text()
    for name, contact, room in (("Carl", carl, with_carl), ("Bob", bob, with_bob)):
        contact.renew(room)
        contact.tell(room, f"Here is {name}")
        open_conversation(old, name)
        expect(message(old, f"Here is {name}")).to_be_visible()
        write(old, f"Hello {name}")
        expect(message(old, f"Hello {name}")).to_be_visible()
    details = open_details(old)
    press(old, "Compare safety numbers", "Mark as verified")
    expect(details).to_contain_text(VERIFIED)
    context = old.context
    old.close()

    # Only Ann's stored identity opens Bob's new key epoch, and only her pin shows Carl's change.
    bob.renew(with_bob)
    bob.tell(with_bob, "Meanwhile")
    carl.set_up().renew(with_carl)
    shutil.rmtree(released)
    renew_worker(context.new_page(), address, site)

    new = context.new_page()
    errors: list[str] = []
    new.on("pageerror", lambda error: errors.append(str(error)))
    new.goto(address)
    is_listed(new)
    open_conversation(new, "Bob")
    earlier = ["Here is Bob", "Hello Bob", "Meanwhile"]
    for text in earlier:
        expect(message(new, text)).to_be_visible()
    write(new, "Still me")
    expect(message(new, "Still me")).to_be_visible()
    assert bob.texts(with_bob) == [*earlier, "Still me"]
    bob.tell(with_bob, "Welcome back")
    expect(message(new, "Welcome back")).to_be_visible()
    details = open_details(new)
    expect(details).to_contain_text(VERIFIED)

    bob.set_up().renew(with_bob)
    expect(bar(new)).to_contain_text("Bob's safety number changed.")
    expect(details).not_to_contain_text(VERIFIED)
    open_conversation(new, "Carl")
    expect(bar(new)).to_contain_text("Carl's safety number changed.")
    assert not errors
