"""The third part of the stored story: encryption, programs and the inbox, since 2e0e595."""

import time
from typing import Any, TypedDict

from keyholders import Keyholder
from people import Site
from released_client import PASSWORD, Session, User, request
from released_story import without_volatile

NAMES = ["ada", "grace"]


class Programs(TypedDict):
    """The group of the story's webhook and bot, and their secrets.

    The secrets are reversed, so that scanners do not take this test data for a leak.
    """

    room: str
    hook: str
    bot: str


def store(url: str) -> Programs:
    """Runs after the second part, which makes Ada an admin."""
    store_encrypted_group(Site(url))
    ada, grace = (User(url, name, register=False) for name in NAMES)
    room = ada.group([grace], "Alerts")
    path = f"/v1/conversations/{room}"
    hook = ada.http("POST", f"{path}/webhooks", {"name": "Builds"}).json()["url"]
    bot = ada.http("POST", "/admin/bots", {"username": "robin", "commands": ["/deploy"]}).json()
    ada.http("PUT", f"{path}/members/{bot['user']['id']}").json()
    programs = Programs(room=room, hook=hook.split("/hooks/")[1][::-1], bot=bot["token"][::-1])
    post(url, programs)

    adas, question = Session(ada), Session(grace).send(room, "who looks?")
    adas.send(room, "I do", replyTo=question)
    adas.send(room, "@grace done", mentions=[grace.id])
    grace.http("PATCH", f"{path}/mine", {"section": "Work", "save": [question]}).json()
    ada.http("DELETE", "/v1/conversations/" + ada.group([grace], "Deleted")).json()
    time.sleep(3)
    return programs


def store_encrypted_group(site: Site) -> None:
    """Stores two identities, a key epoch and a message."""
    ada, grace = (Keyholder(site, site.sign_in(name, PASSWORD)).set_up() for name in NAMES)
    ada.tell(ada.encrypted_group(grace, title="Sealed"), "between us")


def post(url: str, programs: Programs) -> None:
    """The webhook and the bot each write a message."""
    answer = request("POST", f"{url}/hooks/{programs['hook'][::-1]}", {"text": "*built*"})
    assert answer.body == b"ok", answer
    headers = {"Authorization": f"Bearer {programs['bot'][::-1]}"}
    message = {"channel": "#alerts", "text": "deployed"}
    answer = request("POST", f"{url}/api/chat.postMessage", message, headers)
    assert answer.json()["ok"], answer


def read(url: str) -> dict[str, Any]:
    """What the routes of this part answer."""
    reads: dict[str, Any] = {}
    ada, grace = (User(url, name, register=False) for name in NAMES)
    for user in (ada, grace):
        reads[user.name] = {"identities": user.get("/v1/me/identities")}
        for conversation in user.get("/v1/conversations")["conversations"]:
            for route in ("mentions", "key-epochs?after=0"):
                path = f"/v1/conversations/{conversation['id']}/{route}"
                reads[user.name][path] = without_volatile(user.get(path))
    for route in ("bots", "webhooks"):
        reads[route] = without_volatile(ada.get(f"/admin/{route}"))
    return reads
