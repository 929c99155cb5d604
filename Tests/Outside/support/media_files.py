"""Pictures and videos for tests, with a location or without, and what tools read in them."""

import json
import struct
import subprocess
from pathlib import Path

from servers import ROOT

EXIF = ["-EXIF:GPSLatitude=47.3769", "-EXIF:GPSLatitudeRef=N", "-EXIF:GPSLongitude=8.5417"]
XMP = ["-XMP:GPSLatitude=47.3769", "-XMP:GPSLongitude=8.5417"]
POINT = "GPSCoordinates=47.3769, 8.5417, 400"
TAGS = {
    "little-endian.jpg": [*EXIF, "-ExifByteOrder=II"],
    "big-endian.jpg": [*EXIF, "-ExifByteOrder=MM"],
    "elements.jpg": XMP,
    "attributes.jpg": [*XMP, "-api", "Compact=Shorthand"],
    "drone.jpg": ["-XMP-drone-dji:Latitude=47.3769", "-XMP-drone-dji:Longitude=8.5417"],
    "species.jpg": [
        "-XMP-dwc:DCDecimalLatitude=47.3769",
        "-XMP-dwc:DCVerbatimCoordinates=47.3769° N, 8.5417° E",
        "-XMP-dwc:DCFootprintWKT=POINT (8.5417 47.3769)",
    ],
    "a.png": EXIF + XMP,
    "compressed.png": [*XMP, "-z"],
    "a.webp": EXIF + XMP,
    "a.heic": EXIF + XMP,
    "a.avif": EXIF + XMP,
    "android.mp4": [f"-UserData:{POINT}"],
    "list.mp4": [f"-ItemList:{POINT}"],
    "3gpp.mp4": ["-UserData:LocationInformation=Role=shooting Lat=47.3769 Lon=8.5417"],
    "iphone.mov": [f"-Keys:{POINT}"],
    "xmp.mp4": XMP,
    "a.tiff": EXIF + XMP,
    "a.gif": XMP,
}
PICTURE = ROOT / "docs" / "images" / "web-client.png"


def run(*command: str | Path) -> str:
    """What a program prints."""
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def make(path: Path, *own_tags: str) -> Path:
    """A file of noise with a location. Most are longer than the server's window."""
    is_video = path.suffix in (".mp4", ".mov")
    is_heif = path.suffix in (".heic", ".avif")
    plain = path.with_suffix(".png") if is_heif else path
    noise = f"color=gray:size={'64x64' if is_heif else '640x480'},noise=alls=100:allf=t"
    options = ["-frames:v", "4", "-c:v", "mpeg4"] if is_video else ["-frames:v", "1"]
    run("ffmpeg", "-f", "lavfi", "-i", noise, *options, "-q:v", "1", plain)
    if is_heif:
        run("heif-enc", *(["--avif"] if path.suffix == ".avif" else []), plain, "-o", path)
    run("exiftool", "-overwrite_original", "-Artist=Ada", *(own_tags or TAGS[path.name]), path)
    return path


def tags(path: Path) -> dict[str, str]:
    """All that exiftool finds in a file, and its complaints."""
    [found] = json.loads(run("exiftool", "-j", "-a", "-n", "-G4:1", "-ee", "-all", path))
    return {
        name: str(value)
        for name, value in found.items()
        if not name.endswith("SourceFile") and "System:" not in name
    }


def has_location(path: Path) -> bool:
    """Whether any tag has one of the coordinates."""
    return any("47.37" in value or "8.541" in value for value in tags(path).values())


def pixels(path: Path) -> bytes | str:
    """The decoded picture, or checksums of the frames."""
    if path.suffix not in (".heic", ".avif"):
        return run("ffmpeg", "-v", "error", "-i", path, "-f", "framemd5", "-")
    run("heif-convert", path, path.with_suffix(".y4m"))
    return path.with_suffix(".y4m").read_bytes()


def holds_coordinates(path: Path) -> bool:
    """Whether the bytes have the latitude, as text or as the fractions of Exif."""
    fractions = [struct.pack(f"{order}4I", 47, 1, 22, 1) for order in "<>"]
    return any(one in path.read_bytes() for one in [b"47.37", b"47,22.6", *fractions])


def make_large(folder: Path, tag: str, ending: str) -> Path:
    """A file whose location is in a block of metadata with a comment of 200 kB."""
    (folder / "comment").write_text("x" * 200_000)
    place = EXIF if tag.startswith("EXIF") else XMP
    return make(folder / f"large.{ending}", "-m", f"-{tag}<={folder / 'comment'}", *place)


def picture(path: Path, size: str) -> Path:
    """A test card with grain, as a camera's pictures have."""
    source = f"testsrc2=size={size},noise=alls=12"
    run("ffmpeg", "-f", "lavfi", "-i", source, "-frames:v", "1", "-q:v", "2", path)
    return path


def scan(*arguments: str | Path) -> str:
    """What zbarimg reads in pictures."""
    command = ["zbarimg", "--quiet", "--raw", "--nodbus", "-Sdisable", "-Sqrcode.enable"]
    return subprocess.run([*command, *arguments], capture_output=True, text=True).stdout
