"""The web client's formats of encryption by themselves: the vectors, and random input.

MAGPIE_SEED repeats a run of the random tests.
"""

import json
import random
from collections.abc import Iterator
from typing import Any

import pytest
from people import Site
from playwright.sync_api import Browser, Page
from seeds import chance
from tabs import Tabs
from web_vectors import SCRIPT, SECTIONS, VECTORS, compare


@pytest.fixture(scope="module")
def page(browser: Browser, site: Site) -> Iterator[Page]:
    """The first page, from which modules are imported."""
    tabs = Tabs(browser)
    yield tabs.open(site.url)
    tabs.close()


@pytest.fixture(scope="module")
def results(page: Page) -> Any:
    """What the client makes of the vectors."""
    return json.loads(page.evaluate(f"(x) => ({SCRIPT})(x).then(JSON.stringify)", VECTORS))


@pytest.mark.parametrize("section", SECTIONS)
def test_the_client_agrees_with_the_vectors(results: Any, section: str) -> None:
    """It opens each, makes the same bytes, refuses by the same check and decides the same."""
    compare(results, section)


# ---- random input ----

# Answers "accepted" or the failed check for each input. Any other error fails the test.
ATTEMPTS = """async ([v, kind, inputs]) => {
  const names = ["primitives", "identity", "record", "message"];
  const m = Object.assign({}, ...(await Promise.all(names.map((n) => import(`./encryption/${n}.js`)))));
  const bytes = (text) => Uint8Array.from(text.match(/../g) || [], (pair) => parseInt(pair, 16));
  const { user, secret, identity, backup } = v.identities.ann;
  const openBackup = (one) => m.openBackup(bytes(secret), user, m.toBase64(bytes(identity)), one);
  const keys = await m.keysOf(user, await openBackup(bytes(backup)));
  const { record, key } = v.epochs.start;
  const keyEpoch = { ...(await m.openRecord(bytes(record), v.conversation)), key: bytes(key) };
  const attempt = {
    identity: (one) => m.checkIdentity(m.toBase64(one)),
    backup: openBackup,
    record: (one) => m.openRecord(one, v.conversation),
    wrapped: (one) => m.unwrapKey(one, keyEpoch, keys),
    encrypted: (one) => m.openMessage(one, keyEpoch, user, v.messages.hello.cid),
  }[kind];
  const checkOf = (error) => (error instanceof m.Refusal ? error.check : Promise.reject(error));
  return Promise.all(inputs.map((one) => attempt(bytes(one)).then(() => "accepted", checkOf)));
}"""
VALID = {
    "identity": VECTORS["identities"]["ann"],
    "backup": VECTORS["identities"]["ann"],
    "record": VECTORS["epochs"]["carl joins"],
    "wrapped": VECTORS["wrappedKeys"]["start for ann"],
    "encrypted": VECTORS["messages"]["hello"],
}


def damaged(valid: bytes, dice: random.Random) -> bytes:
    """Other bytes, most of them near the valid ones."""
    at, end = sorted(dice.randrange(len(valid)) for _ in range(2))
    noise = dice.randbytes(dice.choice([1, 1, 16, 64, 146]))
    return dice.choice(
        [
            valid[:at],
            valid + noise,
            valid[:at] + valid[end + 1 :],
            valid[:at] + noise + valid[at:],
            valid[:at] + noise + valid[at + len(noise) :],
            valid[:at] + bytes(end - at) + valid[end:],
            valid[:at] + b"\xff" * (end - at) + valid[end:],
        ]
    )


@pytest.mark.parametrize("kind", VALID)
def test_damaged_bytes_are_refused(page: Page, kind: str) -> None:
    """A bit flipped in each byte, and random cuts, insertions and runs."""
    dice, valid = chance(1), bytes.fromhex(VALID[kind][kind])
    flipped = [
        valid[:at] + bytes([valid[at] ^ 1 << dice.randrange(8)]) + valid[at + 1 :]
        for at in range(len(valid))
    ]
    others = [one for one in flipped + [damaged(valid, dice) for _ in range(400)] if one != valid]
    inputs = [one.hex() for one in [valid, b"", *others]]
    checks = page.evaluate(ATTEMPTS, [VECTORS, kind, inputs])
    assert [one for one, check in zip(inputs, checks, strict=True) if check == "accepted"] == [
        valid.hex()
    ]


ID = "0f0e0d0c-0b0a-4908-8706-050403020100"
WRONG: list[Any] = [None, True, 1.5, {"length": 1}]
# For each kind of field: right values, and wrong ones beside WRONG.
Kind = tuple[list[Any], list[Any]]
TEXT: Kind = (["", "a", '"\\\n\0', "喜鹊 🐦", "<script>"], [7, ["a"]])
UINT64: Kind = (["0", "17", str(2**64 - 1)], [17, "", "-1", "1e3", " 1", "1\n", str(2**64)])
UINT32: Kind = ([0, 640, 2**32 - 1], ["640", -1, 2**32])
UUID: Kind = ([ID], ["", ID[:-1], f"{ID}\n", "constructor", [ID]])
IDS: Kind = ([[], [ID, ID]], [ID, [None], [[ID]], ["ann"]])
FILE = {"blob": UUID, "name": TEXT, "size": UINT64, "key": TEXT, "width": UINT32, "thumbnail": UUID}
CONTENT = {
    "text": TEXT,
    "mentions": IDS,
    "writtenMs": UINT64,
    "replyTo": UINT64,
    "replyToCid": UUID,
}
DECODE = """async (texts) => {
  const { decodeContent, encodeContent } = await import("./encryption/content.js");
  return texts.map((text) => {
    try {
      const encoded = encodeContent(decodeContent(new TextEncoder().encode(text)));
      return encoded.length % 64 ? "not padded" : JSON.stringify(decodeContent(encoded));
    } catch (error) {
      if (error.check !== "content") throw error;
      return "null";
    }
  });
}"""


def test_a_content_keeps_its_known_fields_and_is_refused_for_one_wrong_type(page: Page) -> None:
    """Unknown fields never reach the views, whatever their names."""
    dice = chance(2)
    texts, expected = [], []
    for _ in range(1000):
        content, file = (
            {name: dice.choice(kind[0]) for name, kind in fields.items() if dice.random() < 0.7}
            for fields in (CONTENT, FILE)
        )
        unknown = {dice.choice(["state", "erased", "url", "__proto__"]): dice.choice(WRONG)}
        sent, sent_file = content | unknown, file | unknown
        is_wrong = dice.random() < 0.5
        if is_wrong:
            part, fields = dice.choice([(sent, CONTENT), (sent_file, FILE)])
            name = dice.choice(list(fields))
            part[name] = dice.choice([*WRONG, *fields[name][1]])
        texts.append(json.dumps(sent | {"media": [sent_file]}, ensure_ascii=dice.random() < 0.5))
        expected.append(None if is_wrong else content | {"media": [file]})
    odd = ["", "null", "\ufeff{}", '{"media":[null]}', '{"media":{}}', "[" * 40_000, "{}x"]
    decoded = [json.loads(text) for text in page.evaluate(DECODE, texts + odd)]
    assert decoded == expected + [None] * len(odd)


def test_half_a_surrogate_pair_is_not_sent(page: Page) -> None:
    """Other clients would refuse the whole message for it."""
    script = """async () => {
      const { encodeContent } = await import("./encryption/content.js");
      return [...encodeContent({ text: "🐦".slice(0, 1) + "🐦" })];
    }"""
    assert json.loads(bytes(page.evaluate(script))) == {"text": "\ufffd🐦"}


def test_a_phrase_survives_how_people_write_it_down(page: Page) -> None:
    """With numbers, capitals, commas or lines; a random secret comes back from each."""
    script = """async (cases) => {
      const { phraseOf, secretOf, wordsIn } = await import("./encryption/phrase.js");
      return Promise.all(cases.map(async ([secret, form]) => {
        const words = await phraseOf(Uint8Array.from(secret));
        const written = (word, i) =>
          form.replace("#", i + 1).replace("W", () => word.toUpperCase()).replace("%", word);
        return [...(await secretOf(wordsIn(words.map(written).join(""))))];
      }));
    }"""
    dice, forms = chance(3), ["% ", " W,", "#. %\r\n", "#)W\t", "%\u00a0", "%-"]
    cases = [(list(dice.randbytes(16)), dice.choice(forms)) for _ in range(300)]
    assert page.evaluate(script, cases) == [secret for secret, _ in cases]
