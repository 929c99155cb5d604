// Why the encryption cannot do what was asked.
import { Failure } from "../data/failure.js";
import { listed, t } from "../parts/words.js";

const WORDS = {
  locked: () => t("encryptionLocked"),
  unsupported: () => t("encryptionUnsupported"),
  already_set_up: () => t("encryptionAlreadySetUp"),
  bad_phrase: () => t("phraseInvalid"),
  wrong_phrase: () => t("phraseWrong"),
  earlier_phrase: () => t("phraseEarlier"),
  needs_approval: () => t("encryptionNeedsApproval"),
  undone: () => t("encryptionUndone"),
  no_identity: (names, count) => t("encryptionNoIdentity", { names, count }),
  invalid_key_epoch: () => t("encryptionInvalidKeyEpoch"),
  too_many_members: () => t("encryptionTooManyMembers"),
  members_changed: () => t("encryptionMembersChanged"),
  not_verified: (names) => t("encryptionNotVerified", { names }),
  too_large: () => t("refusedLarge"),
  plain_message: () => t("encryptionPlainMessage"),
  plain_file: () => t("encryptionPlainFile"),
};

export class EncryptionError extends Failure {
  code;
  users; // The error is about the people with these ids.

  constructor(code, users = [], names = []) {
    super(WORDS[code](listed(names), names.length));
    this.code = code;
    this.users = users;
  }

  static async about(store, code, users) {
    await store.users.learn(users);
    const names = users.map((user) => store.name(user));
    return new EncryptionError(code, users, names);
  }

  // Whether the user can lift it on the screen. Until then messages wait in the outbox.
  get needsUser() {
    return ["locked", "needs_approval", "undone"].includes(this.code);
  }
}
