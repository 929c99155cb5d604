// This tab's call.
//
// `startCall` and `joinCall` throw a Failure whose `reason` is one of insecure, unsupported, denied,
// noMicrophone, microphoneBusy, offline, full, ended, refused and busy (this tab is in another call).
// A call has ended for one of these reasons: hungUp, ended (the others have left), declined,
// unanswered, full, refused (the user may no longer be in it), offline, noPath (the browsers found no
// way to each other) and noReply (the other browser did not take part in connecting).
// The switches and `useDevice` throw a Failure with denied, noMicrophone, microphoneBusy, noCamera
// or cameraBusy. `kind` is "audioinput" or "videoinput".
export class Call extends EventTarget {
  conversation;
  seq;
  state = "ringing"; // or connecting, connected, reconnecting, ended
  reason;
  startedMs; // By Date.now(), once it has first connected.
  local; // {user, device, state, stream, screen, isMuted, isMicrophoneLost, hasCamera}
  peers = []; // The same. `screen` is a MediaStream while a screen is shared.

  async setMicrophone(_on) {}
  async setCamera(_on) {}
  async setScreen(_on) {}
  async useDevice(_kind, _id) {}
  hangUp() {}
  async stats() {}
}

export const current = () => undefined;
export async function startCall(_store, _conversation, _options) {}
export async function joinCall(_store, _conversation, _seq, _options) {}
