"""A zone for each node, with a slow line between any two. Clients reach every zone without delay."""

import asyncio
import subprocess
import time
from itertools import combinations

from network import Namespaces, call


class ZoneNetwork(Namespaces):
    """Delays packets with netem or, where the kernel lacks it, with vde2's wirefilter."""

    def __init__(self, numbers, delay_ms):
        super().__init__(numbers)
        self.delay_ms = delay_ms
        self.netem = ("root", "netem", "delay", f"{delay_ms}ms", "limit", "100000")
        self.has_netem = call("unshare", "--net", "tc", "qdisc", "add", "dev", "lo", *self.netem, check=False).returncode == 0
        self.kind = f"zones {delay_ms} ms apart by {'netem' if self.has_netem else 'wirefilter'}"
        self.wires = []

    async def open(self):
        await super().open()
        for a, b in combinations(self.numbers, 2):
            if self.has_netem:
                self.join_by_netem(a, b)
            else:
                self.join_by_wirefilter(a, b)
            for here, there in ((a, b), (b, a)):
                self.ip(here, "link", "set", f"zone{there}", "up")
                self.ip(here, "route", "add", self.host(there), "dev", f"zone{there}", "src", self.host(here))

    def ip(self, n, *words):
        call("ip", "-n", self.names[n], *words)

    def join_by_netem(self, a, b):
        self.ip(a, "link", "add", "name", f"zone{b}", "type", "veth", "peer", "name", f"zone{a}", "netns", self.names[b])
        for here, there in ((a, b), (b, a)):
            call(*self.inside(here), "tc", "qdisc", "add", "dev", f"zone{there}", *self.netem)

    def join_by_wirefilter(self, a, b):
        """A tap device at each end, and a filter for each direction."""
        plugs = []
        for here, there in ((a, b), (b, a)):
            self.ip(here, "tuntap", "add", f"zone{there}", "mode", "tap")
            command = [*self.inside(here), "vde_plug", f"tap://zone{there}"]
            plugs.append(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True))
        self.wires += plugs
        for source, target in (plugs, reversed(plugs)):
            command = ["wirefilter", "--delay", str(self.delay_ms)]
            self.wires.append(subprocess.Popen(command, stdin=source.stdout, stdout=target.stdin, stderr=subprocess.DEVNULL, start_new_session=True))

    async def close(self):
        for wire in self.wires:
            wire.kill()
            wire.wait()
        await super().close()

    async def round_trip_ms(self, a, b):
        """The shortest of three TCP handshakes from one running node to another."""
        command = [*self.inside(a), "curl", "-s", "-m", "10", "-o", "/dev/null", "-w", "%{time_connect}", self.url(b) + "/readyz"]
        return 1000 * min([float((await asyncio.to_thread(call, *command)).stdout) for _ in range(3)])

    def silence(self, n):
        """No packet enters or leaves a zone until `heal`. Returns when that began."""
        rules = "*filter\n-A INPUT ! -i lo -j DROP\n-A OUTPUT ! -o lo -j DROP\nCOMMIT\n"
        subprocess.run([*self.inside(n), "iptables-restore", "-w"], input=rules, text=True, check=True)
        return time.monotonic()

    def heal(self):
        for n in self.numbers:
            call(*self.inside(n), "iptables", "-w", "-F")
