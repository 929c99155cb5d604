// A QR code (ISO 18004) for a link: bytes, error correction L, versions 1 to 10, mask 0.
import { svg } from "./dom.js";

// For each version: bytes of data, blocks, check bytes a block.
const VERSIONS = [
  [19, 1, 7],
  [34, 1, 10],
  [55, 1, 15],
  [80, 1, 20],
  [108, 1, 26],
  [136, 2, 18],
  [156, 2, 20],
  [194, 2, 24],
  [232, 2, 30],
  [274, 4, 18],
];
const FORMAT = 0b111011111000100; // L, mask 0
const QUIET = 3;

function product(a, b) {
  let result = 0;
  for (let bit = 7; bit >= 0; bit--)
    result = (result << 1) ^ ((result >> 7) * 0x11d) ^ (((b >> bit) & 1) * a);
  return result;
}

// Reed-Solomon: the remainder after a division by (x − 2⁰)(x − 2¹)…
function checkBytes(data, count) {
  let divisor = [1];
  let rest = Array(count).fill(0);
  for (let root = 1; divisor.length <= count; root = product(root, 2)) {
    divisor = [...divisor, 0].map((term, i, terms) => term ^ product(terms[i - 1] || 0, root));
  }
  for (const byte of data)
    rest = rest.map((_, i, old) => (old[i + 1] || 0) ^ product(divisor[i + 1], byte ^ old[0]));
  return rest;
}

const bitsOf = (value, count) => value.toString(2).padStart(count, "0");

function codeOf(bytes, version) {
  const [size, blockCount, checks] = VERSIONS[version - 1];
  const bits = `0100${bitsOf(bytes.length, version < 10 ? 8 : 16)}${bytes.map((byte) => bitsOf(byte, 8)).join("")}0000`;
  const data = bits.match(/.{8}/g).map((byte) => Number.parseInt(byte, 2));
  for (let i = 0; data.length < size; i++) data.push(i % 2 ? 0x11 : 0xec);
  const blocks = Array.from({ length: blockCount }, (_, i) =>
    data.splice(0, Math.floor(data.length / (blockCount - i))),
  );
  const woven = (rows) => rows.at(-1).flatMap((_, i) => rows.flatMap((row) => row.slice(i, i + 1)));
  return [...woven(blocks), ...woven(blocks.map((block) => checkBytes(block, checks)))]
    .map((byte) => bitsOf(byte, 8))
    .join("");
}

// The marks that every code has; `undefined` where the data goes.
function frameOf(version) {
  const side = 17 + 4 * version;
  const last = side - 1;
  const grid = Array.from({ length: side }, () => Array(side).fill(undefined));
  const rings = (x, y, reach, light) => {
    for (let dy = -reach; dy <= reach; dy++) {
      for (let dx = -reach; dx <= reach; dx++)
        if (grid[y + dy] && x + dx in grid)
          grid[y + dy][x + dx] = !light.includes(Math.max(Math.abs(dx), Math.abs(dy)));
    }
  };
  for (let i = 0; i < side; i++) grid[6][i] = grid[i][6] = i % 2 === 0;
  for (const [x, y] of [
    [3, 3],
    [last - 3, 3],
    [3, last - 3],
  ])
    rings(x, y, 4, [2, 4]);
  const places = version < 2 ? [] : version < 7 ? [6, last - 6] : [6, last / 2, last - 6];
  for (const x of places)
    for (const y of places)
      if (Math.min(x, y) > 6 || Math.max(x, y) === last / 2) rings(x, y, 2, [1]);
  for (let i = 0; i < 15; i++) {
    const bit = Boolean((FORMAT >> i) & 1);
    if (i < 8) grid[i < 6 ? i : i + 1][8] = grid[8][last - i] = bit;
    else grid[8][i === 8 ? 7 : 14 - i] = grid[last - 14 + i][8] = bit;
  }
  grid[last - 7][8] = true;
  let check = version;
  for (let i = 0; i < 12; i++) check = (check << 1) ^ ((check >> 11) * 0x1f25);
  for (let i = 0; i < 18 && version >= 7; i++) {
    const a = last - 10 + (i % 3);
    const b = Math.floor(i / 3);
    grid[a][b] = grid[b][a] = Boolean((((version << 12) | check) >> i) & 1);
  }
  return grid;
}

// Null for a text of more than 271 bytes.
export function qrCode(text, label) {
  const bytes = [...new TextEncoder().encode(text)];
  const version = 1 + VERSIONS.findIndex(([size], i) => bytes.length + (i < 9 ? 2 : 3) <= size);
  if (!version) return null;
  const grid = frameOf(version);
  const side = grid.length;
  const bits = codeOf(bytes, version);
  let at = 0;
  for (let right = side - 1, isUp = true; right > 0; right -= right === 8 ? 3 : 2, isUp = !isUp) {
    for (let step = 0; step < side; step++) {
      const y = isUp ? side - 1 - step : step;
      for (const x of [right, right - 1])
        grid[y][x] ??= (bits[at++] === "1") !== ((x + y) % 2 === 0);
    }
  }
  const d = grid
    .flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : "")))
    .join("");
  const viewBox = `${-QUIET} ${-QUIET} ${side + 2 * QUIET} ${side + 2 * QUIET}`;
  return svg(
    "svg",
    { class: "qr", viewBox, role: "img", "aria-label": label, "shape-rendering": "crispEdges" },
    svg("path", { d }),
  );
}
