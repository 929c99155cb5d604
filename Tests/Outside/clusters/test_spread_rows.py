"""Conversations on three of six nodes, with the commands of docs/operate/growing.md."""

import random
import secrets

import pytest
from keeping import admin, grep, post, texts
from playwright.sync_api import expect
from retaining import await_empty, retained
from rooms import Member
from servers import wait_until
from sharding import chat_in, found, group_in, is_in, spread
from spread import shards_at
from tabs import is_listed, row, write
from zones import meanwhile, send

pytestmark = pytest.mark.slow
IS_SHELVED = """async ([user, room]) => {
    const { LocalDatabase } = await import("./data/shelf.js");
    return Boolean(await new LocalDatabase(user).get("conversations", room));
}"""


def holders(nodes, text):
    """The nodes that have a text on their disks, as it is or compressed."""

    def holds(node):
        search = node.operator.change("POST", "/admin/erasure/search", text.encode())
        return search["found"] or grep(text, node.data)

    return [node.number for node in nodes if holds(node)]


def await_whole(member):
    wait_until(lambda: "partial" not in member.get("/v1/conversations"), "a whole list", 60)


def test_rows_leave_three_nodes_under_load_and_come_back(zones):
    nodes = found(zones, 6, shards=4)
    chats = [chat_in(shard, nodes[0].site) for shard in nodes[0].ask("shards")[1:]]
    for chat in chats:
        chat.write(nodes[0].site, b"A file")
    canaries = {chat.room: list(chat.sent)[-1] for chat in chats}

    def talk():
        send(random.choice(chats), random.choice(nodes))

    def await_holders(text, numbers):
        wait_until(lambda: holders(nodes, text) == numbers, f"the text is on {numbers}", 180)

    def check():
        for chat in chats:
            for node in nodes:
                chat.check(node.site)

    for text in canaries.values():
        await_holders(text, [1, 2, 3, 4, 5, 6])
    with meanwhile(talk), meanwhile(talk):
        shards = spread(nodes)
    check()
    for room, text in canaries.items():
        [shard] = [each for each in shards if is_in(each, room)]
        await_holders(text, sorted(shard["voters"]))

    with meanwhile(talk):
        admin(nodes[0], "placement", "set", "--learners", "on")
        wait_until(
            lambda: all(each["role"] != "remote" for n in nodes for each in shards_at(n.site)),
            "every node has every shard",
            180,
        )
    check()
    for text in canaries.values():
        await_holders(text, [1, 2, 3, 4, 5, 6])


def test_everything_works_without_any_one_node(zones):
    nodes = found(zones, 6, shards=4)
    chats = [chat_in(shard, nodes[0].site) for shard in spread(nodes)]

    def use(chat, here, there):
        send(chat, here)
        await_whole(ben := chat.ben.at(there.site))
        with ben.connect() as live:
            assert "partial" not in live.ready
            seq = chat.write(here.site, secrets.token_bytes(3_000))
            while int(live.hears("entry")["seq"]) != seq:
                pass
        text = list(chat.sent)[-1]
        wait_until(lambda: ben.hits(text) == [text], "search finds it")
        assert ben.listed() == [chat.room]
        chat.check(there.site)

    for victim in nodes:
        victim.kill()
        others = [node for node in nodes if node is not victim]
        for index, chat in enumerate(chats):
            use(chat, others[index % 5], others[(index + 2) % 5])
        zones.start()


def test_a_shard_that_is_down_takes_only_its_conversations(zones, tabs, screens):
    nodes = found(zones, 6, shards=4)
    shards = spread(nodes)
    numbers = {each["shard"] for each in shards}
    everywhere = [each for each in nodes[0].ask("shards") if each["shard"] not in numbers]

    def outlasts(shard, lost):
        return 2 * len(set(shard["voters"]) - set(lost["voters"])) > len(shard["voters"])

    pairs = [
        (down, up)
        for down in shards
        for up in shards
        if all(outlasts(each, down) for each in [up, *everywhere])
    ]
    assert pairs, f"no shard can stop alone: {admin(nodes[0], 'shards')}"
    down, up = pairs[0]
    survivor = next(node for node in nodes if node.number not in down["voters"])
    site = survivor.site
    ada, ben = Member(site), Member(site)
    cellar, garden = group_in(down, ada, ben, "Cellar"), group_in(up, ada, ben, "Garden")
    for room in (cellar, garden):
        ada.configure(room, open=True)
        admin(survivor, "settings", "--add-group", room)
        admin(survivor, "retention", "exempt", room)

    def check_summaries(rooms, partial):
        settings = survivor.operator.get("/admin/settings")
        retention = survivor.operator.get("/admin/retention")
        assert {each["id"] for each in settings["defaultGroups"]} == rooms
        assert set(retention["exempt"]) == rooms
        for answer in (settings, retention, ben.get("/v1/me")["usage"]):
            assert answer.get("partial", False) == partial, answer
        for words in (["settings"], ["retention"], ["user", "show", ben.name]):
            assert ("a shard is down" in admin(survivor, *words)) == partial, words

    check_summaries({cellar, garden}, partial=False)
    with ben.connect() as live:
        known = {name: live.ready[name] for name in ("epoch", "position")}
    missed = ada.say(cellar, "magpie below")
    tabs.expected += ["status of 503", "WebSocket connection", "ERR_CONNECTION_REFUSED"]
    page = tabs.sign_in(ben)
    row(page, "Cellar").click()
    expect(page.locator(".msg").last).to_contain_text("magpie below")
    wait_until(lambda: page.evaluate(IS_SHELVED, [ben.id, cellar]), "the page keeps its list")

    for number in down["voters"]:
        nodes[number - 1].kill()
    ada.say(garden, "magpie above")
    wait_until(lambda: ben.listed() == [garden], "the list has the rest")
    assert ben.get("/v1/conversations")["partial"] and ben.get("/v1/inbox")["partial"]
    hot = admin(survivor, "hot")
    assert f"\n{down['shard']:<7}down\n" in hot and f"Shard {down['shard']} is down" in hot
    wait_until(lambda: ben.hits("magpie") == ["magpie above"], "search finds the rest")
    assert ben.get("/v1/search?q=magpie")["partial"]
    check_summaries({garden}, partial=True)
    assert site.call("GET", f"/v1/conversations/{cellar}", token=ben.token).status == 503
    assert site.call("GET", "/readyz").status == 200

    page.reload()
    is_listed(page)
    expect(page.locator("#list-partial")).to_contain_text("Some conversations are unavailable")
    for title, text in [("Cellar", "This waits"), ("Garden", "This passes")]:
        row(page, title).click()
        expect(page.locator("#open-title")).to_have_text(title)
        write(page, text)
    wait_until(lambda: "This passes" in texts(ada, garden), "the later message arrives")
    screens.look(page, "partial")

    with ben.resume(**known) as live:

        def position():
            return live.ask({"ping": {}})["pong"]["position"]

        assert live.ready["partial"]
        assert live.ready["position"] == position() == known["position"]
        zones.start()
        await_whole(ben)
        assert position() != known["position"]
        while (gap := live.hears("gap"))["conversation"] != cellar:
            pass
        assert int(gap["head"]) >= missed
    expect(page.locator("#list-partial")).to_be_hidden()
    wait_until(lambda: texts(ada, cellar) == ["magpie below", "This waits"], "the outbox empties")


def test_messages_and_files_expire_in_every_shard(start_nodes):
    nodes = start_nodes(6, backups="off")
    shards, ada, links = spread(nodes.all), Member(nodes.all[0].site), {}
    for shard in shards:
        while not is_in(shard, room := retained(ada, text={"seconds": 600})):
            pass
        links[room] = ada.link(room, post(ada, room, "magpie", b"goes with its message"))
    nodes.leap(15)
    for there in [ada.at(node.site) for node in nodes.all]:
        for room, link in links.items():
            await_empty(there, room)
            assert there.status("GET", link) in (403, 404)
        assert not there.hits("magpie")


def test_learners_stay_if_the_accounts_would_need_more_than_128_shards(zones):
    node = found(zones, 3, shards=64)[0]
    admin(node, "split", "--shard", "1", "--slot", "100")
    wait_until(lambda: len(node.ask("shards")) == 66, "the shard has split")
    said = admin(node, "placement", "set", "--learners", "off", status=1)
    assert "needs 65 more shards" in said and "only 63 of 128" in said
