// What plays. It is one thing at a time in all tabs, and nothing of a message that is gone.

const PLACES = 200;

class Playback {
  #now; // `begin` was last given this.
  #store;
  #places = new Map(); // id of an Attachment → where its video stood, the last played last
  #tabs = new BroadcastChannel("magpie-playback");
  #sight = new IntersectionObserver((changes) => {
    if (!changes.at(-1).isIntersecting) this.#now?.onHidden();
  });

  constructor() {
    this.#tabs.onmessage = () => this.#now?.element.pause();
  }

  // `now` is {element, file, node, onHidden, onEnd?}: the element has begun to play the Attachment.
  // `onHidden` runs when the node with its controls is out of sight, and `onEnd` when it has given
  // way or was stopped.
  begin(now) {
    if (now !== this.#now) this.#end();
    this.#now = now;
    this.#tabs.postMessage(null);
    this.#sight.disconnect();
    this.#sight.observe(now.node);
    this.#follow(now.file.store);
  }

  pause() {
    this.#now?.element.pause();
    this.#tabs.postMessage(null);
  }

  // Without its source, not even the system's media keys can play it again.
  stop() {
    const { element } = this.#now;
    this.#end();
    element.removeAttribute("src");
    element.load();
  }

  #end() {
    this.#now?.element.pause();
    this.#now?.onEnd?.();
    this.#now = null;
    this.#sight.disconnect();
  }

  // The store tells of no erasure that a history finds while it catches up.
  #follow(store) {
    if (this.#store) return;
    this.#store = store;
    const stopIf = (isGone) => this.#now && isGone(this.#now.file.entry) && this.stop();
    const isErased = ({ conversation, seq }) =>
      store.at(conversation).history.find(seq)?.message?.erased;
    store.addEventListener("erased", ({ detail }) => stopIf(detail));
    store.addEventListener("change", () => stopIf(isErased));
  }

  // A video pauses when it leaves the screen. The log drops its node soon after, so the next node
  // for the same file goes on from there. Answers whether it has such a place.
  addVideo(video, file) {
    const places = this.#places;
    const onHidden = () =>
      [document.fullscreenElement, document.pictureInPictureElement].includes(video) ||
      video.pause();
    const now = { element: video, file, node: video, onHidden };
    video.addEventListener("play", () => (video.isConnected ? this.begin(now) : video.pause()));
    const resume = () => {
      if (places.has(file.id)) video.currentTime = places.get(file.id);
    };
    video.addEventListener("loadedmetadata", resume, { once: true });
    video.addEventListener("timeupdate", () => {
      if (!video.readyState) return;
      places.delete(file.id);
      if (!video.ended) places.set(file.id, video.currentTime);
      if (places.size > PLACES) places.delete(places.keys().next().value);
    });
    return places.has(file.id);
  }
}

export const playback = new Playback();
