// The files that a decrypted message names. The server has checked none of their fields, so they
// get the limits here that it gives those of a plain message. The service worker imports this too.

export const OPAQUE = "application/octet-stream";

// The server's MediaDisposition has the same list. A blob: URL has this page's origin, so a
// document in one could read the keys.
const INLINE_TYPES = new Set([
  ...["jpeg", "png", "gif", "webp", "avif"].map((kind) => `image/${kind}`),
  ...["mp4", "webm", "ogg"].map((kind) => `video/${kind}`),
  ...["mpeg", "mp4", "ogg", "webm", "wav", "aac", "flac"].map((kind) => `audio/${kind}`),
  "text/plain",
]);
const NAME_CHARACTERS = 255;
const SIDE_MAX = 0xffff_ffff;
const BYTES_32 = /^[A-Za-z\d+/]{43}=$/;
const BYTES_48 = /^[A-Za-z\d+/]{64}$/;
// These characters break a line, or turn the direction of what follows and so hide a file's ending.
const UNSHOWN = /[\p{Cc}\p{Zl}\p{Zp}\u202A-\u202E\u2066-\u2069]/gu;

const textOf = (value) => (typeof value === "string" ? value : "");
const matching = (value, pattern) => textOf(value).match(pattern)?.[0];
const sideOf = (value) =>
  Number.isInteger(value) && value >= 0 && value <= SIDE_MAX ? value : undefined;

export function inlineTypeOf(type) {
  const essence = textOf(type).split(";")[0].trim().toLowerCase();
  return INLINE_TYPES.has(essence) ? essence : OPAQUE;
}

// A name that is too long loses its beginning, since its ending says what a download is.
const nameOf = (name) => [...textOf(name).replace(UNSHOWN, "")].slice(-NAME_CHARACTERS).join("");

function shownItem(item, outer) {
  const size = matching(item.size, /^\d{1,15}$/);
  const key = matching(item.key, BYTES_32);
  const digest = matching(item.digest, BYTES_32);
  if (!size || !key || !digest) return null;
  const thumbnailDigest = matching(item.thumbnailDigest, BYTES_32);
  const hasThumbnail = thumbnailDigest && outer.thumbnailUrl && item.thumbnail === outer.thumbnail;
  return {
    blob: outer.blob,
    url: outer.url,
    name: nameOf(item.name),
    type: inlineTypeOf(item.type),
    size,
    key,
    digest,
    width: sideOf(item.width),
    height: sideOf(item.height),
    preview: matching(item.preview, BYTES_48),
    ...(hasThumbnail && {
      thumbnail: outer.thumbnail,
      thumbnailUrl: outer.thumbnailUrl,
      thumbnailDigest,
    }),
  };
}

// The items of a content's `media` that the entry's own `media` lists, each once. They have the
// shape of plain ones, and also `key`, `digest` and `thumbnailDigest`. Addresses come only from the
// server.
export function shownMedia(contentMedia = [], outerMedia = []) {
  const listed = [...outerMedia];
  return contentMedia.flatMap((item) => {
    const index = listed.findIndex(({ blob, url }) => url && blob === item?.blob);
    return (index >= 0 && shownItem(item, listed.splice(index, 1)[0])) || [];
  });
}
