// The copy that a report keeps of a message, as the server writes it: the text, and a line with the
// name of each file.
export const copyOf = ({ text, media = [] }) =>
  [text, ...media.map(({ name = "" }) => `📎 ${name}`)].filter(Boolean).join("\n");
