// The bytes of an encrypted message: a box under the key of a key epoch, signed by its sender.
// The signals of a call have the same layout.
import { decodeContent, encodeContent } from "./content.js";
import { isSigned, SIGNATURE_BYTES, sign } from "./curve.js";
import { signingPoint } from "./identity.js";
import { box, demand, fromBase64, idBytes, join, label, toBase64, unbox } from "./primitives.js";

export const MESSAGE_BYTES_MAX = 40_960;
const MESSAGE_BYTES_MIN = 189;
const VERSION = 1;
const BOX_OFFSET = 33;

// The context says what the bytes are for. Only tests choose the nonce.
export async function boxAndSign(content, keyEpoch, keys, context, nonce) {
  const boxed = await box(keyEpoch.key, context, encodeContent(content), nonce);
  const signature = await sign(keys.signing, join(context, boxed));
  return join([VERSION], fromBase64(keyEpoch.hash), boxed, signature);
}

// The hash of the key epoch that a message names.
export function hashOf(bytes) {
  demand(bytes.length >= MESSAGE_BYTES_MIN && bytes.length <= MESSAGE_BYTES_MAX, "malformed");
  demand(bytes[0] === VERSION, "malformed");
  return toBase64(bytes.subarray(1, BOX_OFFSET));
}

// Answers the content's bytes, or null if the signature holds but the key epoch has no key.
export async function verifyAndUnbox(bytes, keyEpoch, sender, context) {
  demand(hashOf(bytes) === keyEpoch.hash, "epoch");
  demand(Object.hasOwn(keyEpoch.members, sender), "member");
  const boxed = bytes.subarray(BOX_OFFSET, -SIGNATURE_BYTES);
  const point = signingPoint(keyEpoch.members[sender]);
  const signature = bytes.subarray(-SIGNATURE_BYTES);
  demand(await isSigned(point, join(context, boxed), signature), "signature");
  return keyEpoch.key ? unbox(keyEpoch.key, context, boxed) : null;
}

const contextOf = ({ hash }, sender, cid) =>
  join(label("message"), fromBase64(hash), idBytes(sender), idBytes(cid));

// An edit takes the cid of the original message.
export async function makeMessage(content, keyEpoch, keys, cid, nonce) {
  return boxAndSign(content, keyEpoch, keys, contextOf(keyEpoch, keys.user, cid), nonce);
}

export async function openMessage(bytes, keyEpoch, sender, cid) {
  const plain = await verifyAndUnbox(bytes, keyEpoch, sender, contextOf(keyEpoch, sender, cid));
  return plain && decodeContent(plain);
}
