"""A place that a released version filled takes today's backups without a new full copy."""

import subprocess
from pathlib import Path

import pytest
from released_client import User
from released_processes import run, serve
from released_versions import HERE, PASSPHRASE, VERSIONS

pytestmark = pytest.mark.parametrize(
    "version", [version for version, names in VERSIONS.items() if "backup" in names]
)


def unpack(version: str, tmp_path: Path) -> tuple[Path, Path]:
    """Unpacks a node and its place. Returns the place and the file with its passphrase."""
    for name in ("one", "backup"):
        archive = HERE / version / f"{name}.tar.xz"
        subprocess.run(["tar", "--no-same-owner", "-xf", archive, "-C", tmp_path], check=True)
    place, secret = tmp_path / "backup", tmp_path / "passphrase"
    secret.write_text(PASSPHRASE + "\n")
    return place, secret


def test_a_released_place_is_added_to(version: str, tmp_path: Path) -> None:
    """Its objects stay as they are, and the new backup shares its files and most of its rows."""
    place, secret = unpack(version, tmp_path)

    def objects() -> dict[Path, bytes]:
        return {p: p.read_bytes() for kind in ("rows", "files") for p in place.glob(f"{kind}/*/*")}

    before = objects()
    with serve(tmp_path / "one", "--memory", "64") as server:
        server.await_ready()
        run("magpie", "backup", "--url", server.url, "--out", place, "--passphrase-file", secret)
    after = objects()
    added = after.keys() - before.keys()
    assert before.items() <= after.items() and all("rows" in path.parts for path in added)
    assert sum(len(after[path]) for path in added) < sum(map(len, before.values())) / 4
    said = run("magpie", "backup", "verify", place, "--passphrase-file", secret)
    assert said.count(": whole") == 2


def test_a_deleted_group_stays_deleted_in_old_rows(version: str, tmp_path: Path) -> None:
    """Also in rows whose own release knew no deletion, since a restore raises them."""
    place, secret = unpack(version, tmp_path)
    with serve(tmp_path / "one", "--memory", "64") as server:
        server.await_ready()
        ada = User(server.url, "ada", register=False)
        listed = ada.http("GET", "/v1/conversations").json()["conversations"]
        [club] = [one["id"] for one in listed if one["title"] == "Club"]
        assert ada.http("DELETE", f"/v1/conversations/{club}").status < 300
        run("magpie", "backup", "--url", server.url, "--out", place, "--passphrase-file", secret)
    options = ["--backup", "1", "--reopen", "--passphrase-file", str(secret)]
    run("magpie", "restore", "--from", place, "--data", tmp_path / "restored", *options)
    with serve(tmp_path / "restored", "--memory", "64") as server:
        server.await_ready()
        for name in ("ada", "grace", "linus"):
            user = User(server.url, name, register=False)
            assert user.http("POST", f"/v1/groups/{club}/join").status in (403, 404), name
            draft = {"text": "back again"}
            refusal = user.http("POST", f"/v1/conversations/{club}/entries", draft)
            assert refusal.json(404)["detail"] == "no such conversation", name
