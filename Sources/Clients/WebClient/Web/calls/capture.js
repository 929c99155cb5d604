// The user's microphone, camera and screen during a call.
import { Failure, ignoreExpected } from "../data/failure.js";

const CAMERA = { width: { ideal: 960 }, height: { ideal: 540 }, frameRate: { ideal: 24 } };
const DENIED = { audio: "microphoneDenied", video: "cameraDenied" };
const MISSING = { audio: "noMicrophone", video: "noCamera" };
const BUSY = { audio: "microphoneBusy", video: "cameraBusy" };

// The screens have a sentence for each reason.
export const failure = (reason, cause) =>
  Object.assign(new Failure(cause?.message ?? reason, { cause }), { reason });

function explained(kind, error) {
  if (/^(NotAllowed|Security)Error$/.test(error.name)) return failure(DENIED[kind], error);
  if (/^(NotFound|Overconstrained)Error$/.test(error.name)) return failure(MISSING[kind], error);
  return /^(NotReadable|Abort)Error$/.test(error.name) ? failure(BUSY[kind], error) : error;
}

const tracksOf = (kind, request) =>
  request.then(
    (stream) => stream.getTracks(),
    (error) => {
      throw explained(kind, error);
    },
  );

export class Capture {
  tracks = { audio: null, video: null, screen: null };
  chosen = {}; // kind → the id of the device
  turns = { audio: 0, video: 0, screen: 0 }; // Of two requests for a kind, the later one counts.
  isMuted = false;
  isClosed = false;
  stream;
  screen = null;
  onChange = () => {};

  // One question covers both devices. Without a camera, the call goes on with sound alone.
  async open(hasVideo) {
    const ask = (video) =>
      tracksOf("audio", navigator.mediaDevices.getUserMedia({ audio: true, video }));
    const tracks = (hasVideo && (await ask(CAMERA).catch(ignoreExpected))) || (await ask(false));
    for (const track of tracks) this.put(track.kind, track);
  }

  // The system mutes a track, for example while a phone call has the microphone.
  get flags() {
    const { audio, video, screen } = this.tracks;
    return {
      isMuted: this.isMuted,
      isMicrophoneLost: !audio || Boolean(audio.muted),
      hasCamera: Boolean(video) && !video.muted,
      hasScreen: Boolean(screen),
    };
  }

  async setMicrophone(isOn) {
    this.isMuted = !isOn;
    if (this.tracks.audio) this.tracks.audio.enabled = isOn;
    this.onChange();
    if (isOn && this.flags.isMicrophoneLost) await this.start("audio");
  }

  async setCamera(isOn) {
    if (isOn) await this.start("video");
    else this.stop("video");
  }

  async setScreen(isOn) {
    if (!isOn) return this.stop("screen");
    await this.take("screen", navigator.mediaDevices.getDisplayMedia());
  }

  // Phones open only one device of a kind, so the old one stops first.
  async useDevice(kind, id) {
    const before = this.chosen[kind];
    this.chosen[kind] = id;
    if (kind === "video" && !this.tracks.video) return;
    this.tracks[kind]?.stop();
    await this.start(kind).catch(async (error) => {
      this.chosen[kind] = before;
      await this.start(kind).catch(ignoreExpected);
      throw error;
    });
  }

  start(kind) {
    const id = this.chosen[kind];
    const wish = { ...(kind === "video" && CAMERA), ...(id && { deviceId: { exact: id } }) };
    return this.take(kind, navigator.mediaDevices.getUserMedia({ [kind]: wish }));
  }

  async take(kind, request) {
    const turn = ++this.turns[kind];
    let track = null;
    try {
      [track] = await tracksOf(kind === "audio" ? kind : "video", request);
    } finally {
      if (turn === this.turns[kind] && !this.isClosed) this.put(kind, track);
      else track?.stop();
    }
  }

  stop(kind) {
    this.turns[kind]++;
    this.put(kind, null);
  }

  put(kind, track) {
    this.tracks[kind]?.stop();
    this.tracks[kind] = track;
    if (track) {
      track.enabled = kind !== "audio" || !this.isMuted;
      track.onmute = track.onunmute = () => this.onChange();
      track.onended = () => this.lose(kind);
    }
    const { audio, video, screen } = this.tracks;
    if (kind === "screen") this.screen = screen && new MediaStream([screen]);
    else this.stream = new MediaStream([audio, video].filter(Boolean));
    this.onChange();
  }

  // When a headset is unplugged, the device's own microphone takes over.
  lose(kind) {
    this.chosen[kind] = undefined;
    this.stop(kind);
    if (kind === "audio") this.start(kind).catch(ignoreExpected);
  }

  close() {
    this.isClosed = true;
    this.onChange = () => {};
    for (const kind of Object.keys(this.tracks)) this.stop(kind);
  }
}
