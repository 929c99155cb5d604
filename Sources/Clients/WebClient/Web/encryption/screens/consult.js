// A question whose yes is welcome but hard to take back.
import { ask } from "../../parts/dialog.js";
import { $ } from "../../parts/dom.js";

// The focus begins on the safe answer, so that a stray Enter agrees to nothing.
export function consult(title, body, submit, okText) {
  ask(title, body, submit, okText);
  $("dialog-cancel").focus();
}
