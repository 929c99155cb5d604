// Runs the web client's formats over the published vectors, and answers what came out. The test
// compares that with the vectors. Bytes go in and out as hexadecimal.
async (vectors) => {
  const names = [
    "primitives",
    "curve",
    "identity",
    "phrase",
    "wordlist",
    "record",
    "message",
    "trust",
  ];
  const modules = await Promise.all(names.map((name) => import(`./encryption/${name}.js`)));
  const m = Object.assign({}, ...modules);
  const bytes = (text) => Uint8Array.from(text.match(/../g) || [], (pair) => parseInt(pair, 16));
  const hex = (all) => Array.from(all, (byte) => byte.toString(16).padStart(2, "0")).join("");
  const base64 = (text) => m.toBase64(bytes(text));
  const each = async (cases, run) =>
    Object.fromEntries(
      await Promise.all(Object.entries(cases).map(async ([name, one]) => [name, await run(one)])),
    );
  const { conversation, identities, epochs } = vectors;
  const userOf = (name) => identities[name].user;
  const listing = (all) =>
    Object.fromEntries(all.map((name) => [userOf(name), base64(identities[name].identity)]));
  const openBackup = ({ secret, user, backup }, identity) =>
    m.openBackup(bytes(secret), user, base64(identity), bytes(backup));

  const opened = await each(identities, (one) => openBackup(one, one.identity));
  const keys = await each(identities, async (one) =>
    m.keysOf(one.user, await openBackup(one, one.identity)),
  );
  const keyEpochs = await each(epochs, async (one) => ({
    ...(await m.openRecord(bytes(one.record), conversation)),
    key: bytes(one.key),
  }));

  const attempts = {
    phrase: (one) => m.secretOf(one.positions.map((position) => m.WORDS[position])),
    identity: (one) => m.checkIdentity(base64(one.publicKeys)),
    backup: (one) => openBackup(one, one.publicKeys),
    record: (one) => m.openRecord(bytes(one.record), one.conversation),
    wrappedKey: (one) => m.unwrapKey(bytes(one.wrapped), keyEpochs[one.epoch], keys[one.identity]),
    message: (one) => m.openMessage(bytes(one.encrypted), keyEpochs[one.epoch], one.user, one.cid),
  };
  const refused = vectors.mustFail.filter(({ kind }) => kind !== "file");

  return {
    phrases: await each(vectors.phrases, async (one) => ({
      words: (await m.phraseOf(bytes(one.secret))).join(" "),
      secret: hex(await m.secretOf(m.wordsIn(one.words))),
    })),
    identities: await each(identities, async (one) => {
      const own = Object.values(opened).find(({ identity }) => identity === base64(one.identity));
      return {
        signingScalar: hex(own.scalars.subarray(0, 32)),
        agreementScalar: hex(own.scalars.subarray(32)),
        earlierSecrets: own.earlier.map(hex),
        boxKey: hex(await m.derive(bytes(one.secret), bytes(one.context))),
        backup: hex(await m.makeBackup(bytes(one.secret), one.user, own, bytes(one.nonce))),
      };
    }),
    safetyNumbers: await each(vectors.safetyNumbers, async (one) => ({
      number: await m.safetyNumber(listing(one.identities)),
    })),
    epochs: await each(epochs, async (one) => {
      const before = Object.values(keyEpochs).find(({ hash }) => hash === base64(one.previous));
      const members = listing(one.members);
      const made = await m.makeRecord(
        conversation,
        before,
        members,
        bytes(one.key),
        keys[one.signer],
      );
      const again = await m.openRecord(made.record, conversation);
      return {
        number: again.number,
        hash: hex(m.fromBase64(made.keyEpoch.hash)),
        commitment: hex(m.fromBase64(again.commitment)),
        record: hex(made.record).slice(0, -128) + one.record.slice(-128),
      };
    }),
    wrappedKeys: await each(vectors.wrappedKeys, async (one) => {
      const [keyEpoch, receiver, wrapped] = [
        keyEpochs[one.epoch],
        keys[one.identity],
        bytes(one.wrapped),
      ];
      const pair = await m.pairOf(m.AGREEMENT, wrapped.subarray(0, 65), bytes(one.ephemeralScalar));
      const key = hex(await m.unwrapKey(wrapped, keyEpoch, receiver));
      return {
        epoch: Object.keys(epochs).find((name) => epochs[name].key === key),
        wrapped: hex(await m.wrapKey(keyEpoch, receiver, pair, bytes(one.nonce))),
      };
    }),
    messages: await each(vectors.messages, async (one) => {
      const [keyEpoch, sender] = [keyEpochs[one.epoch], keys[one.sender]];
      const content = JSON.parse(new TextDecoder().decode(bytes(one.plain)));
      const made = await m.makeMessage(content, keyEpoch, sender, one.cid, bytes(one.nonce));
      await m.openMessage(made, keyEpoch, sender.user, one.cid);
      return {
        content: await m.openMessage(bytes(one.encrypted), keyEpoch, sender.user, one.cid),
        encrypted: hex(made).slice(0, -128) + one.encrypted.slice(-128),
      };
    }),
    mustFail: await each(refused, (one) =>
      attempts[one.kind](one).then(
        () => ({ check: "accepted" }),
        (error) => ({ check: error.check ?? String(error) }),
      ),
    ),
    trust: await each(vectors.trust, ({ device, server }) => {
      const trusted = keyEpochs[device.trusted]?.hash;
      const trust = { trusted, people: device.people.map(userOf), agreed: [] };
      const { action, questions } = m.decide(
        userOf(device.identity),
        { trust, pins: listing(device.pins) },
        server.epochs.map((name) => keyEpochs[name]),
        listing(server.members),
      );
      const isAsked = (name) => questions.some(({ user }) => user === userOf(name));
      return { action, askAbout: server.members.filter(isAsked) };
    }),
  };
};
