// The people in a call: a tile for each of them and for each shared screen, and their voices.
import { ignoreExpected } from "../../data/failure.js";
import { taggedName } from "../../data/users.js";
import { avatar } from "../../parts/controls.js";
import { arrange, classes, el, icon } from "../../parts/dom.js";
import { t } from "../../parts/words.js";

const STATES = {
  connecting: t("connecting"),
  reconnecting: t("reconnecting"),
  failed: t("peerUnreachable"),
};

const keyOf = ({ user, device }) => `${user} ${device}`;

// It is made anew for another stream, and plays on through all other changes.
const playerPart = (key, stream, make) => ({
  key,
  look: [stream.id, stream.getTracks().map(({ id }) => id)],
  make: () => Object.assign(make(), { autoplay: true, srcObject: stream }),
});

export class Stage {
  node = el("ul", { class: "tiles", ariaLabel: t("peopleInTheCall") });
  voices = el("div", { hidden: true });
  speaker = ""; // The voices come from the device with this id, or from the system's.
  #store;

  constructor(store) {
    this.#store = store;
  }

  async useSpeaker(id) {
    await Promise.all([...this.voices.children].map((audio) => audio.setSinkId(id)));
    this.speaker = id;
  }

  paint({ local, peers }) {
    const people = [...peers, local];
    const sharing = peers.filter(({ screen }) => screen);
    const hasPictures = sharing.length > 0 || people.some(({ hasCamera }) => hasCamera);
    this.node.className = classes("tiles", hasPictures && "pictured", sharing.length && "shared");
    this.node.dataset.count = people.length;
    this.node.style.setProperty("--people", people.length);
    this.node.style.setProperty("--screens", sharing.length);
    arrange(this.node, [
      ...sharing.map((one) => this.#tile(one, { isScreen: true })),
      ...people.map((one) => this.#tile(one, { isOwn: one === local })),
    ]);
    arrange(
      this.voices,
      peers.map((one) => one.stream && playerPart(keyOf(one), one.stream, () => this.#voice())),
    );
  }

  #voice() {
    const audio = el("audio");
    // A speaker that has been unplugged leaves the system's.
    if (this.speaker)
      audio.setSinkId(this.speaker).catch((error) => ignoreExpected(error, "NotFoundError"));
    return audio;
  }

  #tile(person, { isScreen, isOwn }) {
    const user = this.#store.user(person.user);
    const stream = isScreen ? person.screen : person.hasCamera && person.stream;
    const name = isOwn ? t("you") : taggedName(user);
    const isSilent = !isScreen && (person.isMuted || person.isMicrophoneLost);
    const state = !isOwn && STATES[person.state];
    const label = () =>
      el(
        "span",
        { class: "label" },
        isSilent && icon("mic-off", t("microphoneIsOff")),
        el("bdi", { class: "cut" }, isScreen ? t("screenOf", { name }) : name),
        state && el("small", { class: "cut" }, state),
      );
    const video = () => el("video", { muted: true, playsInline: true, ariaHidden: "true" });
    return {
      key: `${keyOf(person)} ${isScreen}`,
      look: Math.random(),
      make: () => el("li", { class: classes("tile", isScreen && "screen", isOwn && "own") }),
      fill: (tile) =>
        arrange(tile, [
          stream
            ? playerPart("video", stream, video)
            : { key: "face", look: user, make: () => avatar(user) },
          { key: "label", look: [name, isSilent, state], make: label },
        ]),
    };
  }
}
