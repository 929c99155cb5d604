"""Java's own HTTP client, which offers HTTP/2 with its first request, and its reader of ZIP."""

import io
import os
import subprocess
import zipfile
from pathlib import Path

import pytest
from people import Person, Site
from rooms import Member

pytestmark = pytest.mark.slow

PROGRAM = Path(__file__).with_name("Posts.java")


def test_a_hundred_posts(site: Site) -> None:
    """With its defaults, over plain http, all succeed."""
    command = ["java", str(PROGRAM), site.url + "/v1/tickets", Person(site).token, "100"]
    result = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
    assert result.stdout == "100 of 100\n", result.stdout + result.stderr


def test_an_export_is_read_as_a_stream(site: Site) -> None:
    """Python goes by the directory at the end, and finds the same."""
    ada, content = Member(site), os.urandom(300_000)
    ada.say(ada.group(), "", (ada.upload(content, "application/octet-stream")["blob"], "noise"))
    export = ada.call("GET", "/v1/export").body
    with zipfile.ZipFile(io.BytesIO(export)) as archive:
        files = [archive.read(name) for name in archive.namelist()]
    assert content in files
    command = ["java", str(PROGRAM.with_name("Unzip.java"))]
    result = subprocess.run(command, input=export, capture_output=True, timeout=120, check=False)
    assert result.returncode == 0, result.stderr.decode()
    assert [int(size) for size in result.stdout.split()] == [len(file) for file in files]
