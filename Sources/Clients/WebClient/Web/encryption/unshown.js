// Finds the first unread message that this device cannot show. Retention may erase what was read,
// so the read mark stays before that message until the user moves it.
import { ignoreExpected } from "../data/failure.js";
import { isUnreadable, openedPage } from "./pages.js";

export class Unshown {
  store;
  reader;
  // History → {round, upTo, entry?, isRunning}: the unread messages up to that seq can be shown,
  // and `entry` is the next one if it cannot.
  scans = new WeakMap();

  constructor(store, { reader }) {
    Object.assign(this, { store, reader });
  }

  firstAmong(c, entries) {
    return entries.find((entry) => c.isUnread(entry) && isUnreadable(entry.message));
  }

  // Answers {upTo, entry?}, as a scan has them. What is not loaded is looked through only as far
  // as `wanted`, and counts from a later call on.
  in(c, wanted = 0) {
    const { history } = c;
    const scan = this.scanOf(c);
    const loadedAfter = history.moreBefore ? history.entries[0]?.seq - 1 : 0;
    if (c.unread && scan.upTo < loadedAfter) {
      const isDue = scan.upTo < wanted && !scan.entry && !scan.isRunning;
      if (isDue) this.advance(c, scan, loadedAfter).catch(ignoreExpected);
      return scan;
    }
    const entry = this.firstAmong(c, history.entries);
    return { upTo: entry ? entry.seq - 1 : history.have, entry };
  }

  // A scan begins anew when more keys may be there, and when the mark has passed it.
  scanOf({ history, read }) {
    const { round } = this.reader;
    const scan = this.scans.get(history);
    if (scan?.round !== round || scan.upTo < read) this.scans.set(history, { round, upTo: read });
    return this.scans.get(history);
  }

  // Looks through the unread messages that a jump to the end has left out.
  async advance(c, scan, end) {
    scan.isRunning = true;
    try {
      const { entries } = await openedPage(this.store, c, { after: scan.upTo });
      scan.entry = this.firstAmong(c, entries);
      scan.upTo = scan.entry ? scan.entry.seq - 1 : (entries.at(-1)?.seq ?? end);
      this.store.changed();
    } finally {
      scan.isRunning = false;
    }
  }
}
