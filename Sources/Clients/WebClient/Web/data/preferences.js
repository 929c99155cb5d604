// What is set for this device, whoever is signed in.

const KEY = "magpie.preferences";
const read = () => JSON.parse(localStorage.getItem(KEY));

export const preferences = {
  theme: "system",
  density: "roomy", // It may also be "compact".
  language: "",
  notifies: true,
  sounds: true,
  onlyMentions: false,
  noReactions: false,
  shrinksPhotos: false,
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

export function adopt() {
  const { theme, density } = Object.assign(preferences, read());
  Object.assign(document.documentElement.dataset, { theme, density });
}
addEventListener("storage", adopt);
