"""Threads over HTTP and sockets, beside a client that knows none."""

from typing import Any

from people import Site
from rooms import Member
from servers import wait_until


def write(member: Member, room: str, text: str = "hello", **fields: object) -> int:
    body = {"text": text, **fields}
    return int(member.change("POST", f"/v1/conversations/{room}/entries", body)["seq"])


def counts(member: Member, room: str) -> list[int]:
    view = member.get(f"/v1/conversations/{room}")
    names = ["unread", "unreadMentions", "unreadReplies", "unreadReplyMentions"]
    return [int(view.get("threads", view).get(name, 0)) for name in names]


def seqs(page: Any) -> list[int]:
    return [int(entry["seq"]) for entry in page["entries"]]


def test_typing_names_its_thread_on_every_node(sites: list[Site]) -> None:
    ada, ben = Member(sites[0]), Member(sites[-1])
    room = ada.group(ben)
    root = write(ada, room)
    ben.await_listed(room)
    with ada.connect() as hers, ben.connect() as his:
        hers.ask({"typing": {"conversation": room, "thread": root}})
        assert his.hears("typing") == {"conversation": room, "user": ada.id, "thread": str(root)}
        hers.ask({"typing": {"conversation": room}})
        assert his.hears("typing") == {"conversation": room, "user": ada.id}


def test_a_thread_has_its_own_pages_and_marks(sites: list[Site]) -> None:
    ada, ben, cleo = (Member(site) for site in sites)
    room = ada.group(ben, cleo)
    path, root = f"/v1/conversations/{room}", write(ada, room)
    cleo.get(path)  # A node that lags would tell of earlier entries first.
    with cleo.connect() as older:
        question = write(ben, room, "which pod?", thread=root)
        message = older.hears("entry")["message"]
        assert (message["thread"], message["replyTo"]) == (str(root), str(root))
    answers = [write(ada, room, thread=question) for _ in range(5)]
    last = write(ada, room)

    assert seqs(ben.get(f"{path}/entries"))[-8:] == [root, question, *answers, last]
    page = ben.get(f"{path}/entries?replies=false&limit=2")
    assert (seqs(page), page["firstSeq"], page["lastSeq"]) == ([root, last], str(root), str(last))
    [thread] = page["threads"]
    assert (thread["replies"], thread["unread"], thread["following"]) == ("6", "5", True)
    assert thread["writers"] == [ada.id, ben.id]
    page = ben.get(f"{path}/threads/{answers[0]}?before={answers[3]}&limit=2")
    assert (seqs(page), page["root"]["seq"], page["moreBefore"]) == (answers[1:3], str(root), True)
    assert seqs(ben.get(f"{path}/threads")) == [root, answers[-1]]

    with ben.connect() as live:
        mark = {"conversation": room, "read": last, "keepThreads": True}
        assert "done" in live.ask({"mark": {"marks": [mark]}})
        assert counts(ben, room) == [0, 0, 5, 0]
        ben.change("PATCH", f"{path}/threads/{root}", {"read": answers[1]})
        assert live.hears("mine")["marksRevision"] == "1"
        assert counts(ben.at(sites[2]), room) == [0, 0, 3, 0]
        ben.change("PUT", f"{path}/marks", {"read": last})
        assert live.hears("mine")["marksRevision"] == "2"
    assert counts(ben, room) == [0, 0, 0, 0]
    assert counts(cleo, room) == [2, 0, 0, 0]
    assert cleo.get(path)["unread"] == "8"


def test_what_names_no_thread_is_refused(sites: list[Site]) -> None:
    ada, stranger = Member(sites[0]), Member(sites[1])
    room = ada.group()
    path, root = f"/v1/conversations/{room}", write(ada, room)
    for seq in (0, 1, root + 1, 2**64 - 1):
        assert ada.status("POST", f"{path}/entries", {"text": "x", "thread": str(seq)}) == 400
        assert ada.status("GET", f"{path}/threads/{seq}") == 404
        assert ada.status("PATCH", f"{path}/threads/{seq}", {"following": True}) == 404
    assert ada.status("PATCH", f"{path}/threads/{root}", {}) == 400
    assert ada.status("GET", f"{path}/entries?replies=no") == 400
    assert ada.get(f"{path}/threads/{root}")["threads"][0]["replies"] == "0"
    for anchor in ("before", "after", "around"):
        for seq in (0, 2**64 - 1):
            ada.get(f"{path}/threads/{root}?{anchor}={seq}")
            ada.get(f"{path}/entries?replies=false&{anchor}={seq}")
    for tail in ("threads", f"threads/{root}", "entries?replies=false"):
        assert stranger.status("GET", f"{path}/{tail}") == 404


def test_one_mention_is_done_and_the_rest_stays_unread(sites: list[Site]) -> None:
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.group(ben)
    path = f"/v1/conversations/{room}"
    seen, answered, left = (write(ada, room, mentions=[ben.id]) for _ in range(3))
    ben.change("PUT", f"{path}/mentions/{seen}")
    write(ben, room, replyTo=answered)
    assert counts(ben, room) == [3, 1, 0, 0]
    assert ben.get(f"{path}/mentions")["unread"] == [str(left)]
    assert seqs(ben.get(f"{path}/mentions?unread=true")) == [left]
    assert ben.change("PATCH", f"{path}/mine", {"unreadFrom": seen})["unreadFrom"] == str(seen)


def test_an_owner_opens_the_past_for_pages_searches_and_files(sites: list[Site]) -> None:
    ada, ben, cleo = (Member(site) for site in sites)
    room = ada.group()
    old = ada.say(room, "the old kestrel", (ada.upload(b"plan", "text/plain")["blob"], "plan.txt"))
    ada.add(room, ben, "ADMIN")
    wait_until(lambda: bool(ada.hits("kestrel")), "the message is found")
    assert not ben.hits("kestrel")
    assert ben.status("PATCH", f"/v1/conversations/{room}", {"openPast": True}) == 403
    view = ada.configure(room, open=True, openPast=True)
    assert view["openPast"] and view["last"]["settings"] == {"openHistory": True, "openPast": True}
    cleo.change("POST", f"/v1/groups/{room}/join")
    for member in (ben, cleo):
        wait_until(lambda member=member: bool(member.hits("kestrel")), "the past is found")
        assert member.site.call("GET", member.link(room, old)).body == b"plan"


def test_a_page_and_a_preview_show_the_message_under_its_changes(sites: list[Site]) -> None:
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.group(ben)
    path, seq = f"/v1/conversations/{room}", write(ada, room)
    for number in range(70):
        ada.change("PATCH", f"{path}/entries/{seq}", {"text": f"Draft {number}"})
    ben.change("PUT", f"{path}/entries/{seq}/reactions/%F0%9F%91%8D")
    assert seq not in seqs(ben.get(f"{path}/entries"))
    page = ben.get(f"{path}/entries?changes=false&limit=1")
    assert (seqs(page), page["firstSeq"], page["lastSeq"]) == ([seq], str(seq), str(seq + 71))
    message = page["entries"][0]["message"]
    assert message["text"] == "Draft 69" and message["reactions"][0]["mine"]
    assert ben.get(path)["lastMessage"]["seq"] == str(seq)
    assert ben.status("GET", f"{path}/entries?changes=no") == 400


def test_the_list_has_the_newest_message_beside_a_reaction(sites: list[Site]) -> None:
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.group(ben)
    old, new = write(ada, room), write(ada, room, "The office is closed tomorrow")
    ada.change("PUT", f"/v1/conversations/{room}/entries/{old}/reactions/%F0%9F%91%8D")
    ben.await_listed(room)
    [listed] = ben.get("/v1/conversations")["conversations"]
    assert "reaction" in listed["last"] and listed["lastMessage"]["seq"] == str(new)
