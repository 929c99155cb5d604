"""Stores the story with today's programs, as the data of a new release."""

import argparse
import io
import json
import lzma
import os
import signal
import tarfile
import tempfile
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

import released_people
import released_sealed
import released_story
from released_client import Session, User, request
from released_commands import PROGRAMS, commands
from released_processes import Process, require_free_cluster_ports, run, serve
from released_versions import CLUSTER_SIZES, CLUSTER_URLS, FIRST_PORT, HERE, PASSPHRASE
from websockets.exceptions import ConnectionClosed

CLUSTER_OPTIONS = {"three": [], "killed": ["--shards", "4"], "spread": ["--zones", "3"]}


def store(urls: list[str]) -> released_sealed.Programs:
    """Plays all parts of the story."""
    released_story.store(urls)
    released_people.store(urls[0])
    return released_sealed.store(urls[0])


def read(url: str, programs: released_sealed.Programs) -> dict[str, Any]:
    """What a node answers about all parts of the story."""
    return {
        **released_story.read(url),
        "_people": released_people.read(url),
        "_sealed": released_sealed.read(url),
        "_programs": programs,
    }


def worth_keeping(item: tarfile.TarInfo) -> tarfile.TarInfo | None:
    """Leaves out the files that nodes write anew, and the owner's name."""
    name = Path(item.name.lower())
    if any(map(name.match, ["ballast*", "cluster.json", "operator-token", "node-*.log"])):
        return None
    item.uid = item.gid = 0
    item.uname = item.gname = ""
    return item


def keep(out: Path, name: str, folder: Path, reads: dict[str, Any]) -> None:
    """Writes the archive of a folder, and the answers that go with it."""
    with tarfile.open(out / f"{name}.tar.xz", "w:xz") as archive:
        archive.add(folder, folder.name, filter=worth_keeping)
    (out / f"{name}.json.xz").write_bytes(lzma.compress(json.dumps(reads).encode()))


def keep_web_client(out: Path, url: str) -> None:
    """Writes the archive of the files that the server lists in files.js, as it serves them."""
    listing = request("GET", f"{url}/files.js").body.decode()
    with tarfile.open(out / "client.tar.xz", "w:xz") as archive:
        for path in sorted(json.loads(listing.removeprefix("self.FILES = ").removesuffix(";"))):
            answer, item = request("GET", f"{url}/{path}"), tarfile.TarInfo(path)
            assert answer.status == 200, answer
            item.size, item.mtime = len(answer.body), int(time.time())
            archive.addfile(item, io.BytesIO(answer.body))


def make_single_node(out: Path, scratch: Path) -> None:
    """Keeps a single node after kill -9, an encrypted backup of it, and its web client."""
    data, backup, secret = scratch / "one", scratch / "backup", scratch / "passphrase"
    secret.write_text(PASSPHRASE + "\n")
    with serve(data, "--memory", "64") as server:
        server.await_ready()
        reads = read(server.url, store([server.url]))
        keep_web_client(out, server.url)
        run("magpie", "backup", "--url", server.url, "--out", backup, "--passphrase-file", secret)
        server.kill()
    keep(out, "one", data, reads)
    keep(out, "backup", backup, reads)


def make_cluster(out: Path, scratch: Path, name: str) -> None:
    """Keeps a cluster. The nodes of "killed" are killed in turn while a user writes."""
    data, urls = scratch / name / "three", CLUSTER_URLS[: CLUSTER_SIZES[name]]
    data.parent.mkdir()
    options = ["--data", str(data), "--port", str(FIRST_PORT), "--memory", "64"]
    options += ["--rate-limits", "off", "--nodes", str(len(urls)), *CLUSTER_OPTIONS[name]]
    require_free_cluster_ports()
    with Process(CLUSTER_URLS[0], scratch / f"{name}.log", "cluster", *options) as cluster:
        for url in urls:
            cluster.await_ready(90, url)
        programs = store(urls)
        if name == "spread":
            spread(urls[0])
        reads = read(urls[-1], programs)
        if name == "killed":
            threading.Thread(target=write_until_killed, daemon=True).start()
            time.sleep(3)
            for node in reversed(json.loads((data / "cluster.json").read_text())["nodes"]):
                os.kill(node["pid"], signal.SIGKILL)
                time.sleep(0.4)
            # The writer has added accounts since the reads.
            del reads["_people"]["accounts"]
    for settings in data.glob("node-*.json"):
        settings.write_text(settings.read_text().replace("\\/", "/").replace(str(data), "@DATA@"))
    keep(out, name, data, reads)


def spread(url: str) -> None:
    """Lets the nodes share the conversations, and waits until the plan stays empty."""
    run("magpie", "admin", "placement", "set", "--learners", "off", "--url", url)
    quiet_seconds, end = 0, time.monotonic() + 600
    while quiet_seconds < 15:
        assert time.monotonic() < end, "the plan does not end"
        time.sleep(1)
        plan = json.loads(run("magpie", "admin", "plan", "--json", "--url", url))
        quiet_seconds = 0 if plan.get("steps") else quiet_seconds + 1
    assert "remote" in run("magpie", "admin", "shards", "--url", url)


def write_until_killed() -> None:
    """Sends messages for as long as the cluster takes them."""
    with suppress(AssertionError, ConnectionClosed, OSError):
        writer = User(CLUSTER_URLS[0], "writer")
        conversation, session = writer.direct(User(CLUSTER_URLS[0], "reader")), Session(writer)
        while True:
            session.send(conversation, "busy")


def main() -> None:
    """Makes the folder of a release."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit", help="the released commit, which names the new folder")
    out = HERE / parser.parse_args().commit
    if out.exists():
        parser.error(f"{out} exists, and released data never changes")
    listed = {name: options for each in PROGRAMS for name, options in commands(each).items()}
    out.mkdir()
    (out / "commands.json").write_text(json.dumps(listed, indent=1))
    with tempfile.TemporaryDirectory(prefix="magpie-release-") as scratch:
        make_single_node(out, Path(scratch))
        for name in CLUSTER_SIZES:
            make_cluster(out, Path(scratch), name)
    print(f"Wrote {out}. Add program.swift.txt, and name the commit in released_versions.py.")


if __name__ == "__main__":
    main()
