// Signatures and key agreement on P-256. A pair is {point, key}, whose key is a private CryptoKey.
import { asRefusal, demand, fromBase64, split, toBase64 } from "./primitives.js";

export const POINT_BYTES = 65;
export const SIGNATURE_BYTES = 64;
export const SIGNING = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
export const AGREEMENT = { name: "ECDH", namedCurve: "P-256" };
const VERIFIERS = 500;
// The curve is y² = x³ - 3x + B modulo PRIME.
const PRIME = 0xffffffff00000001000000000000000000000000ffffffffffffffffffffffffn;
const B = 0x5ac635d8aa3a93e7b3ebbd55769886bc651d06b0cc53b0f63bce3c3e27d2604bn;

const verifiers = new Map(); // point in Base64 → the promise of its CryptoKey

const privateUse = (purpose) => (purpose === SIGNING ? "sign" : "deriveBits");
const toUrlBase64 = (bytes) =>
  toBase64(bytes).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");

export async function newPair(purpose) {
  const keys = await crypto.subtle.generateKey(purpose, true, [privateUse(purpose)]);
  const point = new Uint8Array(await crypto.subtle.exportKey("raw", keys.publicKey));
  return { point, key: keys.privateKey };
}

// A JSON Web Key is the only form in which all browsers give and take a bare scalar.
export async function scalarOf({ key }) {
  const { d } = await crypto.subtle.exportKey("jwk", key);
  return fromBase64(d.replaceAll("-", "+").replaceAll("_", "/"));
}

export async function pairOf(purpose, point, scalar) {
  const [x, y, d] = [point.subarray(1, 33), point.subarray(33), scalar].map(toUrlBase64);
  const jwk = { kty: "EC", crv: "P-256", x, y, d };
  try {
    const key = await crypto.subtle.importKey("jwk", jwk, purpose, false, [privateUse(purpose)]);
    return { point, key };
  } catch (error) {
    throw asRefusal(error, "point");
  }
}

// WebKit on Linux imports any point. An agreement with one off the curve can give away the scalar.
function isOnCurve(point) {
  const [x, y] = split(point.subarray(1), 32).map((bytes) =>
    bytes.reduce((sum, byte) => sum * 256n + BigInt(byte), 0n),
  );
  return x < PRIME && y < PRIME && (x ** 3n - 3n * x + B - y * y) % PRIME === 0n;
}

export function checkPoint(point) {
  demand(point.length === POINT_BYTES && point[0] === 4 && isOnCurve(point), "point");
}

async function publicKey(purpose, point) {
  checkPoint(point);
  const uses = purpose === SIGNING ? ["verify"] : [];
  try {
    return await crypto.subtle.importKey("raw", point, purpose, false, uses);
  } catch (error) {
    throw asRefusal(error, "point");
  }
}

export const sign = async ({ key }, data) =>
  new Uint8Array(await crypto.subtle.sign(SIGNING, key, data));

// Importing a point takes as long as verifying with it, and a page has few senders.
function verifierOf(point) {
  const name = toBase64(point);
  if (!verifiers.has(name)) {
    if (verifiers.size >= VERIFIERS) verifiers.delete(verifiers.keys().next().value);
    verifiers.set(name, publicKey(SIGNING, point));
  }
  return verifiers.get(name);
}

export async function isSigned(point, data, signature) {
  try {
    return await crypto.subtle.verify(SIGNING, await verifierOf(point), signature, data);
  } catch (error) {
    throw asRefusal(error, "signature");
  }
}

export async function agree({ key }, point) {
  const other = { name: "ECDH", public: await publicKey(AGREEMENT, point) };
  try {
    return new Uint8Array(await crypto.subtle.deriveBits(other, key, 256));
  } catch (error) {
    throw asRefusal(error, "point");
  }
}
