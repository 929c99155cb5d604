"""Serves a released web client in front of today's server, and replaces its service worker."""

import hashlib
import json
import subprocess
from pathlib import Path

from people import Site
from playwright.sync_api import Page
from rooms import Member
from servers import ROOT, wait_until
from tabs import await_worker
from week import STORED

PROXY = """
server {{
    listen 127.0.0.1:{port};
    root {files};
    types {{ text/html html; text/css css; text/javascript js; image/svg+xml svg; }}
    etag off;
    proxy_http_version 1.1;
    proxy_set_header Host $http_host;
    proxy_set_header Upgrade $http_upgrade;
    proxy_set_header Connection $http_connection;
    location = / {{ expires -1; try_files /index.html @server; }}
    location / {{ expires -1; try_files $uri @server; }}
    location /v1/ {{ if (-f {outage}) {{ return 503; }} proxy_pass {server}; }}
    location @server {{ proxy_pass {server}; }}
}}
"""
RENEW_THE_WORKER = """async () => {
  const registration = await navigator.serviceWorker.ready;
  await registration.update();
}"""
# The worker answers this request from its cache.
KEPT_APP = "async () => navigator.serviceWorker.controller && (await fetch('app.js')).text()"


def unpack_released_client(folder: Path, commit: str = "35c5ef4") -> None:
    """Unpacks its files, and lists them in files.js as its server did."""
    folder.mkdir()
    archive = ROOT / "Tests" / "Released" / commit / "client.tar.xz"
    subprocess.run(["tar", "-xf", archive, "-C", folder], check=True)
    # This tells the two clients apart even if nothing has changed since the release. As on a real
    # server, the module worker changes with the list, or Chromium would fail to renew it.
    for path in [folder / "app.js", *folder.glob("decrypting-worker.js")]:
        with path.open("a") as file:
            file.write(f"\n// {commit}\n")
    tags = {
        str(path.relative_to(folder)): hashlib.sha256(path.read_bytes()).hexdigest()[:13]
        for path in folder.rglob("*.*")
    }
    (folder / "files.js").write_text(f"self.FILES = {json.dumps(tags)};")


def renew_worker(page: Page, address: str, site: Site) -> None:
    """Lets today's service worker replace the released one and its files, and closes the tab."""
    # The page reloads when the new worker takes over, so a tab without scripts watches for that.
    page.goto(f"{address}icon.svg")
    page.evaluate(RENEW_THE_WORKER)
    await_worker(page)
    assert page.evaluate(KEPT_APP) == site.call("GET", "/app.js").body.decode()
    page.close()


def await_stored(page: Page, person: Member, store: str, text: str) -> None:
    """Waits until a store of IndexedDB has a text."""
    wait_until(lambda: text in page.evaluate(STORED, [person.id, store]), f"{text!r} in {store}")
