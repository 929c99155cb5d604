extension PageTemplate {
    /// The script for the header, space and compression.
    static let totals: String = #"""
        function showHeader() {
          document.title = by("title").textContent = "Magpie report: " + data.title;
          by("notes").textContent = data.notes.join(" ");
          const total = (field) => sum(data.keyspaces, field);
          const { flushed, merged } = data.history.at(-1) ?? {};
          by("figures").append(
            ...[
              ["All stores", size(sum(data.stores, "bytes"))],
              [count(total("tables"), "table"), size(total("bytes"))],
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
          const all = sum(data[id], "bytes"),
            most = Math.max(...data[id].map((share) => share.bytes));
          fill(
            id,
            [heads[0], "", "Size", "Share", heads[1]],
            data[id].map((share) => [
              make("bdi", { title: share.id ?? share.name }, share.name),
              bar(share.bytes, most, color(paint(share))),
              size(share.bytes),
              percent(share.bytes, all),
              number(share.count),
            ]),
          );
        }

        function showCompression() {
          const gain = (part) => part.rawBytes / part.dataBytes || 0;
          const best = Math.max(...data.keyspaces.map(gain));
          fill(
            "compression",
            [
              "Keyspace",
              "",
              "Ratio",
              "Keys and values",
              "Stored",
              "Compressed blocks",
              "Index",
              "Filters",
            ],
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
        showShares("conversations", ["Conversation", "Rows"], (share) => (share.id ? 6 : 7));
        showCompression();
        """#
}
