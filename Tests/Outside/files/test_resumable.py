"""Uploads that resume (tus 1.0), and the operator's limits on files."""

import base64
import hashlib
import io
import os
import time
from email.utils import parsedate_to_datetime
from urllib.parse import urlsplit

import pytest
from conftest import Serve, StartNodes
from people import Answer, Site
from rooms import Member
from servers import wait_until
from tusclient.client import TusClient
from uploads import MB, PIECE, TUS, begin, create, loaded, offset_of, patch, send_part


@pytest.mark.parametrize("size", [0, 1, 300_000, 3 * MB + 7])
def test_with_the_client_of_the_protocols_makers(sites: list[Site], size: int) -> None:
    """The file is on every node afterwards, with its type, and can be sent."""
    ada, content = Member(sites[0]), os.urandom(size)
    client = TusClient(f"{ada.site.url}/v1/media/uploads", {"Authorization": f"Bearer {ada.token}"})
    uploader = client.uploader(
        file_stream=io.BytesIO(content), chunk_size=700_000, metadata={"filetype": "audio/ogg"}
    )
    uploader.upload()
    path = urlsplit(str(uploader.url)).path
    for site in sites:
        answer = loaded(ada.at(site), path)
        assert (answer.body, answer.headers["Content-Type"]) == (content, "audio/ogg")
        assert offset_of(ada.at(site), path) == size
    upload = ada.get(path)
    assert upload["sha256"] == hashlib.sha256(content).hexdigest()
    ada.say(ada.group(), "Listen", (upload["blob"], "song.ogg"))


def test_a_client_that_can_only_post(site: Site) -> None:
    """tus-java-client sends its pieces so. The field means nothing on other paths."""
    ada = Member(site)

    def post(method: str, path: str, body: bytes = b"", offset: int = 0) -> Answer:
        fields = {**PIECE, "Upload-Offset": str(offset), "X-HTTP-Method-Override": method}
        return ada.call("POST", path, body, fields)

    path, cancelled = begin(ada, 6), begin(ada, 6)
    for offset, piece in [(0, b"mag"), (3, b"pie")]:
        assert post("PATCH", path, piece, offset).status == 204
        assert post("HEAD", path).headers["Upload-Offset"] == str(offset + 3)
    assert loaded(ada, path).body == b"magpie"
    assert [post(method, cancelled).status for method in ("PUT", "a b", "DELETE")] == [
        405,
        400,
        204,
    ]
    assert ada.status("HEAD", cancelled) == 404
    assert post("GET", "/v1/me").status == 405


def test_it_outlives_a_broken_line_and_a_crash_and_expires(start_nodes: StartNodes) -> None:
    """What came before the break is kept."""
    nodes = start_nodes(count=1)
    node = nodes.all[0]
    ada, content = Member(node.site), os.urandom(4 * MB)
    path, forgotten = begin(ada, len(content)), begin(ada, 2 * MB)
    assert patch(ada, forgotten, 0, b"never finished" * 70_000).status == 204
    fields = {**PIECE, "Upload-Offset": "0", "Content-Length": str(len(content))}
    with send_part(ada, "PATCH", path, fields, content[: MB + 12_345]):
        wait_until(lambda: offset_of(ada, path) == MB, "the first piece is durable")
    wait_until(lambda: offset_of(ada, path) == MB + 12_345, "the rest is kept")
    cancelled = begin(ada, 1_000)
    assert patch(ada, cancelled, 0, b"on second thoughts").status == 204
    assert ada.status("DELETE", cancelled) == 204
    node.restart()
    assert ada.status("HEAD", cancelled) == 404
    offset = offset_of(ada, path)
    assert offset == MB + 12_345
    assert patch(ada, path, offset, content[offset:]).headers["Upload-Offset"] == str(4 * MB)
    assert loaded(ada, path).body == content

    expires = parsedate_to_datetime(ada.call("HEAD", forgotten).headers["Upload-Expires"])
    assert abs(expires.timestamp() - time.time() - 86_400) < 300
    nodes.leap(24 * 60)
    wait_until(lambda: ada.status("HEAD", forgotten) == 404, "the upload expires")
    wait_until(lambda: not node.holds(b"never finished"), "its bytes go")


def test_refusals(site: Site) -> None:
    """Each names the version, and leaves the upload as it was."""
    ada, ben = Member(site), Member(site)
    metadata = "filename " + base64.b64encode("Grüße.txt".encode()).decode() + ",private"
    path = begin(ada, 10, Upload_Metadata=metadata)
    assert patch(ada, path, 0, b"1234").status == 204
    for status, answer in [
        (409, patch(ada, path, 0, b"1234")),
        (413, patch(ada, path, 4, b"5678901")),
        (404, patch(ben, path, 4, b"5")),
        (404, ben.call("DELETE", path)),
        (401, site.call("HEAD", path)),
        (415, ada.call("PATCH", path, b"5", {**TUS, "Upload-Offset": "4"})),
        (400, ada.call("PATCH", path, b"5", PIECE)),
        (412, ada.call("HEAD", path, headers={"Tus-Resumable": "0.2.2"})),
        (400, create(ada, -1)),
        (400, create(ada, "1e3")),
        (400, create(ada, 1, Upload_Metadata="filename not-base64!")),
        (413, create(ada, 2**64 - 1)),
    ]:
        assert (answer.status, answer.headers["Tus-Resumable"]) == (status, "1.0.0"), answer
    assert offset_of(ada, path) == 4
    assert ada.call("HEAD", path).headers["Upload-Metadata"] == metadata
    assert [ada.status(method, path) for method in ("DELETE", "HEAD")] == [204, 404]

    wrong = begin(ada, 3, X_Content_SHA256=hashlib.sha256(b"abc").hexdigest())
    assert patch(ada, wrong, 0, b"abd").status == 400
    assert [ada.status("HEAD", wrong), loaded(ada, wrong).status] == [404, 404]
    abilities = site.call("OPTIONS", "/v1/media/uploads").headers
    assert abilities["Tus-Extension"] == "creation,expiration,termination"
    assert abilities["Tus-Max-Size"] == str(2 << 30)


def test_the_quota_is_reserved_when_an_upload_begins(serve: Serve) -> None:
    """By both kinds of upload, for each user alone, until it ends."""
    server = serve("--user-quota", "10", "--file-limit", "8")
    ada, ben = Member(server.sites[0]), Member(server.sites[0])
    assert create(ada, 8 * MB + 1).json()["code"] == "too_large"
    path = begin(ada, 6 * MB)
    refused = create(ada, 5 * MB)
    assert (refused.status, refused.json()["code"]) == (507, "quota_exceeded")
    assert "10 MiB" in refused.json()["detail"] and "unfinished" in refused.json()["detail"]
    begin(ben, 8 * MB)
    assert ada.status("DELETE", path) == 204
    assert "the node that began it" in patch(ada, path, 0, b"a").json()["detail"]

    with send_part(ada, "POST", "/v1/media", {"Content-Length": str(6 * MB)}, bytes(3 * MB)):
        wait_until(lambda: any((server.data / "blobs").glob("*.upload")), "the upload runs")
        assert create(ada, 5 * MB).status == 507
    wait_until(lambda: not any((server.data / "blobs").glob("*.upload")), "nothing is half kept")
    ada.upload(bytes(8 * MB))
    chunk = b"%x\r\n%s\r\n0\r\n\r\n" % (2 * MB + 1, bytes(2 * MB + 1))
    with send_part(ada, "POST", "/v1/media", {"Transfer-Encoding": "chunked"}, chunk) as unsized:
        assert unsized.recv(12) == b"HTTP/1.1 507"
    ada.upload(bytes(2 * MB))
