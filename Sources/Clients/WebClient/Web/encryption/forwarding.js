// Forwarding from or to an encrypted conversation. Its files are uploaded anew: a plain message
// cannot use an encrypted file, and a file that two conversations share would link them.
import { Failure } from "../data/failure.js";
import { Upload } from "../data/upload.js";
import { ask } from "../parts/dialog.js";
import { listed, t } from "../parts/words.js";
import { fetchFile } from "./files/incoming.js";

// Answers a function that makes uploads of the entry's files, for one conversation each time.
export async function copiesOf(store, entry) {
  const fields = [];
  for (const media of entry.message.media || []) {
    const { name, type, preview } = media;
    const file = new Blob([await fetchFile(store, entry, media)], { type });
    fields.push({ file, name, preview, isForwarded: true });
  }
  return () => fields.map((one) => new Upload(store, one));
}

// For an item of the outbox that names plain files, after its conversation has become encrypted.
export async function uploadAnew(store, item) {
  const { outbox } = store;
  const { source, body } = item;
  const entry = source && (await store.at(source.conversation).history.fetch(source.seq));
  const media = body.media.map(({ blob, name }) => {
    const found = entry?.message?.media?.find((one) => one.blob === blob);
    if (!found) throw new Failure(t("fileIsGone", { name }));
    return found;
  });
  const uploads = (await copiesOf(store, { ...entry, message: { media } }))();
  if (!outbox.isWanted(item)) return;
  const change = { body: { ...body, media: [] }, files: uploads.map(({ id }) => id) };
  await outbox.write(() => Promise.all(uploads.map((upload) => upload.shelve())));
  for (const upload of uploads) outbox.uploads.set(upload.id, upload);
  Object.assign(item, change);
  await outbox.amend(item.id, change);
}

// Runs `send` as a dialog's `submit`, once the user agrees that these conversations get it plain.
export function askBeforePlain(store, conversations, send) {
  const name = listed(conversations.map((c) => store.titleOf(c)));
  ask(
    t("forwardPlainQuestion"),
    [t("forwardPlainEffect", { name })],
    send,
    t("forwardUnencrypted"),
    "no",
  );
}
