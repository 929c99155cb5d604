// What the browsers of a call tell each other, as the bytes that the server passes on.

/** The bytes of a signal for the device `to`, or for everybody if there is none. */
export async function seal(store, conversation, seq, to, signal) {
  return new TextEncoder().encode(JSON.stringify(signal));
}

/** The signal in a `signal` frame, whose `data` is Base64, or null if it must be ignored. */
export async function unseal(store, frame) {
  try {
    const bytes = Uint8Array.from(atob(frame.data), (c) => c.charCodeAt(0));
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    return null;
  }
}
