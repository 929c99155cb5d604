// The tones of a call, of which only one tab plays one at a time.
import { ignoreExpected } from "../../data/failure.js";

// Each is a loop of so many seconds. A note is [start, length, frequency].
const TONES = {
  ring: {
    seconds: 2.6,
    volume: 0.25,
    notes: [784, 988, 1175, 784, 988, 1175].map((hz, i) => [0.16 * i + (i > 2 ? 0.2 : 0), 0.4, hz]),
  },
  // The caller hears this one, and so does whoever is called during another call.
  wait: { seconds: 4, volume: 0.06, notes: [[0, 1, 425]] },
};
const RATE = 22_050;

// A looped buffer needs no timer, which a hidden tab would run late.
function play({ seconds, volume, notes }) {
  const context = new AudioContext();
  const buffer = context.createBuffer(1, seconds * RATE, RATE);
  const samples = buffer.getChannelData(0);
  for (const [start, length, frequency] of notes)
    for (let i = 0; i < length * RATE; i++) {
      const at = i / RATE;
      const envelope = Math.min(1, at * 100) * (1 - at / length);
      samples[Math.round(start * RATE) + i] +=
        volume * envelope * Math.sin(2 * Math.PI * frequency * at);
    }
  const source = new AudioBufferSourceNode(context, { buffer, loop: true });
  source.connect(context.destination);
  source.start();
  return context;
}

export class Tone {
  #lock;
  #name;
  #playing; // Aborting it ends the tone, or the wait for the lock.

  constructor(user) {
    this.#lock = `magpie-tone-${user}`;
  }

  // Takes a key of TONES, or nothing for silence. If the tab that sounds is closed, another goes on.
  set(name) {
    if (name === this.#name) return;
    this.#name = name;
    this.#playing?.abort();
    if (!name) return;
    this.#playing = new AbortController();
    const { signal } = this.#playing;
    const sound = async () => {
      if (signal.aborted) return;
      const context = play(TONES[name]);
      await new Promise((end) => signal.addEventListener("abort", end));
      await context.close();
    };
    (navigator.locks?.request(this.#lock, { signal }, sound) ?? sound()).catch(ignoreExpected);
  }
}
