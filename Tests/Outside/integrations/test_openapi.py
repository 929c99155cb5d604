"""/openapi.json is valid and true, and tools of other makers work from it."""

import importlib
import json
import os
import re
import subprocess
import sys
import uuid
from collections.abc import Iterator
from io import BytesIO
from pathlib import Path
from typing import Any

import pytest
from conftest import Serve
from people import PASSWORD, Site
from rooms import Caller, Member
from servers import ROOT, Server

TOOLS = Path(sys.executable).parent
SEED = os.environ.get("MAGPIE_SEED", "1")
CHECKS = "not_a_server_error,status_code_conformance,content_type_conformance"
CHECKS += ",response_headers_conformance,response_schema_conformance"
HOOKS = """import schemathesis
schemathesis.serializer.alias("application/offset+octet-stream", "application/octet-stream")
"""
# The manual's settings for the generator, without the formatter that it runs at the end.
GENERATOR = {
    "content_type_overrides": {
        "application/offset+octet-stream": "application/octet-stream",
        "application/zip": "application/octet-stream",
    },
    "post_hooks": [],
}


def document_of(site: Site) -> Any:
    answer = site.call("GET", "/openapi.json")
    assert (answer.status, answer.headers["Content-Type"]) == (200, "application/json")
    return answer.json()


def operations(document: Any) -> Iterator[tuple[str, str, Any]]:
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            yield method.upper(), path, operation


def any_target(path: str, operation: Any) -> str:
    """A path and query that name nothing, but have all that is required."""
    required = [one["name"] for one in operation["parameters"] if one["required"]]
    query = "&".join(f"{name}=1" for name in required if f"{{{name}}}" not in path)
    return re.sub(r"\{\w+\}", str(uuid.uuid4()), path) + (f"?{query}" if query else "")


def run(tool: str, *arguments: object, folder: Path) -> str:
    """What a tool of this environment prints; it must succeed."""
    done = subprocess.run(
        [TOOLS / tool, *map(str, arguments)],
        cwd=folder,
        env={**os.environ, "no_proxy": "*"},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=600,
    )
    assert done.returncode == 0, done.stdout[-12_000:]
    return done.stdout


@pytest.mark.slow
def test_the_document_is_valid(site: Site, own_folder: Path) -> None:
    (own_folder / "openapi.json").write_text(json.dumps(document_of(site)))
    run("openapi-spec-validator", "--schema", "3.1", "openapi.json", folder=own_folder)


def test_the_document_has_the_calls(site: Site) -> None:
    """Every path under /v1 in the sources, and each path with the methods that it takes."""
    document = document_of(site)
    assert document["servers"] == [{"url": site.url}]
    sources = "".join(
        file.read_text() for file in ROOT.glob("Sources/FrontEnd/WireProtocol/Calls/*.swift")
    )
    routed = {re.sub(r":(\w+)", r"{\1}", path) for path in re.findall(r'"(/v1/\S+?)"', sources)}
    assert routed == {path for path in document["paths"] if path.startswith("/v1/")}
    assert {"/admin/users/{name}", "/admin/reports", "/media/{blob}"} <= set(document["paths"])
    for path, methods in document["paths"].items():
        allowed = site.call("OPTIONS", re.sub(r"\{\w+\}", "1", path)).headers["Allow"]
        assert {*allowed.lower().split(", ")} - {"head"} == {*methods, "options"}, path
    names = [operation["operationId"] for *_, operation in operations(document)]
    assert len(set(names)) == len(names)
    for kind, name in re.findall(r'"#/components/(\w+)/(\w+)"', json.dumps(document)):
        assert name in document["components"][kind]


def test_each_call_lets_in_whom_the_document_names(serve: Serve) -> None:
    server = serve("--rate-limits", "off", "--push", "off")
    site = server.sites[0]
    boss, member = Member(site), Member(site)
    Caller(site, server.operator_token).manage(boss, "make-admin")
    for method, path, operation in operations(document_of(site)):
        ways, target = operation["security"], any_target(path, operation)
        tokens = {
            None: not ways,
            server.operator_token: not ways or {"operatorToken": []} in ways,
        }
        if path.startswith("/admin/"):
            tokens |= {member.token: False, boss.token: {"userToken": []} in ways}
        for token, is_let_in in tokens.items():
            answer = site.call(method, target, token=token)
            is_refused = answer.status == 401 or (answer.status == 403 and token == member.token)
            assert is_refused != is_let_in, (method, path, answer)


def furnish(server: Server) -> tuple[Member, dict[str, list[str]]]:
    """A user, and the real values that get random requests past "not found", by parameter."""
    site = server.sites[0]
    operator = Caller(site, server.operator_token)
    operator.change("PATCH", "/admin/settings", {"membersMayInvite": True})
    ada, *others = (Member(site) for _ in range(6))
    rooms = [ada.group(*others, title="Birds"), others[0].group(ada), ada.direct(others[0])]
    ada.configure(rooms[0], open=True)
    blob = ada.upload(b"no picture")["blob"]
    for room in rooms:
        seqs = [ada.say(room, f"Hello {number}", (blob, "bird.png")) for number in range(8)]
    for seq in seqs[:3]:
        report = {"user": ada.id, "reason": "Rude", "conversation": rooms[2], "seq": seq}
        others[0].change("POST", "/v1/reports", report)
    others[1].befriend(ada)
    begun = ada.call("POST", "/v1/media/uploads", headers={"Upload-Length": "100"})
    people = [one.id for one in others]
    return ada, {
        "path.conversation": rooms,
        "path.group": rooms[:1],
        "path.seq": [str(seq) for seq in range(1, 16)],
        "path.emoji": ["🎉", "👍"],
        "path.user": people,
        "path.name": [one.name for one in others],
        "path.code": [ada.invite(conversation=rooms[0], uses=0) for _ in range(3)],
        "path.report": [one["id"] for one in operator.get("/admin/reports")["reports"]],
        "path.blob": [blob],
        "path.upload": [begun.headers["Location"].rsplit("/", 1)[1]],
        "query.conversation": rooms,
        "query.user": people,
        "query.q": ["hello", "from:" + ada.name],
        "header.Upload-Offset": ["0"],
        "header.Upload-Length": ["10"],
        "body.conversation": rooms,
        "body.cid": [""],
        "body.text": ["Hello", "é" * 8_192],
        "body.replyTo": ["9"],
        "body.encrypted": [""],
        "body.username": ["newcomer", ada.name],
        "body.password": ["long enough"],
        "body.displayName": ["Gus"],
        "body.user": people,
        "body.members[*]": people,
        "body.mentions[*]": people,
        "body.avatar": [blob],
        "body.media[*].blob": [blob],
        "body.media[*].thumbnail": [""],
        "body.media[*].preview": [""],
        "query.name": ["newcomer"],
        "body.addGroup": rooms[:1],
    }


def settings(ada: Member, values: dict[str, list[str]]) -> str:
    """schemathesis.toml.

    The device to sign out is never the one that makes the calls. Messages are changed in Ada's
    notes, from which no other call can shut her out.
    """
    device, notes = ada.device(ada.site).session["device"], ada.direct(ada)
    last = [ada.say(notes, "To do") for _ in range(20)][-1]
    lines = ['hooks = "hooks.py"', "max-redirects = 0", "auth.auto-signup = false"]
    lines += ["cache.enabled = false", "phases.fuzzing.error-feedback.enabled = false"]
    lines += ["phases.coverage.unexpected-methods = []", f'parameters."path.device" = "{device}"']
    for number, (name, known) in enumerate(values.items()):
        lines += [
            f"dictionaries.d{number}.values = {json.dumps(known, ensure_ascii=False)}",
            f'parameters."{name}" = {{dictionary = "d{number}", probability = 0.8}}',
        ]
    fixed = f'"path.conversation" = "{notes}", "path.seq" = "{last}"'
    names = ["sendMessage", "editMessage", "addReaction", "removeReaction", "pinMessage"]
    lines += ["[[operations]]", f"include-operation-id = {json.dumps(names)}"]
    return "\n".join([*lines, f"parameters = {{{fixed}}}", ""])


@pytest.mark.slow
@pytest.mark.parametrize("caller", ["user", "operator"])
def test_schemathesis_finds_nothing(serve: Serve, own_folder: Path, caller: str) -> None:
    """No 5xx, and no status, type, field or value that the document lacks.

    The server must contact nobody: push is off, and no request can have a bot's `eventsUrl`.
    """
    server = serve("--rate-limits", "off", "--push", "off")
    site = server.sites[0]
    ada, values = furnish(server)
    document = document_of(site)
    for schema in document["components"]["schemas"].values():
        if "properties" in schema:
            schema["properties"].pop("eventsUrl", None)
            schema["additionalProperties"] = False
    # With these, nearly every send would be refused before it reaches the node.
    for name in ("conversation", "user"):
        del document["components"]["schemas"]["Send"]["properties"][name]
    (own_folder / "openapi.json").write_text(json.dumps(document))
    (own_folder / "hooks.py").write_text(HOOKS)
    (own_folder / "schemathesis.toml").write_text(settings(ada, values))
    token, choice = {
        "user": (ada.token, "--exclude-path-regex"),
        "operator": (server.operator_token, "--include-path-regex"),
    }[caller]
    before = ada.get("/v1/conversations")
    options = ["--url", site.url, "--header", f"Authorization: Bearer {token}", choice, "^/admin/"]
    options += ["--exclude-operation-id", "deleteSession", "--checks", CHECKS, "--seed", SEED]
    options += ["--phases", "coverage,fuzzing", "--max-examples", "15", "--no-shrink"]
    options += ["--generation-database", "none", "--suppress-health-check", "all"]
    print(run("schemathesis", "run", "openapi.json", *options, folder=own_folder))
    if caller == "user":
        assert ada.get("/v1/conversations") != before, "no request got through"


@pytest.mark.slow
def test_a_generated_client_signs_in_sends_and_reads(
    site: Site, own_folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (own_folder / "settings.json").write_text(json.dumps(GENERATOR))
    options = ["--url", f"{site.url}/openapi.json", "--config", "settings.json", "--meta", "none"]
    run("openapi-python-client", "generate", *options, folder=own_folder)
    made = list(own_folder.glob("magpie_client/api/*/[a-z]*.py"))
    assert len(made) == len(list(operations(document_of(site)))), "a function for each call"
    monkeypatch.syspath_prepend(own_folder)
    monkeypatch.setenv("no_proxy", "*")
    package, models, types = (
        importlib.import_module(f"magpie_client{part}") for part in ("", ".models", ".types")
    )

    def call(name: str, *path: object, **arguments: object) -> Any:
        module = importlib.import_module(f"magpie_client.api.{name}")
        return module.sync(*path, client=client, **arguments)

    ada, ben = Member(site), Member(site)
    client = package.Client(site.url)
    wrong = call("sessions.create_session", body=models.NewSession(ada.name, "wrong"))
    assert wrong.code == "unauthenticated"
    session = call("sessions.create_session", body=models.NewSession(ada.name, PASSWORD))
    client = package.AuthenticatedClient(site.url, token=session.token)
    assert call("conversations.list_conversations").conversations == []
    found = call("users.find_users", ids=[uuid.UUID(ada.id), uuid.UUID(ben.id)]).users
    assert [user.username for user in found] == [ada.name, ben.name]
    direct = models.NewConversation(kind=models.ConversationKind.DIRECT, members=[ben.id])
    room = call("conversations.create_conversation", body=direct).id
    file = call("media.upload_file", body=types.File(BytesIO(b"a,b\n")))
    message = models.Send(text="Sums", media=[models.Media(blob=file.blob, name="sums.csv")])
    sent = call("conversations.send_message", room, body=message)
    assert site.call("GET", ben.link(room, int(sent.seq))).body == b"a,b\n"
    ben.say(room, "Thanks")
    (entry,) = call("conversations.list_entries", room, after=sent.seq).entries
    assert (entry.from_, entry.message.text) == (ben.id, "Thanks")
