// The files that wait in the composer. They are chosen, pasted or dropped, and begin to upload at
// once.
import { isPassing } from "../data/api.js";
import { ignoreExpected } from "../data/failure.js";
import { isHeic } from "../data/heic.js";
import { preferences } from "../data/preferences.js";
import { soundOf } from "../message/sound.js";
import { button, tile } from "../parts/controls.js";
import { attempt, tell } from "../parts/dialog.js";
import { $, arrange, classes, el, hasKeyboard, icon, refill, say, svg } from "../parts/dom.js";
import { fetchBoxFor, sideFor } from "../parts/front.js";
import { lengthOf } from "../parts/times.js";
import { listed, sizeOf, t, withWords } from "../parts/words.js";

// A file with a ring while it uploads. A tap on the ring, or on the cross after it, cancels.
export function thingPart(upload, cancel) {
  const { id, name, size = 0, smallUrl, percent } = upload;
  const isDone = Boolean(upload.media);
  const { seconds } = soundOf(upload);
  const [symbol, title, note] = seconds
    ? ["mic", t("voiceMessage"), lengthOf(seconds)]
    : ["file", name, sizeOf(size)];
  const fill = (node) => {
    node.className = classes("thing", !smallUrl && "doc");
    refill(node, [smallUrl, isDone], () => [
      ...(smallUrl
        ? [el("img", { src: smallUrl, alt: name })]
        : [
            tile(symbol),
            el(
              "span",
              {},
              el("b", { class: "cut", dir: "auto" }, title),
              el("small", {}, el("bdi", {}, note)),
            ),
          ]),
      isDone
        ? button({ class: "x", ariaLabel: t("removeName", { name }) }, cancel, icon("x"))
        : button(
            { class: "ring" },
            cancel,
            svg(
              "svg",
              { viewBox: "0 0 36 36" },
              ...[0, 1].map(() => svg("circle", { cx: 18, cy: 18, r: 15, pathLength: 100 })),
            ),
            icon("x"),
          ),
    ]);
    if (isDone) return;
    node.lastChild.ariaLabel = t("cancelUpload", { name, percent });
    node.querySelector("circle + circle").setAttribute("stroke-dasharray", `${percent} 100`);
  };
  return { key: id, look: [smallUrl, percent, isDone], make: () => el("div"), fill };
}

export class Tray {
  constructor(store) {
    Object.assign(this, { store, c: null, desk: null });
    $("attach").onclick = () => $("file").click();
    $("file").onchange = () => {
      attempt(() => this.add([...$("file").files]));
      $("file").value = "";
    };
    addEventListener("paste", (event) => this.paste(event));
    addEventListener("dragover", (event) => this.drag(event, true));
    addEventListener("dragleave", (event) => event.relatedTarget || this.drag(event, false));
    addEventListener("drop", (event) => {
      if (this.drag(event, false) && fetchBoxFor(event.target))
        attempt(() => this.add([...event.dataTransfer.files]));
    });
    store.link.addEventListener("ready", () => {
      for (const c of store.conversations.values())
        for (const upload of c.uploads) this.start(c, upload);
    });
  }

  // The side that takes files at a node, if the user may write there.
  sideFor(node) {
    const side = this.c && sideFor(node);
    return side && !this.store.whyReadOnly(this.c, side === $("details")) && side;
  }

  // Spreadsheets and word processors add a picture of the text that was copied. File managers add
  // the file's name.
  paste(event) {
    const files = [...event.clipboardData.files];
    const text = event.clipboardData.getData("text/plain").trim();
    const isOnlyNames =
      !text || /^(file|https?):\S+$/.test(text) || files.some(({ name }) => text.includes(name));
    if (!files.length || !isOnlyNames || !this.sideFor(document.activeElement)) return;
    fetchBoxFor(document.activeElement);
    event.preventDefault();
    attempt(() => this.add(files));
  }

  // The browser would leave the page for a dropped file, so that is prevented even when it can't be
  // sent.
  drag(event, isOver) {
    if (!event.dataTransfer.types.includes("Files")) return false;
    event.preventDefault();
    const side = this.sideFor(event.target);
    event.dataTransfer.dropEffect = side ? "copy" : "none";
    $("drop").hidden = !isOver || !side;
    if (!side) return false;
    if ($("drop").parentNode !== side) side.append($("drop"));
    const name = this.store.titleOf(this.c);
    say($("drop-where"), side === $("pane") ? t("dropWhere", { name }) : t("dropInThread"));
    return true;
  }

  // Answers whether all were taken. `preview` is for sound.
  async add(files, c = this.c, preview = undefined, desk = c === this.c ? this.desk : c) {
    const { Upload } = await import("../data/upload.js");
    const { store } = this;
    const { mediaBytes, mediaPerMessage } = store.link.limits;
    const refusals = new Set();
    for (const chosen of files) {
      // An encrypted upload redraws every photo anyway.
      const file =
        isHeic(chosen) && !c.isEncrypted
          ? await (await import("../data/redraw.js")).asJpeg(chosen, mediaBytes)
          : chosen;
      if (file.size > mediaBytes)
        refusals.add(t("fileTooLarge", { name: file.name, most: sizeOf(Number(mediaBytes)) }));
      else if (desk.tray.length >= mediaPerMessage)
        refusals.add(t("tooManyFiles", { count: Number(mediaPerMessage) }));
      else {
        desk.tray.push(new Upload(store, { file, preview, isToShrink: preferences.shrinksPhotos }));
        this.start(c, desk.tray.at(-1));
        store.changed();
      }
    }
    if (refusals.size) tell(t("notEverythingWasAdded"), [...refusals].join(" "));
    else if (hasKeyboard) $("text").focus();
    return !refusals.size;
  }

  // What fails for now goes on with the next connection, or once it is sent.
  start(c, upload) {
    upload.finish(c).catch((problem) => {
      ignoreExpected(problem);
      if (isPassing(problem) || !c.uploads.includes(upload)) return;
      this.remove(c, upload);
      tell(t("cannotBeSent", { name: upload.name }), problem.message);
    });
  }

  remove(c, upload) {
    for (const desk of c.desks) desk.tray = desk.tray.filter((one) => one !== upload);
    upload.cancel();
    this.store.changed();
  }

  paintNote(uploads) {
    const warnings = uploads.flatMap((upload) => upload.warning ?? []);
    const names = uploads.filter((upload) => upload.isUnreadHeic).map(({ name }) => name);
    const count = names.length;
    const advice = count ? [t("heicGoesAsFile", { count, names: listed(names) })] : [];
    say($("tray-note"), [...warnings, ...advice].join(" "));
    $("tray-note").classList.toggle("bad", warnings.length > 0);
  }

  paintSmaller(uploads) {
    const photos = uploads.filter((upload) => upload.largePhoto);
    if (this.smaller) this.smaller.paintChoice(this, photos);
    else if (photos.length)
      withWords(() => import("./smaller.js")).then((smaller) => {
        this.smaller = smaller;
        this.store.changed();
      }, ignoreExpected);
  }

  paint(isHidden) {
    const { c } = this;
    const { tray } = this.desk;
    $("tray").hidden = isHidden || !tray.length;
    this.paintNote(isHidden ? [] : tray);
    this.paintSmaller(isHidden ? [] : tray);
    for (const upload of tray) if (upload.mustBeginAgain) this.start(c, upload);
    arrange($("tray"), [
      ...tray.map((upload) => thingPart(upload, () => this.remove(c, upload))),
      {
        key: "more",
        make: () =>
          button(
            { class: "thing more", ariaLabel: t("addMore") },
            () => $("file").click(),
            icon("plus"),
          ),
      },
    ]);
  }
}
