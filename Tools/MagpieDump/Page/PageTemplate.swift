/// The page of `report`. Style, script and data are in it, and its policy forbids every request.
enum PageTemplate {
    static func html(_ data: JSONObject) -> String {
        // A title must not end the script. The search is by bytes, because Swift joins "<" with
        // some neighbours into one character, and a browser does not.
        let inert = data.json.utf8.split(
            separator: UInt8(ascii: "<"), omittingEmptySubsequences: false
        )
        .map { String(decoding: $0, as: UTF8.self) }.joined(separator: "\\u003c")
        return """
            <!doctype html>
            <html lang="en"><meta charset="utf-8">
            <meta http-equiv="Content-Security-Policy"
              content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>Magpie report</title>
            <style>\(style)</style>
            \(body)
            <script type="module">
            const data = \(inert);
            \([common, totals, blocks, levels, history].joined(separator: "\n"))
            </script>
            </html>

            """
    }

    /// The sections, which the script fills or hides.
    private static let body: String = #"""
        <header><h1 id="title"></h1><p id="notes"></p></header>
        <noscript>This page needs JavaScript, but no network.</noscript>
        <main>
        <dl id="figures"></dl>
        <section id="damage" hidden>
          <h2>Damage</h2>
          <p>The figures may lack what could not be read.
          Run <code>magpie-dump db check</code> next.</p>
          <ul id="problems" class="scroll"></ul>
        </section>
        <section id="history">
          <div class="row">
            <h2>Shape over time</h2>
            <span>
              <select id="keyspace" aria-label="Keyspace"><option value="">All keyspaces</select>
              <select id="measure" aria-label="Measure">
                <option value="bytes">Size<option value="tables">Tables
              </select>
              <select id="axis" aria-label="Axis"><option>By time<option>By change</select>
            </span>
          </div>
          <p>A flush writes new rows to level 0. Merges carry them down towards level 6.
          <span id="source"></span></p>
          <svg id="chart" role="img" aria-label="The levels over time"></svg>
          <input id="sample" type="range" aria-label="Moment">
          <p id="moment"></p>
          <div id="legend" class="legend"></div>
        </section>
        <section id="ranges">
          <h2>Levels and key ranges</h2>
          <p>Each box is a table, from its first key to its last. Widths show order, not size.
          Click a table to see its blocks.</p>
          <div id="replay" class="row">
            <button id="back" aria-label="Previous change">&larr;</button>
            <input id="step" type="range" aria-label="Change">
            <button id="next" aria-label="Next change">&rarr;</button>
          </div>
          <p id="edit"></p>
          <div id="levels"></div>
        </section>
        <div class="pair">
          <section>
            <h2>Space by store</h2>
            <p>Sizes of files. Backups and checkpoints may share theirs with the stores.</p>
            <div class="scroll"><table id="stores"></table></div>
          </section>
          <section>
            <h2>Space by conversation</h2>
            <p>Shares of the tables, without uploads. Old rows count until a merge.</p>
            <div class="scroll"><table id="conversations"></table></div>
          </section>
        </div>
        <section>
          <h2>Compression</h2>
          <p>Rows share the beginnings of their keys, and blocks are compressed where that pays.</p>
          <div class="scroll"><table id="compression"></table></div>
        </section>
        </main>
        <dialog id="table" aria-labelledby="name">
          <form method="dialog" class="row"><h2 id="name"></h2><button>Close</button></form>
          <dl id="facts"></dl>
          <p id="about"></p>
          <div id="blocks" class="scroll"></div>
          <p id="block"></p>
          <div class="scroll"><table id="roles"></table></div>
        </dialog>
        """#

    /// What all parts of the script use.
    private static let common: String = #"""
        const by = (id) => document.getElementById(id);
        const sum = (items, field) => items.reduce((total, item) => total + item[field], 0);
        const unique = (items) => [...new Set(items)];
        const color = (index) => `var(--c${index % 9})`;
        const number = (value) => value.toLocaleString("en");
        const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? "" : "s"}`;
        const ratio = (top, bottom) => (top && bottom ? (top / bottom).toFixed(1) + "×" : "–");
        const percent = (part, all) => (all ? ((100 * part) / all).toFixed(1) + " %" : "–");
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
            style: { width: (100 * part) / all + "%", background },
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
            (atMs === undefined ? "" : time(atMs) + " UTC · ") +
            ({
              start: "The node started",
              flush: `A flush wrote ${size(bytes)} to level 0`,
              merge: `A merge wrote ${size(bytes)} to ${place}`,
              move: `${size(bytes)} moved to ${place} without being rewritten`,
              drop: `Tables without live rows left ${place}`,
            }[kind] ?? "Before the first change shown")
          );
        }
        """#
}
