// Sound in a message. There is one player for all, so a message plays on when it leaves the screen.
import { ignoreExpected } from "../data/failure.js";
import { button } from "../parts/controls.js";
import { attempt } from "../parts/dialog.js";
import { el, icon, refill, svg } from "../parts/dom.js";
import { lengthOf } from "../parts/times.js";
import { t } from "../parts/words.js";
import { playback } from "./playback.js";
import { BARS, soundOf } from "./sound.js";
import { Strip } from "./strip.js";

const STEP_SECONDS = 5;
const player = el("audio", { crossOrigin: "anonymous" });
const strip = new Strip(
  () => sound.node.toggle(),
  () => playback.stop(),
);
// The player has the Attachment `file`, and was last told to play by the controls in `node`.
const sound = {
  element: player,
  file: null,
  node: null,
  onHidden() {
    if (!player.paused) strip.show();
    paintAll();
  },
  onEnd: () => strip.hide(),
};
const lengths = new Map(); // blob → seconds, for files without a preview

const isPlaying = () => !player.paused && !player.error;

// Bars, of which the first `played` are coloured.
export function wave(levels, played) {
  const bars = levels.map((level, i) => {
    const height = 2 + (level * 22) / 255;
    return `M${1.5 + i * 4.25} ${14 - height / 2}v${height}`;
  });
  return svg(
    "svg",
    { class: "wave", viewBox: "0 0 194 28", preserveAspectRatio: "none", "aria-hidden": true },
    svg("path", { class: "on", d: bars.slice(0, played).join("") }),
    svg("path", { d: bars.slice(played).join("") }),
  );
}

// Reads no more than the head of the file.
async function measure(file) {
  const { blob } = file.media;
  lengths.set(blob, 0);
  const audio = el("audio", {
    preload: "metadata",
    crossOrigin: "anonymous",
    src: await file.address(),
  });
  audio.onloadedmetadata = () => {
    if (Number.isFinite(audio.duration)) lengths.set(blob, audio.duration);
    audio.removeAttribute("src");
    audio.load();
    paintAll();
  };
}

// `fail` is for a file that this browser can't play.
export function playerNode(file, fail) {
  const { media } = file;
  const { seconds, levels } = soundOf(media);
  const isMine = () => sound.file?.id === file.id;
  const total = () =>
    isMine() && Number.isFinite(player.duration)
      ? player.duration
      : seconds || lengths.get(media.blob);
  // An encrypted file has no head that could be read alone.
  if (!seconds && !media.key && !lengths.has(media.blob)) measure(file);
  const take = async () => {
    if (isMine() && !player.paused && !player.error) return;
    const src = await file.address();
    // A node that the page has left may be frozen, and then there is no error.
    const isThere = player.src.split("?")[0] === new URL(src, location.href).href.split("?")[0];
    if (isMine() && !player.error && isThere) return;
    Object.assign(player, { src, currentTime: isMine() ? player.currentTime : 0 });
    Object.assign(sound, { file, node });
  };
  const toggle = async () => {
    await take();
    sound.node = node;
    if (!player.paused) player.pause();
    else
      await player.play().catch((error) => {
        ignoreExpected(error);
        if (error.name === "NotSupportedError") fail();
      });
  };
  const play = button({ class: "play", data: { name: "play" } }, toggle);
  const seek = (to) =>
    attempt(async () => {
      await take();
      player.currentTime = Math.max(0, Math.min(total(), to)) || 0;
      paintAll();
    });
  const track = el("div", {
    role: "slider",
    tabIndex: 0,
    ariaLabel: seconds ? t("voiceMessage") : media.name,
  });
  const length = el("span", { class: "cut" });
  track.onclick = ({ clientX }) => {
    const { left, width } = track.getBoundingClientRect();
    const share = (clientX - left) / width;
    seek(total() * (document.dir === "rtl" ? 1 - share : share));
  };
  track.onkeydown = ({ key }) => {
    const step = { ArrowLeft: -STEP_SECONDS, ArrowRight: STEP_SECONDS }[key];
    if (step) seek(player.currentTime + step);
  };
  const node = el(
    "div",
    { class: "voice" },
    play,
    el(
      "div",
      {},
      !seconds && el("b", { class: "cut", dir: "auto" }, media.name),
      track,
      el("span", { class: "foot" }, length),
    ),
  );
  node.toggle = toggle;
  node.paint = () => {
    const isOn = isMine() && isPlaying();
    const at = isMine() && !player.ended ? player.currentTime : 0;
    const played = Math.ceil((BARS * at) / (total() || Infinity));
    play.ariaLabel = isOn ? t("pause") : t("play");
    refill(play, isOn, () => [icon(isOn ? "pause" : "play")]);
    refill(track, played, () => [wave(levels, played)]);
    Object.assign(track, {
      ariaValueNow: Math.round(at),
      ariaValueMax: Math.round(total()),
      ariaValueText: lengthOf(at),
    });
    length.textContent = at || total() ? lengthOf(at || seconds || total()) : "";
  };
  node.paint();
  return node;
}

function paintAll() {
  for (const node of document.querySelectorAll(".voice")) node.paint?.();
  if (sound.file) strip.paint(sound.file, isPlaying(), player.currentTime);
}
player.addEventListener("play", () => playback.begin(sound));
player.addEventListener("ended", () => strip.hide());
for (const type of ["play", "pause", "timeupdate", "ended", "emptied", "error"])
  player.addEventListener(type, paintAll);
