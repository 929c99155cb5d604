// The format of an encrypted file (docs/api/encryption.md). Files are Blobs, and only one piece
// at a time is in the page's memory.
import {
  areEqual,
  BOX_OVERHEAD,
  box,
  demand,
  join,
  label,
  random,
  sha256,
  uint32,
  unbox,
} from "../primitives.js";

const HEADER = new TextEncoder().encode("MAGPIE\0\x01");
const PLAIN_PIECE_BYTES = 1 << 20;
const PIECE_BYTES = PLAIN_PIECE_BYTES + BOX_OVERHEAD;
const KEY_BYTES = 32;

const contextOf = (index) => join(label("file"), uint32(index));
const bytesOf = async (blob) => new Uint8Array(await blob.arrayBuffer());
const digestOf = (hashes) => sha256(join(...hashes));
const pieceCountOf = (size) => Math.max(1, Math.ceil(size / PLAIN_PIECE_BYTES));

export const newFileKey = () => random(KEY_BYTES);
export const encryptedSizeOf = (size) => HEADER.length + size + pieceCountOf(size) * BOX_OVERHEAD;

// Answers {file, digest}. Only tests choose the nonces.
export async function encryptFile(key, plain, { signal, nonces = [] } = {}) {
  const parts = [HEADER];
  const hashes = [];
  for (let index = 0; index < pieceCountOf(plain.size); index++) {
    signal?.throwIfAborted();
    const start = index * PLAIN_PIECE_BYTES;
    const bytes = await bytesOf(plain.slice(start, start + PLAIN_PIECE_BYTES));
    const piece = await box(key, contextOf(index), bytes, nonces[index]);
    hashes.push(await sha256(piece));
    parts.push(new Blob([piece]));
  }
  return { file: new Blob(parts), digest: await digestOf(hashes) };
}

async function* piecesOf(file) {
  for (let start = HEADER.length; start < file.size; start += PIECE_BYTES)
    yield bytesOf(file.slice(start, start + PIECE_BYTES));
}

// Answers the plain file, or throws a Refusal. All members know the key, so only the digest in the
// signed message shows that the bytes are the sender's.
export async function decryptFile(key, digest, file) {
  const header = await bytesOf(file.slice(0, HEADER.length));
  demand(areEqual(header, HEADER) && file.size > HEADER.length, "malformed");
  const hashes = [];
  for await (const piece of piecesOf(file)) hashes.push(await sha256(piece));
  demand(areEqual(await digestOf(hashes), digest), "digest");
  const parts = [];
  for await (const piece of piecesOf(file))
    parts.push(new Blob([await unbox(key, contextOf(parts.length), piece)]));
  return new Blob(parts);
}
