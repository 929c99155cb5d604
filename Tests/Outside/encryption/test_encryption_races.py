"""A browser's keys are replaced between its look at a conversation and its signature."""

import pytest
from cores import unlocked
from keyholders import Keyholder
from people import Site
from tabs import Tabs

REPLACE_KEYS_AFTER = """void (e.steps[x] = async (conversation) => {
  delete e.steps[x];
  const outcome = await e.steps[x](conversation);
  const secret = crypto.getRandomValues(e.device.current.secret.slice());
  await e.device.create(secret, { replaces: true });
  return outcome;
})"""


@pytest.mark.slow
@pytest.mark.parametrize("signed", ["message", "record"])
def test_only_the_listed_identity_signs(site: Site, tabs: Tabs, signed: str) -> None:
    """Otherwise nobody could read the message, or the server would refuse the record."""
    ann, bob, carl = (Keyholder(site).set_up() for _ in range(3))
    room = ann.encrypted_group(bob, carl)
    if signed == "record":
        ann.remove(room, carl)
    core = unlocked(tabs, ann)
    # Only the send may run the steps, so that the replacement falls into it.
    core.run("void (e.steps.review = e.steps.renewIfPossible = async () => {})")
    core.run("e.steps.alone(c, () => {})", room)
    core.run(REPLACE_KEYS_AFTER, x="prepare" if signed == "message" else "check")
    core.send(room, "Hello")
    assert bob.identities(ann.id)[ann.id] != ann.keys.identity
    assert bob.texts(room) == ["Hello"]
