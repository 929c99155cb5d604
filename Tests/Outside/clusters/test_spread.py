"""Files on three of N nodes, with the commands of docs/operate/growing.md."""

import random
import shutil
import time

import pytest
from keeping import Chat, admin, back_up, magpie, post, restored
from rooms import Member
from servers import wait_until
from sharding import await_plan, found, grow
from tabs import go_to, sees
from zones import meanwhile, send

pytestmark = pytest.mark.slow


class Album:
    """Files in messages. A file's bytes follow from its number."""

    def __init__(self, site):
        self.owner = Member(site)
        self.room = self.owner.group()
        self.files, self.reads = [], 0

    @property
    def bytes(self):
        return sum(size for _, size in self.files)

    def add(self, node, size):
        content = random.Random(len(self.files)).randbytes(size)
        seq = post(self.owner.at(node.site), self.room, "", content)
        self.files.append((self.owner.link(self.room, seq), size))

    def read(self, site, number):
        """One attempt, so a file that is away for a moment fails."""
        link, size = self.files[number]
        answer = site.call("GET", link)
        assert answer.status == 200, (site.url, number, answer)
        is_intact = answer.body == random.Random(number).randbytes(size)
        assert is_intact, (site.url, number)
        self.reads += 1

    def read_some(self, nodes):
        for node in nodes:
            self.read(node.site, random.randrange(len(self.files)))

    def read_all(self, site):
        for number in range(len(self.files)):
            self.read(site, number)


def await_copies(album, nodes, copies):
    def is_done():
        media = [node.media() for node in nodes]
        total = sum(each["files"] for each in media)
        return total == copies * len(album.files) and not any(m["missingFiles"] for m in media)

    wait_until(is_done, f"{copies} copies of each file", 120)


def filled(zones, count, size):
    nodes = found(zones, 3)
    album = Album(nodes[0].site)
    for number in range(count):
        album.add(nodes[number % 3], size)
    admin(nodes[0], "placement", "set", "--replicas", "3")
    await_plan(nodes)
    assert len(nodes[0].ask("shards")) == 2, "three nodes split nothing"
    return album


@pytest.mark.timed
def test_two_gigabytes_spread_over_six_nodes_and_outlast_one(zones):
    album, first = filled(zones, 2_000, 1_000_000), zones.nodes[0]
    chat, readers, begun = Chat(first.site), list(zones.nodes), time.monotonic()
    with meanwhile(lambda: album.read_some(readers)), meanwhile(lambda: send(chat, first)):
        with meanwhile(lambda: album.add(random.choice(readers), 5_000)):
            grow(zones, 4, 5, 6)
            readers = list(zones.nodes)
            await_plan(readers)
        await_copies(album, readers, 3)
        wait_until(
            lambda: all(0.4 <= node.volume_bytes() / album.bytes <= 0.6 for node in readers),
            "each disk has 40 to 60 % of the bytes",
            180,
        )
    shares = [round(100 * node.volume_bytes() / album.bytes) for node in readers]
    print(f"after {time.monotonic() - begun:.0f} s and {album.reads} downloads: {shares} %")
    print(admin(first, "plan"))

    admin(first, "placement", "set", "--replace-after", "10s")
    readers.pop(1).stop()
    begun = time.monotonic()
    with meanwhile(lambda: album.read_some(readers)), meanwhile(lambda: send(chat, first)):
        await_plan(readers)
        await_copies(album, readers, 3)
    print(f"three copies again after {time.monotonic() - begun:.0f} s", admin(first, "plan"))
    album.read_all(readers[-1].site)
    chat.check(readers[-1].site)


def test_moves_show_their_progress_and_can_be_undone(zones, tabs, screens):
    album, first = filled(zones, 120, 1_000_000), zones.nodes[0]
    admin(first, "placement", "set", "--move-rate", "1")
    first.operator.manage(album.owner, "make-admin")
    page = tabs.sign_in(album.owner)
    grow(zones, 4)
    wait_until(lambda: any(step.get("percent") for step in first.plan()["steps"]), "a move", 120)
    assert "% done" in admin(first, "plan")
    go_to(page, "Server", "Status")
    sees(page, "Changes in the cluster")
    page.get_by_text("left to copy").first.scroll_into_view_if_needed()
    screens.look(page, "moves")

    admin(first, "placement", "set", "--move-rate", "0")
    await_plan(zones.nodes)
    await_copies(album, zones.nodes, 3)
    page.get_by_text("Changes in the cluster").wait_for(state="hidden")
    assert "catching up" not in admin(first, "status")
    assert admin(first, "media", "status").count("has its share") == 4
    assert "files moves" in admin(first, "remove-node", "--node", "4", "--dry-run")
    admin(first, "placement", "set", "--replicas", "all")
    await_copies(album, zones.nodes, 4)


def test_spread_files_are_backed_up_and_recovered(zones, own_folder):
    album = filled(zones, 60, 100_000)
    grow(zones, 4)
    first, second, *lost = nodes = list(zones.nodes)
    await_plan(nodes)
    await_copies(album, nodes, 3)
    assert first.media()["files"] < 60
    back_up(first, own_folder / "place")
    with restored(own_folder / "place", own_folder) as (server, _):
        album.read_all(server.sites[0])

    for node in nodes:
        node.kill()
    zones.delist(*lost)
    assert "--join" in magpie("recover", "--data", first.data, "--yes")
    for _ in range(2):
        magpie("recover", "--data", second.data, "--join", "--yes")
        assert (second.data / "before-rollback/tree/CURRENT").exists()
    zones.start()
    await_copies(album, zones.nodes, 2)
    album.read_all(second.site)
    wait_until(lambda: not (second.data / "before-rollback").exists(), "its former rows go")


def test_a_survivor_brings_the_files_that_the_recovered_node_lacks(zones):
    album = filled(zones, 6, 100_000)
    first, second, lost = nodes = list(zones.nodes)
    admin(first, "placement", "set", "--replicas", "all")
    await_copies(album, nodes, 3)
    for node in nodes:
        node.kill()
    shutil.rmtree(first.data / "blobs")
    zones.delist(lost)
    said = magpie("recover", "--data", first.data, "--yes")
    assert "6 files" in said and "--join" in said and "empty data directories" not in said
    assert "empty data directories" in magpie("recover", "--data", lost.data, "--yes")
    magpie("recover", "--data", second.data, "--join", "--yes")
    zones.start()
    await_copies(album, zones.nodes, 2)
    album.read_all(first.site)
