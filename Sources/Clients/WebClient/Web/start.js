// The other modules need their words while they load.
import { preferences } from "./data/preferences.js";
import { loadWords } from "./parts/words.js";

document.documentElement.dataset.theme = preferences.theme;
loadWords().then(() => import("./app.js"));
