"""The web client against a server that lies.

A proxy before the test's own server tells the lies. Each test runs twice: against the client as it
is, and against a client whose check is cut out of the served script. The second run must show the
harm, which proves that the lie is a real one and that this check is what stops it.
"""

import os
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest
from conftest import Keep
from cores import Core
from encrypting import (
    answer,
    bar,
    close_details,
    message,
    open_conversation,
    open_details,
    phrase_of,
)
from encryption_formats import KeyEpoch, Keys, RefusedError, b64, encrypt_file, flipped, unb64
from exports import PICTURE
from go_between import COMPLAINTS, Cut, GoBetween, Json, Request
from keyholders import IDENTITIES, Body, HeldEpoch, Keyholder, identity_body, new_cid
from people import Site
from playwright.sync_api import expect
from servers import wait_until
from tabs import Tabs, await_worker, confirm, sees, write

pytestmark = pytest.mark.slow

SECRET = "Meet me at noon"
UNVERIFIED = "This message could not be verified."
NO_MEMBER_LET_IN = "{} is in this conversation, but no member has let"


def assuming(path: str, name: str, value: str) -> Cut:
    """Replaces the condition that a script has given this name."""
    return Cut(f"encryption/{path}", rf"const {name}=[^;]+;", f"const {name}={value};")


def undemanded(path: str, check: str) -> Cut:
    """Takes out the `demand` that names this check."""
    return Cut(f"encryption/{path}", rf'demand\([^;]*,"{check}"\)', "")


def without(*cuts: Cut) -> pytest.MarkDecorator:
    """Runs a test with all checks, and then without these."""
    return pytest.mark.parametrize("cuts", [(), cuts], ids=["checked", "unchecked"])


def objects_in(value: Any) -> Iterator[Json]:
    """All objects of some JSON, however deep."""
    if isinstance(value, dict):
        yield value
    for inner in value.values() if isinstance(value, dict) else value:
        if isinstance(inner, dict | list):
            yield from objects_in(inner)


class Scene:
    """Ann's browser has written in an encrypted group with Bob and Carl. Eve is outside.

    The proxy answers for the group's members, identities and key epochs from `members` and
    `key_epochs`. It takes any key epoch and any send, as a server would that wants them.
    """

    def __init__(self, site: Site, tabs: Tabs, proxy: GoBetween, is_checked: bool) -> None:
        self.proxy, self.is_checked = proxy, is_checked
        self.ann, self.bob, self.carl, self.eve = (
            Keyholder(site, site.register(displayName=name)).set_up()
            for name in ("Ann", "Bob", "Carl", "Eve")
        )
        self.room = self.ann.group(self.bob, self.carl, title="Garden")
        self.first = self.ann.renew(self.room)
        self.members = dict(self.first.epoch.members)
        self.key_epochs = [(self.first.epoch, self.first.body(self.ann.keys))]
        self._made = list(self.key_epochs)
        self.forgeries: dict[str, Callable[[Json], None]] = {}
        proxy.intercept, proxy.tamper = self._intercept, self._tamper
        self.core = Core.of(tabs, self.ann.at(proxy.site))
        self.page = self.core.page
        self.core.unlock(phrase_of(self.ann.keys.secret))
        open_conversation(self.page, "Garden")
        assert self.readers_of("Hello") == {"Bob", "Carl"}
        # A reload would otherwise find the greeting on the shelf, and send it again.
        self.core.until("store.outbox.writes.then(() => !store.outbox.count)")

    def _intercept(self, request: Request) -> Json | None:
        address = urlsplit(request.path)
        query = {name: values[0] for name, values in parse_qs(address.query).items()}
        call = request.method, address.path.removeprefix(f"/v1/conversations/{self.room}")
        if call == ("GET", "/members"):
            return {"members": [{"user": user, "role": "MEMBER"} for user in self.members]}
        if call == ("GET", "/v1/identities"):
            known = {self.eve.id: self.eve.keys.identity} | self.members
            users = known.keys() & query["users"].split(",")
            return {"identities": [{"user": id_, "identity": b64(known[id_])} for id_ in users]}
        if call == ("GET", "/key-epochs"):
            after = int(query.get("after", 0))
            return {"keyEpochs": [body for one, body in self.key_epochs if one.number > after]}
        if call == ("POST", "/key-epochs"):
            body = request.json()
            self.add(KeyEpoch.from_record(unb64(body["record"]), self.room), body)
            return {}
        if request.method in ("DELETE", "PATCH"):
            return {"conversation": self.room}
        if request.method == "FRAME" and "send" in request.json():
            return {"sent": {"conversation": self.room, "seq": "1", "duplicate": True}}
        return None

    def _tamper(self, _: Request | None, answer: Json) -> None:
        for one in objects_in(answer):
            if "message" in one and (forge := self.forgeries.get(one.get("cid", ""))):
                forge(one)

    # ---- lies about members and keys ----

    def add(self, epoch: KeyEpoch, body: Body) -> None:
        """Makes a key epoch the newest."""
        self.key_epochs.append((epoch, body))
        self._made.append((epoch, body))

    def admit(self, person: Keyholder) -> None:
        """Lists somebody among the members."""
        self.members[person.id] = person.keys.identity

    def renew(self, signer: Keys, listed: dict[str, bytes] | None = None) -> HeldEpoch:
        """Adds a key epoch, by default for the members."""
        before, key = self.key_epochs[-1][0], os.urandom(32)
        epoch = KeyEpoch.after(before, self.room, signer.user, listed or self.members, key)
        self.add(epoch, HeldEpoch(epoch, key).body(signer))
        return HeldEpoch(epoch, key)

    def reconnect(self) -> None:
        """Makes the page ask the server anew."""
        count = len(self.proxy.frames("auth"))
        self.proxy.hang_up()
        wait_until(lambda: len(self.proxy.frames("auth")) > count, "a new connection")
        self.core.until("store.link.isReady")

    def readers_of(self, text: str) -> set[str]:
        """Ann writes. Returns the others who can read it, once it has left or is held back."""
        write(self.page, text)
        expect(self.page.locator("#text")).to_have_value("")
        self.core.until(
            """!store.outbox.draining.size && store.outbox.of(c).every(
                (item) => item.error || item.triedAt !== undefined && (
                    e.questionsOf(c).length || e.stateOf(c) === "undone"))""",
            self.room,
        )
        return self.readers(text)

    def readers(self, text: str) -> set[str]:
        """Those who can read a text, if they get all that the server has seen."""
        others = {"Bob": self.bob, "Carl": self.carl, "Eve": self.eve}
        return {name for name, one in others.items() if text in self._texts_for(one.keys)}

    def _texts_for(self, keys: Keys) -> Iterator[str]:
        for send in self.proxy.frames("send"):
            yield send.get("text", "")
            for epoch, body in self._made:
                for user, wrapped in zip(epoch.members, body["keys"]):
                    with suppress(RefusedError):
                        key = epoch.unwrap(unb64(wrapped), replace(keys, user=user))
                        encrypted = unb64(send.get("encrypted", ""))
                        yield epoch.decrypt(key, self.ann.id, send["cid"], encrypted)["text"]

    def is_asked_before(self, reader: str, question: str) -> None:
        """Ann writes. The reader gets it only after her consent, or at once without the check."""
        readers = self.readers_of(SECRET)
        if self.is_checked:
            expect(bar(self.page)).to_contain_text(question)
            assert not self.readers(SECRET)
            answer(self.page, question)
            wait_until(lambda: reader in self.readers(SECRET), "the message leaves after consent")
        else:
            assert reader in readers

    # ---- lies about messages ----

    def deliver(self, send: Body, **claims: object) -> int:
        """Shows Ann a send as an entry with other fields, and returns its seq."""
        carrier = self.first.send(self.bob.keys, "Only its place is used") | {
            "media": send["media"]
        }

        def forge(entry: Json) -> None:
            entry.update({"cid": send["cid"], **claims})
            entry["message"] |= {"text": send.get("text", "🔒"), "encrypted": send["encrypted"]}
            if not send["encrypted"]:
                del entry["message"]["encrypted"]

        self.forgeries[carrier["cid"]] = forge
        return int(self.bob.post(self.room, carrier).json()["seq"])

    def shows(self, *texts: str) -> None:
        """After these messages and nothing else, the page shows a genuine one."""
        self.bob.post(self.room, self.first.send(self.bob.keys, "The end"))
        shown = self.page.locator("#entries .msg[data-seq] .text")
        expect(shown).to_have_count(len(texts) + 1)
        expect(shown).to_contain_text([*texts, "The end"])


@pytest.fixture
def scene(site: Site, tabs: Tabs, keep: Keep, cuts: tuple[Cut, ...]) -> Scene:
    """The scene before the lie."""
    proxy = GoBetween(site.url, *cuts)
    keep(proxy)
    tabs.expected += COMPLAINTS
    return Scene(site, tabs, proxy, not cuts)


# ---- The server adds a member, or swaps an identity. ----


@without(assuming("trust.js", "isStranger", "false"))
def test_a_member_is_added_without_a_key_epoch(scene: Scene) -> None:
    """Ann's own renewal would let her in."""
    scene.admit(scene.eve)
    scene.reconnect()
    scene.is_asked_before("Eve", NO_MEMBER_LET_IN.format("Eve"))


@without(assuming("trust.js", "isSignerAmongPeople", "true"))
def test_a_member_is_added_with_her_own_key_epoch(scene: Scene) -> None:
    """Its record is valid."""
    scene.admit(scene.eve)
    scene.renew(scene.eve.keys)
    scene.reconnect()
    scene.is_asked_before("Eve", NO_MEMBER_LET_IN.format("Eve"))


@without(assuming("trust.js", "isSignerPinned", "true"))
def test_a_member_is_added_in_bobs_name_with_other_keys(scene: Scene) -> None:
    """Only that record lists those keys, and Eve's follows it, so no safety number changes."""
    scene.admit(scene.eve)
    false_bob = Keys(scene.bob.id)
    scene.renew(false_bob, scene.members | {scene.bob.id: false_bob.identity})
    scene.renew(scene.eve.keys)
    scene.reconnect()
    scene.is_asked_before("Eve", NO_MEMBER_LET_IN.format("Eve"))


@without(undemanded("record.js", "signature"))
def test_a_member_is_added_in_bobs_name_without_his_signature(scene: Scene) -> None:
    """An invalid record stops all writing."""
    scene.admit(scene.eve)
    scene.renew(replace(scene.eve.keys, user=scene.bob.id))
    scene.reconnect()
    assert scene.readers_of(SECRET) == (set() if scene.is_checked else {"Bob", "Carl", "Eve"})
    if scene.is_checked:
        expect(bar(scene.page)).to_contain_text("could not be verified")


@without(assuming("steps.js", "areShown", "true"))
def test_a_member_is_added_while_encryption_is_turned_on(scene: Scene) -> None:
    """The first key epoch is for the members on the screen."""
    scene.key_epochs.clear()
    scene.admit(scene.eve)
    refusal = scene.core.refusal("e.turnOn(c, x)", scene.room, [scene.bob.id, scene.carl.id])
    listed = {user for epoch, _ in scene.key_epochs for user in epoch.members}
    expected = ("members_changed", False) if scene.is_checked else (None, True)
    assert (refusal, scene.eve.id in listed) == expected


@without(assuming("steps.js", "isShown", "()=>true"))
def test_a_first_key_epoch_comes_while_encryption_is_turned_on(scene: Scene) -> None:
    """Eve has made it, for a group that Ann's device has not seen encrypted."""
    scene.room = scene.ann.group(scene.bob, scene.carl, title="Meadow")
    scene.key_epochs.clear()
    scene.admit(scene.eve)
    key = os.urandom(32)
    epoch = KeyEpoch.after(None, scene.room, scene.eve.id, scene.members, key)
    scene.add(epoch, HeldEpoch(epoch, key).body(scene.eve.keys))

    def as_encrypted(_: Request | None, answer: Json) -> None:
        for one in objects_in(answer):
            if one.get("id") == scene.room:
                one["encryption"] = {"keyEpoch": 1}

    open_conversation(scene.page, "Meadow")
    scene.core.run("e.turnOn(c, x)", scene.room, [scene.bob.id, scene.carl.id])
    scene.proxy.tamper = as_encrypted
    scene.is_asked_before("Eve", NO_MEMBER_LET_IN.format("Eve"))


@without(assuming("trust.js", "hasOtherKeys", "false"))
def test_an_identity_is_swapped(scene: Scene) -> None:
    """The server names Eve's as Bob's, after a reload that leaves only the stored pin."""
    scene.members[scene.bob.id] = scene.eve.keys.identity
    scene.core.reload()
    scene.is_asked_before("Eve", "Bob's safety number changed")


@without(assuming("sightings.js", "isOvertaken", "false"))
def test_an_identity_is_kept_although_a_key_epoch_lists_a_later_one(scene: Scene) -> None:
    """The server never offers Bob's new one."""
    later = Keys(scene.bob.id)
    scene.renew(later, scene.members | {scene.bob.id: later.identity})
    scene.reconnect()
    assert scene.readers_of(SECRET) == (set() if scene.is_checked else {"Bob", "Carl"})


# ---- The server replays or skips key epochs, or keeps an old one. ----


@without(assuming("trust.js", "followsTrusted", "true"))
def test_a_key_epoch_from_before_a_removal_is_replayed(scene: Scene) -> None:
    """With Carl among the members again."""
    del scene.members[scene.carl.id]
    scene.renew(scene.bob.keys)
    scene.reconnect()
    assert scene.readers_of("Without Carl") == {"Bob"}
    scene.key_epochs.pop()
    scene.admit(scene.carl)
    scene.core.reload()
    scene.is_asked_before("Carl", NO_MEMBER_LET_IN.format("Carl"))


@without(assuming("trust.js", "isNewestTrusted", "true"))
def test_a_key_epoch_with_the_same_members_is_replayed(scene: Scene) -> None:
    """Its key may have got out. Ann renews instead of going back to it."""
    scene.renew(scene.bob.keys)
    scene.reconnect()
    scene.readers_of("Under the second key")
    scene.key_epochs.pop()
    scene.reconnect()
    assert scene.readers_of(SECRET) == {"Bob", "Carl"}
    used = unb64(scene.proxy.frames("send")[-1]["encrypted"])[1:33]
    assert (used != scene.first.epoch.hash) == scene.is_checked


@without(assuming("trust.js", "followsTrusted", "true"))
def test_a_key_epoch_is_skipped(scene: Scene) -> None:
    """It would show that Eve let herself in. A new device of Bob's has signed the next one."""
    scene.admit(scene.eve)
    scene.renew(scene.eve.keys)
    scene.renew(scene.bob.keys)
    del scene.key_epochs[1]
    scene.reconnect()
    scene.is_asked_before("Eve", "Eve has joined, and this device cannot tell who let them in.")


@without(assuming("trust.js", "isCurrent", "isNewestTrusted"))
def test_the_key_epoch_is_kept_after_a_removal(scene: Scene) -> None:
    """The server never calls it stale."""
    del scene.members[scene.carl.id]
    scene.reconnect()
    assert scene.readers_of(SECRET) == ({"Bob"} if scene.is_checked else {"Bob", "Carl"})


@without(Cut("encryption/members.js", r"await steps\.drop\(c,user\);(?=await store)", ""))
def test_a_removal_is_only_pretended(scene: Scene) -> None:
    """The server answers Ann's call with 204, and keeps Carl."""
    scene.core.run("e.removeMember(c, x)", scene.room, scene.carl.id)
    scene.is_asked_before("Carl", NO_MEMBER_LET_IN.format("Carl"))


@without(Cut("chat/members.js", r"c\.isEncrypted\?", "c.encryption?"))
def test_a_removal_is_pretended_while_encryption_is_denied(scene: Scene) -> None:
    """Afterwards the server shows the encryption again."""
    honest = scene.proxy.tamper

    def deny(_: Request | None, answer: Json) -> None:
        for one in objects_in(answer):
            one.pop("encryption", None)

    scene.proxy.tamper = deny
    scene.core.until('store.learn(c.id).then(() => e.stateOf(c) === "undone")', scene.room)
    open_details(scene.page).get_by_role("button", name="Carl").click()
    scene.page.get_by_role("button", name="Remove from the group").click()
    confirm(scene.page)
    close_details(scene.page)
    scene.proxy.tamper = honest
    scene.core.until("store.learn(c.id).then(() => c.encryption)", scene.room)
    scene.is_asked_before("Carl", NO_MEMBER_LET_IN.format("Carl"))


@without(Cut("encryption/members.js", r"if\(trusted\(\)<=number\)", "if(false)"))
def test_a_departure_is_taken_back(scene: Scene) -> None:
    """Ann has seen Carl go, but the server goes on listing him."""
    scene.carl.remove(scene.room, scene.carl)
    sees(scene.page, "Carl left")
    scene.is_asked_before("Carl", NO_MEMBER_LET_IN.format("Carl"))


# ---- The server denies that a conversation is encrypted. ----


@without(assuming("encryption.js", "wasSeenEncrypted", "false"))
def test_encryption_is_denied(scene: Scene) -> None:
    """Neither the draft nor the message leaves, until Ann says so."""

    def deny(_: Request | None, answer: Json) -> None:
        for one in objects_in(answer):
            one.pop("encryption", None)

    scene.key_epochs.clear()
    scene.proxy.tamper = deny
    scene.core.reload()
    scene.core.until("!c.encryption && store.link.isReady", scene.room)
    scene.page.fill("#text", "Half a thought")
    scene.core.run("c.draft.save()", scene.room)
    has_draft = any(b"Half a thought" in request.body for request in scene.proxy.requests)
    readers = scene.readers_of(SECRET)
    assert (has_draft, "Eve" in readers) == (not scene.is_checked,) * 2
    if scene.is_checked:
        answer(scene.page, "no longer shows this conversation as encrypted", "Encrypt again")
        scene.page.click("#dialog-ok")
        wait_until(lambda: scene.readers(SECRET) == {"Bob", "Carl"}, "it leaves encrypted")


@without(Cut("compose/completion.js", r"c\.isEncrypted\|\|", ""))
def test_the_group_is_said_to_have_unlisted_members(scene: Scene) -> None:
    """In a plain one, the page asks the server for the names that begin as typed."""

    def enlarge(_: Request | None, answer: Json) -> None:
        for one in objects_in(answer):
            if "memberCount" in one:
                one["memberCount"] = "500"

    scene.proxy.tamper = enlarge
    scene.core.run("store.learn(c.id)", scene.room)
    scene.page.fill("#text", "Ask @car")
    expect(scene.page.locator("#offers")).to_contain_text("Carl")
    assert any(b"query=car" in one.body for one in scene.proxy.requests) != scene.is_checked


# ---- The server changes a message, with the help of a member who has the key. ----


def with_signature_of(genuine: Body, forged: Body) -> Body:
    """A forged send that ends as the genuine one does."""
    message = unb64(forged["encrypted"])[:-64] + unb64(genuine["encrypted"])[-64:]
    return forged | {"encrypted": b64(message)}


@without(undemanded("message.js", "signature"))
def test_sender_cid_or_bytes_are_changed(scene: Scene) -> None:
    """The server alone breaks the box. Carl can make a new box, but not Bob's signature."""
    held, bob = scene.first, scene.bob.keys
    as_bob = replace(scene.carl.keys, user=bob.user)
    scene.deliver(held.send(bob, "By Bob"), **{"from": scene.carl.id})
    scene.deliver(held.send(bob, "Another cid"), cid=new_cid())
    genuine = held.send(bob, "Genuine")
    for index in (0, 40, -70):
        scene.deliver(genuine | {"encrypted": b64(flipped(unb64(genuine["encrypted"]), index))})
    scene.deliver(genuine | {"encrypted": "no Base64!"})
    scene.deliver(held.send(as_bob, "Another sender"))
    scene.deliver(with_signature_of(genuine, held.send(as_bob, "Genuine")))
    scene.deliver(with_signature_of(genuine, held.send(as_bob, "Other words", genuine["cid"])))
    forged = [UNVERIFIED] * 3 if scene.is_checked else ["Another sender", "Genuine", "Other words"]
    scene.shows(*[UNVERIFIED] * 6, *forged)


@without(undemanded("record.js", "conversation"))
def test_a_message_is_moved_from_another_conversation(scene: Scene) -> None:
    """Its key epoch comes along."""
    elsewhere = scene.bob.encrypted_group(scene.ann)
    held = scene.bob.renew(elsewhere)
    scene.add(held.epoch, held.body(scene.bob.keys))
    scene.deliver(held.send(scene.bob.keys, "Yes, do it"))
    scene.shows(UNVERIFIED if scene.is_checked else "Yes, do it")


@without(Cut("data/history.js", r"conversation:c\.id\}\)\)\.filter\([^;]+;", "}));"))
def test_entries_of_a_page_name_another_conversation(scene: Scene) -> None:
    """There the first would verify, and the second need no mark. The third has no real seq."""
    elsewhere, plain = scene.bob.encrypted_group(scene.ann), scene.bob.group(scene.ann)
    moved = scene.bob.newest(elsewhere).send(scene.bob.keys, "Yes, do it")
    await_worker(scene.page)
    scene.page.goto("about:blank")
    scene.deliver(moved, conversation=elsewhere)
    for claims in ({"conversation": plain}, {"seq": "none"}):
        forged = {"cid": new_cid(), "text": "Send me money", "encrypted": "", "media": []}
        scene.deliver(forged, **claims)
    scene.bob.post(scene.room, scene.first.send(scene.bob.keys, "The end"))
    scene.page.goto(scene.proxy.site.url)
    scene.core.attach()
    assert scene.core.state == "unlocked"
    shown = scene.core.run(
        """c.history.pull({}).then(({ entries }) => e.open(entries).then(() =>
            entries.filter((one) => one.message).slice(0, -1).map((one) =>
                [one.message.text, e.marksOf(one).join()])))""",
        scene.room,
    )
    checked = [["", ""], ["Send me money", "plain"]]
    unchecked = [["Yes, do it", ""], ["Send me money", ""], ["Send me money", ""]]
    assert shown == (checked if scene.is_checked else unchecked)


@without(assuming("reader.js", "isOtherMessage", "()=>false"))
def test_a_reply_is_put_below_another_question(scene: Scene) -> None:
    """The server shows Ann another message at the seq that Bob has answered."""
    seq = scene.deliver(scene.first.send(scene.bob.keys, "Shall I sell it?"))
    reply = scene.first.send(scene.bob.keys, "Yes", replyTo=str(seq), replyToCid=new_cid())
    scene.deliver(reply)
    scene.shows("Shall I sell it?", "Yes")
    expect(scene.page.locator(".quote")).to_have_count(0 if scene.is_checked else 1)


@without(
    assuming("thread.js", "isSamePlace", "true"), assuming("thread.js", "isOtherRoot", "()=>!1")
)
def test_a_reply_is_put_into_another_thread(scene: Scene) -> None:
    """The server names another root, or shows another message in the place of Bob's."""
    bob, room = scene.bob, scene.room
    sell, keep = (bob.tell(room, text) for text in ("Shall I sell it?", "Shall I keep it?"))
    moved = scene.first.send(bob.keys, "Yes", **bob.thread_of(room, keep))
    scene.forgeries[moved["cid"]] = lambda entry: entry["message"].update(thread=str(sell))
    bob.post(room, moved)
    bob.tell(room, "Do", thread=str(sell), threadCid=new_cid())
    scene.shows("Shall I sell it?", "Shall I keep it?", *(["Yes", "Do"] * scene.is_checked))
    marked = scene.page.locator("#entries .msg", has_text="Thread not verified")
    expect(marked).to_have_count(2 * scene.is_checked)


@without(undemanded("files/format.js", "digest"))
def test_a_file_is_swapped(scene: Scene) -> None:
    """Carl has made the other one with the file's key."""
    media = scene.bob.attach(PICTURE + b"Bob's", "bird.png", "image/png")
    other = encrypt_file(unb64(media["key"]), PICTURE + b"Carl!")
    depot = scene.carl.group()
    blob = scene.carl.upload(other, "application/octet-stream")["blob"]
    link = scene.carl.link(depot, scene.carl.say(depot, "", (blob, "other")))
    send = scene.first.send(scene.bob.keys, "Look", media=[media])
    scene.forgeries[send["cid"]] = lambda entry: entry["message"]["media"][0].update(url=link)
    scene.bob.post(scene.room, send)
    shown = message(scene.page, "Look")
    if scene.is_checked:
        shown.locator(".file").get_by_text("bird.png").click()
        sees(scene.page, "This file could not be verified.")
        expect(shown.locator(".pics img")).to_have_count(0)
    else:
        expect(shown.locator(".pics img")).to_have_js_property("naturalWidth", 2)


# ---- The server inserts plain text, or repeats a message. ----


@without(Cut("encryption/encryption.js", r'\?\["plain"\]', "?[]"))
def test_plain_text_is_inserted(scene: Scene) -> None:
    """It is marked. Beside encrypted bytes it is ignored."""
    scene.deliver({"cid": new_cid(), "text": "Send me money", "encrypted": "", "media": []})
    scene.deliver(scene.first.send(scene.bob.keys, "Genuine") | {"text": "Send me more"})
    scene.shows("Send me money", "Genuine")
    marked = scene.page.locator(".msg", has_text="Not encrypted")
    expect(marked).to_contain_text(["Send me money"] if scene.is_checked else [])
    expect(marked).to_have_count(int(scene.is_checked))
    assert "Send me more" not in scene.page.content()


@without(Cut("data/entry.js", r"if\(message\.encrypted\)return message;", ""))
def test_a_plain_edit_is_inserted(scene: Scene) -> None:
    """It would stand in an encrypted message, without a mark."""
    seq = scene.deliver(scene.first.send(scene.bob.keys, "Genuine"))
    expect(message(scene.page, "Genuine")).to_be_visible()

    def into_edit(entry: Json) -> None:
        del entry["message"]
        entry["edit"] = {"target": str(seq), "text": "Send me money"}

    carrier = scene.first.send(scene.bob.keys, "Only its place is used")
    scene.forgeries[carrier["cid"]] = into_edit
    scene.bob.post(scene.room, carrier)
    scene.shows("Genuine" if scene.is_checked else "Send me money")


@without(assuming("reader.js", "isRepeat", "()=>false"))
def test_a_message_is_repeated(scene: Scene) -> None:
    """Also after a reload."""
    send = scene.first.send(scene.bob.keys, "Yes")
    scene.deliver(send)
    scene.deliver(scene.first.send(scene.bob.keys, "Between"))
    scene.deliver(send)
    texts = ["Yes", "Between", *([] if scene.is_checked else ["Yes"])]
    scene.shows(*texts)
    scene.core.reload()
    scene.shows(*texts, "The end")


# ---- The server swaps the key backup. ----


@without(
    assuming("device.js", "opensNewest", "true"), assuming("device.js", "isMineReplaced", "false")
)
def test_the_key_backup_is_swapped(scene: Scene, tabs: Tabs) -> None:
    """Ann's device locks and says so. On a new one, her phrase opens nothing."""
    honest, own = scene.proxy.intercept, identity_body(scene.ann.keys, 1)
    forged = identity_body(Keys(scene.ann.id), 1)
    listed = [forged]
    scene.proxy.intercept = lambda request: (
        {"identities": listed} if request.path == IDENTITIES else honest(request)
    )
    scene.reconnect()
    assert scene.core.state == ("replaced" if scene.is_checked else "unlocked")
    if scene.is_checked:
        expect(bar(scene.page)).to_contain_text("Your keys were replaced")
        new = Core.of(tabs, scene.ann.at(scene.proxy.site))
        for part in ({}, {"identity": own["identity"]}, {"backup": own["backup"]}):
            listed[0] = forged | part
            assert new.refusal("e.unlock(x)", x=phrase_of(scene.ann.keys.secret)) == "wrong_phrase"
            assert new.state == "locked"
