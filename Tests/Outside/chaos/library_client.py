"""A real client: `magpie-load user`, which leaves retries and the choice of a node to the Swift library."""

import asyncio
import json
import time
import uuid
from dataclasses import dataclass

PASSWORD = "correct horse battery"
PATIENCE = 90  # seconds for an answer


@dataclass
class Sent:
    conversation: str
    text: str
    seq: int
    invoked: float
    acknowledged: float

    @property
    def wait(self):
        return self.acknowledged - self.invoked


class LibraryClient:
    def __init__(self, history):
        self.history = history
        self.process = self.reader = None
        self.answers = {}  # id of an order → the future of its answer
        self.orders = 0
        self.connections = []  # when it connected
        self.sent = []

    async def start(self, program, url, name):
        """Signs in, knowing only this URL."""
        self.process = await asyncio.create_subprocess_exec(
            program, "user", "--url", url, "--name", name, "--password", PASSWORD,
            stdin=asyncio.subprocess.PIPE, stdout=asyncio.subprocess.PIPE)
        self.reader = asyncio.create_task(self.read())

    async def read(self):
        async for raw in self.process.stdout:
            line = json.loads(raw)
            if line.get("event") == "connected":
                self.connections.append(time.monotonic())
            elif (answer := self.answers.pop(line.get("id"), None)) and not answer.done():
                answer.set_result(line)

    async def order(self, order, **fields):
        self.orders += 1
        future = self.answers[self.orders] = asyncio.get_running_loop().create_future()
        self.process.stdin.write(json.dumps({"id": self.orders, "order": order, **fields}).encode() + b"\n")
        try:
            answer = await asyncio.wait_for(future, PATIENCE)
        except TimeoutError:
            self.history.broken(f"the library has not answered `{order}` in {PATIENCE} s")
        if "code" in answer:
            self.history.broken(f"the library answers `{order}` with {answer}")
        return answer

    async def write(self, conversation, over):
        """One message after the other, until the event `over`."""
        while not over.is_set():
            text, invoked = uuid.uuid4().hex, time.monotonic()
            answer = await self.order("send", conversation=conversation, text=text)
            self.sent.append(Sent(conversation, text, answer["seq"], invoked, time.monotonic()))
            await asyncio.sleep(0.25)

    async def stop(self):
        if self.process and self.process.returncode is None:
            self.process.kill()
            await self.process.wait()
