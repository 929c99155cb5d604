"""Groups that need help: owners who are gone, members who were removed, reported messages."""

import json
import subprocess
import uuid
from typing import Any

import pytest
from conftest import one_node
from people import Site
from rooms import Caller, Member
from servers import BINARIES, Service, wait_until


def admin(service: Service, *words: str, status: int = 0) -> str:
    """All that `magpie admin` says."""
    access = ["--url", service.sites[0].url, "--token-file", str(service.data / "operator-token")]
    done = subprocess.run(
        [BINARIES / "magpie", "admin", *words, *access],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    assert done.returncode == status, done
    return done.stdout + done.stderr


def erasure(room: str, seq: int) -> dict[str, Any]:
    """The frame that erases a message."""
    return {
        "erase": {"conversation": room, "target": seq, "cid": str(uuid.uuid4()), "forAll": True}
    }


def test_somebody_who_can_sign_in_inherits(sites: list[Site], operator: Caller) -> None:
    """Admins first, whether the owner leaves or is deleted, and also beside a disabled owner."""
    owner, closed, first, second = (Member(sites[number % 3]) for number in range(4))
    plain, ranked, shared, orphaned = (owner.group(closed, first, second) for _ in range(4))
    owner.add(ranked, closed, "ADMIN")
    owner.add(ranked, second, "ADMIN")
    owner.add(shared, closed, "OWNER")
    operator.manage(closed, "disable")
    for room in (plain, ranked, shared):
        owner.at(sites[1]).remove(room, owner)
    operator.change("DELETE", f"/admin/users/{owner.name}")
    owners = [
        {user for user, role in first.roles(room).items() if role == "OWNER"}
        for room in (plain, ranked, shared, orphaned)
    ]
    assert owners == [{first.id}, {second.id}, {closed.id, first.id}, {first.id}]


def test_a_removed_member_erases_their_own_messages(sites: list[Site]) -> None:
    """With their files. They learn nothing of what followed, and an admin's rights are gone."""
    owner, gone = Member(sites[0]), Member(sites[1])
    room = owner.group(gone)
    owner.add(room, gone, "ADMIN")
    upload = gone.upload(b"a picture")
    own, other = gone.say(room, "mine", (upload["blob"], "a.png")), owner.say(room, "theirs")
    owner.remove(room, gone)
    later = owner.say(room, "behind their back")
    with gone.at(sites[2]).connect() as live, owner.connect() as listener:
        frame = erasure(room, own)
        sent = live.ask(frame)["sent"]
        assert (int(sent["seq"]), int(sent["m"])) == (later - 1, 2)
        assert live.ask(frame)["sent"] == sent
        assert int(listener.hears("entry")["erase"]["target"]) == own
        for seq in (other, later, later + 1, later + 9):
            assert live.ask(erasure(room, seq))["error"]["code"] == "not_found"
        assert live.attempt("edit", conversation=room, target=own, text="new") == "not_found"
        assert "behind their back" not in live.told()
    assert owner.entry(room, own)["message"]["erased"]
    assert owner.entry(room, other)["message"]["text"] == "theirs"
    assert gone.status("GET", upload["url"]) in (403, 404, 410)


def test_a_removed_guest_uploads_nothing_until_added_again(
    sites: list[Site], operator: Caller
) -> None:
    """They come back as a guest, and only to their own group."""
    host, late = Member(sites[0]), Member(sites[0])
    room, other = host.group(), host.group()
    guest = operator.guest(sites[1], room)
    resumable = {"Tus-Resumable": "1.0.0", "Upload-Length": "4"}
    begun = guest.call("POST", "/v1/media/uploads", None, resumable).headers["Location"]
    host.remove(room, guest)
    assert guest.call("POST", "/v1/media", b"junk", {"Content-Type": "image/png"}).status == 403
    assert guest.call("POST", "/v1/media/uploads", None, resumable).status == 403
    rest = {
        "Tus-Resumable": "1.0.0",
        "Upload-Offset": "0",
        "Content-Type": "application/offset+octet-stream",
    }
    assert guest.call("PATCH", begun.removeprefix(sites[1].url), b"junk", rest).status == 403
    for place, role in [(other, "MEMBER"), (room, "ADMIN")]:
        path = f"/v1/conversations/{place}/members/{guest.id}"
        assert host.status("PUT", path, {"role": role}) == 403
    host.at(sites[2]).add(room, guest)
    guest.say(room, "I am back", (guest.upload(b"a picture")["blob"], "a.png"))
    host.add(room, late)
    host.remove(room, host)
    assert late.roles(room) == {guest.id: "MEMBER", late.id: "OWNER"}


@one_node
def test_enabling_a_guest_promises_no_sign_in(service: Service, operator: Caller) -> None:
    """A guest has nothing to sign in with."""
    host = Member(operator.site)
    guest = operator.guest(operator.site, host.group())
    assert "cannot sign in again" in admin(service, "user", "disable", guest.name)
    said = admin(service, "user", "enable", guest.name)
    assert "can sign in" not in said and "new link" in said
    assert "can sign in" in admin(service, "user", "enable", host.name)


def test_an_operator_lists_conversations(service: Service, operator: Caller) -> None:
    """Page by page, each once, and never with an operator's account alone."""
    ada, ben, friend = (Member(site) for site in service.sites)
    groups = [ada.group(ben, title=f"Hut\u00a0{number}") for number in range(4)]
    direct = ada.direct(ben)
    ada.befriend(friend)
    ada.say(direct, "a secret")
    wait_until(lambda: len(ben.listed()) == 5, "the conversations are in the list")
    own = operator.every(f"/admin/users/{ben.name}/conversations", "conversations", limit=2)
    assert [found["id"] for found in own] == sorted([*groups, direct])
    everything = [
        found["id"] for found in operator.every("/admin/conversations", "conversations", 7)
    ]
    assert everything == sorted(set(everything)) and {*groups, direct} <= set(everything)
    members = operator.every(f"/admin/conversations/{groups[0]}/members", "members", limit=1)
    assert {(m["username"], m["role"]) for m in members} == {
        (ada.name, "owner"),
        (ben.name, "member"),
    }

    lines = admin(service, "conversation", "list", "--user", ben.name).splitlines()
    cells = {line.split()[0]: line.replace(",", "").split()[1:] for line in lines[1:]}
    assert cells[groups[3]][:3] + cells[groups[3]][4:] == ["group", "2", "0", "Hut", "3:", ada.name]
    assert cells[direct][:3] == ["direct", "2", "1"] and {*cells[direct][4:]} == {
        ada.name,
        ben.name,
    }
    shown = admin(service, "conversation", "show", direct, "--json")
    assert json.loads(shown)["messageCount"] == 1 and "secret" not in shown
    assert "no such" in admin(service, "conversation", "members", str(uuid.uuid4()), status=1)
    assert operator.status("GET", "/admin/conversations?cursor=nonsense") == 400
    operator.manage(ada, "make-admin")
    assert ada.status("GET", "/admin/conversations") == 401


def test_an_operator_names_an_owner(service: Service, operator: Caller) -> None:
    """A member who can sign in, and nobody else."""
    owner, heir, stranger = (Member(site) for site in service.sites)
    room = owner.group(heir)
    guest = operator.guest(operator.site, room)
    operator.manage(owner, "disable")
    assert f"{owner.name} (disabled)" in admin(service, "conversation", "show", room)
    before = heir.roles(room)
    for place, name, status in [
        (room, stranger.name, 409),
        (room, guest.name, 409),
        (room, owner.name, 409),
        (room, "nobody", 404),
        (heir.direct(stranger), heir.name, 404),
        (uuid.uuid4(), heir.name, 404),
    ]:
        assert operator.status("PUT", f"/admin/conversations/{place}/owners/{name}") == status
    assert heir.roles(room) == before
    for _ in range(2):
        admin(service, "conversation", "add-owner", room, heir.name)
    assert heir.roles(room) == before | {heir.id: "OWNER"}
    heir.remove(room, owner)


def test_an_operator_erases_a_reported_message(service: Service, operator: Caller) -> None:
    """With its file, for everybody at once, and nothing beside it."""
    ada, ben = Member(service.sites[1]), Member(service.sites[2])
    room = ada.direct(ben)
    upload = ben.upload(b"a rude picture")
    rude, kind = ben.say(room, "rude words", (upload["blob"], "a.png")), ben.say(room, "kind words")
    link = ada.link(room, rude)
    ada.change("POST", "/v1/reports", {"user": ben.id, "reason": "person"})
    ada.change(
        "POST",
        "/v1/reports",
        {"user": ben.id, "reason": "message", "conversation": room, "seq": rude},
    )
    reports = operator.every("/admin/reports", "reports")
    ids = {report["reason"]: report["id"] for report in reports if report["by"]["id"] == ada.id}
    assert "not a message" in admin(service, "report", "erase", ids["person"], "--yes", status=1)
    assert "--yes" in admin(service, "report", "erase", ids["message"], status=1)
    assert ben.status("DELETE", f"/admin/reports/{ids['message']}/message") == 403
    assert ada.hits("words") == ["kind words", "rude words"]
    with ada.connect() as live:
        assert "rude words" in admin(service, "report", "erase", ids["message"], "--yes")
        assert int(live.hears("entry")["erase"]["target"]) == rude
    assert ben.entry(room, rude)["message"]["erased"]
    assert ben.entry(room, kind)["message"]["text"] == "kind words"
    assert ada.hits("words") == ["kind words"]
    assert 200 not in [ada.status("GET", link), ben.status("GET", upload["url"])]
    for report in ids.values():
        operator.change("DELETE", f"/admin/reports/{report}")


@pytest.mark.slow
@one_node
def test_the_accused_cannot_empty_a_report(service: Service, operator: Caller) -> None:
    """Its copy is counted, listed and named by the search for erased text until it is closed."""
    ada, ben, boss = (Member(site) for site in service.sites)
    room, text = ada.group(ben), f"rude words {uuid.uuid4()}"
    seq = ben.say(room, text)
    ada.change("POST", "/v1/reports", {"user": ben.id, "conversation": room, "seq": seq})
    ben.erase(room, seq)
    reports = operator.every("/admin/reports", "reports")
    assert reports[-1]["text"] == text and reports[-1]["entry"]["message"]["erased"]
    assert "openReports" not in boss.get("/v1/me/account")
    operator.manage(boss, "make-admin")
    assert boss.get("/v1/me/account")["openReports"] == len(reports)
    assert text in admin(service, "report", "list")
    assert reports[-1]["id"] in admin(service, "erasure", "verify", text, status=1)
    operator.change("DELETE", f"/admin/reports/{reports[-1]['id']}")
    assert "report" not in admin(service, "erasure", "verify", text, status=1)
