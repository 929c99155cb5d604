"""What a run with `--zones` does in place of the faults. Node N stands in zone-N."""

import asyncio
import json
import os
import statistics
import time
import uuid
from contextlib import AsyncExitStack, asynccontextmanager
from itertools import combinations

from cluster import NODES, SHARDS
from library_client import PASSWORD, LibraryClient
from network import call

# In seconds.
LONGEST_WAIT = 3  # of a client in a surviving zone
LONGEST_MOVE = 10  # of a client in the silent zone
SILENCE = 12


class ZoneTrial:
    def __init__(self, run):
        self.run, self.options, self.load, self.history = run, run.options, run.load, run.history
        self.nodes, self.network = run.cluster.nodes, run.cluster.network
        self.residents = {}  # node → the session of a user whose home it is
        self.groups = {}  # data shard → a group of the residents
        self.sent = []  # by the library's clients
        self.latencies = {"at the leader": [], "elsewhere": []}
        self.overruns = []  # they fail the run only at its end, so that the data is checked too

    async def admin(self, *words):
        node = self.nodes[0]
        access = ["--url", node.url, "--token-file", node.data / "operator-token"]
        done = await asyncio.to_thread(call, node.program, "admin", *words, *access, check=False)
        if done.returncode != 0:
            self.history.broken(f"magpie admin {' '.join(words)}: {done.stderr}")
        return done.stdout

    async def shards(self, field):
        """One figure of each shard, as node 1 knows it."""
        return [int(shard[field] or 0) for shard in (await self.nodes[0].admin("/admin/shards"))["shards"]]

    async def until(self, condition, what, patience=150):
        end = time.monotonic() + patience
        while not await condition():
            if time.monotonic() > end:
                self.history.broken(f"not in {patience} s: {what}")
            await asyncio.sleep(0.5)

    async def settle(self):
        async def is_done():
            return not json.loads(await self.admin("plan", "--json"))["steps"]
        await self.until(is_done, "the plan has no steps left")

    async def prepare(self):
        """Sets the placement and makes the residents."""
        trips = [await self.network.round_trip_ms(a, b) for a, b in combinations(NODES, 2)]
        self.run.say(f"round trips between zones: {', '.join(f'{trip:.0f}' for trip in trips)} ms")
        if min(trips) < 1.9 * self.options.delay:
            self.history.broken("the lines between the zones do not delay")
        damping = ["--sustain", "5s", "--cooldown", "60s", "--warmup", "10s"] if self.options.steady else []
        await self.admin("placement", "set", "--survive", "zone", "--round-trip", str(2 * self.options.delay), *damping)
        await self.settle()
        await self.until(self.add_resident, "each node is somebody's home")
        await self.until(self.add_group, "each shard has a group")

    async def add_resident(self):
        """True once each node has one."""
        session = await self.load.insist("POST", "/v1/accounts", {"username": f"u{uuid.uuid4().hex[:12]}", "password": PASSWORD})
        home = (await self.load.insist("GET", "/v1/me", token=session["token"]))["websocketUrl"]
        self.residents[next(node.number for node in self.nodes if node.url.removeprefix("http") in home)] = session
        return len(self.residents) == len(NODES)

    async def add_group(self):
        """True once each data shard has one. The shards divide the range of ids evenly (ShardMap)."""
        owner, *others = self.residents.values()
        body = {"kind": "GROUP", "members": [other["user"]["id"] for other in others], "title": "residents", "cid": self.load.cid()}
        group = (await self.load.insist("POST", "/v1/conversations", body, owner["token"]))["id"]
        self.groups[1 + (uuid.UUID(group).int * SHARDS >> 128)] = group
        return len(self.groups) == SHARDS

    @asynccontextmanager
    async def client(self, node):
        """The node's resident, connected to it."""
        client = LibraryClient(self.history)

        async def is_there():
            where = await client.order("where")
            return where.get("node") == node.url and len(where["nodes"]) == len(NODES)
        try:
            await client.start(self.run.directory / "magpie-load", node.url, self.residents[node.number]["user"]["username"])
            await self.until(is_there, f"a client is at {node} and knows the other nodes", 60)
            yield client
        finally:
            await client.stop()
            self.sent += client.sent

    @asynccontextmanager
    async def writers(self):
        """By node, a client that writes to every shard."""
        async with AsyncExitStack() as stack:
            clients = {node.number: await stack.enter_async_context(self.client(node)) for node in self.nodes}
            over = asyncio.Event()
            tasks = [asyncio.create_task(client.write(group, over)) for client in clients.values() for group in self.groups.values()]
            for task in tasks:
                stack.callback(task.cancel)
            yield clients
            over.set()
            await asyncio.gather(*tasks)

    async def measure(self, writers, seconds):
        """Notes the latencies of a calm time, in the shards whose leader stays."""
        start, before = time.monotonic(), await self.shards("leader")
        await asyncio.sleep(seconds)
        after = await self.shards("leader")
        leaders = {group: after[shard] for shard, group in self.groups.items() if before[shard] == after[shard]}
        for number, client in writers.items():
            for sent in client.sent:
                if sent.invoked > start and sent.conversation in leaders:
                    self.latencies["at the leader" if leaders[sent.conversation] == number else "elsewhere"].append(sent.wait)

    async def strike(self):
        if self.options.steady:
            await self.hold_steady()
        else:
            end = time.monotonic() + self.options.seconds
            while not self.run.done or time.monotonic() < end:
                for node in self.run.random.sample(self.nodes, len(self.nodes)):
                    await self.silence(node)
        for where, waits in self.latencies.items():
            if len(waits) > 1:
                cuts = statistics.quantiles(waits, n=100, method="inclusive")
                self.run.say(f"a send {where}: median {1000 * cuts[49]:.0f} ms, p99 {1000 * cuts[98]:.0f} ms, of {len(waits)}")
        if self.options.refill:
            await self.refill(self.nodes[-1])

    async def silence(self, node):
        await self.settle()
        async with self.writers() as writers, self.client(node) as reader:
            await self.measure(writers, max(5, self.options.calm))
            led = [shard for shard, leader in enumerate(await self.shards("leader")) if leader == node.number]
            movers = {"writer": writers[node.number], "reader": reader}
            for role, client in movers.items():
                if (await client.order("where")).get("node") != node.url:
                    self.history.broken(f"the {role} left {node} before it went silent")
            start = self.network.silence(node.number)
            await asyncio.sleep(SILENCE)
            # A late client gets more time, to show how late it is.
            while any(client.connections[-1] < start for client in movers.values()) and time.monotonic() < start + 60:
                await asyncio.sleep(0.2)
            healed = time.monotonic()
            self.network.heal()
            await self.run.whole(f"the silence of zone-{node.number}")
        gaps = self.history.gaps(start, healed)
        self.run.done.append(("zone", time.monotonic() - start, *gaps))
        self.run.say(f"zone-{node.number}, which led the shards {led}, was silent for {healed - start:.0f} s; nothing acknowledged for {gaps[0]:.2f} s")
        survivors = [sent for number, client in writers.items() if number != node.number for sent in client.sent]
        waits = {
            "loss": [sent.wait for sent in survivors if sent.acknowledged > start and sent.invoked < healed],
            "return": [sent.wait for sent in survivors if sent.invoked >= healed]}
        for event, seconds in waits.items():
            self.limit(f"longest wait elsewhere after the {event} of zone-{node.number}", max(seconds, default=0), LONGEST_WAIT)
        for role, client in movers.items():
            moved = next((when for when in client.connections if start < when < healed), float("inf"))
            self.limit(f"move of the {role} from zone-{node.number}", moved - start, LONGEST_MOVE)

    def limit(self, what, seconds, most):
        sentence = f"{what}: {seconds:.2f} s"
        if seconds > most:
            sentence += f", more than {most} s"
            self.overruns.append(sentence)
        self.run.say(f"         {sentence}")

    async def hold_steady(self):
        """Every election and every move of a leader begins a new term."""
        terms, leaders = await self.shards("term"), await self.shards("leader")
        async with self.writers() as writers:
            end = time.monotonic() + self.options.steady
            while (left := end - time.monotonic()) > 0:
                await self.measure(writers, min(5, left))
                if (now := await self.shards("term")) != terms:
                    self.history.broken(
                        f"an election or a move under steady load: terms {terms} became {now}, "
                        f"leaders {leaders} became {await self.shards('leader')}\n{await self.admin('plan')}")
        self.run.say(f"no election and no move in {self.options.steady:.0f} s: terms {terms}, leaders {leaders}")

    async def refill(self, node):
        """Uploads files, wipes a node, and times its return."""
        for _ in range(self.options.refill):
            await self.load.insist("POST", "/v1/media", os.urandom(1_000_000), self.residents[1]["token"], node=1)
        node.kill()
        self.run.cluster.empty(node)
        start = time.monotonic()
        node.start()

        async def has_files():
            media = (await node.admin("/status") or {}).get("media")
            return media and int(media["compared"]) and not int(media["missingFiles"])
        patience = 150 + 2 * self.options.refill
        await self.run.whole(f"{node} lost its disk", patience)
        voted = time.monotonic() - start
        await self.until(has_files, f"{node} has every file", patience)
        seconds = time.monotonic() - start
        self.run.say(
            f"{node} was wiped: it voted after {voted:.1f} s, and had all rows and {self.options.refill} MB of files "
            f"after {seconds:.1f} s: {self.options.refill / seconds:.1f} MB/s")

    async def check(self):
        """The library chooses its own cids, so its messages are checked by their texts."""
        for node in self.nodes:
            for group in self.groups.values():
                entries = await self.load.whole(node.number, group, self.residents[1]["token"])
                stored = {(int(e["seq"]), e["message"]["text"]) for e in entries if "message" in e}
                sent = {(s.seq, s.text) for s in self.sent if s.conversation == group}
                if stored != sent:
                    self.history.broken(f"{node}, {group}: lost {sorted(sent - stored)[:5]}, surplus {sorted(stored - sent)[:5]}")
        self.history.count("sent by the library", len(self.sent))
