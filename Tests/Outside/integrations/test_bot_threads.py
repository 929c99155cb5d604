"""Threads as bots and webhooks see them and write in them."""

import pytest
from bots import Bot, Fields, Scene, post, slack_id
from rooms import Caller
from servers import wait_until

OK = (200, "ok")
DELETED = "This message was deleted."


@pytest.fixture
def scene(operator: Caller) -> Scene:
    return Scene(operator, commands=["/deploy"])


def say(scene: Scene, text: str, **arguments: object) -> Fields:
    answer = scene.bot.api("chat.postMessage", channel=scene.channel, text=text, **arguments)
    return dict(answer["message"])


def read(scene: Scene, method: str, **arguments: object) -> list[Fields]:
    found: list[Fields] = []
    cursor = ""
    while True:
        page = scene.bot.api(
            f"conversations.{method}", channel=scene.channel, cursor=cursor, **arguments
        )
        # Each further page of a thread repeats the root.
        found += page["messages"][1 if cursor and method == "replies" else 0 :]
        if not (cursor := page["response_metadata"]["next_cursor"]):
            return found


def words(messages: list[Fields]) -> str:
    return "".join(message["text"] for message in messages)


def test_a_conversation_with_a_bot_holds_at_its_second_turn(scene: Scene) -> None:
    with scene.bot.listen() as socket:
        root = scene.write("A")
        ts = socket.await_text("A")["ts"]
        say(scene, "B", thread_ts=ts)
        # A client that knows no threads quotes the answer.
        scene.write("C", replyTo=scene.shown("B")["seq"])
        third = socket.await_text("C")
    assert (third["thread_ts"], third["subtype"]) == (ts, "thread_broadcast")
    last = say(scene, "D", thread_ts=third["ts"])
    assert (last["thread_ts"], scene.shown("D")["thread"]) == (ts, str(root))
    for any_of_them in ts, third["ts"]:
        thread = read(scene, "replies", ts=any_of_them)
        assert (words(thread), {message["thread_ts"] for message in thread}) == ("ABCD", {ts})
    assert (thread[0]["reply_count"], thread[0]["latest_reply"]) == (3, last["ts"])


def test_history_has_roots_and_broadcasts_but_no_other_replies(scene: Scene) -> None:
    say(scene, "0")
    ts = say(scene, "A")["ts"]
    stamps = [say(scene, letter, thread_ts=ts)["ts"] for letter in "abcde"]
    say(scene, "B", thread_ts=ts, reply_broadcast=True)
    say(scene, "f", thread_ts=ts)
    assert "alsoInConversation" in scene.shown("B") and "alsoInConversation" not in scene.shown("f")
    for limit in 1, 2, 100:
        assert words(history := read(scene, "history", limit=limit)) == "BA0"
        assert words(read(scene, "replies", ts=ts, limit=limit)) == "AabcdeBf"
    assert [message.get("reply_count") for message in history] == [None, 7, None]
    assert [message.get("thread_ts") for message in history] == [ts, ts, None]
    assert words(read(scene, "replies", ts=ts, oldest=stamps[1], latest=stamps[4])) == "Acd"
    assert words(read(scene, "replies", ts=history[-1]["ts"])) == "0"


def test_a_quote_is_no_thread_and_a_late_event_shows_no_replies(scene: Scene) -> None:
    root = scene.write("A")
    scene.write("quote", replyTo=root)
    scene.ada.erase(scene.room, scene.write("gone", thread=root))
    scene.write("reply", thread=root)
    with scene.bot.listen() as socket:
        socket.await_text("reply")
    first, quote, erased, reply = socket.events("message")
    assert "thread_ts" not in first and "thread_ts" not in quote and "subtype" not in reply
    assert reply["thread_ts"] == erased["previous_message"]["thread_ts"] == first["ts"]
    assert words(read(scene, "replies", ts=first["ts"])) == "Areply"


def test_a_bot_answers_in_a_thread_that_began_before_it_came(
    scene: Scene, operator: Caller
) -> None:
    root = scene.write("secret")
    scene.write("also secret", thread=root)
    unseen = scene.write("no thread")
    scene.bot = Bot(operator)
    scene.ada.add(scene.room, scene.bot)
    scene.write("A", thread=root)
    with scene.bot.listen() as socket:
        ts = socket.await_text("A")["thread_ts"]
    assert say(scene, "B", thread_ts=ts)["thread_ts"] == ts
    tombstone, *replies = read(scene, "replies", ts=ts)
    assert (tombstone["text"], tombstone["reply_count"], words(replies)) == (DELETED, 2, "AB")
    assert {tombstone["user"], *(reply["parent_user_id"] for reply in replies)} == {"USLACKBOT"}
    assert read(scene, "history") == []
    refused = scene.bot.api(
        "chat.postMessage", channel=scene.channel, text="C", thread_ts=scene.ts(unseen)
    )
    assert refused["error"] == "invalid_arguments"


def test_a_reply_names_the_author_of_its_root(scene: Scene) -> None:
    ts = say(scene, "A")["ts"]
    with scene.bot.listen() as socket:
        scene.write("B", thread=scene.shown("A")["seq"])
        event = socket.await_text("B")
    root, reply = read(scene, "replies", ts=ts)
    assert event["parent_user_id"] == reply["parent_user_id"] == slack_id("U", scene.bot.id)
    assert "parent_user_id" not in root


def test_a_root_counts_more_authors_than_it_names(scene: Scene, operator: Caller) -> None:
    ts = say(scene, "A")["ts"]
    for _ in range(4):
        other = Bot(operator)
        scene.ada.add(scene.room, other)
        # A newcomer can answer only once it has seen a reply.
        say(scene, "B", thread_ts=ts)
        assert other.api("chat.postMessage", channel=scene.channel, text="C", thread_ts=ts)["ok"]
    for root in read(scene, "history")[0], read(scene, "replies", ts=ts)[0]:
        assert (root["reply_count"], root["reply_users_count"]) == (8, 5)


@pytest.mark.slow
def test_a_long_thread_comes_in_one_page(scene: Scene) -> None:
    ts = say(scene, "A")["ts"]
    root = scene.shown("A")["seq"]
    for number in range(210):
        scene.write(str(number), thread=root)
    page = scene.bot.api("conversations.replies", channel=scene.channel, ts=ts)
    assert [message["text"] for message in page["messages"]] == ["A", *map(str, range(210))]
    assert not page["has_more"]


def test_every_page_of_a_thread_begins_with_the_root(scene: Scene) -> None:
    ts = say(scene, "A")["ts"]
    stamps = [say(scene, letter, thread_ts=ts)["ts"] for letter in "abc"]

    def page(**arguments: object) -> Fields:
        return scene.bot.api("conversations.replies", channel=scene.channel, ts=ts, **arguments)

    first = page(limit=2)
    second = page(limit=2, cursor=first["response_metadata"]["next_cursor"])
    pages = [first, second, page(oldest=stamps[0]), page(oldest=stamps[2]), page(latest=1000)]
    assert [words(found["messages"]) for found in pages] == ["Aab", "Ac", "Abc", "A", "A"]
    assert {found["messages"][0]["reply_count"] for found in pages} == {3}


def test_an_erased_message_without_replies_is_no_thread(scene: Scene) -> None:
    ts = say(scene, "A")["ts"]
    reply = say(scene, "B", thread_ts=ts)["ts"]
    for gone in ts, reply:
        assert scene.bot.api("chat.delete", channel=scene.channel, ts=gone)["ok"]
    for gone in ts, reply:
        answer = scene.bot.api("conversations.replies", channel=scene.channel, ts=gone)
        assert answer.get("error") == "thread_not_found"
    assert read(scene, "history") == []


def test_an_erased_root_leaves_a_tombstone(scene: Scene) -> None:
    say(scene, "0")
    ts = say(scene, "A")["ts"]
    say(scene, "B", thread_ts=ts)
    say(scene, "1")
    assert scene.bot.api("chat.delete", channel=scene.channel, ts=ts)["ok"]
    for limit in 1, 100:
        history = read(scene, "history", limit=limit)
        assert words(history) == f"1{DELETED}0"
    root, reply = read(scene, "replies", ts=history[1]["thread_ts"])
    assert root == history[1]
    assert (root["subtype"], root["ts"], root["reply_count"]) == ("tombstone", ts, 1)
    assert (reply["text"], reply["parent_user_id"], root["user"]) == ("B", *["USLACKBOT"] * 2)


def test_a_webhook_writes_in_a_thread(scene: Scene) -> None:
    url = scene.ada.change("POST", f"{scene.path}/webhooks", {"name": "Alerts"})["url"]
    ts = say(scene, "A")["ts"]
    reply = say(scene, "B", thread_ts=ts)["ts"]
    assert post(url, {"text": "C", "thread_ts": reply}) == OK
    assert post(url, {"text": "D", "thread_ts": ts, "reply_broadcast": True}) == OK
    # An alert is not lost or misplaced for a ts that it has kept from Slack.
    for stale in "1500000000." + ts.split(".")[1], "1500000000.250900", "none":
        assert post(url, {"text": "x", "thread_ts": stale}) == OK
    assert words(read(scene, "replies", ts=ts)) == "ABCD"
    assert words(read(scene, "history")) == "xxxDA"


def test_an_upload_goes_into_a_thread(scene: Scene) -> None:
    ts = say(scene, "A")["ts"]
    upload = scene.bot.api("files.getUploadURLExternal", filename="a.txt", length=1)
    assert post(upload["upload_url"], b"a") == OK
    share = {"files": [{"id": upload["file_id"]}], "channel_id": scene.channel}
    reply = say(scene, "B", thread_ts=ts)["ts"]
    scene.bot.api("files.completeUploadExternal", initial_comment="C", thread_ts=reply, **share)
    thread = read(scene, "replies", ts=ts)
    assert (words(thread), thread[-1]["files"][0]["name"]) == ("ABC", "a.txt")
    assert thread[0]["reply_users"] == [slack_id("U", scene.bot.id)]


def test_a_command_in_a_thread_is_answered_there(scene: Scene) -> None:
    root = scene.write("A")
    with scene.bot.listen() as socket:
        scene.write("/deploy", thread=root)
        url = socket.await_command()["response_url"]
        socket.acknowledge(socket.frames[-1], {"text": "B", "response_type": "in_channel"})
        wait_until(lambda: read(scene, "history")[0].get("reply_count") == 2, "the first answer")
    assert post(url, {"text": "C", "response_type": "in_channel"}) == OK
    assert (words(read(scene, "history")), scene.shown("C")["thread"]) == ("A", str(root))
