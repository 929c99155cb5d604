"""What a program sends arrives whole. Tests/Chat/ChatTextTests has the rules in detail."""

from typing import Any

import pytest
from bots import Bot, post, slack_id, texts
from people import Site
from rooms import Caller, Member


class Hooked:
    """A group with two people and a webhook."""

    def __init__(self, site: Site) -> None:
        self.ada, self.bea = Member(site), Member(site)
        self.room = self.ada.group(self.bea, title="Night Shift")
        path = f"/v1/conversations/{self.room}/webhooks"
        self.url = self.ada.change("POST", path, {"name": "Alerts"})["url"]

    def message(self, body: object, content_type: str = "application/json") -> Any:
        """What a body becomes."""
        assert post(self.url, body, {"Content-Type": content_type}) == (200, "ok")
        return self.ada.get(f"/v1/conversations/{self.room}/entries")["entries"][-1]["message"]


@pytest.fixture
def hooked(sites: list[Site]) -> Hooked:
    return Hooked(sites[0])


def test_link_names_lets_a_bare_word_call_everybody(hooked: Hooked, operator: Caller) -> None:
    message = hooked.message({"link_names": "1", "text": "@channel down"})
    assert message["text"] == "@everybody down"
    assert set(message["mentions"]) == {hooked.ada.id, hooked.bea.id}
    assert "mentions" not in hooked.message({"text": "@channel down"})
    bot = Bot(operator)
    room = hooked.ada.group(bot)
    assert bot.api("chat.postMessage", channel=room, text="@here up", link_names=True)["ok"]
    assert texts(hooked.ada, room) == ["@everybody up"]


def test_a_group_is_named_only_to_a_program_that_is_its_member(hooked: Hooked) -> None:
    own, other = slack_id("C", hooked.room), slack_id("C", hooked.ada.group(title="Secret"))
    message = hooked.message({"text": f"go to <#{own}>, <#{other}> or <#general> <!subteam^S1>"})
    assert message["text"] == f"go to #night-shift, #{other} or #general @S1"


def test_two_mentions_without_a_space_are_two_names(hooked: Hooked) -> None:
    ada, bea = hooked.ada.name, hooked.bea.name
    assert hooked.message({"text": f"<@{ada}><@{bea}>"})["text"] == f"@{ada} @{bea}"


@pytest.mark.parametrize(
    ("body", "content_type", "text"),
    [
        ('{"text":"Zähler"}'.encode("latin-1"), "application/json; charset=iso-8859-1", "Zähler"),
        (b"text=Z%E4hler", "application/x-www-form-urlencoded; charset=ISO-8859-1", "Zähler"),
        ('\ufeff{"text":"Zähler"}'.encode(), "application/json", "Zähler"),
        (b"text=disk+is+full", "application/x-www-form-urlencoded", "disk is full"),
        (b"\x1b[31mFAIL\x1b[0m", "text/plain", "FAIL"),
        (b'{"text":"rm *tmp*","mrkdwn":false}', "application/json", r"rm \*tmp\*"),
    ],
)
def test_no_body_is_garbled(hooked: Hooked, body: bytes, content_type: str, text: str) -> None:
    assert hooked.message(body, content_type)["text"] == text


def test_a_body_in_an_unknown_encoding_is_refused(hooked: Hooked) -> None:
    kind = {"Content-Type": "text/plain; charset=koi8-r"}
    refusal = "invalid_payload: its charset is not known; send UTF-8"
    assert post(hooked.url, "диск".encode("koi8-r"), kind) == (400, refusal)


def test_no_encoding_is_guessed(hooked: Hooked) -> None:
    body = '{"text":"Grüße, »Spaß« für Müller"}'.encode("latin-1")
    status, reason = post(hooked.url, body, {"Content-Type": "application/json"})
    assert status == 400 and "not valid UTF-8" in reason


LABELED = {
    "action": "labeled",
    "repository": {"full_name": "acme/shop"},
    "sender": {"login": "cleo"},
    "issue": {"number": 7, "title": "Cart", "html_url": "https://e.org/7"},
    "label": {"name": "urgent"},
}
OF_SENTRY = {"project": "shop", "url": "https://e.org/1", "event": {"title": "TypeError"}}


@pytest.mark.parametrize(
    ("body", "fields", "words"),
    [
        pytest.param(LABELED, {"X-GitHub-Event": "issues"}, "labeled urgent", id="GitHub"),
        pytest.param(OF_SENTRY, {}, "[TypeError](https://e.org/1)", id="Sentry"),
        pytest.param({"attachments": [{"color": "#C95823", "text": "a"}]}, {}, "🟡 a", id="GitLab"),
    ],
)
def test_a_notice_says_what_has_happened(
    site: Site, body: object, fields: dict[str, str], words: str
) -> None:
    hooked = Hooked(site)
    assert post(hooked.url, body, fields) == (200, "ok")
    assert words in texts(hooked.ada, hooked.room)[-1]
