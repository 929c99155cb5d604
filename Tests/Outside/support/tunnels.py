"""A company's proxy on loopback. It tunnels only to the loopback ports that a test gives it."""

import base64
import socket
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import quote

USER, PASSWORD = "club\\magpie", "p@ss:w/rd"


class Tunnels(ThreadingHTTPServer):
    """Answers CONNECT for those who know the password."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        # The loopback port for each HOST:PORT, and every HOST:PORT that was asked for.
        self.routes: dict[str, int] = {}
        self.asked: set[str] = set()
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def variables(self, password: str = PASSWORD) -> dict[str, str]:
        """The environment that leads a program here, whatever the machine's own says."""
        credentials = f"{quote(USER, safe='')}:{quote(password, safe='')}"
        url = f"http://{credentials}@127.0.0.1:{self.server_port}"
        return {"HTTPS_PROXY": url, "NO_PROXY": "inside.test"}


def _pour(source: socket.socket, sink: socket.socket) -> None:
    with suppress(OSError):
        while piece := source.recv(1 << 16):
            sink.sendall(piece)
    with suppress(OSError):
        sink.shutdown(socket.SHUT_WR)


class _Handler(BaseHTTPRequestHandler):
    server: Tunnels
    disable_nagle_algorithm = True

    def do_CONNECT(self) -> None:
        self.server.asked.add(self.path)
        proof = "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
        if self.headers["Proxy-Authorization"] != proof:
            self.send_error(407)
        elif self.path not in self.server.routes:
            self.send_error(403)
        else:
            with socket.create_connection(("127.0.0.1", self.server.routes[self.path])) as far:
                far.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.send_response(200)
                self.end_headers()
                back = threading.Thread(target=_pour, args=[far, self.connection], daemon=True)
                back.start()
                _pour(self.connection, far)
                back.join()

    def log_message(self, format: str, *args: object) -> None:
        pass
