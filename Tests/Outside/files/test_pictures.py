"""Pictures: thumbnails, sizes and previews, from the web client and from other programs."""

import base64
import subprocess
import uuid
from pathlib import Path
from typing import Any

import pytest
from people import Site
from playwright.sync_api import Request, expect
from rooms import Member
from servers import wait_until
from tabs import Tabs, enter, row


def png(width: int, height: int) -> bytes:
    """As much of a picture as says its size."""
    return b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR" + width.to_bytes(4, "big") + height.to_bytes(4, "big")


def send(member: Member, room: str, **media: object) -> Any:
    """The file as its message shows it, or the refusal."""
    body = {"cid": str(uuid.uuid4()), "media": [{"name": "a", **media}]}
    answer = member.call("POST", f"/v1/conversations/{room}/entries", body).json()
    return (
        member.entry(room, int(answer["seq"]))["message"]["media"][0] if "seq" in answer else answer
    )


def photos(folder: Path, count: int) -> list[Path]:
    """Twelve megapixels each, rich in detail and grain; the last was taken upright."""
    scene = "mandelbrot=s=1000x750:start_scale=0.02:end_pts=9,scale=4000:3000,noise=alls=14:allf=t"
    command = ["ffmpeg", "-v", "error", "-f", "lavfi", "-i", scene, "-frames:v", str(count)]
    subprocess.run([*command, "-q:v", "3", folder / "photo-%02d.jpg"], check=True)
    files = sorted(folder.glob("photo-*.jpg"))
    subprocess.run(["exiftool", "-q", "-n", "-Orientation=6", files[-1]], check=True)
    return files


@pytest.mark.slow
def test_ten_large_photos_open_with_less_than_500_kb(
    site: Site, tabs: Tabs, own_folder: Path, screenshots: Path
) -> None:
    """Everything counts that a new browser loads, the page and its service worker too."""
    ada, ben = Member(site), Member(site)
    room = ada.group(ben, title="Holiday")
    files = photos(own_folder, 10)
    assert min(file.stat().st_size for file in files) > 2_000_000
    sender = tabs.sign_in(ada)
    row(sender, "Holiday").click()
    for count, file in enumerate(files, 1):
        sender.set_input_files("#file", file)
        sender.click("#send")
        expect(sender.locator(".msg[data-seq] .pics")).to_have_count(count)
    last = ben.get(f"/v1/conversations/{room}/entries")["entries"][-1]["message"]["media"][0]
    assert (last["width"], last["height"]) == (3000, 4000)
    assert len(base64.b64decode(last["preview"])) == 48

    requests: list[Request] = []
    page = tabs.open(site.url, on_request=requests.append)
    page.context.on("requestfinished", lambda r: requests.append(r) if r.service_worker else None)
    enter(page, ben.name)
    row(page, "Holiday").click()
    pictures = page.locator(".pics img")
    expect(pictures).to_have_count(10)
    for picture in reversed(pictures.all()):
        picture.scroll_into_view_if_needed()
        expect(picture).not_to_have_js_property("naturalWidth", 0)
    page.screenshot(path=screenshots / "photos.png")
    wait_until(lambda: page.evaluate("!!navigator.serviceWorker.controller"), "the worker's files")
    loaded = [request.sizes() for request in requests if request.url.startswith("http")]
    total = sum(sizes["responseBodySize"] + sizes["responseHeadersSize"] for sizes in loaded)
    print(f"the chat opened with {total} bytes in {len(loaded)} requests")
    assert 100_000 < total < 500_000

    pictures.last.click()
    expect(page.locator("#viewer figure img")).to_have_js_property("naturalHeight", 4000)

    page.route("**/media/**", lambda _: None)
    page.reload()
    expect(page.locator(".pics a[style*=background]")).to_have_count(10)
    page.screenshot(path=screenshots / "photos-before-loading.png")


def test_a_thumbnail_comes_and_goes_with_its_message(sites: list[Site]) -> None:
    """It can be passed on like its file."""
    ada, ben = Member(sites[0]), Member(sites[1])
    first, second = ada.direct(ben), ben.group()
    look = {"thumbnail": ada.upload(png(40, 30))["blob"], "preview": "A" * 64}
    shown = send(ada, first, blob=ada.upload(png(4000, 3000))["blob"], **look)
    assert sites[2].call("GET", shown["thumbnailUrl"]).body == png(40, 30)
    ben.await_listed(first)
    passed_on = send(ben, second, **shown)
    ada.erase(first, int(shown["url"].split("n=")[1].split("&")[0]))
    assert sites[2].call("GET", shown["thumbnailUrl"]).status == 404
    assert sites[2].call("GET", passed_on["thumbnailUrl"]).body == png(40, 30)
    assert passed_on["preview"] == look["preview"]


def test_a_sender_cannot_make_a_picture_seem_harmless(site: Site) -> None:
    """The size of a video is theirs to tell."""
    ada, ben = Member(site), Member(site)
    room, huge = ada.group(), ada.upload(png(30_000, 20_000))["blob"]
    assert send(ada, room, blob=huge, width=3, height=2)["width"] == 30_000
    video = ada.upload(b"moving pictures", "video/mp4")["blob"]
    assert send(ada, room, blob=video, width=1920, height=1080)["height"] == 1080
    for look, word in [
        ({"thumbnail": huge}, "2048 pixels"),
        ({"thumbnail": video}, "must be a JPEG"),
        ({"thumbnail": ben.upload(png(4, 3))["blob"]}, "no blob"),
        ({"thumbnail": "small"}, "thumbnail"),
        ({"preview": "AAAA"}, "48 bytes"),
    ]:
        assert word in send(ada, room, blob=huge, **look)["detail"]
