"""Files: who may load them, for how long, and under which name they arrive."""

import re
import uuid
from collections.abc import Callable
from pathlib import Path
from urllib.parse import quote, unquote

import pytest
from conftest import Keep
from people import Site
from ports import free_port
from proxies import Nginx
from rooms import Member
from servers import Server

PICTURE = b"\x89PNG\r\n\x1a\nno picture, but bytes"


def statuses(sites: list[Site], link: str) -> list[int]:
    """What every node answers to whoever has a link."""
    return [site.call("GET", link).status for site in sites]


@pytest.mark.parametrize("eraser", ["sender", "admin", "owner"])
def test_a_link_ends_with_its_message(sites: list[Site], eraser: str) -> None:
    """At once and on every node, the link that the upload gave too; Bearer helps nobody."""
    ada, owner, admin = (Member(site) for site in sites)
    room = owner.group(ada, admin)
    owner.add(room, admin, "ADMIN")
    upload = ada.upload(PICTURE)
    seq = ada.say(room, "Look", (upload["blob"], "bird.png"))
    links = [upload["url"], owner.link(room, seq)]
    ada.edit(room, seq, "Look at this")
    links.append(ada.link(room, seq))
    for link in links:
        loaded = sites[0].call("GET", link)
        assert (loaded.status, loaded.body) == (200, PICTURE)

    {"sender": ada, "admin": admin, "owner": owner}[eraser].erase(room, seq)
    for link in links:
        assert statuses(sites, link) == [404] * 3
    by_id = f"/media/{upload['blob']}"
    assert [ada.at(site).call("GET", by_id).status for site in sites] == [404] * 3


def test_another_message_keeps_its_own_link(sites: list[Site]) -> None:
    """Ben passes a picture on before Ada takes it back: Cora keeps what Ben gave her."""
    ada, ben, cora = (Member(sites[0]) for _ in range(3))
    first, second = ada.direct(ben), ben.direct(cora)
    upload = ada.upload(PICTURE)
    shown = ada.say(first, "For you", (upload["blob"], "bird.png"))
    ben.await_listed(first)
    passed_on = ben.say(second, "From Ada", (upload["blob"], "Ada's bird.png"))
    ada_link, ben_link = ben.link(first, shown), cora.link(second, passed_on)

    ada.erase(first, shown)
    assert sites[0].call("GET", ben_link).body == PICTURE
    assert statuses(sites, ada_link) == statuses(sites, upload["url"]) == [404] * 3
    ben.erase(second, passed_on)
    assert statuses(sites, ben_link) == [404] * 3


def test_a_replaced_picture_is_gone(sites: list[Site]) -> None:
    """Ben hears of each new picture of Ada's, and the link to the one before ends."""
    ada, ben = Member(sites[0]), Member(sites[0])
    ada.group(ben)
    live = ben.connect()
    links = []
    for picture in (PICTURE, PICTURE + b"new"):
        ada.change("PATCH", "/v1/me", {"avatar": ada.upload(picture)["blob"]})
        links.append(live.hears("user")["avatarUrl"])
        assert sites[0].call("GET", links[-1]).body == picture
    live.close()
    assert statuses(sites, links[0]) == [404] * 3


def test_a_file_in_two_groups(sites: list[Site]) -> None:
    """Ada erases it in one: she still has it by the other, and may send it again."""
    ada, ben = Member(sites[0]), Member(sites[1])
    rooms = [ada.group(ben) for _ in range(2)]
    upload = ada.upload(PICTURE)
    seqs = [ada.say(room, "Look", (upload["blob"], "bird.png")) for room in rooms]
    first, second = (ben.link(room, seq) for room, seq in zip(rooms, seqs, strict=True))
    ada.await_listed(rooms[1])
    ada.erase(rooms[0], seqs[0])
    assert statuses(sites, first) == statuses(sites, upload["url"]) == [404] * 3
    assert sites[0].call("GET", second).body == PICTURE
    assert ada.call("GET", f"/media/{upload['blob']}").body == PICTURE
    again = ada.say(rooms[0], "Once more", (upload["blob"], "bird.png"))
    assert sites[0].call("GET", ben.link(rooms[0], again)).body == PICTURE
    assert statuses(sites, first) == [404] * 3


WAYS_OUT: dict[str, Callable[[Member, Member, str], None]] = {
    "removed": lambda owner, ben, room: owner.remove(room, ben),
    "left": lambda owner, ben, room: ben.remove(room, ben),
}


@pytest.mark.parametrize("go", WAYS_OUT.values(), ids=WAYS_OUT)
def test_who_went_loads_what_they_may_read(
    sites: list[Site], go: Callable[[Member, Member, str], None]
) -> None:
    """Files from their time; none that came later, not even with its id, until they are back."""
    owner, ben = Member(sites[0]), Member(sites[0])
    room = owner.group(ben)
    before = owner.say(room, "Before", (owner.upload(PICTURE)["blob"], "before.png"))
    go(owner, ben, room)
    between_blob = owner.upload(PICTURE + b" of a secret")["blob"]
    between = owner.say(room, "Between", (between_blob, "between.png"))

    def sees_only_their_time() -> None:
        assert sites[0].call("GET", ben.link(room, before)).body == PICTURE
        assert ben.entry(room, between) is None
        for site in sites:
            assert ben.at(site).call("GET", f"/media/{between_blob}").status == 404
        body = {"cid": str(uuid.uuid4()), "media": [{"blob": between_blob, "name": "x"}]}
        notes = ben.direct(owner)
        assert ben.call("POST", f"/v1/conversations/{notes}/entries", body).status == 404

    sees_only_their_time()
    owner.add(room, ben)
    after = owner.say(room, "After", (owner.upload(PICTURE)["blob"], "after.png"))
    assert sites[0].call("GET", ben.link(room, after)).body == PICTURE
    sees_only_their_time()


def test_a_link_is_for_one_message(sites: list[Site]) -> None:
    """One that is changed to name another message, another file or a later end is refused."""
    ada = Member(sites[0])
    room = ada.group()
    blobs = [ada.upload(PICTURE)["blob"] for _ in range(2)]
    seqs = [ada.say(room, "Look", (blob, "bird.png")) for blob in blobs]
    link = ada.link(room, seqs[0])
    changed = [
        link.replace(f"n={seqs[0]}&", f"n={seqs[1]}&"),
        link.replace(blobs[0], blobs[1]),
        re.sub(r"e=(\d+)", lambda end: f"e={int(end[1]) + 3_600_000}", link),
        re.sub(r"c=[^&]*&n=\d+&", "", link),
    ]
    for forged in changed:
        assert forged != link
        assert statuses(sites, forged) == [403] * 3, forged


NAMES = {
    "plain": "bird.png",
    "French": "résumé & co.pdf",
    "Polish": "Łódź 2026.pdf",
    "Chinese": "请求书.pdf",
    "Arabic": "تقرير نهائي.pdf",
    "marks apart": "Cafe\u0301.pdf",
    "quotes": 'The "final" one.pdf',
    "semicolons": "a; filename=b; c.pdf",
    "percent": "100%41 = \\ 'done'*.pdf",
    "emoji": "👩‍👩‍👧 🇯🇵.png",
    "86 of Japanese": "議" * 86,
    "255 of Japanese": "議" * 251 + ".pdf",
    "255 of Russian": "щ" * 251 + ".pdf",
    "255 of emoji": "🐦" * 251 + ".pdf",
}


@pytest.mark.parametrize("name", NAMES.values(), ids=NAMES)
def test_a_name_arrives_whole(site: Site, name: str) -> None:
    """In the message and in the download, as a client's library reads it."""
    ada = Member(site)
    room = ada.group()
    seq = ada.say(room, "", (ada.upload(b"%PDF-", "application/pdf")["blob"], name))
    assert ada.entry(room, seq)["message"]["media"][0]["name"] == name
    field = site.call("GET", ada.link(room, seq)).headers["Content-Disposition"]
    assert name_in(field) == name


def name_in(field: str) -> str:
    """What a `Content-Disposition` calls an attachment: RFC 8187's form wins over the plain one."""
    parts = re.fullmatch(r"""attachment; filename="([^"\\]+)"(; filename\*=UTF-8''(\S+))?""", field)
    assert parts, field
    return unquote(parts[3], errors="strict") if parts[3] else parts[1]


def test_the_longest_name_passes_nginx(
    server: Server, site: Site, own_folder: Path, keep: Keep
) -> None:
    """As it is configured when nobody configures it: 4 KiB for an answer's header."""
    port = free_port()
    place = f"location / {{ proxy_pass http://127.0.0.1:{server.port}; }}"
    keep(Nginx(own_folder, f"server {{ listen 127.0.0.1:{port}; {place} }}", port))
    ada, name = Member(site), NAMES["255 of emoji"]
    room = ada.group()
    seq = ada.say(room, "", (ada.upload(b"%PDF-", "application/pdf")["blob"], name))
    loaded = Site(f"http://127.0.0.1:{port}").call("GET", ada.link(room, seq))
    assert loaded.status == 200
    assert name_in(loaded.headers["Content-Disposition"]) == name


TYPES = {
    "image/png": "inline",
    "image/jpeg": "inline",
    "video/mp4": "inline",
    "image/svg+xml": "attachment",
    "application/pdf": "attachment",
    "text/html": "attachment",
}


@pytest.mark.parametrize("kind", TYPES)
def test_pictures_are_shown_and_documents_saved(site: Site, kind: str) -> None:
    """Nothing that could run is shown."""
    ada = Member(site)
    room = ada.group()
    seq = ada.say(room, "", (ada.upload(PICTURE, kind)["blob"], "請求書"))
    field = site.call("GET", ada.link(room, seq)).headers["Content-Disposition"]
    assert field.split(";")[0] == TYPES[kind]
    assert field.endswith("; filename*=UTF-8''" + quote("請求書"))


def test_parts_of_a_file(sites: list[Site]) -> None:
    """A player jumps within a video, and a broken download goes on where it was."""
    ada = Member(sites[0])
    room = ada.group()
    film = bytes(range(256)) * 4_000
    seq = ada.say(room, "", (ada.upload(film, "video/mp4")["blob"], "film.mp4"))
    link = ada.link(room, seq)
    size = len(film)
    for asked, start, end in [
        ("bytes=0-0", 0, 1),
        ("bytes=300000-700000", 300_000, 700_001),
        ("bytes=1023990-", 1_023_990, size),
        ("bytes=-5", size - 5, size),
        ("bytes=1000000-9999999", 1_000_000, size),
    ]:
        part = sites[0].call("GET", link, headers={"Range": asked})
        assert (part.status, part.body) == (206, film[start:end]), asked
        assert part.headers["Content-Range"] == f"bytes {start}-{end - 1}/{size}"
    beyond = sites[0].call("GET", link, headers={"Range": f"bytes={size}-"})
    assert (beyond.status, beyond.headers["Content-Range"]) == (416, f"bytes */{size}")
    other = {"Range": "bytes=0-9", "If-Range": '"another file"'}
    assert sites[0].call("GET", link, headers=other).body == film
