// Whom a device writes to: steps 2 to 6 of "Before writing" in docs/api/encryption.md. Nothing
// here does I/O or changes its arguments.
//
// `pins` and `members` are {user: identity}, and `replaced` has the ids of the members whose
// identity this device has seen replaced. The trust in a conversation has these fields:
//
//   trusted   The hash of the trusted key epoch, if there is one.
//   number    The number of that key epoch.
//   people    The ids of those whom the device writes to.
//   agreed    The ids of those whom the user has let in, until a trusted key epoch lists them.
//             Step 4 would otherwise drop them, and step 5 ask again.

const lists = (keyEpoch, user) => Object.hasOwn(keyEpoch.members, user);

// The trust after `keyEpoch` has become the trusted one.
export const trusting = (trust, keyEpoch) => ({
  ...trust,
  trusted: keyEpoch.hash,
  number: keyEpoch.number,
  people: Object.keys(keyEpoch.members),
  agreed: trust.agreed.filter((user) => !lists(keyEpoch, user)),
});

// Step 2. Later objects win.
const withNewPins = (pins, keyEpochs, members) =>
  Object.assign({}, ...keyEpochs.map((keyEpoch) => keyEpoch.members), members, pins);

// Step 3. Answers the trust, and a notice for each new one among the people.
function climb(start, keyEpochs, pins) {
  if (!start.trusted) return { trust: trusting(start, keyEpochs.at(-1)), notices: [] };
  let trust = start;
  const notices = [];
  for (const keyEpoch of keyEpochs) {
    const { signer, members, number } = keyEpoch;
    const followsTrusted = keyEpoch.previous === trust.trusted;
    const isSignerAmongPeople = trust.people.includes(signer);
    const isSignerPinned = members[signer] === pins[signer];
    if (!(followsTrusted && isSignerAmongPeople && isSignerPinned)) continue;
    for (const user of Object.keys(members))
      if (!trust.people.includes(user)) notices.push({ by: signer, user, keyEpoch: number });
    trust = trusting(trust, keyEpoch);
  }
  return { trust, notices };
}

// Step 4.
function withoutAbsent(trust, me, newest, members) {
  const isMember = (user) => Object.hasOwn(members, user);
  const isInNewest = (user) => lists(newest, user);
  const agreed = trust.agreed.filter(isMember);
  const people = trust.people.filter(isMember).filter(isInNewest);
  return { ...trust, agreed, people: [...new Set([me, ...people, ...agreed])] };
}

// Step 5.
export function questionsAbout(members, people, pins, replaced = []) {
  return Object.entries(members).flatMap(([user, identity]) => {
    const isStranger = !people.includes(user);
    const hasOtherKeys = Object.hasOwn(pins, user) && pins[user] !== identity;
    const aboutKeys = replaced.includes(user) ? "replaced" : hasOtherKeys && "pin";
    const kinds = [isStranger && "member", aboutKeys].filter(Boolean);
    return kinds.map((kind) => ({ kind, user, identity }));
  });
}

// The server gives only the key epochs that list the user. After a time away, step 3 cannot get
// past the missing ones, and so cannot tell who has let in the members of the later ones.
function hasGap(trust, keyEpochs) {
  const later = keyEpochs.filter(({ number }) => number > trust.number);
  return later.length > 0 && later[0].number > trust.number + 1;
}

const listsExactly = (keyEpoch, members) =>
  Object.keys(keyEpoch.members).length === Object.keys(members).length &&
  Object.entries(members).every(([user, identity]) => keyEpoch.members[user] === identity);

// `keyEpochs` are valid and ascend. Answers the `action`, which is "ask", "write" or "renew", the
// `questions` and `notices` for the user, and the `trust` and `pins` to remember.
export function decide(me, remembered, keyEpochs, members) {
  const newest = keyEpochs.at(-1);
  const pins = withNewPins(remembered.pins, keyEpochs, members);
  const climbed = climb(remembered.trust, keyEpochs, pins);
  const trust = withoutAbsent(climbed.trust, me, newest, members);
  const isBehindGap = (user) => hasGap(trust, keyEpochs) && lists(newest, user);
  const questions = questionsAbout(members, trust.people, pins, remembered.replaced).map((one) =>
    one.kind === "member" && isBehindGap(one.user) ? { ...one, isBehindGap: true } : one,
  );
  const isNewestTrusted = trust.trusted === newest.hash;
  const isCurrent = isNewestTrusted && listsExactly(newest, members);
  const action = questions.length ? "ask" : isCurrent ? "write" : "renew";
  return { action, questions, notices: climbed.notices, trust, pins };
}
