// Recording a voice message, in place of the composer's line.
import { Failure, ignoreExpected } from "../data/failure.js";
import { playback } from "../message/playback.js";
import { wave } from "../message/player.js";
import { BARS, previewOf } from "../message/sound.js";
import { iconButton } from "../parts/controls.js";
import { $, el } from "../parts/dom.js";
import { lengthOf } from "../parts/times.js";
import { t } from "../parts/words.js";

const TICK_MS = 100;
const LONGEST_SECONDS = 3600;
// AAC plays everywhere, but not all browsers can record it.
const TYPES = {
  "audio/mp4;codecs=mp4a.40.2": "m4a",
  "audio/webm;codecs=opus": "webm",
  "audio/ogg;codecs=opus": "ogg",
  "audio/mp4": "m4a",
};

// The loudest of each stretch, with the loudest of all at full height.
function barsOf(levels) {
  const loudest = levels.reduce((most, level) => Math.max(most, level), 1);
  const step = levels.length / BARS;
  return Array.from({ length: BARS }, (_, i) =>
    Math.round((255 * Math.max(0, ...levels.slice(i * step, Math.ceil((i + 1) * step)))) / loudest),
  );
}

export class Recording {
  constructor() {
    this.ended = new Promise((resolve) => {
      this.end = resolve;
    });
  }

  // When the user goes elsewhere, what was said so far waits in the tray.
  setAside() {
    this.end("keep");
  }

  // Answers {file, preview, isToBeSent}, or nothing if it was thrown away.
  async run() {
    const stream = await navigator.mediaDevices.getUserMedia({ audio: true }).catch((error) => {
      ignoreExpected(error, "NotFoundError", "OverconstrainedError");
      throw new Failure(t("noMicrophone"));
    });
    const context = new AudioContext();
    playback.pause();
    try {
      return await this.record(stream, context);
    } finally {
      for (const track of stream.getTracks()) track.stop();
      context.close();
      $("recording").hidden = true;
      $("writing").hidden = false;
    }
  }

  async record(stream, context) {
    const [mimeType, ending] = Object.entries(TYPES).find(([type]) =>
      MediaRecorder.isTypeSupported(type),
    );
    const recorder = new MediaRecorder(stream, { mimeType, audioBitsPerSecond: 48_000 });
    const analyser = context.createAnalyser();
    const pieces = [];
    const levels = [];
    const samples = new Uint8Array(analyser.fftSize);
    const began = performance.now();
    const seconds = () => (performance.now() - began) / 1000;
    const stopped = new Promise((resolve) => {
      recorder.onstop = resolve;
    });
    const paint = this.show();
    context.createMediaStreamSource(stream).connect(analyser);
    recorder.ondataavailable = ({ data }) => pieces.push(data);
    recorder.start();
    const timer = setInterval(() => {
      analyser.getByteTimeDomainData(samples);
      levels.push(Math.min(255, 3 * (Math.max(...samples) - 128)));
      paint(seconds(), levels.slice(-BARS));
      if (seconds() >= LONGEST_SECONDS) this.setAside();
    }, TICK_MS);
    const fate = await Promise.race([this.ended, stopped.then(() => "keep")]);
    const length = Math.max(1, Math.round(seconds()));
    clearInterval(timer);
    recorder.stop();
    await stopped;
    const file = new File(pieces, `${t("voiceMessage")}.${ending}`, { type: mimeType });
    return fate === "drop" || !file.size
      ? {}
      : { file, preview: previewOf(length, barsOf(levels)), isToBeSent: fate === "send" };
  }

  show() {
    const length = el("b", { role: "timer" }, lengthOf(0));
    const send = iconButton(
      { icon: "send", label: t("send"), run: () => this.end("send") },
      "send",
    );
    let bars = wave([], 0);
    $("recording").replaceChildren(
      iconButton({ icon: "bin", label: t("throwTheRecordingAway"), run: () => this.end("drop") }),
      el("i", { class: "live" }),
      length,
      bars,
      send,
    );
    $("recording").hidden = false;
    $("writing").hidden = true;
    send.focus();
    return (seconds, levels) => {
      length.textContent = lengthOf(seconds);
      bars.replaceWith(
        (bars = wave([...levels, ...Array(BARS - levels.length).fill(0)], levels.length)),
      );
    };
  }
}
