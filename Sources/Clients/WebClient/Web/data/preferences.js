// What is set for this device, whoever is signed in.

const KEY = "magpie.preferences";
const read = () => JSON.parse(localStorage.getItem(KEY));

export const preferences = {
  theme: "system",
  language: "",
  notifies: true,
  sounds: true,
  onlyMentions: false,
  folded: [], // The sections with these hashes are folded.
  wasAsked: false,
  offeredEncryption: [], // The list has offered the setup to the users with these ids.
  emoji: [],
  skinTone: "", // It is one of Unicode's five modifiers, or none.
  ...read(),
};

export function prefer(change) {
  localStorage.setItem(KEY, JSON.stringify({ ...read(), ...change }));
  adopt();
}

function adopt() {
  Object.assign(preferences, read());
  document.documentElement.dataset.theme = preferences.theme;
}
addEventListener("storage", adopt);
