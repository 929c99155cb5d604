// The `preview` of a voice message: two bytes for its seconds, then its loudness over time.
export const BARS = 46;

export const previewOf = (seconds, levels) =>
  btoa(String.fromCharCode(seconds >> 8, seconds & 255, ...levels));

export function soundOf({ preview }) {
  const [high = 0, low = 0, ...levels] = [...atob(preview || "")].map((byte) => byte.charCodeAt(0));
  return { seconds: (high << 8) + low, levels: preview ? levels : Array(BARS).fill(40) };
}
