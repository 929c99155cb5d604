"""The formats of end-to-end encryption, as a third implementation beside the two clients.

It is written on PyPI's `cryptography`. Its writers check nothing, so tests can make wrong input.
"""

import base64
import hashlib
import json
import os
import struct
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, Self
from uuid import UUID

from cryptography.exceptions import InvalidSignature, InvalidTag
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

# The seq of a call, the user and device of a signal's sender, and those of its receiver, if any.
Route = tuple[int, str, str] | tuple[int, str, str, str, str]
Content = dict[str, Any]
ECDSA = ec.ECDSA(hashes.SHA256())
RECORD_HEAD = struct.Struct(">B16sI32s16s32sB")
RECORD_MEMBER = struct.Struct("16s130s")
FILE_HEAD = b"MAGPIE\0\1"
PIECE_BYTES = 1_048_576
NO_HASH = bytes(32)


class RefusedError(Exception):
    """Bytes that fail a check."""


def _check(holds: object, what: str) -> None:
    if not holds:
        raise RefusedError(what)


def b64(raw: bytes) -> str:
    """Bytes as JSON carries them."""
    return base64.b64encode(raw).decode()


def unb64(text: str) -> bytes:
    """Bytes from JSON."""
    return base64.b64decode(text, validate=True)


def flipped(raw: bytes, index: int) -> bytes:
    """The same bytes with one other bit."""
    copy = bytearray(raw)
    copy[index] ^= 1
    return bytes(copy)


def _context(label: str, *parts: bytes | str) -> bytes:
    """A label and what follows it. Texts are ids."""
    tail = b"".join(UUID(part).bytes if isinstance(part, str) else part for part in parts)
    return f"magpie/1 {label}\0".encode() + tail


def _derive(secret: bytes, context: bytes) -> bytes:
    return HKDF(hashes.SHA256(), 32, b"", context).derive(secret)


def _box(secret: bytes, context: bytes, plain: bytes) -> bytes:
    nonce = os.urandom(12)
    return nonce + AESGCM(_derive(secret, context)).encrypt(nonce, plain, b"")


def _unbox(secret: bytes, context: bytes, box: bytes) -> bytes:
    try:
        return AESGCM(_derive(secret, context)).decrypt(box[:12], box[12:], b"")
    except (InvalidTag, ValueError) as error:
        raise RefusedError("the box does not open") from error


def _new_key() -> ec.EllipticCurvePrivateKey:
    return ec.generate_private_key(ec.SECP256R1())


def _point(key: ec.EllipticCurvePrivateKey) -> bytes:
    form = serialization.PublicFormat.UncompressedPoint
    return key.public_key().public_bytes(serialization.Encoding.X962, form)


def _public(point: bytes) -> ec.EllipticCurvePublicKey:
    _check(point.startswith(b"\4"), "the point is not uncompressed")
    try:
        return ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), point)
    except ValueError as error:
        raise RefusedError("the point is not on the curve") from error


def _verify(identity: bytes, signed: bytes, signature: bytes) -> None:
    halves = int.from_bytes(signature[:32]), int.from_bytes(signature[32:])
    try:
        _public(identity[:65]).verify(utils.encode_dss_signature(*halves), signed, ECDSA)
    except InvalidSignature as error:
        raise RefusedError("the signature is wrong") from error


def _split(raw: bytes, size: int) -> list[bytes]:
    return [raw[at : at + size] for at in range(0, len(raw), size)]


@dataclass(frozen=True)
class Keys:
    """An identity with its private halves and its recovery secret. The defaults are new ones."""

    user: str
    earlier: tuple[bytes, ...] = ()
    secret: bytes = field(default_factory=lambda: os.urandom(16))
    signing: ec.EllipticCurvePrivateKey = field(default_factory=_new_key)
    agreement: ec.EllipticCurvePrivateKey = field(default_factory=_new_key)

    @classmethod
    def from_backup(cls, secret: bytes, user: str, identity: bytes, backup: bytes) -> Self:
        """Opens a key backup."""
        plain = _unbox(secret, _context("backup", user, identity), backup)
        signing, agreement = (
            ec.derive_private_key(int.from_bytes(scalar), ec.SECP256R1())
            for scalar in _split(plain[:64], 32)
        )
        keys = cls(user, tuple(_split(plain[64:], 16)), secret, signing, agreement)
        _check(keys.identity == identity, "the backup holds other keys")
        return keys

    @cached_property
    def identity(self) -> bytes:
        """The public halves."""
        return _point(self.signing) + _point(self.agreement)

    @cached_property
    def backup(self) -> bytes:
        """The key backup."""
        pair = (self.signing, self.agreement)
        scalars = [key.private_numbers().private_value.to_bytes(32) for key in pair]
        context = _context("backup", self.user, self.identity)
        return _box(self.secret, context, b"".join([*scalars, *self.earlier]))

    def sign(self, signed: bytes) -> bytes:
        """A signature as r and s."""
        r, s = utils.decode_dss_signature(self.signing.sign(signed, ECDSA))
        return r.to_bytes(32) + s.to_bytes(32)


def phrase_positions(secret: bytes) -> list[int]:
    """Where the words of a recovery phrase stand in the list of BIP 39."""
    bits = "".join(f"{byte:08b}" for byte in secret + hashlib.sha256(secret).digest()[:1])
    return [int(bits[at : at + 11], 2) for at in range(0, 132, 11)]


def phrase_secret(positions: list[int]) -> bytes:
    """The recovery secret of a phrase."""
    secret = int("".join(f"{one:011b}" for one in positions)[:128], 2).to_bytes(16)
    _check(phrase_positions(secret) == positions, "the checksum is wrong")
    return secret


def safety_number(identities: dict[str, bytes]) -> str:
    """The 60 digits of two people, without spaces."""
    digests = (hashlib.sha256(_context("safety", *one)) for one in sorted(identities.items()))
    groups = _split(b"".join(digest.digest()[:30] for digest in digests), 5)
    return "".join(f"{int.from_bytes(group) % 100_000:05}" for group in groups)


@dataclass(frozen=True)
class KeyEpoch:
    """The fields of a record. `members` has their identities, in the record's order."""

    conversation: str
    number: int
    previous: bytes
    signer: str
    commitment: bytes
    members: dict[str, bytes]

    @classmethod
    def after(
        cls, before: Self | None, room: str, signer: str, members: dict[str, bytes], key: bytes
    ) -> Self:
        """The key epoch that follows another one, or the first."""
        number, previous = (before.number + 1, before.hash) if before else (1, NO_HASH)
        commitment = _derive(key, _context("commitment", room))
        return cls(room, number, previous, signer, commitment, dict(sorted(members.items())))

    @classmethod
    def from_record(cls, record: bytes, room: str) -> Self:
        """Reads a valid record."""
        rows = record[RECORD_HEAD.size : -64]
        _check(rows and len(rows) % RECORD_MEMBER.size == 0, "the length is wrong")
        _, _, number, previous, signer, commitment, _ = RECORD_HEAD.unpack_from(record)
        members = {
            str(UUID(bytes=id_)): one for id_, one in sorted(RECORD_MEMBER.iter_unpack(rows))
        }
        epoch = cls(room, number, previous, str(UUID(bytes=signer)), commitment, members)
        _check(number and len(members) <= 100 and epoch.body == record[:-64], "a field is wrong")
        _check(epoch.signer in members, "the signer is not listed")
        _verify(members[epoch.signer], _context("epoch", epoch.body), record[-64:])
        return epoch

    @cached_property
    def body(self) -> bytes:
        """The record up to its signature."""
        room, signer = UUID(self.conversation).bytes, UUID(self.signer).bytes
        fields = (1, room, self.number, self.previous, signer, self.commitment, len(self.members))
        rows = (UUID(user).bytes + identity for user, identity in self.members.items())
        return RECORD_HEAD.pack(*fields) + b"".join(rows)

    @cached_property
    def hash(self) -> bytes:
        """The name by which messages and the next record know it."""
        return hashlib.sha256(_context("epoch", self.body)).digest()

    def wrap(self, key: bytes, user: str, identity: bytes) -> bytes:
        """The epoch key for one identity."""
        own, theirs = _new_key(), identity[65:]
        context = _context("key", self.hash, user, _point(own), theirs)
        return _point(own) + _box(own.exchange(ec.ECDH(), _public(theirs)), context, key)

    def unwrap(self, wrapped: bytes, keys: Keys) -> bytes:
        """The epoch key, if it was wrapped for these keys."""
        point = wrapped[:65]
        context = _context("key", self.hash, keys.user, point, keys.identity[65:])
        key = _unbox(keys.agreement.exchange(ec.ECDH(), _public(point)), context, wrapped[65:])
        commitment = _derive(key, _context("commitment", self.conversation))
        _check(commitment == self.commitment, "the others got another key")
        return key

    def encrypt(self, key: bytes, sender: Keys, cid: str, content: Content | bytes) -> bytes:
        """A message. Content in bytes is taken as it is."""
        return self._seal(key, sender, _context("message", self.hash, sender.user, cid), content)

    def _seal(self, key: bytes, sender: Keys, context: bytes, content: Content | bytes) -> bytes:
        if not isinstance(content, bytes):
            text = json.dumps(content, ensure_ascii=False, separators=(",", ":")).encode()
            content = text.ljust(-(-len(text) // 64) * 64)
        box = _box(key, context, content)
        return b"\1" + self.hash + box + sender.sign(context + box)

    def decrypt(self, key: bytes, sender: str, cid: str, message: bytes) -> Content:
        """The content of a message."""
        return self._open(key, sender, _context("message", self.hash, sender, cid), message)

    def seal_signal(self, key: bytes, sender: Keys, route: Route, content: Content) -> bytes:
        """A signal of a call."""
        return self._seal(key, sender, self._signal_context(route), content)

    def open_signal(self, key: bytes, route: Route, signal: bytes) -> Content:
        """The content of a signal."""
        return self._open(key, route[1], self._signal_context(route), signal)

    def _signal_context(self, route: Route) -> bytes:
        seq, *ids = route
        return _context("signal", self.hash, self.conversation, seq.to_bytes(8), *ids)

    def _open(self, key: bytes, sender: str, context: bytes, message: bytes) -> Content:
        _check(189 <= len(message) <= 40_960, "the length is wrong")
        _check(message.startswith(b"\1" + self.hash), "it names another key epoch")
        _check(sender in self.members, "the sender is not listed")
        box = message[33:-64]
        _verify(self.members[sender], context + box, message[-64:])
        try:
            content: Content = json.loads(_unbox(key, context, box).decode())
        except ValueError as error:
            raise RefusedError("the content is no JSON") from error
        _check(isinstance(content, dict), "the content is no object")
        _check(isinstance(content.get("text", ""), str), "the text is no string")
        return content


def signed_record(body: bytes, signer: Keys) -> bytes:
    """A whole record."""
    return body + signer.sign(_context("epoch", body))


def encrypt_file(key: bytes, plain: bytes) -> bytes:
    """A file as it is uploaded."""
    pieces = enumerate(_split(plain, PIECE_BYTES) or [b""])
    return FILE_HEAD + b"".join(_box(key, _context("file", n.to_bytes(4)), p) for n, p in pieces)


def _pieces(file: bytes) -> list[bytes]:
    return _split(file[len(FILE_HEAD) :], PIECE_BYTES + 28)


def file_digest(file: bytes) -> bytes:
    """What a message says of an encrypted file."""
    return hashlib.sha256(b"".join(hashlib.sha256(p).digest() for p in _pieces(file))).digest()


def decrypt_file(key: bytes, digest: bytes, file: bytes) -> bytes:
    """The plain bytes of a download."""
    _check(file.startswith(FILE_HEAD) and _pieces(file), "it is no encrypted file")
    _check(file_digest(file) == digest, "the digest is another")
    pieces = enumerate(_pieces(file))
    return b"".join(_unbox(key, _context("file", n.to_bytes(4)), p) for n, p in pieces)
