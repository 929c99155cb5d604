"""Photos and videos arrive without the place where they were taken, and are otherwise the same.

ffmpeg and libheif make the files, exiftool tags them and looks for what is left.
"""

import hashlib
import re
from pathlib import Path

import pytest
from media_files import (
    TAGS,
    has_location,
    holds_coordinates,
    make,
    make_large,
    pixels,
    run,
    tags,
)
from people import Site
from rooms import Member

LARGE = [
    *(("EXIF:UserComment", ending) for ending in ("jpg", "png", "webp", "tiff", "heic")),
    *(("XMP:Description", ending) for ending in ("jpg", "png", "webp", "mp4", "mov")),
]


def send(site: Site, path: Path) -> Path:
    """The file as it is downloaded after an upload that names its hash."""
    content = path.read_bytes()
    headers = {
        "Content-Type": "image/jpeg",
        "X-Content-SHA256": hashlib.sha256(content).hexdigest(),
    }
    answer = Member(site).call("POST", "/v1/media", content, headers)
    assert answer.status == 201, answer
    loaded = site.call("GET", answer.json()["url"]).body
    assert answer.json()["sha256"] == hashlib.sha256(loaded).hexdigest()
    assert len(loaded) == len(content)
    copy = path.with_stem("loaded")
    copy.write_bytes(loaded)
    return copy


@pytest.mark.parametrize("name", TAGS)
def test_only_the_location_goes(site: Site, own_folder: Path, name: str) -> None:
    """Pixels and other tags stay, and no checksum breaks."""
    original = make(own_folder / name)
    assert has_location(original)
    loaded = send(site, original)
    assert not has_location(loaded)
    assert pixels(loaded) == pixels(original)
    left = tags(loaded)
    assert "Ada" in left.values()
    assert not [value for value in left.values() if "CRC" in value or "rror" in value], left


@pytest.mark.parametrize(("name", "tag"), [("a.mp4", "Title"), ("a.jpg", "UserComment")])
def test_a_word_is_not_taken_for_a_location(
    site: Site, own_folder: Path, name: str, tag: str
) -> None:
    """It has the letters of a box in which phones keep one."""
    original = make(own_folder / name, f"-{tag}=Velocity")
    assert send(site, original).read_bytes() == original.read_bytes()


@pytest.mark.slow
@pytest.mark.parametrize(("tag", "ending"), LARGE)
def test_large_metadata_hides_no_location(
    site: Site, own_folder: Path, tag: str, ending: str
) -> None:
    """The block is longer than the server's window."""
    original = make_large(own_folder, tag, ending)
    assert holds_coordinates(original)
    loaded = send(site, original)
    assert not has_location(loaded) and not holds_coordinates(loaded)
    assert pixels(loaded) == pixels(original)
    assert "CRC" not in run("exiftool", "-validate", "-warning", "-a", loaded)


@pytest.mark.parametrize("ending", ["mkv", "webm", "mov"])
def test_a_converted_video(site: Site, own_folder: Path, ending: str) -> None:
    """ffmpeg carries the location over. The last box of the movie is given no size, as is legal."""
    path = own_folder / f"film.{ending}"
    place = ["-metadata", "location=+47.3769+008.5417/"]
    run("ffmpeg", "-f", "lavfi", "-i", "color=gray:size=64x64", "-frames:v", "2", *place, path)
    path.write_bytes(re.sub(rb"(?s).{4}moov", b"\0\0\0\0moov", path.read_bytes()))
    assert holds_coordinates(path)
    loaded = send(site, path)
    assert not holds_coordinates(loaded)
    assert pixels(loaded) == pixels(path)


def test_the_video_of_a_motion_photo(site: Site, own_folder: Path) -> None:
    """Phones append it to the picture."""
    photo, video = make(own_folder / "big-endian.jpg"), make(own_folder / "android.mp4")
    assert has_location(photo)
    assert has_location(video)
    length = photo.stat().st_size
    photo.write_bytes(photo.read_bytes() + video.read_bytes())
    loaded = send(site, photo)
    video.write_bytes(loaded.read_bytes()[length:])
    assert not has_location(loaded)
    assert not has_location(video)


def test_a_picture_whose_data_follows_its_video(site: Site, own_folder: Path) -> None:
    """exiftool puts the boxes of a Samsung motion photo into this order."""
    photo, video = make(own_folder / "a.heic"), make(own_folder / "android.mp4").read_bytes()
    photo.write_bytes(photo.read_bytes() + (8 + len(video)).to_bytes(4) + b"mpvd" + video)
    run("exiftool", "-overwrite_original", "-EXIF:GPSAltitude=400", photo)
    assert photo.read_bytes().index(b"mpvd") < photo.read_bytes().index(b"GPSLatitude")
    loaded = send(site, photo)
    assert not has_location(loaded)
    assert b"+47.37" in video and b"+47.37" not in loaded.read_bytes()
    assert pixels(loaded) == pixels(photo)


def test_other_files_keep_every_byte(site: Site, own_folder: Path) -> None:
    """Also an archive with a photo in it, whatever type it claims."""
    archive = own_folder / "photos.tar"
    run("tar", "-cf", archive, "-C", own_folder, make(own_folder / "big-endian.jpg").name)
    assert send(site, archive).read_bytes() == archive.read_bytes()
