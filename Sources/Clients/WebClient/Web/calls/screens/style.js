// The style sheet of calls, which the first load leaves out.
import { loadSheet } from "../../parts/sheet.js";

export const styled = loadSheet("calls.css");
