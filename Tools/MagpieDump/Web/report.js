// The script of `magpie-dump report`. PageTemplate.swift declares `data` before it.

// --- What all sections use ---

const by = (id) => document.getElementById(id);
const sum = (items, field) => items.reduce((total, item) => total + item[field], 0);
const unique = (items) => [...new Set(items)];
const color = (index) => `var(--c${index % 9})`;
const number = (value) => value.toLocaleString("en");
const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? "" : "s"}`;
const ratio = (top, bottom) => (top && bottom ? `${(top / bottom).toFixed(1)}×` : "–");
const percent = (part, all) => (all ? `${((100 * part) / all).toFixed(1)} %` : "–");
const time = (ms) => (new Date(ms).toJSON() ?? "").slice(0, 19).replace("T", " ");
const levelNumbers = [0, 1, 2, 3, 4, 5, 6];

function size(bytes) {
  let unit = 0;
  for (; bytes >= 999.5 && unit < 5; unit++) bytes /= 1000;
  return `${Number(bytes.toPrecision(3))} ${["B", "kB", "MB", "GB", "TB", "PB"][unit]}`;
}

// Data enters the page only as text nodes, never as markup.
function make(tag, { style, ...properties }, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  Object.assign(element.style, style);
  element.append(...children);
  return element;
}

function bar(part, all, background) {
  return make("div", {
    className: "bar",
    style: { width: `${(100 * part) / all}%`, background },
  });
}

function fill(id, heads, rows) {
  const line = (tag, cells) => make("tr", {}, ...cells.map((cell) => make(tag, {}, cell)));
  by(id).replaceChildren(line("th", heads), ...rows.map((row) => line("td", row)));
  (by(id).closest("section") ?? by(id)).hidden = rows.length === 0;
}

const term = ([name, value]) => [make("dt", {}, name), make("dd", {}, value)];

function describe({ kind, keyspace, level, bytes = 0, atMs }) {
  const place = `level ${level} of ${keyspace}`;
  return (
    (atMs === undefined ? "" : `${time(atMs)} UTC · `) +
    ({
      start: "The node started",
      flush: `A flush wrote ${size(bytes)} to level 0`,
      merge: `A merge wrote ${size(bytes)} to ${place}`,
      move: `${size(bytes)} moved to ${place} without being rewritten`,
      drop: `Tables without live rows left ${place}`,
    }[kind] ?? "Before the first change shown")
  );
}

// --- The header, space and compression ---

function showHeader() {
  document.title = by("title").textContent = `Magpie report: ${data.title}`;
  by("notes").textContent = data.notes.join(" ");
  const total = (field) => sum(data.keyspaces, field);
  const { flushed, merged } = data.history.at(-1) ?? {};
  by("figures").append(
    ...[
      ["All stores", size(sum(data.stores, "bytes"))],
      [count(total("tables"), "table"), size(total("bytes"))],
      ["Dead in tables", total("bytes") ? size(data.deadBytes) : "–"],
      ["Rows in tables", number(total("rows"))],
      ["Compression", ratio(total("rawBytes"), total("dataBytes"))],
      ["Write amplification", ratio(flushed + merged, flushed)],
    ]
      .filter(([, value]) => value !== "–")
      .map((pair) => make("div", {}, ...term(pair))),
  );
  by("damage").hidden = data.problems.length === 0;
  by("problems").append(...data.problems.map((problem) => make("li", {}, problem)));
}

function showShares(id, heads, paint) {
  const shares = data[id] ?? [];
  const all = sum(shares, "bytes");
  const most = Math.max(...shares.map((share) => share.bytes));
  fill(
    id,
    [heads[0], "", "Size", "Share", ...heads.slice(1)],
    shares.map((share) => [
      make("bdi", { title: share.id ?? share.name }, share.name),
      bar(share.bytes, most, color(paint(share))),
      size(share.bytes),
      percent(share.bytes, all),
      ...("deadBytes" in share ? [size(share.deadBytes)] : []),
      number(share.count),
    ]),
  );
}

function showCompression() {
  const gain = (part) => part.rawBytes / part.dataBytes || 0;
  const best = Math.max(...data.keyspaces.map(gain));
  fill(
    "compression",
    ["Keyspace", "", "Ratio", "Keys and values", "Stored", "Compressed blocks", "Index", "Filters"],
    data.keyspaces.map((part) => [
      part.name,
      bar(gain(part), best, color(5)),
      ratio(part.rawBytes, part.dataBytes),
      size(part.rawBytes),
      size(part.dataBytes),
      percent(part.compressedBlocks, part.dataBlocks),
      size(part.indexBytes),
      size(part.filterBytes),
    ]),
  );
}

showHeader();
showShares("stores", ["Store", "Files"], () => 3);
showShares("conversations", ["Conversation", "Dead", "Rows"], (share) => (share.id ? 6 : 7));
showShares("prefixes", ["Prefix", "Dead", "Rows"], (share) => (share.id ? 6 : 7));
showCompression();

// --- The blocks of one table ---

const roles = {
  data: ["Data, as rows", color(6)],
  columns: ["Data, as columns", color(5)],
  index: ["Index", color(0)],
  root: ["Root of the index", color(1)],
  filter: ["Filter of keys", color(3)],
  prefixFilter: ["Filter of prefixes", color(2)],
  tombstones: ["Range deletes", color(8)],
  properties: ["Properties", color(7)],
  damaged: ["Damaged", "var(--bad)"],
};

function blockBox([role, offset, blocks, bytes, content, rows, firstKey]) {
  const [name, paint] = roles[role];
  const words =
    `${name} at offset ${number(offset)}: ${size(bytes)}` +
    (blocks > 1 ? ` in ${count(blocks, "block")}` : "") +
    (content ? `, ${size(content)} expanded` : "") +
    (rows ? `, ${count(rows, "row")}` : "") +
    (firstKey ? `\nFrom ${firstKey}` : "");
  const show = () => {
    by("block").textContent = words;
  };
  const full = role === "damaged" ? 100 : (100 * bytes) / content;
  return make("button", {
    ariaLabel: words,
    onmouseenter: show,
    onfocus: show,
    style: { background: `linear-gradient(to top, ${paint} ${full}%, var(--line) 0)` },
  });
}

function showTable(name, level) {
  const table = data.tables[name];
  const { runs = [], roles: parts = [] } = table;
  by("name").textContent = name;
  by("facts").replaceChildren(
    ...[
      ["Place", `level ${level} of ${table.keyspace}`],
      ["Size", `${size(table.bytes)}, for ${size(table.rawBytes)} of keys and values`],
      [
        "Content",
        [
          count(table.rows, "row"),
          count(table.deletes, "delete"),
          count(table.rangeDeletes, "range delete"),
        ].join(", "),
      ],
      ["First key", table.first],
      ["Last key", table.last],
    ].flatMap(term),
  );
  by("about").textContent = runs.length
    ? "Blocks in file order. The fuller a box, the less its content was compressed." +
      (runs.length < sum(parts, "blocks")
        ? " A box stands for several blocks; magpie-dump sst layout lists each."
        : "")
    : table.isDamaged
      ? "This table cannot be read."
      : "A merge has removed this table.";
  by("blocks").replaceChildren(...runs.map(blockBox));
  by("block").textContent = runs.length ? "Point at a block." : "";
  fill(
    "roles",
    ["Kind", "", "Blocks", "Stored", "Expanded"],
    parts.map((part) => [
      roles[part.role][0],
      bar(part.bytes, table.bytes, roles[part.role][1]),
      part.blocks ? number(part.blocks) : "–",
      size(part.bytes),
      part.content ? size(part.content) : "–",
    ]),
  );
  by("table").showModal();
}

// --- Levels and key ranges ---

// The page holds the present shape, so an earlier one comes from undoing edits.
function tablesAfter(step) {
  const levels = new Map(data.present);
  for (const edit of data.edits.slice(step).reverse()) {
    for (const name of edit.added) levels.delete(name);
    for (const [name, level] of edit.removed) levels.set(name, level);
  }
  return [...levels].map(([name, level]) => ({ ...data.tables[name], name, level }));
}

const amount = (tables) => `${count(tables.length, "table")}, ${size(sum(tables, "bytes"))}`;

function levelRow(level, tables, ranks, added) {
  const lane = make("div", { className: "lane" });
  const placed = [];
  for (const table of tables.sort((a, b) => b.maxSequence - a.maxSequence)) {
    // In level 0, a table lies below the newer ones that it overlaps.
    const above = level ? [] : placed.filter((it) => it.from <= table.to && table.from <= it.to);
    const line = Math.max(0, ...above.map((it) => it.line + 1));
    placed.push({ ...table, line });
    const left = (100 * ranks.get(table.from)) / ranks.size;
    const width = (100 * (ranks.get(table.to) + 1)) / ranks.size - left;
    const title = `${table.name}, ${size(table.bytes)}${table.isDamaged ? ", damaged" : ""}`;
    lane.append(
      make(
        "button",
        {
          title,
          ariaLabel: title,
          className: added.includes(table.name) ? "new" : "",
          onclick: () => showTable(table.name, level),
          style: {
            left: `${left}%`,
            width: `${width}%`,
            top: `${20 * line}px`,
            background: table.isDamaged ? "var(--bad)" : color(level),
          },
        },
        width < 7 ? "" : table.isDamaged ? "damaged" : size(table.bytes),
      ),
    );
  }
  lane.style.height = `${20 * Math.max(...placed.map((it) => it.line + 1))}px`;
  return make(
    "div",
    { className: "level" },
    make("span", {}, `Level ${level}`),
    make("small", {}, amount(tables)),
    lane,
  );
}

function showLevels() {
  const step = by("step").valueAsNumber;
  const edit = data.edits[step - 1];
  const all = tablesAfter(step);
  by("edit").textContent = !data.edits.length
    ? ""
    : describe(edit ?? {}) + (step === data.edits.length ? ". This is the present shape." : ".");
  const names = unique([...data.keyspaces.map((it) => it.name), ...all.map((it) => it.keyspace)]);
  by("levels").replaceChildren(
    ...names.flatMap((name) => {
      const tables = all.filter((table) => table.keyspace === name);
      const bounds = unique(tables.flatMap((table) => [table.from, table.to])).sort(
        (a, b) => a - b,
      );
      const ranks = new Map(bounds.map((bound, rank) => [bound, rank]));
      const rows = unique(tables.map((table) => table.level))
        .sort()
        .map((level) =>
          levelRow(
            level,
            tables.filter((table) => table.level === level),
            ranks,
            edit?.added ?? [],
          ),
        );
      return !rows.length
        ? []
        : make(
            "div",
            { className: "keyspace" },
            make("h3", {}, name, make("small", {}, amount(tables))),
            ...rows,
          );
    }),
  );
}

by("ranges").hidden = Object.keys(data.tables).length === 0;
by("replay").hidden = data.edits.length === 0;
by("step").value = by("step").max = data.edits.length;
by("step").oninput = showLevels;
by("back").onclick = () => {
  by("step").stepDown();
  showLevels();
};
by("next").onclick = () => {
  by("step").stepUp();
  showLevels();
};
showLevels();

// --- The shape over time ---

const isTimed = data.history.length > 0;
const samples = isTimed
  ? data.history
  : [{}, ...data.edits].map((edit, step) => ({
      ...edit,
      step,
      levels: tablesAfter(step).map((it) => [it.keyspace, it.level, 1, it.bytes]),
    }));

function levelsOf(sample) {
  const levels = levelNumbers.map((level) => ({ level, tables: 0, bytes: 0 }));
  const wanted = by("keyspace").value;
  for (const [keyspace, level, tables, bytes] of sample.levels) {
    if (wanted && keyspace !== wanted) continue;
    levels[level].tables += tables;
    levels[level].bytes += bytes;
  }
  return levels;
}

function draw(tag, attributes, text = "") {
  const element = document.createElementNS(by("chart").namespaceURI, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.textContent = text;
  return by("chart").appendChild(element);
}

// Returns where each sample stands.
function drawAxis(left, right, y) {
  const byTime = isTimed && by("axis").selectedIndex === 0;
  // A clock that was set back must not fold the chart.
  let last = 0;
  const values = samples.map((it) => (last = Math.max(last, byTime ? it.atMs : it.step)));
  const span = last - values[0] || 1;
  const x = (value) => left + ((right - left) * (value - values[0])) / span;
  const ticks = Math.max(1, Math.min(span, Math.floor((right - left) / 170)));
  const digits = span < 864e5 ? [11] : span < 30 * 864e5 ? [5, 16] : [0, 10];
  for (let tick = 0; tick <= ticks; tick++) {
    const value = Math.round(values[0] + (span * tick) / ticks);
    draw(
      "text",
      { x: x(value), y, "text-anchor": "middle" },
      byTime ? time(value).slice(...digits) : `change ${number(value)}`,
    );
  }
  return values.map(x);
}

function showHistory() {
  const chart = by("chart");
  const measure = by("measure").value;
  const shapes = samples.map(levelsOf);
  chart.replaceChildren();
  const left = 60;
  const right = chart.clientWidth;
  const top = 10;
  const bottom = 196;
  const most = Math.max(4, ...shapes.map((levels) => sum(levels, measure)));
  const power = 10 ** Math.floor(Math.log10(most / 4));
  const unit = power * Math.ceil(most / 4 / power);
  const lines = Math.ceil(most / unit);
  const y = (value) => bottom - ((bottom - top) * value) / (lines * unit);
  for (let value = 0; value <= lines * unit; value += unit) {
    draw("path", { d: `M${left} ${y(value)}H${right}`, stroke: "var(--line)" });
    draw(
      "text",
      { x: left - 8, y: y(value) + 4, "text-anchor": "end" },
      measure === "bytes" ? size(value) : number(value),
    );
  }
  const xs = drawAxis(left, right - 44, bottom + 18);
  // Each area includes the deeper levels, which are then painted over it.
  for (const level of levelNumbers) {
    const steps = shapes.map((levels, at) => `H${xs[at]}V${y(sum(levels.slice(level), measure))}`);
    draw("path", {
      d: `M${left} ${bottom}${steps.join("")}H${right}V${bottom}Z`,
      fill: color(level),
      "shape-rendering": "crispEdges",
    });
  }
  const upright = (at) => `M${xs[at]} ${top}V${bottom}`;
  const starts = samples.map((sample, at) => (sample.kind === "start" ? upright(at) : ""));
  draw("path", { d: starts.join(""), stroke: "var(--soft)", "stroke-dasharray": "3 4" });
  const cursor = draw("path", { stroke: "var(--ink)" });
  const used = levelNumbers.filter((level) => shapes.some((levels) => levels[level].tables));
  function point(at) {
    by("sample").value = at;
    cursor.setAttribute("d", upright(at));
    by("moment").textContent = `${describe(samples[at])}.`;
    by("legend").replaceChildren(
      ...used.map((level) =>
        make(
          "span",
          {},
          make("i", { style: { background: color(level) } }),
          `Level ${level}: `,
          `${count(shapes[at][level].tables, "table")}, ${size(shapes[at][level].bytes)}`,
        ),
      ),
    );
  }
  chart.onpointermove = (event) => {
    const x = event.clientX - chart.getBoundingClientRect().left;
    point(
      Math.max(
        0,
        xs.findLastIndex((start) => start <= x),
      ),
    );
  };
  by("sample").oninput = () => point(by("sample").valueAsNumber);
  point(by("sample").valueAsNumber);
}

by("history").hidden = !samples.some((sample) => sample.levels.length);
by("axis").hidden = !isTimed;
by("source").textContent = isTimed
  ? "Dashed lines are starts. Times are UTC."
  : "Without a HISTORY file, the chart shows the manifest's edits, and no times.";
by("keyspace").append(
  ...unique(samples.flatMap((sample) => sample.levels.map(([name]) => name))).map((name) =>
    make("option", {}, name),
  ),
);
by("sample").value = by("sample").max = samples.length - 1;
window.onresize = by("history").onchange = showHistory;
showHistory();
