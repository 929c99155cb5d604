// The page's policy demands that the addresses of workers be vouched for.

const WORKERS = ["worker.js", "decrypting-worker.js", "data/painter.js"];
const policy = globalThis.trustedTypes?.createPolicy("workers", {
  createScriptURL: (path) => (WORKERS.includes(path) ? path : null),
});

export const scriptAt = (path) => policy?.createScriptURL(path) ?? path;
