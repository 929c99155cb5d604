// Decrypts the message of a push in the service worker, with what the page has put into the vault
// (vault.js). It uses no network, no page and no words.
import { ignoreExpected } from "../data/failure.js";
import { resultOf } from "../data/shelf.js";
import { lineOf } from "../message/markup.js";
import { firstWords } from "../threads/words.js";
import { shownMedia } from "./media.js";
import { hashOf, openMessage } from "./message.js";
import { fromBase64 } from "./primitives.js";
import { Vault } from "./vault.js";

const LOCK = "🔒";
const BODY_CHARACTERS = 1000;

// Answers the records of the conversation's key epochs and of the sender's pin.
const remembered = (user, { conversation, from }) =>
  new Vault(user).borrow((vault) =>
    vault.transact(["keyEpochs", "pins"], "readonly", ({ keyEpochs, pins }) =>
      Promise.all([keyEpochs.get(conversation), pins.get(from)].map(resultOf)),
    ),
  );

// The server sums up a plain message in the same way.
function summaryOf(text, [file]) {
  if (text || !file) return [...lineOf(text ?? "")].slice(0, BODY_CHARACTERS).join("");
  if (file.type.startsWith("image/")) return "📷";
  return file.type.startsWith("audio/") ? "🎤" : `📎 ${file.name}`.trim();
}

async function contentOf(user, entry) {
  const bytes = fromBase64(entry.message.encrypted);
  const hash = hashOf(bytes);
  const [held, pin] = await remembered(user, entry);
  const keyEpoch = held?.keyEpochs.find((one) => one.hash === hash);
  // A notification has no room for the mark "Sent with other keys".
  const isPinned = pin && keyEpoch?.members[entry.from] === pin.identity;
  if (!isPinned || !keyEpoch.key) return;
  return openMessage(bytes, keyEpoch, entry.from, entry.cid);
}

async function textOf(user, entry) {
  const content = await contentOf(user, entry);
  return content && summaryOf(content.text, shownMedia(content.media, entry.message.media));
}

// Answers the title with the first words of the reply's thread in place of the lock, or nothing.
// The server could send another root, so it must be the one that the reply's content names.
export async function decryptedTitle({ title, tag, data: { user, entry, root } }) {
  const isSealed = (one) => one?.message?.encrypted && one.conversation === tag;
  if (!isSealed(entry) || !isSealed(root) || !title.endsWith(LOCK)) return;
  const { thread, threadCid } = (await contentOf(user, entry).catch(ignoreExpected)) ?? {};
  if (Number(thread) !== Number(root.seq) || (threadCid && threadCid !== root.cid)) return;
  const text = await textOf(user, root).catch(ignoreExpected);
  return text ? title.slice(0, -LOCK.length) + firstWords(text) : undefined;
}

// Answers the notification's body with the text in place of the lock, or nothing. In a group the
// sender's name stands before the lock. A long message does not fit into a push.
export async function decryptedBody({ body, tag, data: { user, entry } }) {
  if (!entry?.message?.encrypted || entry.conversation !== tag || !body.endsWith(LOCK)) return;
  const text = await textOf(user, entry).catch(ignoreExpected);
  return text ? body.slice(0, -LOCK.length) + text : undefined;
}
