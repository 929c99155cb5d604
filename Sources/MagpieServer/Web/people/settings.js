// The user's own account.
import { avatar, caption, checkbox, choice, field, form, handleOf, row, rows, switchRow, tag, textButton, tile } from "../parts/controls.js";
import { attempt, toast, warn } from "../parts/dialog.js";
import { counted, el } from "../parts/dom.js";
import { showPages } from "../parts/pages.js";
import { momentOf } from "../parts/times.js";
import { invitationsPage } from "./invitations.js";

const PICTURE_PIXELS = 320;
const CIRCLES = [["EVERYONE", "Everyone"], ["FRIENDS", "Friends"], ["NOBODY", "Nobody"]];

const hasPassword = (store) => !store.me.guest && !store.account.provider;
const passwordField = (label, autocomplete) => field(label, { type: "password", required: true, minLength: 8, maxLength: 256, autocomplete });

// `signedOut(message)` ends the session.
export async function showSettings(store, signedOut) {
  await store.loadAccount();
  if (!store.api.token) return; // signed out meanwhile
  showPages("Settings", [
    { icon: "person", label: "Profile", make: (again) => profile(store, again) },
    { icon: "lock", label: "Privacy", make: () => privacy(store) },
    hasPassword(store) && { icon: "key", label: "Password", make: (again) => password(store, again) },
    !store.me.guest && { icon: "laptop", label: "Devices", make: (again) => devices(store.api, again) },
    store.account.mayInvite && { icon: "link", label: "Invitations", make: () => invitationsPage(store) },
    { icon: "bin", label: "Delete account", make: () => deletion(store, signedOut) },
  ]);
}

async function change(store, patch) {
  const user = await store.api.call("PATCH", "v1/me", patch);
  store.takeUser(user);
  toast(user.signedOutDevices ? `Saved, and ${counted(user.signedOutDevices, "other device")} signed out` : "Saved");
}

// The middle of a picture, small, and without what a camera notes about the place.
async function squared(file) {
  const image = await createImageBitmap(file).catch(() => { throw new Error("This file cannot be read as a picture."); });
  const side = Math.min(image.width, image.height), canvas = el("canvas", { width: PICTURE_PIXELS, height: PICTURE_PIXELS });
  const context = Object.assign(canvas.getContext("2d"), { fillStyle: "white", imageSmoothingQuality: "high" });
  context.fillRect(0, 0, PICTURE_PIXELS, PICTURE_PIXELS);
  context.drawImage(image, (image.width - side) / 2, (image.height - side) / 2, side, side, 0, 0, PICTURE_PIXELS, PICTURE_PIXELS);
  return new Promise((resolve) => canvas.toBlob(resolve, "image/jpeg", 0.9));
}

function profile(store, again) {
  const me = store.user(store.me.id), name = field("Your name", { value: me.displayName, required: true, maxLength: 60, autocomplete: "name" });
  const save = (patch) => change(store, { displayName: name.control.value.trim() || undefined, ...patch }).then(again);
  const file = el("input", { type: "file", accept: "image/*", hidden: true, onchange: () => attempt(async () => {
    const [chosen] = file.files;
    file.value = "";
    await save({ avatar: (await store.api.upload(await squared(chosen))).blob });
  }) });
  return [
    el("div", { class: "face" }, avatar(me), el("p", { class: "soft" }, handleOf(me)), file,
      el("div", { class: "chips" }, textButton("Choose a picture", () => file.click()), me.avatar && textButton("Remove", () => save({ avatar: "" })))),
    form([name], "Save", save),
  ];
}

async function privacy(store) {
  const account = await store.api.get("v1/me/account");
  const circle = (key, label) => {
    const node = choice(label, CIRCLES, account[key]);
    node.onchange = async () => {
      const { value } = node.control;
      await attempt(async () => { await change(store, { [key]: value }); account[key] = value; });
      node.control.value = account[key];
    };
    return node;
  };
  return [
    rows(switchRow("Show when I am here", "Friends and the people you talk to see that you are online, or when you last were.",
      account.lastSeenVisibility !== "NOBODY", (isOn) => change(store, { lastSeenVisibility: isOn ? "CONTACTS" : "NOBODY" }))),
    ...(store.me.guest ? [] : [
      circle("whoMayWrite", "Who may begin a conversation with me"), circle("whoMayAdd", "Who may add me to groups"),
      "Conversations in which you have written go on. To end one, block the person in its details.",
    ]),
  ];
}

function password(store, again) {
  const old = passwordField("Current password", "current-password"), next = passwordField("New password", "new-password");
  const forManagers = el("input", { hidden: true, autocomplete: "username", value: store.me.username });
  return [form(["A new password has at least 8 characters. It signs your other devices out.", forManagers, old, next], "Change password",
    () => change(store, { currentPassword: old.control.value, password: next.control.value }).then(again))];
}

async function devices(api, again) {
  const [{ devices: all }, me] = await Promise.all([api.get("v1/devices"), api.get("v1/me")]);
  const others = all.filter(({ id }) => id !== me.device).sort((a, b) => b.createdAtMs - a.createdAtMs);
  const signOut = (some) => Promise.all(some.map(({ id }) => api.call("DELETE", `v1/devices/${id}`))).finally(again);
  const deviceRow = ({ name, createdAtMs }, end) => row(
    tile(/phone|android/i.test(name) ? "phone" : "laptop"), caption(name || "Unnamed device", `Since ${momentOf(createdAtMs)}`), end);
  return [
    "Where you are signed in. Sign out whatever you do not know.",
    rows(deviceRow(all.find(({ id }) => id === me.device), tag("This device")),
      ...others.map((device) => deviceRow(device, textButton("Sign out", () => signOut([device]))))),
    others.length > 1 && textButton("Sign out everywhere else", () => signOut(others)),
  ];
}

function deletion(store, signedOut) {
  if (store.account.operator) return ["You are an operator of this server. Another operator must take that right from you before you can delete your account."];
  const confirm = () => {
    const proof = hasPassword(store) && passwordField("Your password", "current-password"), erases = checkbox("Also erase all my messages");
    warn("Delete your account?", ["This cannot be undone.", proof, erases], async () => {
      await store.api.call("DELETE", "v1/me", { password: proof.control?.value, eraseMessages: erases.control.checked });
      signedOut("Your account was deleted.");
    }, "Delete");
  };
  return [
    "Your name, picture, devices and password go, and you leave all groups. Your messages stay under “Deleted account”, unless you have them erased.",
    textButton("Delete my account", confirm, "no"),
  ];
}
