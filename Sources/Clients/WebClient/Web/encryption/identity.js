// A person's identity, its key backup, and the safety number of two people.
//
// An identity is the Base64 of its two points, so that `===` compares it. `keys` are the private
// halves of one: {user, identity, signing, agreement}, with a pair of curve.js for each purpose.
import { AGREEMENT, checkPoint, newPair, POINT_BYTES, pairOf, SIGNING, scalarOf } from "./curve.js";
import {
  BOX_OVERHEAD,
  box,
  demand,
  fromBase64,
  idBytes,
  join,
  label,
  numberOf,
  sha256,
  split,
  toBase64,
  unbox,
} from "./primitives.js";

export const SECRET_BYTES = 16;
export const EARLIER_MAX = 19;
const SCALAR_BYTES = 32;

export const signingPoint = (identity) => fromBase64(identity).subarray(0, POINT_BYTES);
export const agreementPoint = (identity) => fromBase64(identity).subarray(POINT_BYTES);

export async function checkIdentity(identity) {
  checkPoint(signingPoint(identity));
  checkPoint(agreementPoint(identity));
}

// Answers {identity, scalars}: the signing scalar and the agreement scalar, joined.
export async function newIdentity() {
  const pairs = await Promise.all([SIGNING, AGREEMENT].map(newPair));
  return {
    identity: toBase64(join(...pairs.map(({ point }) => point))),
    scalars: join(...(await Promise.all(pairs.map(scalarOf)))),
  };
}

export async function keysOf(user, { identity, scalars }) {
  const [signing, agreement] = await Promise.all([
    pairOf(SIGNING, signingPoint(identity), scalars.subarray(0, SCALAR_BYTES)),
    pairOf(AGREEMENT, agreementPoint(identity), scalars.subarray(SCALAR_BYTES)),
  ]);
  return { user, identity, signing, agreement };
}

// ---- key backups ----

const backupContext = (user, identity) =>
  join(label("backup"), idBytes(user), fromBase64(identity));

// `earlier` are the recovery secrets of earlier identities, the newest first.
export const makeBackup = (secret, user, { identity, scalars, earlier }, nonce) =>
  box(secret, backupContext(user, identity), join(scalars, ...earlier), nonce);

// Answers what `makeBackup` took.
export async function openBackup(secret, user, identity, backup) {
  const count = (backup.length - BOX_OVERHEAD - 2 * SCALAR_BYTES) / SECRET_BYTES;
  demand(Number.isInteger(count) && count >= 0 && count <= EARLIER_MAX, "malformed");
  const plain = await unbox(secret, backupContext(user, identity), backup);
  return {
    identity,
    scalars: plain.subarray(0, 2 * SCALAR_BYTES),
    earlier: split(plain.subarray(2 * SCALAR_BYTES), SECRET_BYTES),
  };
}

// ---- safety numbers ----

// `identities` is {user: identity}. The answer has groups of five digits with spaces between.
export async function safetyNumber(identities) {
  const hashes = await Promise.all(
    Object.keys(identities)
      .sort()
      .map((user) => sha256(join(label("safety"), idBytes(user), fromBase64(identities[user])))),
  );
  return hashes
    .flatMap((hash) => split(hash.subarray(0, 30), 5))
    .map((group) => String(numberOf(group) % 100_000).padStart(5, "0"))
    .join(" ");
}
