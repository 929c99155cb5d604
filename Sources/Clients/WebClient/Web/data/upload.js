// A file on its way to the server. Large ones go by tus, and continue where they broke off.
//
// Whether it goes encrypted is decided anew at each try, because its conversation may change while
// it waits in the tray or in the outbox.
import { t, withWords } from "../parts/words.js";
import { here, Problem, unreachable, uuid } from "./api.js";
import { Failure, ignoreExpected } from "./failure.js";
import { isHeic, isReadableHeic } from "./heic.js";
import { lookOf } from "./look.js";
import { nodes } from "./nodes.js";
import { inTurn, shrunk } from "./redraw.js";

const LARGE_BYTES = 8 << 20; // also the size of a piece
const SHELVED_BYTES = 200 << 20; // a copy of more would take too long
const LARGE_PHOTO_BYTES = 1_000_000;
const SILENCE_MS = 60_000;
const OPAQUE = "application/octet-stream";

// Browsers have six connections for a server, so files take turns: small ones in one lane, large
// ones in the other.
const lanes = [Promise.resolve(), Promise.resolve()];

export class Upload {
  store;
  c; // It goes to this conversation.
  id;
  file;
  name;
  type;
  size;
  preview;
  isForwarded; // It has been sent before, so no location is taken out of it.
  largePhoto; // This file was chosen, and can be sent smaller.
  isWantedSmaller;
  isToShrink; // That has yet to be tried.
  isShrunk; // `file` was drawn anew, and so has no metadata.
  encrypted; // It is {file, small?, item}, made once, so that an upload can continue.
  wasEncrypted = false; // Its conversation was encrypted at some try.
  locationWarning; // These words say that the encrypted file may have a location.
  isWarned = false;
  path; // A large file is uploaded to this address.
  pathDigest; // The encrypted file with this digest goes there. Without one, the plain file does.
  media; // Once the server has the file, this stands for it in a message.
  sent = 0;
  total; // So many bytes are to be sent.
  isSendingPlain = false;
  smallUrl;
  isUnreadHeic = false; // This browser cannot make a thumbnail of it, so most will see a file.
  looked;
  finishing;
  isShelved = false;
  letGo; // It releases the lock that says that only this tab has the file.
  cancelled = new AbortController();

  // `preview` is for sound. The fields after `isForwarded` tell how far an earlier attempt came.
  constructor(
    store,
    {
      id = uuid(),
      file,
      name = file?.name,
      type = file?.type,
      size = file?.size,
      preview,
      isForwarded,
      isToShrink,
      isShrunk,
      encrypted,
      path,
      pathDigest,
      media,
    },
  ) {
    this.store = store;
    this.id = id;
    this.file = file;
    this.name = name || t("file");
    this.size = size;
    this.preview = preview;
    Object.assign(this, { isForwarded, isShrunk, encrypted, path, pathDigest, media });
    this.type = type?.split(";")[0] || OPAQUE;
    if (this.type === OPAQUE && isHeic(this)) this.type = "image/heic";
    // Other formats may be transparent or move.
    const isPhoto = this.type === "image/jpeg" || isReadableHeic(this);
    if (isPhoto && size > LARGE_PHOTO_BYTES) this.largePhoto = file;
    this.isWantedSmaller = this.isToShrink = Boolean(isToShrink && this.largePhoto);
    if (file && this.type.startsWith("image/") && !this.isToShrink) this.look();
  }

  get isLarge() {
    return this.size > LARGE_BYTES;
  }
  get isAtRisk() {
    return Boolean(this.file) && !this.media && !this.isShelved;
  }
  get percent() {
    return this.media ? 100 : Math.floor((100 * this.sent) / (this.total || 1));
  }

  get isToBeEncrypted() {
    // A file that was attached under encryption leaves plain only once it is sent.
    const isPrivate = this.wasEncrypted && this.c.uploads.includes(this);
    return Boolean(this.c?.isEncrypted || isPrivate);
  }
  // Whether the server has it as the conversation needs it now.
  get isDone() {
    return Boolean(this.media) && Boolean(this.media.key) === this.isToBeEncrypted;
  }
  get mustBeginAgain() {
    return Boolean(this.media) && !this.isDone && !this.finishing;
  }
  // The conversation has become encrypted while plain bytes are on their way.
  get isExposed() {
    return this.isSendingPlain && this.isToBeEncrypted;
  }

  get warning() {
    return this.isToBeEncrypted ? this.locationWarning : undefined;
  }

  warn(warning) {
    this.locationWarning = warning;
    this.isWarned = this.c.uploads.includes(this);
    this.store.changed();
  }

  look() {
    this.looked ??= lookOf(this.file, this.type).then((look) => {
      if (look.small && !this.cancelled.signal.aborted)
        this.smallUrl = URL.createObjectURL(look.small);
      this.isUnreadHeic = !look.small && isHeic(this);
      this.store.changed();
      return look;
    });
    return this.looked;
  }

  async shrink() {
    const { signal } = this.cancelled;
    const file = await inTurn(() => (signal.aborted ? this.file : shrunk(this.file)));
    signal.throwIfAborted();
    const { name, type, size } = file;
    const change = file === this.file ? {} : { file, name, type, size, isShrunk: true };
    await this.note({ ...change, isToShrink: false });
    this.look();
  }

  async shelve() {
    const { id, file, name, type, size, preview, isForwarded, encrypted } = this;
    const { isToShrink, isShrunk, path, pathDigest, media } = this;
    const { shelf } = this.store;
    const record = { id, name, type, size, preview, isForwarded, path, pathDigest, media };
    this.isShelved =
      size <= SHELVED_BYTES &&
      (await shelf.put("files", { ...record, file, isToShrink, isShrunk, encrypted }));
    if (!this.isShelved) {
      navigator.locks?.request(
        `magpie-file-${id}`,
        () =>
          new Promise((resolve) => {
            this.letGo = resolve;
            if (this.media) resolve();
          }),
      );
      await shelf.put("files", record);
    }
    await this.note({ path: this.path, pathDigest: this.pathDigest, media: this.media });
  }

  note(change) {
    Object.assign(this, change);
    if (this.media) this.letGo?.();
    this.store.changed();
    return this.store.shelf.amend("files", this.id, change);
  }

  forget() {
    return this.file && this.note({ path: undefined, media: undefined });
  }

  cancel() {
    this.cancelled.abort();
    this.letGo?.();
    URL.revokeObjectURL(this.smallUrl);
    if (!this.media) this.abandonPath();
  }

  abandonPath() {
    if (this.path && this.store.link.isReady)
      this.request("DELETE", this.path).catch(ignoreExpected);
  }

  // Answers the item for a message's `media`; with a `key`, for that of its encrypted content. Only
  // one tab works on a file, and the others take its result.
  finish(c) {
    this.c = c;
    const locked = (name, run) =>
      navigator.locks ? navigator.locks.request(`magpie-${name}-${this.id}`, run) : run();
    // A tab without the file waits for the one that has it.
    const alone = (run) =>
      this.file ? locked("upload", run) : locked("file", () => locked("upload", run));
    this.finishing ??= alone(async () => {
      const shelved = await this.store.shelf.get("files", this.id);
      if (!this.path) Object.assign(this, { path: shelved?.path, pathDigest: shelved?.pathDigest });
      this.encrypted ||= shelved?.encrypted;
      if (!this.isDone) this.media = shelved?.media;
      while (!this.isDone) {
        this.media = undefined;
        const media = await this.run().catch((problem) => {
          if (!this.isExposed) throw problem;
        });
        await this.note({ media });
      }
      return this.media;
    }).finally(() => {
      this.finishing = null;
    });
    return this.finishing;
  }

  inTurn(run) {
    const lane = Number(this.isLarge);
    const result = lanes[lane].then(run);
    lanes[lane] = Promise.allSettled([result]); // The caller handles a failure.
    return result;
  }

  async run() {
    this.isSendingPlain = false;
    this.cancelled.signal.throwIfAborted();
    // Browsers keep a reference to the file, which may have been moved or changed since.
    const firstByte = await this.file
      ?.slice(0, 1)
      .arrayBuffer()
      .catch((error) => ignoreExpected(error, "NotFoundError"));
    if (!firstByte) throw new Failure(t("fileIsGone", { name: this.name }));
    if (this.isToShrink) await this.shrink();
    await this.confirmPlain();
    this.isSendingPlain = !this.isToBeEncrypted;
    this.wasEncrypted ||= !this.isSendingPlain;
    const { file, small, item } = await (this.isSendingPlain ? this.asPlain() : this.asEncrypted());
    const type = this.isSendingPlain ? this.type : OPAQUE;
    Object.assign(this, { sent: 0, total: file.size });
    return this.inTurn(async () => {
      const blob = await (file.size > LARGE_BYTES
        ? this.inPieces(file, type, item.digest)
        : this.whole(file, type, true));
      return { ...item, blob, thumbnail: small && (await this.whole(small, small.type || OPAQUE)) };
    });
  }

  // The server refuses a plain message in an encrypted conversation, but by then it has the file.
  // After a time offline the page may not know yet, so it asks if the account has keys at all.
  async confirmPlain() {
    const { store, c } = this;
    await store.lookForKeys(c);
    if (store.encryption && !this.isToBeEncrypted)
      await store.describe([await store.api.conversation(c.id)]);
  }

  async asPlain() {
    const { small, isSmallEnough, ...look } = await this.look();
    const item = { preview: this.preview, ...look, name: this.name };
    return { file: this.file, small: isSmallEnough ? undefined : small, item };
  }

  // A message stops once for a warning that came too late for the tray.
  async asEncrypted() {
    if (!this.encrypted) {
      const { encryptUpload } = await withWords(
        () => import("../encryption/files/outgoing.js"),
        "encryption",
      );
      await this.note({ encrypted: await encryptUpload(this) });
      if (this.warning && !this.isWarned) throw new Failure(this.warning);
    }
    return this.encrypted;
  }

  async whole(file, type, counts) {
    return (
      await this.request("POST", "v1/media", { "Content-Type": type }, file, counts ? 0 : null)
    ).response.blob;
  }

  async inPieces(file, type, digest) {
    if (this.pathDigest !== digest) {
      this.abandonPath();
      this.path = undefined;
    }
    let offset = this.path ? await this.offset() : null;
    if (offset === null) {
      const made = await this.request("POST", "v1/media/uploads", {
        "Upload-Length": file.size,
        "Upload-Metadata": `filetype ${btoa(type)}`,
      });
      await this.note({
        path: `v1/media/uploads/${made.getResponseHeader("Location").split("/").at(-1)}`,
        pathDigest: digest,
      });
      offset = 0;
    }
    while (offset < file.size) {
      const headers = {
        "Upload-Offset": offset,
        "Content-Type": "application/offset+octet-stream",
      };
      const answer = await this.request(
        "PATCH",
        this.path,
        headers,
        file.slice(offset, offset + LARGE_BYTES),
        offset,
      ).catch((problem) => {
        // The next attempt asks for the offset. After a move to another node it starts over.
        throw problem.status === 409 || problem.status === 404 ? unreachable() : problem;
      });
      offset = Number(answer.getResponseHeader("Upload-Offset"));
    }
    return this.path.split("/").at(-1);
  }

  // Null if the upload has expired, or is on another node.
  offset() {
    return this.request("HEAD", this.path).then(
      (answer) => Number(answer.getResponseHeader("Upload-Offset")),
      (problem) => {
        if (problem.status === 404 || problem.status === 410) return null;
        throw problem;
      },
    );
  }

  // Unlike fetch, XMLHttpRequest tells how much has left. `offset` is where the body lies in the
  // file.
  async request(method, path, headers = {}, body = null, offset = null) {
    const { signal } = method === "DELETE" ? new AbortController() : this.cancelled;
    const request = new XMLHttpRequest();
    await nodes.checking;
    const stay = nodes.stay.signal;
    signal.throwIfAborted();
    if (!navigator.onLine && !this.store.link.isReady) throw unreachable();
    if (method !== "DELETE" && this.isExposed) throw unreachable();
    const answer = new Promise((resolve, reject) => {
      const abort = () => request.abort();
      let timer = setTimeout(abort, SILENCE_MS);
      request.upload.onprogress = ({ loaded }) => {
        clearTimeout(timer);
        timer = setTimeout(abort, SILENCE_MS);
        nodes.heard();
        if (this.isExposed) abort();
        if (offset !== null) this.sent = offset + loaded;
        this.store.changed();
      };
      request.onloadend = () => {
        clearTimeout(timer);
        for (const one of [signal, stay]) one.removeEventListener("abort", abort);
        if (!request.status && !signal.aborted) nodes.check();
        if (signal.aborted) reject(signal.reason);
        else if (request.status >= 200 && request.status < 300) resolve(request);
        else reject(request.status ? new Problem(request.status, request.response) : unreachable());
      };
      for (const one of [signal, stay]) one.addEventListener("abort", abort);
      request.open(method, here(path));
      request.responseType = "json";
      const all = {
        Authorization: `Bearer ${this.store.api.token}`,
        "Tus-Resumable": "1.0.0",
        ...headers,
      };
      for (const [name, value] of Object.entries(all)) request.setRequestHeader(name, value);
      request.send(body);
    });
    return nodes.watch(answer);
  }
}
