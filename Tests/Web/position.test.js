// The reader's position, and what it lets count as read.
import assert from "node:assert/strict";
import { test } from "node:test";
import * as Position from "../../Sources/Clients/WebClient/Web/chat/position.js";

const { OPENED, arrived, caughtUp, failed, jumped, looked, scrolled, started, wentToEnd } =
  Position;
const HERE = { seq: 10, bottom: 40 };
const THERE = { seq: 70, share: 0.4 };
const where = ({ state, place }) => [state, place];

// By default the screen shows the end, and unread messages lie above it.
function readUpTo(position, changes) {
  const screen = { isAtEnd: true, hasSkipped: true, hasUnread: true, last: 99, have: 100 };
  Object.assign(screen, { hasMentionAbove: () => false }, changes);
  return Position.readUpTo(looked(position, screen), screen);
}

test("scrolling leaves the end and returns to it", () => {
  const up = scrolled(OPENED, HERE);
  assert.deepEqual(where(up), ["place", HERE]);
  assert.deepEqual(where(scrolled(up, null)), ["end", null]);
});

test("the screen stays where it is until a move arrives", () => {
  const moving = started(scrolled(OPENED, HERE), "move");
  assert.deepEqual(where(moving), ["moving", HERE]);
  assert.deepEqual(where(arrived(moving, "move", THERE)), ["place", THERE]);
  assert.deepEqual(where(failed(moving, "move")), ["failed", HERE]);
});

test("scrolling ends neither a move nor its failure", () => {
  const moving = started(OPENED, "move");
  assert.deepEqual(where(scrolled(moving, HERE)), ["moving", HERE]);
  assert.deepEqual(where(scrolled(failed(moving), null)), ["failed", null]);
});

test("a move that was replaced or given up changes nothing when it ends", () => {
  const first = started(OPENED, "first");
  for (const position of [started(first, "second"), wentToEnd(first, {}), failed(first)]) {
    assert.equal(arrived(position, "first", THERE), position);
    assert.equal(failed(position, "first"), position);
  }
});

test("what is on the screen is read, unless something above it was skipped", () => {
  assert.equal(readUpTo(OPENED, { isAtEnd: false, hasSkipped: false, last: 50 }), 50);
  assert.equal(readUpTo(OPENED, { isAtEnd: false, last: 50 }), 0);
});

test("scrolling to the end reads all", () => {
  assert.equal(readUpTo(OPENED), 100);
});

test("nothing is read during a move", () => {
  assert.equal(readUpTo(started(OPENED, "move"), { hasSkipped: false }), 0);
});

test("the end reads nothing after a jump or a failed move, or below a mention", () => {
  assert.equal(readUpTo(jumped(OPENED)), 0);
  assert.equal(readUpTo(failed(OPENED)), 0);
  assert.equal(readUpTo(OPENED, { hasMentionAbove: () => true }), 0);
});

test("a jump holds nothing back if nothing was skipped, or once all is read", () => {
  assert.equal(readUpTo(jumped(OPENED), { hasSkipped: false }), 100);
  assert.equal(readUpTo(caughtUp(jumped(OPENED))), 100);
});

test("the button for the end forgets a jump and a failure", () => {
  assert.deepEqual(wentToEnd(failed(jumped(OPENED)), { hasUnread: true }), OPENED);
});

test("sending reads neither what was jumped over nor a mention", () => {
  const holds = (position, more) =>
    wentToEnd(position, { hasSent: true, hasUnread: true, ...more }).isHolding;
  assert.equal(holds(OPENED), false);
  assert.equal(holds(jumped(OPENED)), true);
  assert.equal(holds(OPENED, { hasMentions: true }), true);
  assert.equal(holds(jumped(OPENED), { hasUnread: false }), false);
});
