"""The Python formats, on which the other tests of encryption rely, agree with the vectors."""

import hashlib
from collections.abc import Callable
from typing import Any

import pytest
from encryption_formats import (
    KeyEpoch,
    Keys,
    RefusedError,
    decrypt_file,
    encrypt_file,
    file_digest,
    phrase_positions,
    phrase_secret,
    safety_number,
    signed_record,
)
from encryption_vectors import VECTORS


def raw(vector: dict[str, str], *names: str) -> list[bytes]:
    """Some fields of a vector, as bytes."""
    return [bytes.fromhex(vector[name]) for name in names]


def keys_of(name: str) -> Keys:
    """An identity, from its key backup."""
    one = VECTORS["identities"][name]
    secret, identity, backup = raw(one, "secret", "identity", "backup")
    return Keys.from_backup(secret, one["user"], identity, backup)


def epoch_of(name: str) -> tuple[KeyEpoch, bytes]:
    """A key epoch from its record, and its key."""
    record, key = raw(VECTORS["epochs"][name], "record", "key")
    return KeyEpoch.from_record(record, VECTORS["conversation"]), key


def unwrap(vector: dict[str, str]) -> bytes:
    """The key in a wrapped key."""
    epoch, _ = epoch_of(vector["epoch"])
    return epoch.unwrap(bytes.fromhex(vector["wrapped"]), keys_of(vector["identity"]))


def decrypt(vector: dict[str, str], sender: str) -> object:
    """The content of a message."""
    epoch, key = epoch_of(vector["epoch"])
    return epoch.decrypt(key, sender, vector["cid"], *raw(vector, "encrypted"))


def test_the_vectors_open() -> None:
    """Phrases, key backups, safety numbers, records, wrapped keys, messages and files."""
    for one in VECTORS["phrases"]:
        assert phrase_positions(*raw(one, "secret")) == one["positions"]
        assert phrase_secret(one["positions"]).hex() == one["secret"]
    for name, one in VECTORS["identities"].items():
        assert [secret.hex() for secret in keys_of(name).earlier] == one["earlierSecrets"]
    for one in VECTORS["safetyNumbers"]:
        pair = {keys.user: keys.identity for keys in map(keys_of, one["identities"])}
        assert safety_number(pair) == one["number"].replace(" ", "")
    for name, one in VECTORS["epochs"].items():
        assert epoch_of(name)[0].hash.hex() == one["hash"]
    for one in VECTORS["wrappedKeys"].values():
        assert unwrap(one) == epoch_of(one["epoch"])[1]
    for one in VECTORS["messages"].values():
        assert decrypt(one, keys_of(one["sender"]).user) == one["content"]
    for one in VECTORS["files"].values():
        if "encrypted" in one:
            plain = decrypt_file(*raw(one, "key", "digest", "encrypted"))
            assert plain == bytes(index % 251 for index in range(one["size"]))


def test_what_is_written_is_as_in_the_vectors(monkeypatch: pytest.MonkeyPatch) -> None:
    """With their nonces, and apart from signatures."""
    nonces: list[bytes] = []
    monkeypatch.setattr("os.urandom", lambda _: nonces.pop(0))
    for name, one in VECTORS["identities"].items():
        nonces += raw(one, "nonce")
        assert keys_of(name).backup.hex() == one["backup"]
    for one in VECTORS["messages"].values():
        (epoch, key), sender = epoch_of(one["epoch"]), keys_of(one["sender"])
        nonces += raw(one, "nonce")
        made = epoch.encrypt(key, sender, one["cid"], one["content"])
        assert made[:-64].hex() == one["encrypted"][:-128]
        assert epoch.decrypt(key, sender.user, one["cid"], made) == one["content"]
    for one in VECTORS["files"].values():
        nonces += map(bytes.fromhex, one["nonces"])
        plain = bytes(index % 251 for index in range(one["size"]))
        file = encrypt_file(bytes.fromhex(one["key"]), plain)
        assert hashlib.sha256(file).hexdigest() == one["encryptedHash"]
        assert file_digest(file).hex() == one["digest"]
    (first, _), (second, key), bob = epoch_of("start"), epoch_of("carl joins"), keys_of("bob")
    assert KeyEpoch.after(first, first.conversation, bob.user, second.members, key) == second
    assert KeyEpoch.from_record(signed_record(second.body, bob), first.conversation) == second
    nonces.append(bytes(12))
    assert second.unwrap(second.wrap(key, bob.user, bob.identity), bob) == key


def test_what_must_fail_is_refused() -> None:
    """Except for lone identities, which these formats never read."""
    readers: dict[str, Callable[[Any], object]] = {
        "phrase": lambda case: phrase_secret(case["positions"]),
        "backup": lambda case: Keys.from_backup(
            bytes.fromhex(case["secret"]), case["user"], *raw(case, "publicKeys", "backup")
        ),
        "record": lambda c: KeyEpoch.from_record(bytes.fromhex(c["record"]), c["conversation"]),
        "wrappedKey": unwrap,
        "message": lambda case: decrypt(case, case["user"]),
        "file": lambda case: decrypt_file(*raw(case, "key", "digest", "encrypted")),
    }
    for case in VECTORS["mustFail"]:
        if case["kind"] != "identity":
            with pytest.raises(RefusedError):
                readers[case["kind"]](case)
                pytest.fail(f"accepted: {case['name']}")
