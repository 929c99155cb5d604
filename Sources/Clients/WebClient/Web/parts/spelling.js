// Whether a name has what somebody has typed.
import { plain } from "./dom.js";

const PAIRS = { ä: "ae", ö: "oe", ø: "oe", ü: "ue", å: "aa" };

// A text as people type it who write "mueller" for "Müller".
export const spelledOut = (text) =>
  plain(
    text
      .normalize()
      .toLowerCase()
      .replace(/[äöøüå]/g, (letter) => PAIRS[letter]),
  );

const SPELLINGS = [plain, spelledOut];

export const nameHas = (name, typed) =>
  SPELLINGS.some((spell) => spell(name).includes(spell(typed)));

export const wordBegins = (name, typed) => nameHas(` ${name}`, ` ${typed}`);
