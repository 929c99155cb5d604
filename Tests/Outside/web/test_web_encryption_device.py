"""What a browser does with its keys: unlocking, replacing, signing out, tabs and restores."""

from pathlib import Path

import pytest
from conftest import StartNodes
from cores import Core, unlocked
from encrypting import kept, phrase_of, secret_of
from keyholders import IDENTITIES, Keyholder
from people import Site
from playwright.sync_api import Route, expect
from servers import magpie, wait_until
from tabs import (
    NO_SERVER,
    Tabs,
    await_worker,
    confirm,
    enter,
    go_to,
    has_its_files,
    is_listed,
    reload,
)

pytestmark = pytest.mark.slow


def pair(site: Site) -> tuple[Keyholder, Keyholder, str]:
    """Ann and Bob, and their encrypted group with a word of his."""
    ann, bob = Keyholder(site).set_up(), Keyholder(site).set_up()
    room = ann.encrypted_group(bob, title="Garden")
    bob.tell(room, "Tulips")
    return ann, bob, room


def sign_in_again(core: Core, person: Keyholder, *, stays: bool = True) -> None:
    """On the first page of the same tab."""
    core.page.set_checked("[name=stay]", stays)
    enter(core.page, person.name)
    core.attach()


def test_somebody_without_encryption_loads_none_of_its_code(tabs: Tabs, site: Site) -> None:
    """Nor does the device keep anything of it."""
    ann = Keyholder(site)
    room = ann.group(title="Garden")
    page = Core.of(tabs, ann).page
    wait_until(lambda: page.evaluate("store.mayEncrypt"), "the server's word on encryption")
    page.evaluate("(room) => store.write(store.at(room), 'send', { text: 'Plain' })", room)
    assert page.evaluate("[store.encryption, store.loadingEncryption]") == [None, None]
    names = page.evaluate("async () => (await indexedDB.databases()).map(({ name }) => name)")
    assert names == [f"magpie-{ann.id}"]
    has_its_files(page)
    is_kept = "async (name) => Boolean(await caches.match(name))"
    files = ["app.js", "encryption/screens/load.js", "encryption/encryption.js", "encryption.css"]
    assert [page.evaluate(is_kept, name) for name in files] == [True, True, False, False]

    assert page.evaluate(is_kept, "words/more/en.json")
    assert not page.evaluate(is_kept, "words/more/de.json")
    page.evaluate("fetch('words/more/de.json').then((answer) => answer.json())")
    assert page.evaluate(is_kept, "words/more/de.json")

    ann.set_up()
    reload(page)
    wait_until(lambda: page.evaluate(is_kept, "encryption/export.js"), "all files are kept", 120)


def test_a_locked_device_waits_and_marks_nothing_read(tabs: Tabs, site: Site) -> None:
    """Once it has the phrase, it reads what it has loaded and sends what has waited."""
    ann, bob, room = pair(site)
    core = Core.of(tabs, ann)
    core.reads(room, "(locked)")
    core.queue(room, "Waited")
    assert core.run("(store.marks.read(c, c.head), c.read < c.head)", room)
    for phrase, code in [("ozone drill", "bad_phrase"), (phrase_of(bytes(16)), "wrong_phrase")]:
        assert core.refusal("e.unlock(x)", x=phrase) == code
    assert core.refusal("e.newPhrase().then((words) => e.setUp(words))") == "already_set_up"
    assert (core.state, bob.texts(room)) == ("locked", ["Tulips"])

    core.unlock(phrase_of(ann.keys.secret).upper())
    core.reads(room, "Tulips", "Waited")
    assert bob.texts(room) == ["Tulips", "Waited"]
    assert core.run("(store.marks.read(c, c.head), c.read === c.head)", room)


def test_new_keys_lock_the_other_device_and_open_all_history(tabs: Tabs, site: Site) -> None:
    """The renewal that a crash interrupts goes on at the next start."""
    tabs.expected.append("ERR_FAILED")
    ann, bob, room = pair(site)
    first, second = unlocked(tabs, ann), unlocked(tabs, ann)
    earlier = phrase_of(ann.keys.secret)

    def fail_renewals(route: Route) -> None:
        route.abort() if route.request.method == "POST" else route.fallback()

    first.page.route("**/key-epochs", fail_renewals)
    phrase = first.replace_keys()
    await_worker(first.page)
    first.page.goto("about:blank")
    assert len(bob.key_epochs(room)) == 1
    first.page.unroute("**/key-epochs")
    first.page.goto(site.url)
    first.attach()
    first.until("c.encryption.keyEpoch === 2 && !e.device.owesRenewals", room)
    bob.tell(room, "Roses")

    assert second.state == "replaced"
    second.reads(room, "Tulips", "(locked)")
    assert second.refusal("e.unlock(x)", x=earlier) == "earlier_phrase"
    third = Core.of(tabs, ann)
    for core in (second, third):
        core.unlock(phrase)
        core.reads(room, "Tulips", "Roses")
    assert ann.unlock(secret_of(phrase)).texts(room) == ["Tulips", "Roses"]


def test_a_setup_whose_answer_is_lost_makes_one_identity(tabs: Tabs, site: Site) -> None:
    """The keys are stored before they are posted."""
    tabs.expected.append("ERR_FAILED")
    ann = Keyholder(site)
    core = Core.of(tabs, ann)

    def lose_answer(route: Route) -> None:
        if route.request.method == "POST":
            route.fetch()
            route.abort()
        else:
            route.fallback()

    core.page.route(f"**{IDENTITIES}", lose_answer)
    words = core.run("e.newPhrase()")
    assert core.refusal("e.setUp(x)", x=words) == "unavailable"
    core.reload()
    assert (core.state, core.run("e.phrase()")) == ("unlocked", words)
    core.run("e.setUp(x)", x=words)
    assert len(ann.get(IDENTITIES)["identities"]) == 1


def test_only_signing_out_erases_the_secrets(tabs: Tabs, site: Site) -> None:
    """Being signed out does not, and the pins and the trust outlive both."""
    tabs.expected.append("status of 401")
    ann, _, room = pair(site)
    core = unlocked(tabs, ann)
    core.send(room, "Roses")
    assert kept(core.page, ann) == {"secrets", "keyEpochs", "pins", "trust"}

    await_worker(core.page)
    core.page.evaluate("void store.api.signOut()")  # as another device would end this session
    expect(core.page.locator("#auth-submit")).to_be_visible()
    assert kept(core.page, ann) == {"secrets", "pins", "trust"}
    sign_in_again(core, ann)
    core.reads(room, "Tulips", "Roses")

    await_worker(core.page)
    go_to(core.page, "Sign out")
    confirm(core.page)
    expect(core.page.locator("#auth-submit")).to_be_visible()
    assert kept(core.page, ann) == {"pins", "trust"}
    sign_in_again(core, ann)
    assert core.state == "locked"
    core.reads(room, "(locked)", "(locked)")


def test_signing_out_erases_the_secrets_without_their_code(tabs: Tabs, site: Site) -> None:
    """For one load of the page the words of encryption, and so its code, cannot be had."""
    ann, _, _ = pair(site)
    page = unlocked(tabs, ann).page
    page.add_init_script(
        """const real = fetch;
        fetch = (url, init) =>
          String(url).includes("words/encryption") && sessionStorage.fails
            ? Promise.reject(new TypeError("Failed to fetch"))
            : real(url, init);"""
    )
    page.evaluate("sessionStorage.fails = 'yes'")
    reload(page)
    is_listed(page)
    assert "secrets" in kept(page, ann)
    await_worker(page)
    go_to(page, "Sign out")
    confirm(page)
    expect(page.locator("#auth-submit")).to_be_visible()
    assert kept(page, ann) == set()


def test_secrets_that_cannot_be_read_are_not_overwritten(tabs: Tabs, site: Site) -> None:
    """For one load of the page the browser fails to read them, but would write."""
    ann, _, room = pair(site)
    core = unlocked(tabs, ann)
    core.page.add_init_script(
        """for (const verb of sessionStorage.fails ? ["get", "getAll"] : []) {
          const read = IDBObjectStore.prototype[verb];
          IDBObjectStore.prototype[verb] = function (...given) {
            if (this.name === "secrets") throw new DOMException("", "UnknownError");
            return read.apply(this, given);
          };
        }"""
    )
    for fails, state in (("yes", "locked"), ("", "unlocked")):
        core.page.evaluate("(fails) => sessionStorage.setItem('fails', fails)", fails)
        core.reload()
        assert core.state == state
    core.reads(room, "Tulips")


def test_without_staying_signed_in_the_keys_are_in_the_tab_alone(tabs: Tabs, site: Site) -> None:
    """They outlast a reload, and another tab of the same browser is locked."""
    ann, _, room = pair(site)
    page = tabs.open(site.url)
    page.uncheck("[name=stay]")
    enter(page, ann.name)
    core = Core(page)
    core.unlock(phrase_of(ann.keys.secret))
    core.send(room, "Roses")
    core.reload()
    core.reads(room, "Tulips", "Roses")
    assert kept(page, ann) == {"tab", "pins", "trust"}

    await_worker(page)
    other = page.context.new_page()
    other.goto(site.url)
    other.uncheck("[name=stay]")
    enter(other, ann.name)
    assert Core(other).state == "locked"


def test_tabs_share_the_keys_and_the_answers(tabs: Tabs, site: Site) -> None:
    """What the user does in one tab holds in the other without a reload."""
    ann, bob, room = pair(site)
    first = Core.of(tabs, ann)
    await_worker(first.page)
    page = first.page.context.new_page()
    page.goto(site.url)
    second = Core(page)
    second.reads(room, "(locked)")
    first.unlock(phrase_of(ann.keys.secret))
    second.reads(room, "Tulips")
    second.send(room, "Roses")

    bob.set_up().renew(room)
    for core in (first, second):
        core.until("e.questionsOf(c).length", room)
    first.queue(room, "From the first")
    second.approve(room)
    second.until("store.outbox.count === 0")
    second.send(room, "From the second")
    first.reads(room, "Tulips", "Roses", "From the first", "From the second")
    assert first.questions(room) == []
    assert len(bob.key_epochs(room)) == 2


def test_on_a_full_disk_an_answer_holds_and_is_stored_later(tabs: Tabs, site: Site) -> None:
    """The browser still reads the pin from before."""
    ann, bob, room = pair(site)
    core = unlocked(tabs, ann)
    core.send(room, "Roses")
    core.run("void (e.vault.put = async () => false)")
    bob.set_up().renew(room)
    core.approve(room)
    assert core.questions(room) == []
    core.send(room, "Lilies")
    core.run("(delete e.vault.put, e.memory.load())")
    stored = core.run('e.vault.get("pins", x).then((pin) => pin.identity)', x=bob.id)
    assert stored == core.run("e.safetyOf(x)", x=bob.id)["identity"]


def test_on_plain_http_the_device_stays_locked(tabs: Tabs, site: Site) -> None:
    """Browsers offer neither WebCrypto nor Web Locks there. Plain conversations go on."""
    ann, bob, room = pair(site)
    plain = ann.group(bob)
    page = tabs.open("about:blank")
    page.add_init_script("delete Crypto.prototype.subtle; delete Navigator.prototype.locks")
    page.goto(site.url)
    enter(page, ann.name)
    core = Core(page)
    core.reads(room, "(locked)")
    assert core.refusal("e.unlock(x)", x=phrase_of(ann.keys.secret)) == "unsupported"
    assert core.refusal('store.write(c, "send", { text: "Roses" })', room) == "locked"
    core.send(plain, "Plain")


def test_after_a_restore_the_device_posts_its_keys_and_keeps_its_memory(
    tabs: Tabs, start_nodes: StartNodes, own_folder: Path
) -> None:
    """The backup is from before Ann's setup, and so from before the group was encrypted."""
    tabs.expected += [*NO_SERVER, "when fetching the script"]
    [node] = start_nodes(1).all
    ann, bob = Keyholder(node.site), Keyholder(node.site).set_up()
    room = ann.group(bob)
    core = Core.of(tabs, ann)
    magpie("backup", "--url", node.site.url, "--data", node.data, "--out", own_folder / "backup")
    core.set_up()
    phrase = core.replace_keys()
    core.turn_on(room)
    core.send(room, "Lost")

    node.kill()
    core.queue(room, "Waited")
    magpie("restore", "--from", own_folder / "backup", "--data", own_folder / "restored")
    node.data = own_folder / "restored"
    node.settings["data"] = str(node.data)
    node.restart()

    core.until('e.stateOf(c) === "undone"', room, seconds=60)
    core.reload()
    assert (core.state, core.run("e.stateOf(c)", room)) == ("unlocked", "undone")
    assert len(ann.unlock(secret_of(phrase)).all_keys) == 1
    core.reads(room)
    core.turn_on(room)
    core.reads(room, "Waited")
    assert bob.texts(room) == ["Waited"]
