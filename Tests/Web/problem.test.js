// What the page makes of a refusal: data/api.js.
import assert from "node:assert/strict";
import { load, test } from "./support/browser.js";

const { Problem } = await load("data/api.js");

test("an error is known by its reason and field, whatever its words", () => {
  const body = { code: "permission_denied", detail: "Nein", reason: "wrong_code", field: "code" };
  const problem = new Problem(403, body);
  assert.deepEqual([problem.reason, problem.field], ["wrong_code", "code"]);
});

test("an error of 0.5.0 gets its reason and field from its sentence", () => {
  const of = (detail) => new Problem(403, { code: "permission_denied", detail });
  assert.equal(of("code: this account also needs the code").field, "code");
  assert.equal(of("second factor: this server requires one").code, "needs_factor");
  assert.equal(of("second factor: this server requires one").field, undefined);
});
