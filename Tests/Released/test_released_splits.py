"""A released version's data is split twice under load, and a node is killed in each split."""

import http.client
import itertools
from collections import defaultdict
from contextlib import ExitStack, suppress

import pytest
from make_release import read
from people import LiveSocket, Site
from ports import free_port
from released_answers import differences, stored_reads
from released_client import User, new_cid, request
from released_processes import require_free_cluster_ports, run, serve, stored_node, unpack
from released_versions import VERSIONS
from servers import wait_until
from zones import meanwhile


class Writer:
    """Somebody who writes into many groups, and repeats each message until it is acknowledged."""

    def __init__(self, url):
        self.user, self.sent = User(url), defaultdict(list)
        self._groups = itertools.cycle([self.user.group([], "load") for _ in range(20)])

    def write(self):
        for group in itertools.islice(self._groups, 10):
            self._send(group, {"cid": new_cid(), "text": new_cid()})

    def _send(self, group, body):
        def is_sent():
            with suppress(OSError, http.client.HTTPException):
                answer = self.user.http("POST", f"/v1/conversations/{group}/entries", body)
                assert answer.status in (200, 201, 503, 504), answer
                return answer.status < 300
            return False

        wait_until(is_sent, "a message is acknowledged", 90)
        self.sent[group].append(body["text"])

    def check(self, url):
        user = User(url, self.user.name, register=False)
        for group, texts in self.sent.items():
            assert [e["message"]["text"] for e in user.entries(group) if "message" in e] == texts


class Upgraded:
    """Today's program on stored data."""

    def __init__(self, folder, name, stack):
        self._folder, self._name, self._stack, self._port = folder, name, stack, free_port()
        self.nodes = [self._start(place) for place in range(1 if name == "one" else 3)]
        for node in self.nodes:
            node.await_ready(90)
        self.url, self._token = self.nodes[0].url, next(folder.rglob("operator-token"))

    def _start(self, place):
        if self._name == "one":
            return self._stack.enter_context(serve(self._folder / "one", port=self._port))
        return self._stack.enter_context(stored_node(self._folder, place + 1))

    def _call(self, method, path):
        headers = {"Authorization": f"Bearer {self._token.read_text().strip()}"}
        return request(method, self.url + path, headers=headers)

    def shards(self):
        return self._call("GET", "/admin/shards").json()["shards"]

    def back_up(self, place):
        run("magpie", "backup", "--out", place, "--url", self.url, "--token-file", self._token)

    def split(self, conversation, *, kills_driver):
        """Gives a conversation to a new shard. It kills a leader as soon as the split shows."""
        slot, before = int(conversation[:4], 16) >> 2, self.shards()
        [parent] = [each for each in before[1:] if each["slots"][0] < slot <= each["slots"][1]]
        place = (before[0] if kills_driver else parent)["leader"] - 1
        self._call("POST", f"/admin/split?shard={parent['shard']}&slot={slot}").json()
        while b"split" not in self._call("GET", "/admin/plan").body:
            assert len(self.shards()) == len(before), "the split ended before the kill"
        self.nodes[place].kill()
        self.nodes[place] = self._start(place)
        self.nodes[place].await_ready(90)
        wait_until(
            lambda: sum(bool(each["leader"]) for each in self.shards()) > len(before),
            "the child",
            60,
        )


@pytest.mark.slow
@pytest.mark.parametrize("name", ["one", "three"])
@pytest.mark.parametrize("version", VERSIONS)
def test_stored_data_is_split(version, name, tmp_path):
    then = stored_reads(version, name)

    def check(url):
        now = read(url, then)
        if "_people" in then:
            now["_people"]["accounts"].remove([writer.user.name, False])
        assert list(differences(then, now, name)) == []

    require_free_cluster_ports()
    unpack(version, name, tmp_path)
    with ExitStack() as stack:
        server = Upgraded(tmp_path, name, stack)
        writer = Writer(server.url)
        with LiveSocket(Site(server.url), writer.user.token) as live:
            known = {key: live.ready[key] for key in ("epoch", "position")}
        server.back_up(tmp_path / "before")
        first, *_, last = sorted(then["ada"]["entries"])
        with meanwhile(writer.write):
            server.split(first, kills_driver=True)
            server.split(last, kills_driver=False)
        for node in server.nodes:
            check(node.url)
            writer.check(node.url)
            with LiveSocket(Site(node.url), writer.user.token, known) as live:
                assert live.ready["complete"] and live.ready["epoch"] == known["epoch"]
                assert {each["conversation"] for each in live.ready["changed"]} == set(writer.sent)
        server.back_up(tmp_path / "after")

    for moment in ("before", "after"):
        data = tmp_path / f"restored-{moment}"
        run("magpie", "restore", "--from", tmp_path / moment, "--data", data)
        with serve(data) as node:
            node.await_ready(90)
            check(node.url)
            if moment == "after":
                writer.check(node.url)
