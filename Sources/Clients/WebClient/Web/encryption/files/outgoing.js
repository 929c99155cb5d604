// Makes of a file what is uploaded for an encrypted conversation.
import { Failure } from "../../data/failure.js";
import { lookOf } from "../../data/look.js";
import { inTurn } from "../../data/redraw.js";
import { sizeOf, t } from "../../parts/words.js";
import { toBase64 } from "../primitives.js";
import { encryptedSizeOf, encryptFile, newFileKey } from "./format.js";
import { withoutLocation } from "./location.js";

// The browser keeps the encrypted copy until the message is sent.
const BYTES_MAX = 200 << 20;

function refuseIfTooLarge({ file, name }, serverBytesMax) {
  const overhead = encryptedSizeOf(file.size) - file.size;
  const most = Math.min(BYTES_MAX, serverBytesMax - overhead);
  if (file.size > most) throw new Failure(t("encryptedFileTooLarge", { name, most: sizeOf(most) }));
}

// Answers {file, small?, item}: the encrypted file, its encrypted thumbnail, and the item of the
// content's `media` without their ids. The upload learns of a location that may stay before the
// slow part begins.
export async function encryptUpload(upload) {
  const { name, type, preview, cancelled } = upload;
  const original = { file: upload.file, name, type };
  const serverBytesMax = Number(upload.store.link.limits.mediaBytes);
  refuseIfTooLarge(original, serverBytesMax);
  const plain =
    upload.isForwarded || upload.isShrunk
      ? original
      : await inTurn(() => withoutLocation(original));
  refuseIfTooLarge(plain, serverBytesMax);
  if (plain.mayHaveLocation) upload.warn(t("locationMayStay", { name }));
  const { small, isSmallEnough, ...look } = await (plain.file === upload.file
    ? upload.look()
    : lookOf(plain.file, plain.type));
  const key = newFileKey();
  const whole = await encryptFile(key, plain.file, { signal: cancelled.signal });
  const thumbnail = small && !isSmallEnough ? await encryptFile(key, small) : undefined;
  const item = {
    preview,
    ...look,
    name: plain.name,
    type: plain.type,
    size: String(plain.file.size),
    key: toBase64(key),
    digest: toBase64(whole.digest),
    thumbnailDigest: thumbnail && toBase64(thumbnail.digest),
  };
  return { file: whole.file, small: thumbnail?.file, item };
}
