// The building blocks of docs/api/encryption.md, on top of WebCrypto. Bytes are Uint8Arrays.
import { Failure } from "../data/failure.js";

const NONCE_BYTES = 12;
export const BOX_OVERHEAD = NONCE_BYTES + 16;

// Input that a client must not accept. `check` names what it has failed.
export class Refusal extends Failure {
  check;

  constructor(check) {
    super(check);
    this.check = check;
  }
}

export function demand(condition, check) {
  if (!condition) throw new Refusal(check);
}

// WebCrypto and atob report bad input with a DOMException. Other errors are mistakes in the code.
export const asRefusal = (error, check) =>
  error instanceof DOMException ? new Refusal(check) : error;

// ---- bytes ----

export function join(...parts) {
  const joined = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let offset = 0;
  for (const part of parts) {
    joined.set(part, offset);
    offset += part.length;
  }
  return joined;
}

// The last part may be shorter.
export const split = (bytes, size) =>
  Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) =>
    bytes.subarray(index * size, (index + 1) * size),
  );

export const areEqual = (a, b) => a.length === b.length && a.every((byte, i) => byte === b[i]);
export const random = (count) => crypto.getRandomValues(new Uint8Array(count));
export const label = (name) => new TextEncoder().encode(`magpie/1 ${name}\0`);
export const uint32 = (value) => Uint8Array.of(value >>> 24, value >>> 16, value >>> 8, value);

// The big-endian number in up to six bytes.
export const numberOf = (bytes) => bytes.reduce((sum, byte) => sum * 256 + byte, 0);

// An id has one spelling, or a server could repeat a message under a cid in capitals.
export const isId = (value) =>
  typeof value === "string" && /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(value);

export function idBytes(id) {
  demand(isId(id), "malformed");
  return Uint8Array.from(id.match(/\w\w/g), (pair) => Number.parseInt(pair, 16));
}

export const idOf = (bytes) =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0"))
    .join("")
    .replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");

// A call takes only so many arguments, hence the parts.
export const toBase64 = (bytes) =>
  btoa(
    split(bytes, 8192)
      .map((part) => String.fromCharCode.apply(null, part))
      .join(""),
  );

export function fromBase64(text) {
  demand(typeof text === "string", "malformed");
  try {
    const characters = atob(text);
    const bytes = new Uint8Array(characters.length);
    for (let i = 0; i < bytes.length; i++) bytes[i] = characters.charCodeAt(i);
    return bytes;
  } catch (error) {
    throw asRefusal(error, "malformed");
  }
}

// ---- hashes and boxes ----

export const sha256 = async (bytes) => new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));

// A page of messages has one secret, and a file has one for all its pieces.
const imported = new WeakMap(); // secret → the promise of its CryptoKey

function keyOf(secret) {
  if (!imported.has(secret))
    imported.set(
      secret,
      crypto.subtle.importKey("raw", secret, "HKDF", false, ["deriveBits", "deriveKey"]),
    );
  return imported.get(secret);
}

const hkdf = (info) => ({ name: "HKDF", hash: "SHA-256", salt: new Uint8Array(), info });

export const derive = async (secret, context) =>
  new Uint8Array(await crypto.subtle.deriveBits(hkdf(context), await keyOf(secret), 256));

async function boxKey(secret, context, use) {
  const aes = { name: "AES-GCM", length: 256 };
  return crypto.subtle.deriveKey(hkdf(context), await keyOf(secret), aes, false, [use]);
}

// Only tests choose the nonce.
export async function box(secret, context, plain, nonce = random(NONCE_BYTES)) {
  const key = await boxKey(secret, context, "encrypt");
  const sealed = await crypto.subtle.encrypt({ name: "AES-GCM", iv: nonce }, key, plain);
  return join(nonce, new Uint8Array(sealed));
}

export async function unbox(secret, context, bytes) {
  demand(bytes.length >= BOX_OVERHEAD, "malformed");
  const key = await boxKey(secret, context, "decrypt");
  const gcm = { name: "AES-GCM", iv: bytes.subarray(0, NONCE_BYTES) };
  try {
    return new Uint8Array(await crypto.subtle.decrypt(gcm, key, bytes.subarray(NONCE_BYTES)));
  } catch (error) {
    throw asRefusal(error, "box");
  }
}
