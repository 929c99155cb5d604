// The first words of a text, by which a thread is named. The server takes as many for a push. The
// service worker uses this too, so it needs no page.
const START = /^(?:\P{M}\p{M}{0,8}){0,40}/u;

export function firstWords(line) {
  const [start] = line.match(START);
  return start.length < line.length ? `${start}…` : line;
}
