// What the browsers of a call tell each other, as the bytes that the server passes on: JSON, which
// encryption/signals.js seals wherever a message would be encrypted.
import { Failure, ignoreExpected } from "../data/failure.js";

const ownDevice = (store) => ({ user: store.me.id, device: store.device });

// The bytes of a signal for the device `to`, or for everybody if there is none. It fails where a
// message could not be written, as on a locked device.
export async function seal(store, conversation, seq, to, signal) {
  const c = store.at(conversation);
  const encryption = c.isEncrypted && (await store.loadEncryption());
  if (!encryption || !(await encryption.mustEncrypt(c)))
    return new TextEncoder().encode(JSON.stringify(signal));
  return encryption.signals.seal({ conversation, seq, from: ownDevice(store), to }, signal);
}

// Fails, with words for the user, if no signal could be sealed.
export async function checkSealing(store, conversation) {
  await seal(store, conversation, 0, undefined, {});
}

// Whether a person has left an encrypted conversation or has other keys. The server could go on
// giving them a seat.
export function isDistrusted(store, conversation, user) {
  const c = store.at(conversation);
  return c.isEncrypted && Boolean(store.encryption?.signals.distrusts(c, user));
}

// The signal in a frame, or null if it must be ignored.
export async function unseal(store, frame) {
  const signal = await open(store, frame).catch((error) =>
    ignoreExpected(error, "InvalidCharacterError"),
  );
  return signal?.constructor === Object ? signal : null;
}

async function open(store, { conversation, seq, user, device, toDevice, data = "" }) {
  const c = store.at(conversation);
  const bytes = Uint8Array.from(atob(data), (character) => character.charCodeAt(0));
  if (c.isEncrypted) await store.loadEncryption();
  if (!c.isEncrypted) return parse(bytes);
  const to = toDevice && ownDevice(store);
  const route = { conversation, seq: Number(seq), from: { user, device }, to };
  return store.encryption.signals.open(route, bytes);
}

function parse(bytes) {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch (cause) {
    throw new Failure(cause.message, { cause });
  }
}
