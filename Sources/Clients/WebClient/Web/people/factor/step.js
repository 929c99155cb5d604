// The first page's question for a code. It follows a right password of an account with a second
// factor, and the form is then sent again.
import { codeField, refusalOf, spareCodeSwitch } from "./code.js";

export class CodeStep {
  #form;
  #field;
  #switch;

  constructor(form) {
    this.#form = form;
    // Another account may need no code.
    form.username.addEventListener("input", () => this.end());
  }

  get code() {
    return this.#field?.control.value;
  }

  // `problem` is the server's refusal. If a code was sent, this throws the words for it.
  ask(problem) {
    if (this.#field) throw refusalOf(problem, this.#field);
    this.#field = codeField();
    this.#switch = spareCodeSwitch(this.#field);
    this.#form.password.parentNode.after(this.#field, this.#switch);
    this.#field.control.focus();
  }

  end() {
    this.#field?.remove();
    this.#switch?.remove();
    this.#field = this.#switch = undefined;
  }
}
