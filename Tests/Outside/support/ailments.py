"""Disks that hang or fill, and lines that are slow or broken, for one node at a time."""

import contextlib
import socket
import subprocess
import threading
import time
from pathlib import Path

from ports import free_port
from zones import ZoneNode

SICK_DISK = """
#define _GNU_SOURCE
#include <stdlib.h>
#include <dlfcn.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>
static int is_set(const char *name) { return access(getenv(name), F_OK) == 0; }
static int sync_file(long call, int file) {
    while (is_set("DISK_HANGS")) usleep(10000);
    return syscall(call, file);
}
int fsync(int file) { return sync_file(SYS_fsync, file); }
int fdatasync(int file) { return sync_file(SYS_fdatasync, file); }
int statvfs(const char *path, struct statvfs *status) {
    int (*real)(const char *, struct statvfs *) = dlsym(RTLD_NEXT, "statvfs");
    int result = real(path, status);
    if (result == 0 && is_set("DISK_IS_FULL")) status->f_bavail = 20000000 / status->f_frsize;
    return result;
}
"""


class Disk:
    """The disk of a node that is not started yet. It ails while one of two files exists."""

    def __init__(self, node: ZoneNode) -> None:
        folder = node.data.parent
        self.hangs, self.is_full = folder / "hangs", folder / "full"
        library: Path = folder / "disk.so"
        command = ["cc", "-shared", "-fPIC", "-xc", "-", "-o", str(library)]
        subprocess.run(command, input=SICK_DISK, text=True, check=True)
        node.variables |= {
            "LD_PRELOAD": str(library),
            "DISK_HANGS": str(self.hangs),
            "DISK_IS_FULL": str(self.is_full),
        }


class Line:
    """The way on which one node dials another. Both must be enlisted, and not started yet."""

    def __init__(self, caller: ZoneNode, called: ZoneNode) -> None:
        self.is_broken = False
        self.bytes_per_second: int | None = None
        self._port = called.peer_port
        self._listener = socket.create_server(("127.0.0.1", free_port()))
        address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        cluster = caller.settings["cluster"]
        cluster["nodes"] = [
            each | {"peer": address} if each["number"] == called.number else each
            for each in cluster["nodes"]
        ]
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        """Takes no more connections."""
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self) -> None:
        while True:
            try:
                near, _ = self._listener.accept()
            except OSError:
                return
            try:
                far = socket.create_connection(("127.0.0.1", self._port))
            except OSError:
                near.close()
                continue
            for ends in ((near, far), (far, near)):
                threading.Thread(target=self._pour, args=ends, daemon=True).start()

    def _pour(self, source: socket.socket, sink: socket.socket) -> None:
        with source, contextlib.suppress(OSError):
            while piece := source.recv(16_384):
                if not self.is_broken:
                    sink.sendall(piece)
                if self.bytes_per_second:
                    time.sleep(len(piece) / self.bytes_per_second)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)
