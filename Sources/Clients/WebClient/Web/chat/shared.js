// Messages of one conversation that are found for the panel, and the pictures and files in
// them.
import { messageOf } from "../data/failure.js";
import { searchMessages } from "../find/search.js";
import { Attachment, fileNode } from "../message/attachment.js";
import { pictureNode } from "../message/files.js";
import { go } from "../parts/address.js";
import { button, textButton } from "../parts/controls.js";
import { arrange, el } from "../parts/dom.js";
import { capital, momentOf } from "../parts/times.js";
import { t } from "../parts/words.js";

export const notePart = (text) =>
  text && { key: "note", look: text, make: () => el("p", { class: "note", role: "status" }, text) };

// The time of a message, as a button that leads to its place.
export const momentPart = ({ conversation, seq, atMs }) => ({
  key: `day ${seq}`,
  look: momentOf(atMs),
  make: () =>
    button(
      { class: "day plain", title: t("goToThisMessage") },
      () => go(conversation, seq),
      capital(momentOf(atMs)),
    ),
});

export class Found {
  constructor(store, fields) {
    Object.assign(this, { store, fields, hits: [], cursor: null, note: t("loading") });
    this.load();
  }

  get entries() {
    const c = this.store.at(this.fields.conversation);
    this.hits = this.hits.filter(
      (entry) => !c.hasExpired(entry) && !c.history.find(entry.seq)?.message?.erased,
    );
    return this.hits;
  }

  async load() {
    try {
      const { hits, cursor } = await searchMessages(this.store, {
        ...this.fields,
        cursor: this.cursor,
      });
      Object.assign(this, {
        hits: [...this.hits, ...hits.map((hit) => hit.entry)],
        cursor,
        note: "",
      });
    } catch (problem) {
      this.note = messageOf(problem);
    }
    this.store.changed();
  }

  morePart() {
    return (
      this.cursor && {
        key: `more ${this.fields.has}`,
        make: () => textButton(t("showMore"), () => this.load()),
      }
    );
  }
}

export function tilesPart(pictures) {
  const keyOf = ({ entry, index }) => `${entry.seq} ${index}`;
  return (
    pictures.length > 0 && {
      key: "tiles",
      look: pictures.map(keyOf),
      make: () => el("div", { class: "tiles" }),
      fill: (node) => {
        node.pictures = pictures;
        arrange(
          node,
          pictures.map((file) => ({
            key: keyOf(file),
            make: () => pictureNode(file, () => node.pictures),
          })),
        );
      },
    }
  );
}

// The search tells pictures from other files, so it is asked twice.
export class Shared {
  constructor(store, c) {
    this.found = ["image", "file"].map(
      (kind) => new Found(store, { conversation: c.id, has: [kind], limit: 20 }),
    );
    this.filesOf = (index) =>
      this.found[index].entries.flatMap((entry) => Attachment.all(store, entry));
  }

  get pictures() {
    return this.filesOf(0).filter(({ kind }) => kind === "picture");
  }
  get others() {
    return this.filesOf(1).filter(({ kind }) => kind !== "picture");
  }
  get note() {
    return this.found[0].note || this.found[1].note;
  }

  // "" for none, "20+" if there are more than were asked for.
  get count() {
    return `${this.pictures.length + this.others.length || ""}${this.found.some(({ cursor }) => cursor) ? "+" : ""}`;
  }

  get parts() {
    const { others } = this;
    const make = () => el("section", { class: "group" }, ...others.map(fileNode));
    return [
      tilesPart(this.pictures),
      this.found[0].morePart(),
      others.length > 0 && { key: "files", look: others.map(({ media }) => media.blob), make },
      this.found[1].morePart(),
    ];
  }
}
