"""A story that makes a cluster propose every kind of command of release 0.5.0."""

import re
import secrets
import time
from collections.abc import Callable
from pathlib import Path

from bots import Bot
from guarded import FACTOR, Guarded
from keeping import access, admin, magpie
from keyholders import Keyholder
from nodes import Node
from people import PASSWORD
from provider import Provider
from provider_visits import sign_in
from push_service import PushService
from rooms import Caller, Member
from servers import wait_until

MINUTE = {"text": {"seconds": 60}}


class Story:
    """New people do one of everything at one node. Some commands follow when time has passed."""

    def __init__(self, node: Node, folder: Path) -> None:
        self.node, self.site, self.folder = node, node.site, folder
        self.operator = Caller(node.site, (node.data / "operator-token").read_text().strip())
        self.ada, self.bea = Member(self.site), Member(self.site)
        self.room = self.ada.group(self.bea, title="Club")
        self.path = f"/v1/conversations/{self.room}"

    def chapters(self, provider: Provider, pushes: PushService) -> list[Callable[[], None]]:
        """The parts of the story, in their order."""
        return [
            lambda: self._messages(pushes),
            self._threads,
            self._groups,
            self._accounts,
            self._second_factor,
            lambda: self._provider(provider),
            self._moderation,
            self._invitations,
            self._programs,
            self._encryption,
            self._imports,
            self._placement,
        ]

    def _messages(self, pushes: PushService) -> None:
        ada, bea, room = self.ada, self.bea, self.room
        pushes.subscribe(bea)
        ada.say(ada.direct(bea), "hello")
        first = ada.say(room, "naïve café 世界 https://example.org")
        with bea.connect() as live:
            for fields in ({"replyTo": first}, {"mentions": [ada.id]}):
                assert live.attempt("send", conversation=room, text="yes", **fields) == "sent"
            assert live.attempt("react", conversation=room, target=first, emoji="👍") == "sent"
        ada.edit(room, first, "edited")
        ada.change("PUT", f"{self.path}/pins/{first}")
        bea.change("PUT", f"{self.path}/marks", {"delivered": first, "read": first})
        bea.change("PATCH", f"{self.path}/mine", {"draft": "half a thought", "save": [first]})
        blob = ada.upload(secrets.token_bytes(70_000), "application/pdf")["blob"]
        ada.erase(room, ada.say(room, "a file", (blob, "minutes.pdf")))
        bea.change("DELETE", "/v1/push-subscriptions")

    def _threads(self) -> None:
        ada, bea, entries = self.ada, self.bea, f"{self.path}/entries"
        root = ada.say(self.room, "a question")
        replies = [
            bea.change("POST", entries, {"text": "an answer", "thread": root, **fields})["seq"]
            for fields in ({"mentions": [ada.id]}, {"alsoInConversation": True}, {})
        ]
        ada.change("PUT", f"{self.path}/mentions/{replies[0]}")
        ada.change("PUT", f"{self.path}/marks", {"read": replies[2], "keepThreads": True})
        ada.change("PATCH", f"{self.path}/threads/{root}", {"read": replies[1]})
        bea.erase(self.room, int(replies[2]))
        ada.configure(self.room, openPast=True)

    def _second_factor(self) -> None:
        ivy, jon = Guarded(self.site), Guarded(self.site)
        for person in (ivy, jon):
            person.minutes_ahead = int(self.node.clock.read_text().strip("+m\n"))
            person.turn_on()
        assert [ivy.enter(self.site, ivy.spares[0]).status for _ in range(2)] == [201, 403]
        ivy.change("DELETE", FACTOR, {"password": PASSWORD, "code": ivy.spares[1]})
        admin(self.node, "user", "remove-second-factor", jon.name, "--yes")
        for whom in ("operators", "nobody"):
            admin(self.node, "settings", "--second-factor-required", whom)

    def _groups(self) -> None:
        ada, cy = self.ada, Member(self.site)
        for setting in ({"title": "Birds"}, {"open": True}, {"description": "all welcome"}):
            ada.configure(self.room, **setting)
        cy.change("POST", f"/v1/groups/{self.room}/join")
        ada.add(self.room, cy, "ADMIN")
        self.operator.change("PUT", f"/admin/conversations/{self.room}/owners/{cy.name}")
        cy.remove(self.room, cy)
        ada.change("DELETE", f"/v1/conversations/{ada.group(cy)}")
        fleeting = ada.group(cy)
        ada.configure(fleeting, retention=MINUTE)
        ada.say(fleeting, "soon gone")
        self.operator.change("PUT", f"/admin/retention/exempt/{self.room}")
        years = f"{2 + secrets.randbelow(20)}y"
        admin(self.node, "retention", "set", "--max-text", years, "--yes")

    def _accounts(self) -> None:
        ada, dan = self.ada, Member(self.site)
        dan.befriend(ada)
        stranger = Member(self.site)
        unanswered = stranger.direct(dan)
        stranger.say(unanswered, "hello")
        dan.await_listed(unanswered)
        dan.change("PUT", f"/v1/blocks/{self.bea.id}")
        for field in ({"displayName": "Dan"}, {"whoMayWrite": "FRIENDS"}, {"whoMayAdd": "NOBODY"}):
            dan.change("PATCH", "/v1/me", field)
        dan.device(self.site).change("DELETE", "/v1/sessions/current")
        for action in ("make-admin", "remove-admin", "sign-out", "disable", "enable"):
            self.operator.manage(dan, action)
        self.operator.manage(dan, "reset-password")
        eve = Member(self.site)
        eve.say(eve.group(ada), "goodbye")
        eve.change("DELETE", "/v1/me", {"password": PASSWORD, "eraseMessages": True})

    def _provider(self, provider: Provider) -> None:
        person = provider.add()
        # The nodes' clock may be days ahead of the provider's.
        person.in_token["exp"] = int(time.time()) + 30 * 86_400
        for _ in range(2):
            sign_in([self.site] * 3, person)

    def _moderation(self) -> None:
        seq = self.bea.say(self.room, "rude")
        report = {"user": self.bea.id, "reason": "a test", "conversation": self.room, "seq": seq}
        self.ada.change("POST", "/v1/reports", report)
        [report] = self.operator.get("/admin/reports")["reports"]
        for path in ("/message", ""):
            self.operator.change("DELETE", f"/admin/reports/{report['id']}{path}")

    def _invitations(self) -> None:
        operator = self.operator
        for setting in (
            {"membersMayInvite": True},
            {"addGroup": self.room},
            {"removeGroup": self.room},
            {"invitationRequired": True},
            {"invitationRequired": False},
        ):
            operator.change("PATCH", "/admin/settings", setting)
        code = operator.invite(conversation=self.room, guestUntilMs=600_000, uses=2)
        Member(self.site, self.site.admit_guest(code))
        operator.change("DELETE", f"/admin/invites/{code}")

    def _programs(self) -> None:
        bot = Bot(self.operator)
        self.ada.add(self.room, bot)
        self.operator.change("PATCH", f"/admin/bots/{bot.name}", {"displayName": "Robin"})
        with bot.listen() as socket:
            self.ada.say(self.room, "for the bot")
            event = socket.await_text("for the bot")
        place = {"channel": event["channel"], "thread_ts": event["ts"]}
        answer = bot.api("chat.postMessage", text="at once", **place)
        assert answer["message"]["thread_ts"] == event["ts"], answer
        self.operator.change("POST", f"/admin/bots/{bot.name}/new-token")
        hook = self.ada.change("POST", f"{self.path}/webhooks", {"name": "Builds"})
        self.operator.change("DELETE", f"/admin/webhooks/{hook['id']}")

    def _encryption(self) -> None:
        fay, gus, hal = (Keyholder(self.site).set_up() for _ in range(3))
        fay.change("PATCH", "/v1/me", {"encryptionOffered": True})
        room = fay.encrypted_group(gus)
        fay.tell(room, "between us")
        earlier = fay.newest(room)
        fay.add(room, hal)
        gus.set_up().renew(room)
        assert fay.share(room, gus, earlier).status == 204

    def _imports(self) -> None:
        """The second import lies behind a newer message, so it expires by its own commands."""
        friend, title = f"Friend {secrets.token_hex(4)}", secrets.token_hex(4)
        export = self.folder / f"WhatsApp Chat with {title}.txt"
        name = self.ada.name
        options = ["--time-zone", "UTC", "--as", f"{name}={name}", "--yes", *access(self.node)]
        lines = [f"14/03/2024, 09:15 - {name}: morning\n", f"14/03/2024, 09:16 - {friend}: hello\n"]
        known = set(self.ada.listed())
        export.write_text("".join(lines))
        [code] = re.findall(r"#invite=(\S+)", magpie("import", export, *options))
        Member(self.site, self.site.register(invite=code))
        [room] = set(self.ada.listed()) - known
        self.ada.say(room, "newer")
        export.write_text("".join([*lines, f"15/03/2024, 10:00 - {name}: later\n"]))
        magpie("import", export, *options)
        self.ada.configure(room, retention={"text": {"seconds": 86_400}})

    def _placement(self) -> None:
        admin(self.node, "placement", "set", "--sustain", f"{60 + secrets.randbelow(600)}s")

    def split(self) -> None:
        """Splits the widest shard, after which the nodes drop their logs up to that point."""
        shards = self.operator.get("/admin/shards")["shards"][1:]
        widest = max(shards, key=lambda shard: shard["slots"][1] - shard["slots"][0])
        middle = sum(widest["slots"]) // 2
        admin(self.node, "split", "--shard", str(widest["shard"]), "--slot", str(middle))
        wait_until(
            lambda: len(self.operator.get("/admin/shards")["shards"][1:]) > len(shards), "the split"
        )
