#!/usr/bin/env python3
"""Tries the container image of Tools/package, and the compose files beside it, without an engine.

Needs root, and Debian's umoci, skopeo and python3-yaml. Everything runs in a network of its own.
It also makes the image a second time, so it belongs on the machine that made the first.

Example:
  sudo Tests/Outside/operations/unpacked_image.py .build/package/magpie-0.6.0-amd64.oci.tar

Exit code 0: all is well; 1: something is not, and the last lines say what.
"""

import argparse
import filecmp
import json
import os
import re
import signal
import socket
import ssl
import sys
import tempfile
import time
import uuid
import zipfile
from datetime import datetime
from pathlib import Path

import yaml
from containers import GATEWAY, Container, Engine, Service, run, wait_until
from first_chat import PASSWORD, Server, call, conversation

PROJECT = Path(__file__).resolve().parents[3]
BUNDLE = "/etc/ssl/certs/ca-certificates.crt"
# The keys of a service that `Container` follows, or that ask for no more than it always does.
KNOWN_KEYS = {"image", "ports", "volumes", "environment", "healthcheck", "read_only", "cap_drop"}
KNOWN_KEYS |= {"security_opt", "pull_policy", "restart", "stop_grace_period"}


def services(archive: Path, file: str) -> dict[str, Service]:
    """The services of a compose file, which must name this image and declare their volumes."""
    compose = yaml.safe_load((archive.parent / file).read_text())
    found: dict[str, Service] = compose["services"]
    for service in found.values():
        assert set(service) <= KNOWN_KEYS, f"{file}: not tried: {set(service) - KNOWN_KEYS}"
        run("skopeo", "inspect", "--raw", f"docker-archive:{archive}:{service['image']}")
        assert {volume.split(":")[0] for volume in service["volumes"]} <= set(compose["volumes"])
    return found


class Chat:
    """Ann, who comes by an invitation, and what she writes to Bea."""

    def __init__(self, node: Container) -> None:
        url, _, code = node.magpie("admin", "invite", "create").split()[0].partition("/#invite=")
        server, account = Server(url), {"username": "ann", "password": PASSWORD}
        assert server.call("POST", "/v1/accounts", account)[0] == 403, "strangers get in"
        self.token = server.expect("POST", "/v1/accounts", account | {"invite": code})["token"]
        node.magpie("admin", "user", "make-admin", "ann")
        self.bea = json.loads(node.magpie("admin", "user", "add", "bea", "--json"))
        self.path = f"/v1/conversations/{conversation(server, self.token, 'bea')}/entries"
        self.texts: list[str] = []

    def write(self, url: str) -> None:
        """Sends a message, and again while the cluster elects a leader."""
        self.texts.append(f"message {len(self.texts):02}")
        body = {"text": self.texts[-1], "cid": str(uuid.uuid4())}
        wait_until(lambda: Server(url).call("POST", self.path, body, self.token)[0] < 300, "sent")

    def call(self, url: str) -> None:
        """Rings Bea, and talks to her through the published ports."""
        server = Server(url)
        call(server, self.path, self.token, server.sign_in("bea", self.bea["password"]))
        self.texts.insert(0, "Call")

    def check(self, url: str) -> None:
        entries = Server(url).expect("GET", self.path, token=self.token)["entries"]
        texts = [entry["message"]["text"] for entry in entries if "message" in entry]
        assert sorted(texts) == self.texts, f"{url} has {texts}"


def stop_cleanly(node: Container) -> None:
    assert node.stop() == 0 and "magpie has stopped" in node.log.read_text()


def try_archive(engine: Engine, archive: Path) -> None:
    """Both formats in the archive hold the same image, which trusts only public authorities."""
    folder = engine.folder / "as-docker"
    run("skopeo", "copy", f"docker-archive:{archive}", f"dir:{folder}")
    assert (
        json.loads(run("skopeo", "inspect", "--config", "--raw", f"dir:{folder}")) == engine.image
    )
    bundle = Path(f"{engine.root}{BUNDLE}")
    assert len(ssl.create_default_context(cafile=bundle).get_ca_certs()) > 100
    for private in Path("/usr/local/share/ca-certificates").glob("*.crt"):
        assert private.read_text().strip() not in bundle.read_text(), f"it trusts {private}"


def try_same_bytes(engine: Engine, archive: Path) -> None:
    """The same program makes the same archive later, elsewhere and with another umask."""
    again, files = engine.folder / "again.tar", engine.root / "usr"
    epoch = int(datetime.fromisoformat(engine.image["created"]).timestamp())
    script = 'umask 077; source "$0/setup.sh"; source "$0/image.sh"; make_image "$@"'
    shell = ["env", "-u", "SUDO_USER", f"SOURCE_DATE_EPOCH={epoch}", "TZ=Asia/Tokyo", "bash"]
    inputs = [files / "bin/magpie", files / "share/doc/magpie/libraries.txt.gz"]
    run(*shell, "-euo", "pipefail", "-c", script, PROJECT / "Tools/lib", *inputs, again)
    assert filecmp.cmp(archive, again, shallow=False)


def try_one_node(engine: Engine, archive: Path) -> None:
    """compose.yaml serves chat and calls without root, and outlives a restart and a restore."""
    [(name, service)] = services(archive, "compose.yaml").items()
    url = service["environment"]["MAGPIE_PUBLIC_URL"]
    node = Container(engine, name, service)
    node.await_health()
    assert node.status("NSpid")[-1] == "1" and "0" not in node.status("Uid") + node.status("Gid")
    assert int(node.status("CapEff")[0], 16) == 0
    assert not (node.process / "root/bin/sh").exists(), "it sees this machine's files"
    chat = Chat(node)
    chat.write(url)
    chat.call(url)
    node.magpie("backup", "--out", service["environment"]["MAGPIE_BACKUPS"])
    stop_cleanly(node)
    assert " warning " not in node.log.read_text() and " error " not in node.log.read_text()

    node = Container(engine, name, service)
    node.await_health()
    chat.check(url)
    stop_cleanly(node)

    service["volumes"][0] = "restored:/var/lib/magpie"
    restore = ["restore", "--from", "/var/backups/magpie", "--data", "/var/lib/magpie"]
    assert Container(engine, "restore", service | {"command": restore, "ports": []}).wait() == 0
    node = Container(engine, name, service)
    node.await_health()
    chat.check(url)
    node.magpie("backup", "--out", "/var/backups/magpie", "--take-over", "--yes")
    stop_cleanly(node)


def try_tls(engine: Engine, _: Path) -> None:
    """The image's own health check works with TLS, and the program trusts the image's bundle."""
    folder = engine.folder / "tls"
    folder.mkdir()
    request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=secure"]
    request += ["-addext", "subjectAltName=DNS:secure"]
    run(*request, "-out", folder / "chat.pem", "-keyout", folder / "chat.key")
    run("chown", "-R", engine.image["config"]["User"], folder)
    files = {"MAGPIE_TLS_CERTIFICATE": "/tls/chat.pem", "MAGPIE_TLS_KEY": "/tls/chat.key"}
    volumes = ["secure:/var/lib/magpie", f"{folder}:/tls:ro"]
    node = Container(engine, "secure", {"environment": files, "volumes": volumes})
    node.await_health()
    visit = {"command": ["health", "--url", "https://secure:8080"]}
    assert Container(engine, "doubting", visit).wait() == 1
    trust = {"volumes": [f"{folder}/chat.pem:{BUNDLE}:ro"]}
    assert Container(engine, "trusting", visit | trust).wait() == 0
    stop_cleanly(node)


def try_time_zone(engine: Engine, _: Path) -> None:
    """TZ and quiet hours work without files of time zones: noon in Tokyo is three o'clock UTC."""
    export = engine.folder / "WhatsApp Chat with Bea.txt"
    export.write_text("24/01/2020, 12:00 - Ann: noon\n24/01/2020, 12:01 - Bea: so it is\n")
    service = {
        "environment": {"TZ": "Asia/Tokyo", "MAGPIE_REGISTRATION": "open"},
        "ports": ["127.0.0.1:8080:8080"],
        "volumes": ["tokyo:/var/lib/magpie", f"{export}:/{export.name}:ro"],
    }
    node, server = Container(engine, "tokyo", service), Server("http://localhost:8080")
    node.await_health()
    token = server.expect("POST", "/v1/accounts", {"username": "ann", "password": PASSWORD})[
        "token"
    ]
    node.magpie("import", f"/{export.name}", "--as", "Ann=ann", "--yes")
    listed = server.expect("GET", "/v1/conversations", token=token)
    second = int(datetime.fromisoformat("2020-01-24T03:01:00Z").timestamp())
    assert f"{second}000" in json.dumps(listed), listed
    plan = {"zone": "America/St_Johns", "periods": [{"days": [1], "endMinute": 420}]}
    assert (
        server.expect("PATCH", "/v1/me/availability", {"plan": plan}, token=token)["plan"] == plan
    )
    stop_cleanly(node)


def try_code_pages(engine: Engine, _: Path) -> None:
    """An import finds a channel whose folder Windows has named, in code page 437."""
    export, name = engine.folder / "slack.zip", "café"
    blank = "#" * len(name)
    with zipfile.ZipFile(export, "w") as archive:
        archive.writestr("users.json", '[{"id": "U1", "name": "ann"}]')
        archive.writestr("channels.json", json.dumps([{"id": "C1", "name": name}]))
        archive.writestr(f"{blank}/2024-03-15.json", '[{"user": "U1", "ts": "1.1", "text": "oui"}]')
    export.write_bytes(export.read_bytes().replace(blank.encode(), name.encode("cp437")))
    volumes = ["paris:/var/lib/magpie", f"{export}:/{export.name}:ro"]
    node = Container(engine, "paris", {"volumes": volumes})
    node.await_health()
    report = node.magpie("import", f"/{export.name}", "--yes")
    assert "1 message" in report and "code page" not in report, report
    stop_cleanly(node)


def try_moving_data(engine: Engine, archive: Path) -> None:
    """With both compose files, an import has room to sort its messages and an export comes out."""
    export = engine.folder / "export.jsonl"
    post = {"team": "t", "channel": "c", "user": "ann", "message": "word " * 800}
    lines: list[object] = [{"type": "version", "version": 1}]
    # More than the 16 MiB that an import keeps in memory.
    lines += [{"type": "post", "post": post | {"create_at": n}} for n in range(1, 4_500)]
    export.write_text("".join(json.dumps(line) + "\n" for line in lines))
    small = engine.folder / "small.jsonl"
    small.write_text("".join(json.dumps(line) + "\n" for line in lines[:3]))

    def run_import(service: Service, file: Path, *options: str) -> str:
        volumes = [*service["volumes"], f"{file}:/{file.name}:ro"]
        job = {"command": ["import", f"/{file.name}", *options], "volumes": volumes, "ports": []}
        container = Container(engine, "import", service | job)
        assert container.wait() == 0
        return container.log.read_text()

    [(name, service)] = services(archive, "compose.yaml").items()
    service["volumes"][:2] = ["moved:/var/lib/magpie", "moved-backups:/var/backups/magpie"]
    for each in [service, *services(archive, "compose-cluster.yaml").values()]:
        assert "4499 messages" in run_import(each, export, "--dry-run")
    node = Container(engine, name, service)
    node.await_health()
    assert "New here: 2 messages" in run_import(
        service, small, "--yes", "--url", f"http://{name}:8080"
    )
    with (engine.folder / "everything.zip").open("w+b") as out:
        assert node.execute("magpie", "export", "--out", "-", out=out).returncode == 0
        with zipfile.ZipFile(out) as exported:
            assert b"word word" in b"".join(map(exported.read, exported.namelist()))
    stop_cleanly(node)


def try_other_users(engine: Engine, _: Path) -> None:
    """OpenShift's users and the volumes of Kubernetes' fsGroup work without a warning."""
    shared = engine.folder / "fs-group"
    shared.mkdir()
    os.chown(shared, 0, 10001)
    shared.chmod(0o2775)
    backups = "openshift-backups:/var/backups/magpie"
    cases: list[Service] = [
        {"volumes": [f"{shared}:/var/lib/magpie"]},
        {"user": "1000:0", "volumes": ["openshift:/var/lib/magpie", backups]},
    ]
    for service in cases:
        node = Container(engine, "other", service)
        node.await_health()
        if backups in service["volumes"]:
            node.magpie("backup", "--out", "/var/backups/magpie")
        stop_cleanly(node)
        assert "other users" not in node.log.read_text() and " error " not in node.log.read_text()
    assert {path.stat().st_mode & 0o077 for path in shared.rglob("*")} == {0}


def try_early_stops(engine: Engine, _: Path) -> None:
    """Process 1 obeys SIGTERM throughout its start, and in other commands too."""
    # The start gets no further than a certificate in a pipe that nobody writes to.
    pipe = engine.folder / "pipe"
    os.mkfifo(pipe)
    files = {"MAGPIE_TLS_CERTIFICATE": "/pipe", "MAGPIE_TLS_KEY": "/pipe"}
    node = Container(engine, "stuck", {"environment": files, "volumes": [f"{pipe}:/pipe"]})
    wait_until(lambda: " starts " in node.log.read_text(), "it starts")
    assert node.stop() == 0

    with socket.create_server((GATEWAY, 8080)) as silent:
        silent.settimeout(60)
        node = Container(
            engine, "asking", {"command": ["health", "--url", f"http://{GATEWAY}:8080"]}
        )
        with silent.accept()[0]:
            assert node.stop() == 128 + signal.SIGTERM

    def begin(volume: str) -> Container:
        node = Container(engine, "early", {"volumes": [f"{volume}:/var/lib/magpie"]})
        wait_until(lambda: int(node.status("SigCgt")[0], 16) >> signal.SIGTERM - 1 & 1, "a trap")
        return node

    node, start = begin("timed"), time.monotonic()
    wait_until(lambda: "ready http" in node.log.read_text(), "it is ready")
    seconds = time.monotonic() - start
    stop_cleanly(node)
    for tenth in range(10):
        node = begin("early")
        time.sleep(seconds * tenth / 10)
        assert node.stop() == 0
    node = begin("early")
    node.await_health()
    stop_cleanly(node)


def try_three_nodes(engine: Engine, archive: Path) -> None:
    """compose-cluster.yaml forms a cluster, which outlives a node and a change of all addresses."""
    cluster = services(archive, "compose-cluster.yaml")
    listed = yaml.safe_load(cluster["node1"]["environment"]["MAGPIE_CLUSTER"])["nodes"]
    urls = [node["url"] for node in listed]
    alone = Container(engine, "node1", cluster["node1"])
    wait_until(lambda: "waits for" in alone.health().stderr, "node1 says whom it waits for")
    assert alone.health().returncode == 1
    stop_cleanly(alone)

    nodes = [Container(engine, name, service) for name, service in cluster.items()]
    engine.write_hosts()
    for node in nodes:
        node.await_health()
    chat = Chat(nodes[0])
    for url in urls:
        chat.write(url)
        chat.call(url)
    verify = {
        "command": ["admin", "erasure", "verify", "never written", "--url", urls[0]],
        "network_mode": "host",
        "volumes": ["node1:/var/lib/magpie:ro"],
    }
    assert Container(engine, "verify", verify).wait() == 0
    nodes[0].stop(signal.SIGKILL)
    chat.write(urls[1])
    chat.check(urls[2])
    for node in nodes[1:]:
        stop_cleanly(node)

    engine.clear_hosts()
    nodes = [Container(engine, name, service) for name, service in cluster.items()]
    for node, url in zip(nodes, urls):
        node.await_health()
        chat.check(url)
    # As `docker compose down` does, all are told at once.
    for node in nodes:
        node.signal()
    assert [node.wait(10) for node in nodes] == [0, 0, 0]


TRIALS = [
    try_archive,
    try_same_bytes,
    try_one_node,
    try_tls,
    try_time_zone,
    try_code_pages,
    try_moving_data,
    try_other_users,
    try_early_stops,
    try_three_nodes,
]


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("archive", type=Path)
    parser.add_argument("-k", default="", metavar="PATTERN", help="only trials with such a name")
    options = parser.parse_args()
    if os.geteuid() != 0:
        sys.exit("this needs root")
    if os.getpid() != 1:
        # The kernel ends all processes, mounts and networks in there with the first process.
        isolation = ["--mount", "--net", "--pid", "--mount-proc", "--fork", "--kill-child"]
        os.execvp("unshare", ["unshare", *isolation, sys.executable, "-B", *sys.argv])
    os.umask(0o022)
    archive = options.archive.resolve()
    with tempfile.TemporaryDirectory(
        prefix="magpie-image-", dir="/var/tmp", ignore_cleanup_errors=True
    ) as folder:
        engine = Engine(archive, Path(folder))
        for trial in (trial for trial in TRIALS if re.search(options.k, trial.__name__)):
            print(trial.__doc__, flush=True)
            try:
                trial(engine, archive)
            except BaseException:
                for log in engine.folder.glob("*.log"):
                    print(f"--- {log.name}\n{log.read_text()[-1500:]}", flush=True)
                raise
            for log in engine.folder.glob("*.log"):
                log.unlink()
    print("unpacked_image: all is well")


if __name__ == "__main__":
    main()
