// The slash commands that the bots of a conversation have.
import { ignoreExpected } from "../data/failure.js";

// Of a large group, anybody may be a member.
const mayHaveBots = (store, c) =>
  c.memberCount > c.members.length || c.members.some(({ user }) => store.user(user).bot);

// Answers {command, bot} for each, in the order of the commands; none without a connection. The
// server hears nothing of what is typed in an encrypted conversation.
export async function commandsIn(store, c) {
  if (c.isEncrypted || !mayHaveBots(store, c)) return [];
  const answer = await store.api.get(`v1/conversations/${c.id}/bots`).catch(ignoreExpected);
  return (answer?.users || [])
    .flatMap((bot) => (bot.commands || []).map((command) => ({ command, bot })))
    .sort((a, b) => a.command.localeCompare(b.command));
}
