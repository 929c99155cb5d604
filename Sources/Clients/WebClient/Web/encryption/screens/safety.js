// Comparing safety numbers with a person, and what becomes possible once they are verified.
import { actionList, personHead, textButton } from "../../parts/controls.js";
import { tell, toast } from "../../parts/dialog.js";
import { el, icon } from "../../parts/dom.js";
import { t } from "../../parts/words.js";
import { consult } from "./consult.js";
import { whenReady } from "./ready.js";

const verifiedLine = () => el("p", { class: "good verified" }, icon("check"), t("verified"));

// Screen readers would read five digits as one large number, which is hard to compare by phone.
const digitsOf = (number) =>
  el(
    "p",
    { class: "safety", dir: "ltr" },
    ...number
      .split(" ")
      .flatMap((group) => [
        el("span", { role: "img", ariaLabel: [...group].join(" ") }, group),
        " ",
      ]),
  );

export async function compare(store, c, user) {
  const { encryption } = store;
  const name = store.name(user);
  const { number, identity, isVerified, isChanged, isReplaced } = await encryption.safetyOf(user);
  const isDone = isVerified && !isChanged;
  const change = isReplaced ? t("replacedQuestion", { name }) : t("pinQuestion", { name });
  consult(
    t("safetyNumber"),
    [
      personHead(store.user(user)),
      isChanged && el("p", { class: "notice" }, change),
      digitsOf(number),
      el("p", {}, t("compareEffect", { name })),
      isDone ? verifiedLine() : t("compareHow"),
    ],
    !isDone &&
      (async () => {
        await encryption.verify(user, identity);
        await encryption.review(c);
      }),
    t("markAsVerified"),
  );
}

async function share(store, c, user) {
  const name = store.name(user);
  if (await store.encryption.share(c, user)) toast(t("sharedWith", { name }));
  else tell(t("encryption"), t("nothingToShare", { name }));
}

// A verification is of the pin, so it says nothing about keys that have taken its place.
export const isStillVerified = ({ encryption }, c, user) =>
  encryption.isVerified(user) &&
  !encryption.questionsOf(c).some((one) => one.kind !== "member" && one.user === user);

// For the details of a direct conversation, and for the card of a group's member.
export function safetyParts(store, c, user) {
  const name = store.name(user);
  const mayShare = Boolean(c.encryption) && !c.left;
  const isVerified = isStillVerified(store, c, user);
  const whenUnlocked = (run) => () => whenReady(store, () => run(store, c, user));
  return el(
    "div",
    { class: "safety-parts" },
    actionList([{ icon: "key", label: t("compareSafetyNumbers"), run: whenUnlocked(compare) }]),
    isVerified && verifiedLine(),
    mayShare &&
      (isVerified
        ? el(
            "div",
            { class: "sharing" },
            el("span", {}, t("shareQuestion", { name })),
            textButton(t("share"), whenUnlocked(share)),
          )
        : el("p", {}, el("small", {}, t("verifyToShare", { name })))),
  );
}
