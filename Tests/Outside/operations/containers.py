"""Runs an unpacked image as a container engine would, with the tools of util-linux.

It needs root, and a process with mounts, processes and a network of its own to work in.
"""

import json
import os
import shlex
import shutil
import socket
import subprocess
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from signal import Signals
from typing import IO, Any

GATEWAY = "10.88.0.1"
DEVICES = {"null": "1 3", "zero": "1 5", "random": "1 8", "urandom": "1 9"}

Service = dict[str, Any]
# A published port: its host, its number, and "udp" or nothing.
Place = tuple[str, int, str]
Outcome = subprocess.CompletedProcess[str]


def run(*command: str | Path) -> str:
    """What a program of this machine prints; it must succeed."""
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def wait_until(condition: Callable[[], object], what: str, seconds: float = 60) -> None:
    """Fails with `what` if the condition never holds."""
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, f"{what}: not in {seconds} s"
        time.sleep(0.01)


def in_background(job: Callable[..., None], *arguments: object) -> None:
    threading.Thread(target=job, args=arguments, daemon=True).start()


class Engine:
    """An image unpacked by umoci, named volumes, and a bridge with names and published ports."""

    def __init__(self, archive: Path, folder: Path) -> None:
        self.folder, self.root = folder, folder / "bundle" / "rootfs"
        run("skopeo", "copy", f"oci-archive:{archive}", f"oci:{folder}/layout:image")
        run("umoci", "unpack", "--image", f"{folder}/layout:image", folder / "bundle")
        inspect = ["skopeo", "inspect", "--config", "--raw", f"oci-archive:{archive}"]
        self.image = json.loads(run(*inspect))
        self.addresses: dict[str, str] = {}
        self._published: dict[Place, tuple[str, int]] = {}
        self._count = 1
        # `ip netns` keeps its names in /run.
        run("mount", "-t", "tmpfs", "tmpfs", "/run")
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", "name", "switch", "up", "type", "bridge")
        run("ip", "address", "add", f"{GATEWAY}/24", "dev", "switch")
        (folder / "hosts").write_text("127.0.0.1 localhost\n")
        (folder / "resolv.conf").write_text(f"nameserver {GATEWAY}\n")
        names = socket.socket(type=socket.SOCK_DGRAM)
        names.bind((GATEWAY, 53))
        in_background(self._answer_names, names)

    def connect(self, name: str) -> str:
        """Makes a network namespace on the bridge. The name gets a new address each time."""
        self._count += 1
        space, address = f"space{self._count}", f"10.88.0.{self._count}"
        run("ip", "netns", "add", space)
        run("ip", "link", "add", space, "type", "veth", "peer", "name", "eth0", "netns", space)
        run("ip", "link", "set", space, "master", "switch", "up")
        run("ip", "-n", space, "address", "add", f"{address}/24", "dev", "eth0")
        for device in ("lo", "eth0"):
            run("ip", "-n", space, "link", "set", device, "up")
        self.addresses[name] = address
        return f"/run/netns/{space}"

    def write_hosts(self) -> None:
        """Puts the present names into every container's /etc/hosts, so that they need no DNS."""
        with (self.folder / "hosts").open("a") as hosts:
            hosts.writelines(f"{address} {name}\n" for name, address in self.addresses.items())

    def clear_hosts(self) -> None:
        """Leaves the names to the DNS, as engines do."""
        (self.folder / "hosts").write_text("127.0.0.1 localhost\n")

    def volume(self, name: str, path: str) -> Path:
        """A new named volume is a copy of the image's directory, or else belongs to root."""
        volume, model = self.folder / f"volume-{name}", Path(f"{self.root}{path}")
        if model.exists() and not volume.exists():
            run("cp", "-a", model, volume)
        volume.mkdir(exist_ok=True)
        return volume

    def publish(self, name: str, mapping: str) -> None:
        """Forwards HOST:PORT:PORT, or the same with /udp, to the container of that name."""
        ports, _, protocol = mapping.partition("/")
        host, outer, inner = ports.split(":")
        place = (host, int(outer), protocol)
        is_new = place not in self._published
        self._published[place] = (name, int(inner))
        if is_new and protocol == "udp":
            listener = socket.socket(type=socket.SOCK_DGRAM)
            listener.bind(place[:2])
            in_background(self._forward_datagrams, listener, place)
        elif is_new:
            in_background(self._forward, socket.create_server(place[:2]), place)

    def _forward_datagrams(self, listener: socket.socket, place: Place) -> None:
        """Gives each client a socket of its own towards the container, as docker-proxy does."""

        def answer(server: socket.socket, client: tuple[str, int]) -> None:
            with suppress(OSError):
                while True:
                    listener.sendto(server.recv(65_536), client)

        servers: dict[tuple[str, int], socket.socket] = {}
        while True:
            data, client = listener.recvfrom(65_536)
            if client not in servers:
                name, port = self._published[place]
                servers[client] = socket.socket(type=socket.SOCK_DGRAM)
                servers[client].connect((self.addresses[name], port))
                in_background(answer, servers[client], client)
            servers[client].send(data)

    def _forward(self, listener: socket.socket, place: Place) -> None:
        def copy(source: socket.socket, sink: socket.socket) -> None:
            with suppress(OSError):
                while data := source.recv(65_536):
                    sink.sendall(data)
            with suppress(OSError):
                sink.shutdown(socket.SHUT_WR)

        while True:
            client, _ = listener.accept()
            name, port = self._published[place]
            try:
                server = socket.create_connection((self.addresses[name], port))
            except (OSError, KeyError):
                client.close()
                continue
            in_background(copy, client, server)
            in_background(copy, server, client)

    def _answer_names(self, server: socket.socket) -> None:
        """A DNS server (RFC 1035) that knows the IPv4 addresses of running containers."""
        while True:
            query, asker = server.recvfrom(512)
            end = query.index(0, 12)
            # A container's name is one label.
            address = self.addresses.get(query[13:end].decode())
            record = b""
            if address and query[end + 1 : end + 3] == b"\0\1":
                record = bytes.fromhex("c00c 0001 0001 00000000 0004") + socket.inet_aton(address)
            head = bytes([0x81, 0x80 if address else 0x83, 0, 1, 0, bool(record), 0, 0, 0, 0])
            server.sendto(query[:2] + head + query[12 : end + 5] + record, asker)


class Container:
    """The image's program as process 1 in a read-only root, set up as a compose service says."""

    def __init__(self, engine: Engine, name: str, service: Service) -> None:
        self.engine, self.name = engine, name
        settings = engine.image["config"]
        self.user, self.group = service.get("user", settings["User"]).split(":")
        self.environment = dict(pair.split("=", 1) for pair in settings["Env"])
        self.environment |= service.get("environment", {})
        self.check = service.get("healthcheck", {}).get("test", settings["Healthcheck"]["Test"])
        self.log = engine.folder / f"{name}.log"
        command = settings["Entrypoint"] + service.get("command", settings["Cmd"])

        is_on_host = service.get("network_mode") == "host"
        network = [] if is_on_host else ["nsenter", f"--net={engine.connect(name)}"]
        for mapping in service.get("ports", []):
            engine.publish(name, mapping)
        root = engine.folder / "root"
        root.mkdir(exist_ok=True)
        start = ["exec", "env", "-i", *(f"{k}={v}" for k, v in self.environment.items())]
        start += [str(shutil.which("chroot")), f"--userspec={self.user}:{self.group}", "--groups="]
        steps = self._mounts(root, service.get("volumes", [])) + [[*start, str(root), *command]]
        isolation = ["unshare", "--mount", "--pid", "--uts", "--ipc", "--fork"]
        with self.log.open("w") as log:
            self._parent = subprocess.Popen(
                [*network, *isolation, "sh", "-ec", "\n".join(map(shlex.join, steps))],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def _mounts(self, root: Path, volumes: list[str]) -> list[list[str]]:
        """The commands that put the root together. Mount points go into an overlay."""
        engine = self.engine
        layers = f"lowerdir={engine.root},upperdir={root}/upper,workdir={root}/work"
        steps = [
            ["mount", "-t", "tmpfs", "tmpfs", f"{root}"],
            ["mkdir", "-m", "755", f"{root}/upper", f"{root}/work"],
            ["mount", "-t", "overlay", "-o", layers, "overlay", f"{root}"],
            ["mount", "-t", "proc", "proc", f"{root}/proc"],
            ["mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", f"{root}/dev"],
        ]
        for name, numbers in DEVICES.items():
            steps.append(["mknod", "-m", "666", f"{root}/dev/{name}", "c", *numbers.split()])
        files = [f"{engine.folder}/{name}:/etc/{name}:ro" for name in ("hosts", "resolv.conf")]
        for volume in files + volumes:
            name, path, *mode = volume.split(":")
            source = Path(name) if name.startswith("/") else engine.volume(name, path)
            make = ["mkdir", "-p"] if source.is_dir() else ["touch"]
            steps.append([*make, f"{root}{path}"])
            steps.append(["mount", "-o", ",".join(["bind", *mode]), f"{source}", f"{root}{path}"])
        return steps + [["mount", "-o", "remount,bind,ro", f"{root}"]]

    @cached_property
    def process(self) -> Path:
        """Its process 1 in /proc, as soon as that runs the image's program."""
        found: list[Path] = []

        def has_begun() -> bool:
            assert self._parent.poll() is None, f"{self.name} has ended: {self.log.read_text()}"
            for process in Path("/proc").glob("[0-9]*"):
                with suppress(OSError):
                    _, name, _, parent, *_ = (process / "stat").read_text().split()
                    if (name, parent) == ("(magpie)", str(self._parent.pid)):
                        found.append(process)
            return bool(found)

        wait_until(has_begun, f"{self.name} begins")
        return found[0]

    def status(self, field: str) -> list[str]:
        """The words of a line in the status of its process 1."""
        lines = (self.process / "status").read_text().splitlines()
        return next(line.split()[1:] for line in lines if line.startswith(f"{field}:"))

    def execute(self, *command: str, out: IO[bytes] | None = None) -> Outcome:
        """As `docker exec`; with `out`, its standard output goes there."""
        enter = [str(shutil.which("nsenter")), "--target", self.process.name, "--root", "--wd"]
        enter += ["--mount", "--pid", "--uts", "--ipc", "--net"]
        enter += ["--setuid", self.user, "--setgid", self.group]
        return subprocess.run(
            [*enter, *command],
            env=self.environment,
            stdin=subprocess.DEVNULL,
            stdout=out or subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            timeout=60,
            check=False,
        )

    def magpie(self, *arguments: str) -> str:
        """What a command prints inside; it must succeed."""
        done = self.execute("magpie", *arguments)
        assert done.returncode == 0, f"{arguments}: {done.stdout}{done.stderr}"
        return done.stdout

    def health(self) -> Outcome:
        """Runs the health check once."""
        assert self.check[0] == "CMD", "the image has no shell"
        return self.execute(*self.check[1:])

    def await_health(self) -> None:
        def is_healthy() -> bool:
            assert self._parent.poll() is None, f"{self.name} has ended"
            return self.health().returncode == 0

        wait_until(is_healthy, f"{self.name} is healthy")

    def wait(self, seconds: float = 60) -> int:
        """Its exit code."""
        code = self._parent.wait(seconds)
        self.engine.addresses.pop(self.name, None)
        return code

    def signal(self, number: int | None = None) -> None:
        """Sends the image's stop signal, or another."""
        usual = Signals[self.engine.image["config"]["StopSignal"]]
        os.kill(int(self.process.name), number or usual)

    def stop(self, number: int | None = None) -> int:
        """Signals it, and waits as long as `docker stop` does."""
        self.signal(number)
        return self.wait(10)
