// The record of a key epoch, and its key as it is wrapped for a member.
//
// A key epoch is {conversation, number, hash, previous, signer, commitment, members, key?}. Hashes
// and the commitment are Base64, `members` is {user: identity}, and `key` is bytes.
import {
  AGREEMENT,
  agree,
  isSigned,
  newPair,
  POINT_BYTES,
  SIGNATURE_BYTES,
  sign,
} from "./curve.js";
import { agreementPoint, signingPoint } from "./identity.js";
import {
  box,
  demand,
  derive,
  fromBase64,
  idBytes,
  idOf,
  join,
  label,
  numberOf,
  sha256,
  split,
  toBase64,
  uint32,
  unbox,
} from "./primitives.js";

export const MEMBERS_MAX = 100;
export const KEY_BYTES = 32;
const VERSION = 1;
const HEADER_BYTES = 102;
const MEMBER_BYTES = 146;
const WRAPPED_BYTES = 125;
const NO_HASH = toBase64(new Uint8Array(32));

const commitmentOf = async (key, conversation) =>
  toBase64(await derive(key, join(label("commitment"), idBytes(conversation))));

// Answers {keyEpoch, record} for the key epoch after `before`, or for the first one without it.
export async function makeRecord(conversation, before, members, key, keys) {
  const users = Object.keys(members).sort();
  const keyEpoch = {
    conversation,
    number: (before?.number ?? 0) + 1,
    previous: before?.hash ?? NO_HASH,
    signer: keys.user,
    commitment: await commitmentOf(key, conversation),
    members: Object.fromEntries(users.map((user) => [user, members[user]])),
    key,
  };
  const body = join(
    [VERSION],
    idBytes(conversation),
    uint32(keyEpoch.number),
    fromBase64(keyEpoch.previous),
    idBytes(keyEpoch.signer),
    fromBase64(keyEpoch.commitment),
    [users.length],
    ...users.flatMap((user) => [idBytes(user), fromBase64(members[user])]),
  );
  const signed = join(label("epoch"), body);
  keyEpoch.hash = toBase64(await sha256(signed));
  return { keyEpoch, record: join(body, await sign(keys.signing, signed)) };
}

function parse(body) {
  const count = body[HEADER_BYTES - 1];
  demand(body[0] === VERSION && count >= 1 && count <= MEMBERS_MAX, "malformed");
  demand(body.length === HEADER_BYTES + count * MEMBER_BYTES, "malformed");
  const rows = split(body.subarray(HEADER_BYTES), MEMBER_BYTES).map((row) => [
    idOf(row.subarray(0, 16)),
    toBase64(row.subarray(16)),
  ]);
  const number = numberOf(body.subarray(17, 21));
  const ascends = rows.every(([user], index) => index === 0 || rows[index - 1][0] < user);
  demand(number >= 1 && ascends, "malformed");
  return {
    conversation: idOf(body.subarray(1, 17)),
    number,
    previous: toBase64(body.subarray(21, 53)),
    signer: idOf(body.subarray(53, 69)),
    commitment: toBase64(body.subarray(69, 101)),
    members: Object.fromEntries(rows),
  };
}

// Answers the key epoch of a valid record. trust.js decides whether to trust it.
export async function openRecord(record, conversation) {
  const body = record.subarray(0, -SIGNATURE_BYTES);
  const keyEpoch = parse(body);
  demand(keyEpoch.conversation === conversation, "conversation");
  demand(Object.hasOwn(keyEpoch.members, keyEpoch.signer), "member");
  const point = signingPoint(keyEpoch.members[keyEpoch.signer]);
  const signed = join(label("epoch"), body);
  demand(await isSigned(point, signed, record.subarray(-SIGNATURE_BYTES)), "signature");
  return { ...keyEpoch, hash: toBase64(await sha256(signed)) };
}

// ---- wrapped keys ----

const wrapContext = ({ hash }, { user, identity }, point) =>
  join(label("key"), fromBase64(hash), idBytes(user), point, agreementPoint(identity));

// `receiver` is {user, identity}. Only tests choose the pair and the nonce.
export async function wrapKey(keyEpoch, receiver, chosenPair, nonce) {
  const pair = chosenPair ?? (await newPair(AGREEMENT));
  const shared = await agree(pair, agreementPoint(receiver.identity));
  const context = wrapContext(keyEpoch, receiver, pair.point);
  return join(pair.point, await box(shared, context, keyEpoch.key, nonce));
}

export async function unwrapKey(wrapped, keyEpoch, keys) {
  demand(wrapped.length === WRAPPED_BYTES, "malformed");
  const point = wrapped.subarray(0, POINT_BYTES);
  const shared = await agree(keys.agreement, point);
  const context = wrapContext(keyEpoch, keys, point);
  const key = await unbox(shared, context, wrapped.subarray(POINT_BYTES));
  demand((await commitmentOf(key, keyEpoch.conversation)) === keyEpoch.commitment, "commitment");
  return key;
}
