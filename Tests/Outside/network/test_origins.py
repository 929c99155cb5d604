"""Pages of other origins: those of the other nodes and of `origins` may call a node, others not."""

import re
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import pytest
from conftest import Serve, StartNodes
from people import Answer, Site
from playwright.sync_api import Browser
from ports import free_port
from rooms import Member
from servers import Cluster, listens, wait_until

APP = "https://app.example.org"
USE_THE_API = """async ([server, token]) => {
  const call = (method, url, headers, body) =>
    fetch(url, { method, body, headers: { Authorization: `Bearer ${token}`, ...headers } });
  const tus = { "Tus-Resumable": "1.0.0" };
  const made = await call("POST", `${server}/v1/media/uploads`, {
    ...tus, "Upload-Length": 5, "Upload-Metadata": `filetype ${btoa("text/plain")}`,
  });
  const upload = made.headers.get("Location");
  const piece = { ...tus, "Upload-Offset": 0, "Content-Type": "application/offset+octet-stream" };
  await call("PATCH", upload, piece, "hello");
  const offset = (await call("HEAD", upload, tus)).headers.get("Upload-Offset");
  const part = await call("GET", `${server}/media/${upload.split("/").pop()}`, { Range: "bytes=-2" });
  const refusal = await (await call("DELETE", `${server}/v1/nothing`)).json();
  return [offset, part.headers.get("Content-Range"), await part.text(), refusal.status];
}"""


class EmptyPage(BaseHTTPRequestHandler):
    """Another site."""

    def do_GET(self) -> None:
        """Answers every path alike."""
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()


@pytest.fixture
def other_site() -> Iterator[str]:
    """The origin of a site that is not Magpie."""
    with ThreadingHTTPServer(("127.0.0.1", free_port()), EmptyPage) as server:
        Thread(target=server.serve_forever).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def preflight(site: Site, origin: str) -> Answer:
    """What a browser asks before a call."""
    fields = {"Origin": origin, "Access-Control-Request-Method": "PATCH"}
    return site.call("OPTIONS", "/v1/me", headers=fields)


def accepts(site: Site, origin: str) -> bool:
    """Whether a page of that origin may call."""
    return preflight(site, origin).headers["Access-Control-Allow-Origin"] == origin


def policy(site: Site) -> dict[str, set[str]]:
    """The sources of each directive of the page's policy."""
    text = site.call("GET", "/").headers["Content-Security-Policy"]
    return {name: set(rest) for name, *rest in map(str.split, text.split(";"))}


def test_a_page_of_a_named_site_calls_the_api(
    serve: Serve, browser: Browser, other_site: str
) -> None:
    """With a token, by tus, for a range, and it can read a refusal."""
    server = serve("--origin", other_site)
    ada = Member(server.sites[0])
    with browser.new_page() as page:
        page.goto(other_site)
        seen = page.evaluate(USE_THE_API, [server.url, ada.token])
    assert seen == ["5", "bytes 3-4/5", "lo", 404]


def test_other_sites_get_no_permission(serve: Serve) -> None:
    """Nor does a named one for cookies, or for the fields of proxies."""
    site = serve("--origin", APP).sites[0]
    granted = preflight(site, APP).headers
    assert granted["Access-Control-Allow-Origin"] == APP
    assert "Access-Control-Allow-Credentials" not in granted
    assert not re.search(r"\*|forwarded", granted["Access-Control-Allow-Headers"], re.IGNORECASE)
    for origin in ("null", APP + ".example.net", APP + ":8443", APP.replace("https", "http")):
        asked = site.call("GET", "/v1/registration", headers={"Origin": origin})
        for answer in (preflight(site, origin), asked):
            assert not [name for name in answer.headers if "access-control" in name.lower()]
            assert answer.headers["Vary"] == "Origin"


def test_the_own_page_and_its_worker_share_cached_scripts(site: Site) -> None:
    """The page names its origin for a script, and the worker does not."""
    own = {"Origin": site.url, "Sec-Fetch-Site": "same-origin"}
    assert site.call("GET", "/worker.js", headers=own).headers["Vary"] == "Accept-Encoding"


def test_the_policy_names_the_origins_and_no_wildcard(serve: Serve) -> None:
    """It leaves out what its grammar cannot say."""
    odd = ["null", "app://phone", "http://[::1]:3000", "https://a.example.org;script-src"]
    site = serve(*(word for one in [APP + ":443/", *odd] for word in ("--origin", one))).sites[0]
    sources = policy(site)
    assert sources["connect-src"] == {"'self'", APP, "wss://app.example.org"}
    assert sources["img-src"] == {"'self'", APP, "blob:", "data:"}
    assert sources["default-src"] == {"'self'"} and "script-src" not in sources


def test_nodes_accept_and_name_each_other(cluster: Cluster) -> None:
    """Each has the same policy."""
    urls = {site.url for site in cluster.sites}
    sockets = {url.replace("http", "ws") for url in urls}
    for site in cluster.sites:
        assert all(accepts(site, url) for url in urls)
        assert policy(site)["connect-src"] == {"'self'", *urls, *sockets}
        assert policy(site)["media-src"] == {"'self'", "blob:", *urls}


def test_a_node_that_joins_is_accepted_without_a_restart(start_nodes: StartNodes) -> None:
    """The service worker's list changes too, so that it renews the page and its policy."""
    first, second, _ = start_nodes().all
    url, before = f"http://127.0.0.1:{free_port()}", second.site.call("GET", "/files.js").body
    old_worker = second.site.call("GET", "/decrypting-worker.js")
    assert not accepts(second.site, url)
    peer = f"127.0.0.1:{free_port()}"
    done = first.admin("add-node", "--node", "4", "--peer", peer, "--node-url", url)
    assert done.returncode == 0, done.stderr
    wait_until(lambda: accepts(second.site, url), "the new node's origin is accepted")
    page, after = second.site.call("GET", "/"), second.site.call("GET", "/files.js").body
    assert url in policy(second.site)["connect-src"] and url.encode() in page.body
    assert after != before and page.headers["ETag"].encode() in after
    # Chromium cannot renew a module worker of which only an import has changed.
    worker = second.site.call("GET", "/decrypting-worker.js")
    assert worker.body != old_worker.body and worker.headers["ETag"] != old_worker.headers["ETag"]


def test_a_page_can_read_that_a_node_is_starting(start_nodes: StartNodes) -> None:
    """Without permission it would take the refusal for a broken connection."""
    first, second, _ = start_nodes(begin=False).all
    first.start()
    wait_until(lambda: listens(first.port), "the node listens")
    assert preflight(first.site, second.site.url).status in (200, 204)
    refusal = first.site.call("GET", "/v1/me", headers={"Origin": second.site.url})
    assert refusal.status == 503
    assert refusal.headers["Access-Control-Allow-Origin"] == second.site.url


def test_a_link_can_ask_for_a_download(site: Site) -> None:
    """A page of another origin has no other way to have a picture saved."""
    ada = Member(site)
    room = ada.group()
    link = ada.link(room, ada.say(room, "", (ada.upload(b"picture")["blob"], "bird.png")))
    for query, kind in (("", "inline"), ("&download=1", "attachment")):
        fields = site.call("GET", link + query).headers
        assert fields["Content-Disposition"] == f'{kind}; filename="bird.png"'
        assert fields["Vary"] == "Origin"
