"""Webhooks, bots and the API description, driven by real, unmodified senders.

The senders are slack_sdk, Bolt and Apprise from PyPI, and Debian's prometheus-alertmanager.
Everything listens on and talks to 127.0.0.1. Each step builds on those before it.
"""

import contextlib
import json
import re
import shutil
import subprocess
import tempfile
import threading
import time
import uuid
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any, TypeVar
from wsgiref.simple_server import WSGIRequestHandler, make_server

import apprise
import requests
from nodes import Nodes
from people import Person, Site
from ports import free_port
from slack_bolt import Ack, App, Respond, Say
from slack_bolt.adapter.socket_mode import SocketModeHandler
from slack_bolt.adapter.wsgi import SlackRequestHandler
from slack_sdk import WebClient, WebhookClient
from slack_sdk.errors import SlackApiError

JSON = dict[str, Any]
T = TypeVar("T")
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
PATIENCE = 20  # seconds to wait for what should come at once


def expect(holds: object, otherwise: str) -> None:
    assert holds, otherwise


def answered(response: requests.Response, status: int) -> requests.Response:
    path = re.sub("[0-9a-f-]{32,}", "…", response.request.path_url)
    expect(
        response.status_code == status,
        f"{response.request.method} {path} answered {response.status_code}, not {status}: "
        f"{response.text[:160]}",
    )
    return response


def eventually(find: Callable[[], T | None], what: str, seconds: float = PATIENCE) -> T:
    end = time.monotonic() + seconds
    while not (found := find()):
        expect(time.monotonic() < end, f"waited {seconds} s for {what}")
        time.sleep(0.1)
    return found


def shows(entry: JSON, *parts: str, without: Iterable[str] = ()) -> None:
    text = entry["message"]["text"]
    for part in parts:
        expect(part in text, f"{part!r} is missing from {text[:400]!r}")
    for part in without:
        expect(part not in text, f"{part!r} should not be in {text[:400]!r}")


def refusal(call: Callable[[], object]) -> str:
    """The error with which a method of the Web API refuses."""
    try:
        call()
    except SlackApiError as error:
        return str(error.response["error"])
    return "no error"


def slack_id(letter: str, identifier: str) -> str:
    return letter + uuid.UUID(identifier).hex.upper()


# The stage: a server, two people and their group


class User(Person):
    def __init__(self, site: Site, name: str = "") -> None:
        super().__init__(site, site.register(username=name) if name else None)

    def http(self, method: str, path: str, **request: Any) -> requests.Response:
        headers = {"Authorization": f"Bearer {self.token}"}
        return requests.request(
            method, self.site.url + path, headers=headers, timeout=30, **request
        )

    def group(self, others: list["User"], title: str) -> str:
        body = {"kind": "GROUP", "members": [other.id for other in others], "title": title}
        return str(answered(self.http("POST", "/v1/conversations", json=body), 201).json()["id"])

    def entries(self, conversation: str) -> list[JSON]:
        page = answered(
            self.http("GET", f"/v1/conversations/{conversation}/entries?limit=200"), 200
        )
        expect(not page.json().get("more"), "the conversation has outgrown a page")
        return list(page.json()["entries"])


class Team:
    """Ada owns the group Ops Room, and Bea is a member. They and the bot each have a way in."""

    def __init__(self, nodes: Nodes, sites: list[Site], events_port: int) -> None:
        self.nodes, self.sites, self.events_port = nodes, sites, events_port
        self.url = sites[0].url
        self.ada, self.bea = User(sites[0], "ada"), User(sites[1], "bea")
        self.group: str = self.ada.group([self.bea], "Ops Room")
        self.channel = slack_id("C", self.group)
        self.webhooks = f"/v1/conversations/{self.group}/webhooks"
        self.hook: JSON = {}
        self.bot: JSON = {}

    def operate(self, method: str, path: str, body: JSON | None = None) -> requests.Response:
        token = (self.nodes.all[0].data / "operator-token").read_text().strip()
        headers = {"Authorization": f"Bearer {token}"}
        return requests.request(method, self.url + path, json=body, headers=headers, timeout=30)

    def post(self, **request: Any) -> requests.Response:
        return requests.post(self.hook["url"], timeout=30, **request)

    def client(self, token: str | None = None) -> WebClient:
        return WebClient(token or self.bot["token"], base_url=f"{self.sites[2].url}/api/")

    def say(self, text: str, conversation: str | None = None, **fields: Any) -> JSON:
        """Bea writes, by default to the group."""
        path = f"/v1/conversations/{conversation or self.group}/entries"
        body = {"cid": str(uuid.uuid4()), "text": text, **fields}
        sent: JSON = answered(self.bea.http("POST", path, json=body), 201).json()
        return sent

    def messages(self, words: str = "", conversation: str | None = None) -> list[JSON]:
        """The messages with these words, as Bea reads them."""
        entries = self.bea.entries(conversation or self.group)
        return [e for e in entries if "message" in e and words in e["message"].get("text", "")]

    def message(self, words: str, conversation: str | None = None) -> JSON:
        """Waits for the one message with these words."""
        found = eventually(lambda: self.messages(words, conversation), f"a message with {words!r}")
        expect(len(found) == 1, f"{len(found)} messages have {words!r}")
        return found[0]

    def direct_with_bot(self) -> str:
        body = {"kind": "DIRECT", "members": [self.bot["user"]["id"]]}
        return str(self.bea.http("POST", "/v1/conversations", json=body).json()["id"])

    def never_logged(self, secret: str) -> None:
        for log in self.nodes.all[0].log.parent.rglob("*.log"):
            expect(secret[-32:] not in log.read_text(errors="replace"), f"{log} has a secret")

    def crash(self) -> None:
        """Kills all nodes, and starts them again."""
        for node in self.nodes.all:
            node.kill()
        self.nodes.start()
        eventually(
            lambda: all(site.call("GET", "/readyz").status == 200 for site in self.sites),
            "the nodes are ready",
        )


# The senders


@contextlib.contextmanager
def alertmanager(receiver: JSON | str, alert: JSON) -> Iterator[None]:
    """Runs Alertmanager with one firing alert, and one Slack receiver or a file of settings."""
    program = shutil.which("prometheus-alertmanager") or shutil.which("alertmanager")
    assert program, "install Debian's prometheus-alertmanager"
    address = f"127.0.0.1:{free_port()}"

    def fire() -> bool:
        with contextlib.suppress(requests.ConnectionError):
            return requests.post(f"http://{address}/api/v2/alerts", json=[alert], timeout=10).ok
        return False

    with tempfile.TemporaryDirectory() as folder:
        settings = {
            "route": {"receiver": "chat", "group_by": ["alertname"], "group_wait": "0s"},
            "receivers": [{"name": "chat", "slack_configs": [receiver]}],
        }
        Path(folder, "settings.yml").write_text(
            receiver if isinstance(receiver, str) else json.dumps(settings)
        )
        options = [
            f"--config.file={folder}/settings.yml",
            f"--storage.path={folder}",
            f"--web.listen-address={address}",
            "--web.external-url=https://alerts.example.org",
            "--cluster.listen-address=",
        ]
        with subprocess.Popen([program, *options], stderr=subprocess.DEVNULL) as process:
            try:
                eventually(fire, "Alertmanager to start")
                yield
            finally:
                process.kill()


def bolt_app(team: Team) -> App:
    """A bot as Slack's tutorials write it. Only its base URL knows of Magpie."""
    app = App(client=team.client(), signing_secret=team.bot["signingSecret"])

    @app.message(re.compile(r"^echo (.+)"))
    def echo(context: JSON, message: JSON, say: Say) -> None:
        say(f"{message['channel_type']} heard {context['matches'][0]}")

    @app.event("app_mention")
    def greet(event: JSON, say: Say) -> None:
        say(f"At your service, <@{event['user']}>", thread_ts=event["ts"])

    @app.event("reaction_added")
    def thank(event: JSON, say: Say) -> None:
        say(f"Thanks for the {event['reaction']}", thread_ts=event["item"]["ts"])

    @app.command("/deploy")
    def deploy(ack: Ack, respond: Respond, command: JSON) -> None:
        ack(f"Only for you: {command['text']} is queued")
        respond(f"{command['user_name']} deployed {command['text']}", response_type="in_channel")

    return app


@contextlib.contextmanager
def bolt_on_socket(team: Team) -> Iterator[None]:
    handler = SocketModeHandler(bolt_app(team), team.bot["appToken"])
    try:
        handler.connect()  # type: ignore[no-untyped-call]
        expect(handler.client.is_connected(), "Bolt could not open the WebSocket")
        yield
    finally:
        handler.close()  # type: ignore[no-untyped-call]


class Quiet(WSGIRequestHandler):
    def log_message(self, format: str, *args: Any) -> None:
        pass


@contextlib.contextmanager
def bolt_on_http(team: Team, port: int) -> Iterator[None]:
    """Bolt refuses requests whose signature is wrong, so each answer proves the signature."""
    application: Any = SlackRequestHandler(bolt_app(team))
    with make_server("127.0.0.1", port, application, handler_class=Quiet) as listener:
        threading.Thread(target=listener.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            listener.shutdown()


# Webhooks


def an_owner_creates_a_webhook(team: Team) -> None:
    created = team.ada.http("POST", team.webhooks, json={"name": "Alerts"})
    team.hook = answered(created, 201).json()
    shape = re.escape(team.url) + "/hooks/[0-9a-f]{64}"
    expect(re.fullmatch(shape, team.hook["url"]), f"the URL is {team.hook['url']}")


def only_admins_manage_webhooks_and_the_url_is_shown_once(team: Team) -> None:
    answered(team.bea.http("POST", team.webhooks, json={"name": "Mine"}), 403)
    answered(User(team.sites[0]).http("GET", team.webhooks), 404)
    for listing in team.ada.http("GET", team.webhooks), team.operate("GET", "/admin/webhooks"):
        (hook,) = answered(listing, 200).json()["webhooks"]
        expect((hook["name"], hook["by"]["id"]) == ("Alerts", team.ada.id), f"listed as {hook}")
        expect("url" not in hook, "a list shows the URL")


def slack_sdk_sends_text(team: Team) -> None:
    answer = WebhookClient(team.hook["url"]).send(
        text="Build <https://ci.example.org/7?a=1&amp;b=2|#7> passed :tada: 1 &lt; 2, <@bea>"
    )
    expect((answer.status_code, answer.body) == (200, "ok"), f"the answer is {answer.body!r}")
    entry = team.message("passed")
    shows(entry, "Build [#7](https://ci.example.org/7?a=1&b=2) passed 🎉 1 < 2, @bea")
    expect(entry["message"].get("mentions") == [team.bea.id], "Bea is not mentioned")
    author = answered(team.bea.http("GET", f"/v1/users/{entry['from']}"), 200).json()
    expect(author.get("bot") and author["displayName"] == "Alerts", f"the author is {author}")


def slack_sdk_sends_blocks_and_attachments(team: Team) -> None:
    def plain(text: str) -> JSON:
        return {"type": "plain_text", "text": text}

    button = {"type": "button", "text": plain("Notes"), "url": "https://example.org/notes"}
    WebhookClient(team.hook["url"]).send(
        text="only a summary",
        blocks=[
            {"type": "header", "text": plain("Release 4.2")},
            {"type": "section", "fields": [{"type": "mrkdwn", "text": "*Owner:* Ada"}]},
            {"type": "actions", "elements": [button]},
        ],
        attachments=[
            {
                "color": "good",
                "fallback": "only a fallback",
                "fields": [{"title": "Tests", "value": "812 green"}],
            }
        ],
    )
    parts = ["*Owner:* Ada", "[Notes](https://example.org/notes)", "🟢", "*Tests:* 812 green"]
    shows(team.message("Release 4.2"), *parts, without=["only a"])


def forms_mislabelled_json_and_plain_text_arrive(team: Team) -> None:
    bodies = {
        "form: 1 + 1 & café": {"payload": json.dumps({"text": "form: 1 + 1 & café"})},
        "curl: 100% + more": b'{"text": "curl: 100% + more", "channel": "#elsewhere"}',
        "plain: the backup is done": b"plain: the backup is done",
    }
    for text, body in bodies.items():
        answer = answered(team.post(data=body, headers=FORM), 200)
        expect(answer.headers["Content-Type"].startswith("text/plain"), "the answer is not text")
        team.message(text)


def apprise_notifies(team: Team) -> None:
    sender = apprise.Apprise()
    sender.add(team.hook["url"].replace("http://", "mmost://").replace("/hooks/", "/"))
    expect(sender.notify(title="Nightly job", body="Wrote <stdin> & left"), "Apprise failed")
    shows(team.message("Nightly job"), "Wrote <stdin> & left")


def alertmanager_fires_at_the_webhook(team: Team) -> None:
    receiver = {"api_url": team.hook["url"], "text": "{{ .CommonAnnotations.summary }}"}
    alert = {"labels": {"alertname": "DiskFull"}, "annotations": {"summary": "db1 is > 95% full"}}
    with alertmanager(receiver, alert):
        entry = team.message("DiskFull")
    shows(entry, "🔴", "[FIRING:1] DiskFull", "(https://alerts.example.org/", "db1 is > 95% full")
    expect(entry["message"]["text"].count("DiskFull") == 1, "the fallback repeats the title")


def a_push_to_github_is_told(team: Team) -> None:
    repository = "https://github.example.org/acme/shop"
    commit = {"id": "5e1f" * 10, "message": "Mend the cart", "url": f"{repository}/commit/5e1f"}
    push = {
        "ref": "refs/heads/main",
        "compare": f"{repository}/compare/0a...5e",
        "repository": {"full_name": "acme/shop", "html_url": repository},
        "sender": {"login": "cleo"},
        "commits": [commit],
    }
    before = len(team.messages())
    answered(team.post(json={"zen": "Keep it simple"}, headers={"X-GitHub-Event": "ping"}), 200)
    answered(team.post(json=push, headers={"X-GitHub-Event": "push"}), 200)
    shows(team.message("Mend the cart"), "cleo", "acme/shop", "main")
    expect(len(team.messages()) == before + 1, "GitHub's ping became a message")


def bad_bodies_are_refused_and_long_ones_cut(team: Team) -> None:
    before = len(team.messages())
    for body, word in (b'{"text": ', "invalid_payload"), (b'{"text": ""}', "no_text"):
        said = answered(team.post(data=body), 400).text
        expect(said == word, f"{body!r} got {said!r}, not {word!r}")
    answered(requests.get(team.hook["url"], timeout=30), 405)
    expect(len(team.messages()) == before, "a refused request left a message")
    answered(team.post(json={"text": "Long log " + "é" * 20_000}), 200)
    text = team.message("Long log")["message"]["text"]
    expect(text.endswith("é…") and len(text.encode()) <= 16_384, f"it ends in {text[-9:]!r}")


def only_an_idempotency_key_merges_repeats(team: Team) -> None:
    key = {"Idempotency-Key": str(uuid.uuid4())}
    for _ in range(2):
        answered(team.post(json={"text": "with a key"}, headers=key), 200)
        answered(team.post(json={"text": "without a key"}), 200)
    counts = len(team.messages("with a key")), len(team.messages("without a key"))
    expect(counts == (1, 2), f"{counts} messages with and without a key, not (1, 2)")


def a_wrong_or_revoked_url_posts_nothing(team: Team) -> None:
    url = team.hook["url"]
    wrong = url[:-1] + ("1" if url.endswith("0") else "0")
    answered(requests.post(wrong, json={"text": "too late"}, timeout=30), 404)
    answered(team.ada.http("DELETE", f"{team.webhooks}/{team.hook['id']}"), 204)
    said = answered(team.post(json={"text": "too late"}), 404).text
    expect(said == "no_service" and not team.messages("too late"), f"the answer is {said!r}")
    team.never_logged(url)


# Bots


def an_operator_creates_a_bot_and_an_owner_adds_it(team: Team) -> None:
    body = {"username": "robin", "displayName": "Robin", "commands": ["/deploy"]}
    team.bot = answered(team.operate("POST", "/admin/bots", body), 201).json()
    member = f"/v1/conversations/{team.group}/members/{team.bot['user']['id']}"
    answered(team.ada.http("PUT", member), 204)
    expect(team.client().conversations_list()["channels"], "the bot has no channel")


def the_token_opens_both_interfaces(team: Team) -> None:
    headers = {"Authorization": f"Bearer {team.bot['token']}"}
    me = answered(requests.get(f"{team.url}/v1/me", headers=headers, timeout=30), 200).json()
    expect(me["user"].get("bot"), f"/v1/me says {me['user']}")
    who = team.client().auth_test()
    expect(who["user_id"] == slack_id("U", me["user"]["id"]), f"auth.test says {who.data!r}")
    (listed,) = answered(team.operate("GET", "/admin/bots"), 200).json()["bots"]
    expect(not {"token", "appToken", "signingSecret"} & set(listed), "the list shows a secret")
    made = team.ada.http("POST", "/admin/bots", json={"username": "rogue"})
    expect(made.status_code in (401, 403, 404), f"a member's new bot got {made.status_code}")


def slack_sdk_posts_edits_reacts_and_deletes(team: Team) -> None:
    client, channel = team.client(), team.channel
    posted = client.chat_postMessage(channel="#ops-room", text="Rollout begins")
    ts, seq = posted["ts"], team.message("Rollout begins")["seq"]
    expect(posted["channel"] == channel and ts.endswith(f".{seq:0>6}"), f"{posted.data!r}")
    client.chat_postMessage(channel=channel, text="Half way", thread_ts=ts)
    expect(team.message("Half way")["message"].get("replyTo") == seq, "thread_ts made no reply")
    client.chat_update(channel=channel, ts=ts, text="Rollout is done")
    client.reactions_add(channel=channel, timestamp=ts, name="tada")
    reactions = team.message("Rollout is done")["message"].get("reactions", [])
    expect([one["emoji"] for one in reactions] == ["🎉"], f"the reactions are {reactions}")
    client.chat_delete(channel=channel, ts=ts)
    expect(not team.messages("Rollout"), "the deleted message is still there")


def slack_sdk_reads_conversations_and_users(team: Team) -> None:
    client, bea = team.client(), slack_id("U", team.bea.id)
    team.say("Is a < b?")
    newest = client.conversations_history(channel=team.channel, limit=1)["messages"][0]
    expect((newest["user"], newest["text"]) == (bea, "Is a &lt; b?"), f"history has {newest}")
    channels = [(one["id"], one["name"]) for one in client.conversations_list()["channels"]]
    expect(channels == [(team.channel, "ops-room")], f"the channels are {channels}")
    expect(bea in client.conversations_members(channel=team.channel)["members"], "Bea is missing")
    expect(client.users_info(user=bea)["user"]["name"] == "bea", "users.info has another name")


def slack_sdk_uploads_a_file(team: Team) -> None:
    team.client().files_upload_v2(
        channel=team.channel, content="a,b\n1,2\n", filename="sums.csv", initial_comment="The sums"
    )
    (file,) = team.message("The sums")["message"]["media"]
    link = file["url"] if file["url"].startswith("http") else team.url + file["url"]
    loaded = answered(requests.get(link, timeout=30), 200).text
    expect((file["name"], loaded) == ("sums.csv", "a,b\n1,2\n"), f"{file['name']} is {loaded!r}")


def a_bot_is_refused_what_is_not_its_own(team: Team) -> None:
    client, closed = team.client(), slack_id("C", team.ada.group([team.bea], "Closed"))
    team.say("Bea's own words")
    ts = client.conversations_history(channel=team.channel, limit=1)["messages"][0]["ts"]
    refusals = [
        refusal(lambda: client.conversations_history(channel=closed)),
        refusal(lambda: client.chat_postMessage(channel=closed, text="Let me in")),
        refusal(lambda: client.chat_update(channel=team.channel, ts=ts, text="Mine now")),
        refusal(lambda: client.api_call("views.open")),
        refusal(team.client("xoxb-wrong").auth_test),
    ]
    wanted = [*["channel_not_found"] * 2, "cant_update_message", "unknown_method", "invalid_auth"]
    expect(refusals == wanted, f"the errors are {refusals}, not {wanted}")


def alertmanager_routes_by_channel_with_the_token(team: Team) -> None:
    receiver = {
        "api_url": f"{team.url}/api/chat.postMessage",
        "channel": "#ops-room",
        "http_config": {"authorization": {"credentials": team.bot["token"]}},
    }
    with alertmanager(receiver, {"labels": {"alertname": "QueueLong"}}):
        expect(team.message("QueueLong")["from"] == team.bot["user"]["id"], "another author")


def bolt_answers_over_socket_mode(team: Team) -> None:
    with bolt_on_socket(team):
        team.say("No listener wants this, and it must not hold up the next message")
        team.say("echo one & two")
        team.message("channel heard one & two")
        direct = team.direct_with_bot()
        team.say("echo three", direct)
        team.message("im heard three", direct)


def bolt_sees_mentions_and_reactions(team: Team) -> None:
    with bolt_on_socket(team):
        seq = team.say("@robin are you there?", mentions=[team.bot["user"]["id"]])["seq"]
        reply = team.message("At your service, @bea")["message"]
        expect(reply.get("replyTo") == seq, "the answer is no reply")
        expect(reply.get("mentions") == [team.bea.id], "Bea is not mentioned")
        react = {"conversation": team.group, "target": seq, "cid": str(uuid.uuid4()), "emoji": "🎉"}
        with team.bea.connect() as socket:
            socket.ask({"react": react})
        expect(team.message("Thanks for the tada")["message"].get("replyTo") == seq, "wrong item")


def deploys(team: Team, what: str) -> None:
    seq = team.say(f"/deploy {what}")["seq"]
    reply = team.message(f"bea deployed {what}")["message"]
    expect(reply.get("replyTo") == seq, "the public answer is no reply to the command")
    team.message(f"Only for you: {what}", team.direct_with_bot())
    expect(not team.messages("Only for you"), "the group sees a private answer")


def bolt_runs_a_slash_command_over_socket_mode(team: Team) -> None:
    with bolt_on_socket(team):
        deploys(team, "web")


def a_bot_that_was_away_catches_up(team: Team) -> None:
    team.say("echo while away")
    with bolt_on_socket(team):
        team.message("channel heard while away")


def an_address_that_is_not_allowed_is_refused(team: Team) -> None:
    """A bot of ours listens there, but botHosts names only the other port."""
    port = free_port()
    with bolt_on_http(team, port):
        for scheme in "http", "https":
            change = {"eventsUrl": f"{scheme}://127.0.0.1:{port}/slack/events"}
            answered(team.operate("PATCH", "/admin/bots/robin", change), 400)


def bolt_accepts_signed_events_and_commands_over_http(team: Team) -> None:
    change = {"eventsUrl": f"http://127.0.0.1:{team.events_port}/slack/events"}
    with bolt_on_http(team, team.events_port):
        answered(team.operate("PATCH", "/admin/bots/robin", change), 200)
        answered(team.operate("POST", "/admin/bots/robin/test"), 204)
        team.say("Bolt answers this with 404, which must not hold up the next message")
        team.say("echo signed é")
        team.message("channel heard signed é")
        deploys(team, "api & db")
    answered(team.operate("POST", "/admin/bots/robin/test"), 409)


def an_event_outlives_a_crash_of_the_server(team: Team) -> None:
    """The bot's own post in between must not move its cursor past the event."""
    team.say("echo after the crash")
    team.client().chat_postMessage(channel=team.channel, text="Back in a moment")
    team.crash()
    with bolt_on_http(team, team.events_port):
        eventually(lambda: team.messages("channel heard after the crash"), "the owed event")


def a_new_token_ends_the_old_one(team: Team) -> None:
    old = team.bot["token"]
    team.bot = answered(team.operate("POST", "/admin/bots/robin/new-token"), 200).json()
    expect(refusal(team.client(old).auth_test) == "invalid_auth", "the old token still works")
    team.client().auth_test()
    team.never_logged(old)


# The description


def openapi_json_describes_the_calls(team: Team) -> None:
    document = answered(requests.get(f"{team.url}/openapi.json", timeout=30), 200).json()
    expect(document["openapi"].startswith("3.1"), f"it is OpenAPI {document['openapi']}")
    paths = {re.sub(r"\{\w+\}", "{}", path) for path in document["paths"]}
    calls = {"/v1/sessions", "/v1/conversations/{}/entries", "/v1/conversations/{}/webhooks"}
    missing = (calls | {"/v1/search", "/hooks/{}", "/admin/bots"}) - paths
    expect(not missing, f"it lacks {sorted(missing)}")


def http_alone_sends_edits_reacts_marks_and_erases(team: Team) -> None:
    group, http = f"/v1/conversations/{team.group}", team.bea.http
    seq = answered(http("POST", f"{group}/entries", json={"text": "Draft"}), 201).json()["seq"]
    answered(http("PATCH", f"{group}/entries/{seq}", json={"text": "Fair copy"}), 200)
    answered(http("PUT", f"{group}/entries/{seq}/reactions/🎉"), 204)
    expect(team.message("Fair copy")["message"].get("reactions"), "there is no reaction")
    answered(team.ada.http("PUT", f"{group}/marks", json={"read": seq}), 204)
    expect(team.ada.http("GET", group).json()["read"] == seq, "the mark did not move")
    answered(http("DELETE", f"{group}/entries/{seq}"), 204)
    expect(not team.messages("Fair copy"), "the erased message is still there")


Step = Callable[[Team], None]
PARTS: dict[str, list[Step]] = {
    "webhooks": [
        an_owner_creates_a_webhook,
        only_admins_manage_webhooks_and_the_url_is_shown_once,
        slack_sdk_sends_text,
        slack_sdk_sends_blocks_and_attachments,
        forms_mislabelled_json_and_plain_text_arrive,
        apprise_notifies,
        alertmanager_fires_at_the_webhook,
        a_push_to_github_is_told,
        bad_bodies_are_refused_and_long_ones_cut,
        only_an_idempotency_key_merges_repeats,
        a_wrong_or_revoked_url_posts_nothing,
    ],
    "bots": [
        an_operator_creates_a_bot_and_an_owner_adds_it,
        the_token_opens_both_interfaces,
        slack_sdk_posts_edits_reacts_and_deletes,
        slack_sdk_reads_conversations_and_users,
        slack_sdk_uploads_a_file,
        a_bot_is_refused_what_is_not_its_own,
        alertmanager_routes_by_channel_with_the_token,
        bolt_answers_over_socket_mode,
        bolt_sees_mentions_and_reactions,
        bolt_runs_a_slash_command_over_socket_mode,
        a_bot_that_was_away_catches_up,
        an_address_that_is_not_allowed_is_refused,
        bolt_accepts_signed_events_and_commands_over_http,
        an_event_outlives_a_crash_of_the_server,
        a_new_token_ends_the_old_one,
    ],
    "description": [
        openapi_json_describes_the_calls,
        http_alone_sends_edits_reacts_marks_and_erases,
    ],
}
