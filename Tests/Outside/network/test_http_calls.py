"""What a program can do with HTTP alone, and the slips of a first try that the server forgives."""

import json
import uuid
from urllib.parse import quote

import pytest
from http_stories import a_message_lives_over_http, sends_right_behind_auth
from people import PASSWORD, Answer, Site
from rooms import Member


def key() -> dict[str, str]:
    return {"Idempotency-Key": str(uuid.uuid4())}


def refusal(answer: Answer) -> tuple[int, str]:
    """The status, and the field that the error blames."""
    return answer.status, answer.json().get("detail", "").split(":")[0]


def test_a_message_lives_over_http(sites: list[Site]) -> None:
    a_message_lives_over_http(Member(sites[0]), Member(sites[1]))


def test_only_a_cid_or_a_key_merges_repeats(site: Site) -> None:
    ada = Member(site)
    entries = f"/v1/conversations/{ada.group()}/entries"

    def twice(method: str, path: str, body: object, headers: dict[str, str]) -> list[Answer]:
        return [ada.call(method, path, body, headers) for _ in range(2)]

    first, second = twice("POST", entries, {"text": "Again"}, {})
    assert (first.status, second.status) == (201, 201)
    assert first.json()["cid"] != second.json()["cid"]
    assert [one.status for one in twice("POST", entries, {"text": "Once"}, key())] == [201, 200]
    entry = f"{entries}/{first.json()['seq']}"
    for body, headers, merged in (
        ({"text": "a"}, {}, False),
        ({"text": "b"}, key(), True),
        ({"text": "c", "cid": str(uuid.uuid4())}, {}, True),
    ):
        assert twice("PATCH", entry, body, headers)[1].json()["duplicate"] == merged
    assert [one.status for one in twice("DELETE", entry, None, key())] == [204, 204]
    assert ada.status("DELETE", entry) == 410


def test_a_reaction_that_changes_nothing_succeeds(site: Site) -> None:
    """But one beyond the limit does not."""
    ada = Member(site)
    room = ada.group()
    seq = ada.say(room, "Vote")
    path = f"/v1/conversations/{room}/entries/{seq}/reactions/"
    for method in ("DELETE", "PUT", "PUT"):
        assert ada.status(method, path + quote("👍")) == 204
    assert int(ada.get(f"/v1/conversations/{room}")["head"]) == seq + 1
    statuses = [ada.status("PUT", path + quote(chr(0x1F600 + number))) for number in range(10)]
    assert statuses == [204] * 9 + [409]


def test_changes_are_refused_as_on_a_socket(site: Site) -> None:
    ada, ben, eve = Member(site), Member(site), Member(site)
    room = ada.group(ben)
    place = f"/v1/conversations/{room}"
    entry = f"{place}/entries/{ada.say(room, 'Mine', (ada.upload(b'x')['blob'], 'x.png'))}"
    thumb = f"{entry}/reactions/{quote('👍')}"
    for who, method, path, body, status in (
        (ben, "PATCH", entry, {"text": "Yours"}, 403),
        (ben, "DELETE", entry, None, 403),
        (eve, "PATCH", entry, {"text": "Yours"}, 404),
        (eve, "DELETE", entry, None, 404),
        (eve, "PUT", thumb, None, 404),
        (eve, "DELETE", thumb, None, 404),
        (eve, "PUT", f"{place}/marks", {"read": 1}, 404),
        (ada, "PATCH", entry, {"txet": "Typo"}, 400),
        (ada, "PATCH", entry, {"text": "x" * 16_385}, 413),
        (ada, "PATCH", f"{place}/entries/1", {"text": "No message"}, 400),
        (ada, "PUT", f"{entry}/reactions/tada", None, 400),
        (ada, "PUT", f"{place}/marks", {}, 400),
        *((ada, "DELETE", f"{place}/entries/{seq}", None, 404) for seq in (0, 99, 2**64 - 1, "x")),
    ):
        assert who.status(method, path, body) == status, (method, path, body)


def test_an_empty_list_is_written(site: Site) -> None:
    ada = Member(site)
    assert ada.get("/v1/conversations") == {"conversations": []}
    place = f"/v1/conversations/{ada.group()}"
    for path, name in (
        (f"{place}/entries?after=99", "entries"),
        (f"{place}/key-epochs", "keyEpochs"),
        ("/v1/search?q=nothing", "hits"),
        ("/v1/users?username=nobody.here", "users"),
        ("/v1/blocks", "users"),
        ("/v1/friends", "friends"),
        ("/v1/invites", "invites"),
        ("/v1/groups?query=zzzzzz", "groups"),
        ("/v1/me/identities", "identities"),
        ("/v1/presence?users=", "presence"),
    ):
        assert ada.get(path).get(name) == [], path


@pytest.mark.parametrize("kind", ["application/x-www-form-urlencoded", "text/plain;charset=UTF-8"])
def test_json_and_empty_bodies_may_have_any_type(site: Site, kind: str) -> None:
    """These are the types that `curl -d` and `fetch` choose by themselves."""
    ada, ben, fields = Member(site), Member(site), {"Content-Type": kind}
    body = json.dumps({"username": ada.name, "password": PASSWORD}).encode()
    answer = site.call("POST", "/v1/sessions", b"\n " + body, headers=fields)
    assert (answer.status, answer.json()["user"]["id"]) == (201, ada.id)
    member = f"/v1/conversations/{ada.group()}/members/{ben.id}"
    assert ada.call("PUT", member, b"", fields).status == 204
    assert ada.call("PUT", member, b"role=ADMIN", fields).status == 415


@pytest.mark.parametrize("fields", [{}, {"Connection": "close"}], ids=["kept", "last request"])
def test_a_form_is_not_stored_as_a_file(site: Site, fields: dict[str, str]) -> None:
    """Uploads on a kept connection skip the router. A saved web page is no form."""
    ada, body = Member(site), b'--x\r\nContent-Disposition: form-data; name="f"\r\n\r\nhi\r\n--x--'
    for kind, status in (
        ("Multipart/Form-Data; boundary=x", 415),
        ("multipart/mixed; boundary=x", 415),
        ("multipart/related", 201),
    ):
        assert (
            ada.call("POST", "/v1/media", body, {**fields, "Content-Type": kind}).status == status
        )


def test_a_list_of_ids_may_repeat_its_parameter(site: Site) -> None:
    """Generated clients write lists so."""
    ada, ben = Member(site), Member(site)
    users = ada.get(f"/v1/users?ids={ada.id}&ids={ben.id}")["users"]
    assert [user["id"] for user in users] == [ada.id, ben.id]


def test_errors_name_the_field_at_fault(site: Site) -> None:
    ada = Member(site)
    entries = f"/v1/conversations/{ada.group()}/entries"
    answer = ada.call("POST", entries, {"text": "Hi"}, {"Idempotency-Key": "order-66"})
    assert refusal(answer) == (400, "Idempotency-Key")
    assert refusal(ada.call("GET", "/v1/users")) == (400, "username, ids or query")


def test_only_a_message_is_answered(sites: list[Site]) -> None:
    """An erased one too, since a reply and an erasure can cross."""
    ada = Member(sites[0])
    room = ada.group()
    entries = f"/v1/conversations/{room}/entries"
    ada.erase(room, erased := ada.say(room, "Oops"))
    for seq in (1, erased + 1):
        answer = ada.call("POST", entries, {"text": "Re", "replyTo": seq}, key())
        assert refusal(answer) == (400, "replyTo")
    assert ada.call("POST", entries, {"text": "Re", "replyTo": erased}, key()).status == 201


def test_a_name_works_with_and_without_an_at(site: Site) -> None:
    ada, bea = Member(site), Member(site)
    bea.say(bea.direct(ada), "between us")
    for name in (bea.name, f"@{bea.name}"):
        assert [one["id"] for one in ada.get(f"/v1/users?username={name}")["users"]] == [bea.id]
        assert ada.finds(name) == [bea.id]
        assert ada.hits(f"in:{name}") == ada.hits(f"from:{name}") == ["between us"]
        assert site.sign_in(name, PASSWORD).json()["user"]["id"] == bea.id
    assert site.register(username=f"@{bea.name}").status == 409
    ada.say(ada.group(title=bea.name), "about her")
    assert ada.hits(f"in:{bea.name}") == ["about her"]
    assert ada.hits(f"in:@{bea.name}") == ["between us"]


def test_a_send_right_behind_auth_is_carried_out(sites: list[Site]) -> None:
    sends_right_behind_auth(Member(sites[0]))
