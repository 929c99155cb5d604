"""Access is withdrawn while nodes fail, and nothing that is sent after the answer may be stored.

A victim has a conversation with a witness, and a socket at both nodes that do not withdraw the
access. So most victims have one at the node that a fault hits.
"""

import asyncio
import random
import signal
import uuid
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from cluster import NODES, Cluster, http
from history import History

if TYPE_CHECKING:
    from load import Link, Load

KINDS = ("sign-out", "new password", "disabling", "removal", "block")
PASSWORD = "correct horse battery"


@dataclass
class Withdrawal:
    """What one victim sent. `before` and `after` map cids to the nodes that got them."""

    kind: str
    conversation: str
    node: int  # that withdraws the access
    stopped: int | None = None  # a node that was stopped from before the call until after the sends
    is_answered: bool = False
    before: dict[str, int] = field(default_factory=dict)  # acknowledged before the call
    after: dict[str, int] = field(default_factory=dict)  # written to an open socket after the call


class Ledger:
    """All withdrawals of a run, and the rules for them."""

    def __init__(self, history: History) -> None:
        self.history = history
        self.withdrawals: list[Withdrawal] = []

    def untried(self) -> list[str]:
        """The kinds after whose answer no message went to a node that was sure to lag."""
        tried = {w.kind for w in self.withdrawals if w.is_answered and w.stopped in w.after.values()}
        return [kind for kind in KINDS if kind not in tried]

    def check(self, stored: dict[str, set[str]]) -> None:
        """`stored` has the cids of each conversation at the end."""
        late = []
        for w in self.withdrawals:
            cids = stored[w.conversation]
            if lost := w.before.keys() - cids:
                self.history.broken(f"{w.conversation} lacks {lost}, acknowledged before a {w.kind}")
            if w.is_answered:
                late += [
                    f"{w.kind} at node {w.node}, then {cid} to {w.conversation} through node {node}"
                    for cid, node in w.after.items() if cid in cids]
        if late:
            self.history.broken(f"{len(late)} messages were stored after access was withdrawn:\n  " + "\n  ".join(late))
        if untried := self.untried():
            self.history.broken(f"nothing was sent to a stopped node after: {', '.join(untried)}")

    def table(self) -> str:
        """The counts by kind."""
        lines = [f"{'withdrawal':<14}{'times':>6}{'answered':>10}{'messages after the answer':>27}"]
        for kind in KINDS:
            made = [w for w in self.withdrawals if w.kind == kind]
            answered = [w for w in made if w.is_answered]
            lines.append(f"{kind:<14}{len(made):>6}{len(answered):>10}{sum(len(w.after) for w in answered):>27}")
        return "\n".join(lines)


@dataclass
class Victim:
    """Somebody who is about to lose access by `call`: a method, a path, a body and a token."""

    withdrawal: Withdrawal
    call: tuple[str, str, object, str]
    links: list["Link"] = field(default_factory=list)

    def message(self, cid: str) -> dict[str, Any]:
        return {"send": {"conversation": self.withdrawal.conversation, "cid": cid, "text": "still here"}}


class Withdrawals:
    """The workload. The witness is the load's stranger, whom no listener hears."""

    def __init__(self, cluster: Cluster, load: "Load", seed: int) -> None:
        self.cluster, self.load, self.random = cluster, load, random.Random(seed)
        self.ledger = Ledger(load.history)

    @asynccontextmanager
    async def meanwhile(self) -> AsyncIterator[None]:
        """Withdraws access in each way, within the first second of the fault in its body."""
        async with self.victims(None) as victims:
            work = asyncio.gather(*(self.withdraw(v, self.random.uniform(0, 1)) for v in victims))
            try:
                yield
                await work
            finally:
                work.cancel()

    async def at_stopped_node(self) -> None:
        """Tries each way on a node that lags for certain, which no random fault ensures."""
        for _ in range(10):  # a call may fail when the stopped node leads its shard
            node = self.random.choice(self.cluster.nodes)
            async with self.victims(node.number) as victims:
                node.signal(signal.SIGSTOP)
                await asyncio.gather(*(self.withdraw(victim, 0) for victim in victims))
                node.signal(signal.SIGCONT)
                await self.load.insist("GET", "/v1/me", token=self.load.stranger.token, node=node.number)
            if not self.ledger.untried():
                return

    async def check(self) -> None:
        """Reads the victims' conversations from every node."""
        stored: dict[str, set[str]] = {w.conversation: set() for w in self.ledger.withdrawals}
        for conversation, cids in stored.items():
            for node in NODES:
                entries = await self.load.whole(node, conversation, self.load.stranger.token)
                cids.update(entry.get("cid", "") for entry in entries)
        self.ledger.check(stored)

    @asynccontextmanager
    async def victims(self, stopped: int | None) -> AsyncIterator[list[Victim]]:
        """One of each kind. Their sockets stay open until the nodes have dealt with the messages."""
        victims = await asyncio.gather(*(self.victim(kind, stopped) for kind in KINDS))
        # Only now, so that the nodes have just seen each victim's access as valid.
        await asyncio.gather(*(self.prove(victim) for victim in victims))
        yield victims
        links = [link for victim in victims for link in victim.links]
        if answers := [answer for link in links for answer in link.waiting.values()]:
            await asyncio.wait(answers, timeout=10)
        for link in links:
            await link.close()

    async def victim(self, kind: str, stopped: int | None) -> Victim:
        from load import Gone, Link  # needs websockets, which the checker's tests do without

        insist, witness = self.load.insist, self.load.stranger.token
        node = self.random.choice([n for n in self.cluster.nodes if n.number != stopped])
        name = f"v{uuid.uuid4().hex[:12]}"
        account = {"username": name, "password": PASSWORD}
        session = await insist("POST", "/v1/accounts", account)
        user = session["user"]["id"]
        body = {"kind": "DIRECT" if kind == "block" else "GROUP", "members": [user], "cid": str(uuid.uuid4())}
        conversation = (await insist("POST", "/v1/conversations", body, witness))["id"]
        call: tuple[str, str, object, str]
        if kind == "sign-out":
            call = "DELETE", f"/v1/devices/{session['device']}", None, session["token"]
        elif kind == "new password":
            other = await insist("POST", "/v1/sessions", account)
            call = "PATCH", "/v1/me", {"currentPassword": PASSWORD, "password": PASSWORD[::-1]}, other["token"]
        elif kind == "disabling":
            call = "POST", f"/admin/users/{name}/disable", None, (node.data / "operator-token").read_text().strip()
        elif kind == "removal":
            call = "DELETE", f"/v1/conversations/{conversation}/members/{user}", None, witness
        else:
            call = "PUT", f"/v1/blocks/{user}", None, witness
        victim = Victim(Withdrawal(kind, conversation, node.number, stopped), call)
        self.ledger.withdrawals.append(victim.withdrawal)
        for other in set(NODES) - {node.number}:
            with suppress(Gone):
                victim.links.append((await Link.open(self.load.urls[other], other, session["token"]))[0])
        return victim

    async def prove(self, victim: Victim) -> None:
        """Sends on each socket while that is allowed."""
        from load import Gone

        for link in victim.links:
            with suppress(Gone):
                if "sent" in await link.ask(victim.message(cid := str(uuid.uuid4()))):
                    victim.withdrawal.before[cid] = link.node

    async def withdraw(self, victim: Victim, delay: float) -> None:
        """Makes the call once, since a repeat could be refused for its own success. Then sends."""
        from load import Gone

        await asyncio.sleep(delay)
        withdrawal, (method, path, body, token) = victim.withdrawal, victim.call
        with suppress(OSError):
            status, _ = await asyncio.to_thread(http, method, self.load.urls[withdrawal.node] + path, body, token, 15)
            withdrawal.is_answered = status < 300
        for link in victim.links:
            if link.node in withdrawal.before.values():
                with suppress(Gone):
                    await link.post(victim.message(cid := str(uuid.uuid4())))
                    withdrawal.after[cid] = link.node
