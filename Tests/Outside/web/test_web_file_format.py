"""The web client's format of encrypted files, and what it takes from a message about them."""

import hashlib
import re
from collections.abc import Iterator
from typing import Any

import pytest
from encryption_formats import PIECE_BYTES, b64, decrypt_file, encrypt_file, file_digest, unb64
from encryption_vectors import VECTORS
from people import Site
from playwright.sync_api import Browser, Page
from seeds import chance
from servers import ROOT
from tabs import Tabs
from web_sources import WEB

# Bytes pass as Base64.
HELPERS = """async () => {
  const { encryptFile, decryptFile, encryptedSizeOf } = await import("./encryption/files/format.js");
  const { fromBase64, toBase64, Refusal } = await import("./encryption/primitives.js");
  const textOf = async (blob) => toBase64(new Uint8Array(await blob.arrayBuffer()));
  window.encrypt = async ([key, plain, nonces]) => {
    const blob = new Blob([fromBase64(plain)]);
    const made = await encryptFile(fromBase64(key), blob, { nonces: nonces.map(fromBase64) });
    return [await textOf(made.file), toBase64(made.digest), encryptedSizeOf(blob.size)];
  };
  window.decrypt = (texts) => {
    const [key, digest, file] = texts.map(fromBase64);
    return decryptFile(key, digest, new Blob([file])).then(
      async (plain) => ({ plain: await textOf(plain) }),
      (error) => (error instanceof Refusal ? { check: error.check } : Promise.reject(error)),
    );
  };
}"""


@pytest.fixture(scope="module")
def page(browser: Browser, site: Site) -> Iterator[Page]:
    """The first page, with the format at hand."""
    tabs = Tabs(browser)
    page = tabs.open(site.url)
    page.evaluate(HELPERS)
    yield page
    tabs.close()


def encrypt(page: Page, key: bytes, plain: bytes, *nonces: bytes) -> tuple[bytes, bytes]:
    """The file and its digest."""
    arguments = [b64(key), b64(plain), [b64(nonce) for nonce in nonces]]
    file, digest, foretold = page.evaluate("(all) => encrypt(all)", arguments)
    assert len(unb64(file)) == foretold
    return unb64(file), unb64(digest)


def decrypt(page: Page, key: bytes, digest: bytes, file: bytes) -> bytes | str:
    """The plain bytes, or the name of the check that refuses them."""
    result = page.evaluate("(all) => decrypt(all)", [b64(key), b64(digest), b64(file)])
    return str(result["check"]) if "check" in result else unb64(result["plain"])


def test_the_files_of_the_vectors_are_made_and_opened(page: Page) -> None:
    """From the same randomness come the same bytes."""
    assert VECTORS["files"]
    for vector in VECTORS["files"].values():
        plain = (bytes(range(251)) * (vector["size"] // 251 + 1))[: vector["size"]]
        key = bytes.fromhex(vector["key"])
        file, digest = encrypt(page, key, plain, *map(bytes.fromhex, vector["nonces"]))
        assert hashlib.sha256(file).hexdigest() == vector["encryptedHash"]
        assert digest.hex() == vector["digest"]
        assert decrypt(page, key, digest, file) == plain


def test_the_bad_files_of_the_vectors_are_refused(page: Page) -> None:
    """Each by the check that the vector names."""
    cases = [case for case in VECTORS["mustFail"] if case["kind"] == "file"]
    assert cases
    for case in cases:
        parts = (bytes.fromhex(case[name]) for name in ("key", "digest", "encrypted"))
        assert decrypt(page, *parts) == case["check"], case["name"]


def test_random_files_pass_both_ways_and_no_damaged_one_does(page: Page) -> None:
    """Damage is refused even with a digest that fits it, as a member could send."""
    random = chance(41)
    sizes = [random.randrange(200) for _ in range(20)]
    for size in [*sizes, 2 * PIECE_BYTES + random.randrange(-1, 2)]:
        key, plain = random.randbytes(32), random.randbytes(size)
        file, digest = encrypt(page, key, plain)
        assert decrypt_file(key, digest, file) == plain
        file = encrypt_file(key, plain)
        assert decrypt(page, key, file_digest(file), file) == plain
        at = random.randrange(len(file))
        damaged = random.choice(
            [
                file[:at],
                file + random.randbytes(random.randrange(1, 40)),
                file[:at] + bytes([file[at] ^ 1 << random.randrange(8)]) + file[at + 1 :],
            ]
        )
        assert decrypt(page, key, file_digest(file), damaged) in ("malformed", "digest")
        assert decrypt(page, key, file_digest(damaged), damaged) in ("malformed", "box")


def shown(page: Page, items: list[Any], outer: list[Any]) -> Any:
    """What the page makes of a content's `media`."""
    script = (
        "async (all) => JSON.stringify((await import('./encryption/media.js')).shownMedia(...all))"
    )
    return page.evaluate(f"async (all) => JSON.parse(await ({script})(all))", [items, outer])


ITEM = {"blob": "b", "size": "1", "key": b64(bytes(32)), "digest": b64(bytes(32))}
OUTER = {"blob": "b", "url": "/media/b"}


def test_a_decrypted_file_keeps_only_a_type_that_the_server_shows_inline(page: Page) -> None:
    """The two lists are the same."""
    source = (ROOT / "Sources/FrontEnd/Gateway/Files/MediaDisposition.swift").read_text()
    inline = re.findall(r'"(\w+/\w+)"', source.partition("let inlineTypes")[2].partition("]")[0])
    assert "image/png" in inline
    others = ["image/svg+xml", "text/html", "application/pdf", "text/html;image/png", "video/x", ""]
    for kind in inline + others:
        [item] = shown(page, [ITEM | {"type": f" {kind.upper()}; charset=utf-7"}], [OUTER])
        assert item["type"] == (kind if kind in inline else "application/octet-stream")
    own = (WEB / "encryption/media.js").read_text().partition("INLINE_TYPES = ")[2].split(";")[0]
    assert len(re.findall(r'"[\w/]+"', own)) == len(inline)


def test_whatever_a_content_says_of_a_file_stays_within_limits(page: Page) -> None:
    """Addresses come from the server alone, and only listed files show, each once."""
    assert shown(page, [ITEM], []) == []
    assert len(shown(page, [ITEM, ITEM], [OUTER])) == 1
    random = chance(41)
    values: list[Any] = [
        None,
        -1,
        1.5,
        2**40,
        "",
        "7",
        "-7",
        "9" * 30,
        "a\u202egpj.exe\n",
        "x" * 5000,
        [],
        {},
    ]
    values += ["javascript:alert(1)", b64(bytes(32)), b64(bytes(48)), b64(bytes(49)), "=" * 64]
    names = [*ITEM, "name", "type", "width", "height", "preview", "url", "thumbnail"]
    names += ["thumbnailUrl", "thumbnailDigest"]
    items = [
        ITEM | {name: random.choice(values) for name in random.sample(names, 3)} for _ in range(500)
    ]
    results = shown(page, [*items, None, 7], [OUTER] * len(items))
    assert 50 < len(results) < len(items)
    for item in results:
        assert item["url"] == OUTER["url"] and "thumbnailUrl" not in item
        assert len(item["name"]) <= 255 and not {"\u202e", "\n"} & set(item["name"])
        assert 0 <= int(item["size"]) < 2**53
        assert all(0 <= item.get(side, 0) < 2**32 for side in ("width", "height"))
        assert len(unb64(item.get("preview", b64(bytes(48))))) == 48
        assert len(unb64(item["key"])) == len(unb64(item["digest"])) == 32


def test_addresses_of_decrypted_files_are_revoked(page: Page) -> None:
    """Those that were wanted longest ago go first, by number or by bytes; so do erased ones."""
    script = """async () => {
      const { Addresses } = await import("./encryption/files/addresses.js");
      const live = new Map();
      const { createObjectURL, revokeObjectURL } = URL;
      URL.createObjectURL = (blob) => live.set(blob.type, blob) && blob.type;
      URL.revokeObjectURL = (url) => live.delete(url);
      const addresses = new Addresses(3, 100);
      const steps = [];
      const want = async (name, bytes) => {
        await addresses.of(name, name, async () => new Blob([new Uint8Array(bytes)], { type: name }));
        steps.push([...live.keys()].join(""));
      };
      for (const name of "abcad") await want(name, 10);
      await want("e", 85);
      addresses.forget((entry) => entry === "e");
      await want("f", 500);
      Object.assign(URL, { createObjectURL, revokeObjectURL });
      return steps;
    }"""
    assert page.evaluate(script) == ["a", "ab", "abc", "abc", "acd", "de", "f"]
