// Who is in which call. `conversation` is always an id.
class Roster extends EventTarget {
  inCall(_conversation, _seq) {
    return [];
  }
  isAnswered(_conversation, _seq) {
    return false;
  }
  async decline(_conversation, _seq) {}
}

const roster = new Roster();
export const rosterOf = (_store) => roster;
