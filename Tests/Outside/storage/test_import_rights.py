"""An import gives nobody more than they had. Each test reads through people's own links."""

import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import exports
import pytest
from histories import whatsapp
from import_stories import Move, Story, cast, mattermost, slack, steps
from keeping import admin, magpie
from nodes import Node, Nodes
from rooms import Member

L = "\u200e"
Writer = Callable[[Path, Story], Path]


@pytest.fixture(scope="module")
def node(folder: Path) -> Iterator[Node]:
    """A server whose accounts no other file's tests share."""
    (folder / "rights").mkdir()
    nodes = Nodes(folder / "rights", 1, backups="off", fileLimit=1)
    try:
        nodes.start()
        yield nodes.all[0]
    finally:
        nodes.stop()


@pytest.fixture
def move(node: Node) -> Move:
    """The imports of one test."""
    return Move(node)


def android(folder: Path, story: Story) -> Path:
    """WhatsApp on Android."""
    forms = {"": "{0}: {1}", "+": "You added {0}", "-": "You removed {0}"}
    lines = (f"25/03/2024, 10:{n:02} - " + forms[s].format(*rest) for n, s, *rest in steps(story))
    return whatsapp(folder, *lines)


def iphone(folder: Path, story: Story) -> Path:
    """WhatsApp on a German iPhone."""
    forms = {
        "": "{0}: {1}",
        "+": f"Hikers: {L}Du hast {{0}} hinzugefügt.",
        "-": f"{{0}}: {L}{{0}} hat die Gruppe verlassen.",
    }
    lines = (f"[25.03.24, 10:{n:02}:00] " + forms[s].format(*rest) for n, s, *rest in steps(story))
    return whatsapp(folder, *lines)


def telegram_chat(story: Story, kind: str = "private_group", first: int = 1) -> dict[str, Any]:
    """A group that the first author has created. `Theo#2` is a namesake of `Theo`."""

    def by(field: str, name: str) -> dict[str, str]:
        return {field: name.partition("#")[0], f"{field}_id": f"user{sum(name.encode())}"}

    def entry(number: int, **more: Any) -> dict[str, Any]:
        return {"id": number, "date": f"2024-03-15T12:00:{number:02}", **more}

    creator = next(iter(cast(story)))
    messages = [entry(0, type="service", action="create_group", **by("actor", creator))]
    for number, sign, name, words in steps(story):
        if sign:
            action = "invite_members" if sign == "+" else "remove_members"
            notice = {"action": action, "members": [name], **by("actor", "Admin")}
            messages.append(entry(number, type="service", **notice))
        else:
            messages.append(entry(number, type="message", text=words, **by("from", name)))
    return {"name": "Hikers", "type": kind, "id": 7, "messages": messages[first - 1 :]}


def telegram(folder: Path, story: Story, **options: Any) -> Path:
    """One chat of Telegram."""
    return exports.write(folder, {"result.json": telegram_chat(story, **options)})


def discord(folder: Path, story: Story, kind: str = "DirectGroupTextChat") -> Path:
    """A group chat of Discord."""

    def user(name: str) -> dict[str, str]:
        return {"id": str(sum(name.encode())), "name": name}

    messages = []
    for number, sign, name, words in steps(story):
        entry = {"id": str(number), "timestamp": f"2024-03-15T12:00:{number:02}Z", "content": words}
        what = {"": "Default", "+": "RecipientAdd", "-": "RecipientRemove"}[sign]
        people = {"author": user("Admin" if sign else name), "mentions": [user(name)] * len(sign)}
        messages.append({**entry, "type": what, **people})
    channel = {"id": "7", "type": kind, "name": "Hikers"}
    chat = {"guild": {}, "channel": channel, "messages": messages}
    return exports.write(folder, {"chat.json": chat})


def each(*writers: Writer) -> pytest.MarkDecorator:
    """Runs a test with the exports of these programs."""
    return pytest.mark.parametrize("write", writers, ids=lambda write: write.__name__)


ALL = (android, iphone, telegram, discord, slack, mattermost)
# Abe comes first by name and by time, so he is the owner wherever he may be.
BEGINNING = ["Abe: one", "Mira: two", "Zoe: three"]
SAID = ["one", "two", "three"]


@each(*ALL)
def test_who_was_removed_reads_nothing_later(move: Move, own_folder: Path, write: Writer) -> None:
    """They own nothing, and the same export does not let them back in."""
    export = write(own_folder / "a", [*BEGINNING, "-Abe", "Mira: code 4711"])
    for _ in range(2):
        move.bring(export)
        assert move.reads("Abe") == ["one"]
        assert move.reads("Mira") == [*SAID, "code 4711"]
        assert move.roles().keys() == {"Mira", "Zoe"} and "owner" in move.roles().values()


@pytest.mark.slow
@each(*ALL)
def test_a_later_export_removes_first(move: Move, own_folder: Path, write: Writer) -> None:
    """Also the owner, who has no new message. The earlier export does not bring him back."""
    first = write(own_folder / "a", BEGINNING)
    move.bring(first)
    move.bring(write(own_folder / "b", [*BEGINNING, "-Abe", "Mira: code 4711"]))
    assert move.reads("Abe") == SAID
    assert "these have left" in move.said
    move.bring(first)
    assert move.roles().keys() == {"Mira", "Zoe"} and "owner" in move.roles().values()
    assert "stay out until an admin adds them" in move.said


@each(slack, mattermost)
def test_a_later_list_removes_who_never_wrote(move: Move, own_folder: Path, write: Writer) -> None:
    """Even if it brings no message."""
    move.bring(write(own_folder / "a", ["+Sam", *BEGINNING]))
    move.bring(write(own_folder / "b", ["+Sam", *BEGINNING, "-Sam"]))
    move["Mira"].say(move.room(), "code 4711")
    assert move.reads("Sam") == SAID


def test_a_later_part_of_telegram_removes_by_name(move: Move, own_folder: Path) -> None:
    """The person has no message in it, and so no identifier."""
    move.bring(telegram(own_folder / "a", BEGINNING))
    move.bring(telegram(own_folder / "b", [*BEGINNING, "-Zoe", "Mira: code 4711"], first=5))
    assert move.reads("Zoe") == SAID


def test_an_import_does_not_undo_what_admins_did(move: Move, own_folder: Path) -> None:
    """One who was added again stays, and one who was removed here stays out."""
    story = ["Mira: one", "Abe: two", "Zoe: three", "-Abe", "Mira: four"]
    move.bring(telegram(own_folder / "a", story))
    move["Mira"].add(move.room(), move["Abe"])
    move["Mira"].remove(move.room(), move["Zoe"])
    move.bring(telegram(own_folder / "a", story))
    assert move.roles().keys() == {"Mira", "Abe"}
    later = [*story, "+Zoe", "Zoe: five", "-Zoe", "Mira: six", "+Zoe", "Mira: seven"]
    move.bring(telegram(own_folder / "b", later))
    assert move.reads("Zoe") == [*SAID, "four"]


@each(*ALL)
@pytest.mark.slow
def test_who_came_back_is_a_member(move: Move, own_folder: Path, write: Writer) -> None:
    """By a notice or by writing. WhatsApp and Telegram did not show what was said meanwhile."""
    story = [*BEGINNING, "-Abe", "-Zoe", "Mira: away", "+Abe", "Mira: four", "Zoe: five"]
    move.bring(write(own_folder / "a", story))
    shows_all = write in (discord, slack, mattermost)
    assert move.reads("Abe") == SAID + ["away"] * shows_all + ["four", "five"]
    assert move.reads("Zoe") == SAID + ["away", "four"] * shows_all + ["five"]
    assert move.roles().keys() == {"Abe", "Mira", "Zoe"}
    assert move["Abe"].get(f"/v1/conversations/{move.room()}")["unread"] == "0"


@each(android, telegram)
@pytest.mark.slow
def test_who_came_later_gets_no_earlier_words(node: Node, own_folder: Path, write: Writer) -> None:
    """Unless the operator shares the history."""
    export = write(own_folder / "a", ["Mira: one", "Zoe: two", "+Abe", "Mira: three", "Abe: four"])
    for options, earlier in [([], []), (["--share-history"], ["one", "two"])]:
        move = Move(node)
        move.bring(export, *options)
        assert move.reads("Abe") == [*earlier, "three", "four"]


def test_an_owner_who_came_later_gets_no_earlier_words(move: Move, own_folder: Path) -> None:
    """Everybody from the beginning is gone."""
    move.bring(telegram(own_folder / "a", ["Abe: one", "+Mira", "-Abe", "Mira: two"]))
    assert move.reads("Mira") == ["two"] and move.roles() == {"Mira": "owner"}


def test_namesakes_of_telegram_both_go(move: Move, own_folder: Path) -> None:
    """An invitation by that name brings neither back."""
    story = ["Mira: one", "Theo: two", "Theo#2: three", "-Theo", "+Theo", "Mira: code 4711"]
    move.bring(telegram(own_folder / "a", story))
    assert "code 4711" not in move.reads("Theo") and move.roles() == {"Mira": "owner"}
    assert "2 people are called Theo" in move.said


@pytest.mark.slow
def test_an_account_has_left_its_left_chats(move: Move, own_folder: Path) -> None:
    """Telegram lists those apart."""
    chat = telegram_chat(["Mira: one"], "private_supergroup")
    account = {"user_id": sum(b"Mira"), "first_name": "Mira"}
    result = {"personal_information": account, "chats": {"list": []}, "left_chats": [chat]}
    move.bring(exports.write(own_folder / "a", {"result.json": result}))
    assert move.roles() == {"Caretaker": "owner"} and move.reads("Mira") == ["one"]


def test_an_unknown_notice_of_whatsapp_counts_as_a_departure(move: Move, own_folder: Path) -> None:
    """Unless the person writes again."""
    lines = [*BEGINNING, "Zoe poisti henkilön Abe", "Zoe: code 4711"]
    move.bring(whatsapp(own_folder, *(f"25/03/2024, 10:00 - {line}" for line in lines)))
    assert move.reads("Abe") == ["one"] and move.roles().keys() == {"Mira", "Zoe"}
    assert "Line 4 is a notice that Magpie does not know, and Abe" in move.said


def test_the_owner_of_a_phone_who_was_removed_is_gone(move: Move, own_folder: Path) -> None:
    """The export calls them "you", so they may be any author whom no notice names."""
    lines = ["Abe: one", "Mira: two", "Mira removed you"]
    move.bring(whatsapp(own_folder, *(f"25/03/2024, 10:00 - {line}" for line in lines)))
    assert move.roles() == {"Mira": "owner"} and "The phone's owner has left" in move.said


@pytest.mark.slow
def test_two_authors_make_no_private_chat_if_one_left(node: Node, own_folder: Path) -> None:
    """If an earlier export has made one, it gets nothing that was said afterwards."""
    lines = [
        f"25/03/2024, 10:00 - {x}" for x in ["Abe: one", "Mira: two", "Abe left", "Mira: 4711"]
    ]
    for counts, readable in [([4], ["one"]), ([2, 4], ["one", "two"])]:
        move = Move(node)
        for count in counts:
            move.bring(whatsapp(own_folder, *lines[:count], name="export"))
        assert move.reads("Abe") == readable


def test_a_private_chat_stays_with_its_people(move: Move, own_folder: Path) -> None:
    """An integration can write into it in the name of a third person."""
    story = ["Mira: one", "Zoe: two", "Abe: three"]
    export = slack(own_folder / "a", story, "dms.json", members=["Mira", "Zoe"])
    move.bring(export)
    assert move.reads("Abe") == [] and move.reads("Zoe") == SAID


@pytest.mark.slow
def test_saved_messages_stay_with_their_owner(move: Move, own_folder: Path) -> None:
    """Some stand under the name of the person who first wrote them."""
    chat = telegram_chat(["Mira: my code", "Abe: one"], "saved_messages", first=2)
    move.bring(exports.write(own_folder / "a", {"result.json": {**chat, "id": sum(b"Mira")}}))
    assert move.reads("Abe") == [] and move.reads("Mira") == ["my code", "one"]


@pytest.mark.parametrize("program", ["slack", "mattermost", "telegram", "discord"])
@pytest.mark.slow
def test_a_closed_account_is_a_former_member(move: Move, own_folder: Path, program: str) -> None:
    """Also if the export still lists it, and --as gives its messages to somebody."""
    name = {"telegram": "Deleted Account", "discord": "Deleted User"}.get(program, "Abe")
    story, path = [f"{name}: one", "Mira: code 4711"], own_folder / "a"
    export = {
        "slack": lambda: slack(path, story, Abe={"deleted": True}),
        "mattermost": lambda: mattermost(path, story, Abe={"delete_at": 5}),
        "telegram": lambda: telegram(path, story),
        "discord": lambda: discord(path, story),
    }[program]()
    move.people[name] = Member(move.node.site)
    move.bring(export, "--as", f"{name}={move[name].name}")
    assert move.reads(name) == ["one"] and move.roles() == {"Mira": "owner"}


@each(slack, mattermost)
def test_a_private_channel_that_all_have_left(move: Move, own_folder: Path, write: Writer) -> None:
    """Its empty list does not make all authors members. The operator can still get at it."""
    move.bring(write(own_folder / "a", ["Abe: one", "-Abe", "Mira: code 4711", "-Mira"]))
    assert move.reads("Abe") == ["one"] and move.roles() == {"Caretaker": "owner"}
    [name] = re.findall(r"magpie admin user invite ([^']+)", move.said)
    [move.links[name]] = re.findall(r"#invite=(\S+)", admin(move.node, "user", "invite", name))
    assert move.reads(name) == ["one", "code 4711"]


@pytest.mark.parametrize("program", ["slack", "mattermost"])
@pytest.mark.slow
def test_a_public_channel_without_a_list(move: Move, own_folder: Path, program: str) -> None:
    """Its authors stay, except for guests and those who left."""
    story, path = [*BEGINNING, "-Zoe", "Mira: four"], own_folder / "a"
    if program == "slack":
        move.bring(slack(path, story, "channels.json", members=[], Abe={"is_restricted": True}))
    else:
        move.bring(mattermost(path, story, "O", members=[], Abe={"roles": "system_guest"}))
    assert move.reads("Abe") == ["one"] and move.roles() == {"Mira": "owner"}
    assert "lists no members for some channels" in move.said


GUESTS: dict[str, tuple[Callable[..., Path], dict[str, Any]]] = {
    "is_restricted": (slack, {"is_restricted": True}),
    "is_ultra_restricted": (slack, {"is_ultra_restricted": True}),
    "of_another_workspace": (slack, {"is_outsider": True}),
    "system_guest": (mattermost, {"roles": "system_guest"}),
    "team_guest": (mattermost, {"team": "team_guest"}),
    "channel_guest": (mattermost, {"channel": "channel_admin channel_guest"}),
}


@pytest.mark.parametrize("kind", GUESTS)
def test_a_guest_owns_nothing_and_is_marked(move: Move, own_folder: Path, kind: str) -> None:
    """The group is closed to everybody else."""
    write, traits = GUESTS[kind]
    move.bring(write(own_folder / "a", ["Abe: one", "Mira: two"], Abe=traits))
    assert move.roles() == {"Abe": "member", "Mira": "owner"}
    assert re.findall(r"^  (\w+) \[guest\] .*#invite=", move.said, re.M) == ["Abe"]
    assert move.reads("Abe") == ["one", "two"]
    assert Member(move.node.site).status("GET", f"/v1/groups/{move.room()}") == 404


@pytest.mark.parametrize("kind", ["is_restricted", "system_guest"])
@pytest.mark.parametrize("is_later", [False, True], ids=["at_once", "later"])
@pytest.mark.slow
def test_guests_do_not_inherit(move: Move, own_folder: Path, kind: str, is_later: bool) -> None:
    """The last full member has left."""
    write, traits = GUESTS[kind]
    story = ["Mira: one", "Abe: two"]
    if is_later:
        move.bring(write(own_folder / "a", story, Abe=traits))
    move.bring(write(own_folder / "b", [*story, "-Mira", "Abe: three"], Abe=traits))
    assert move.roles() == {"Abe": "member", "Caretaker": "owner"}
    assert move.reads("Abe") == SAID and "three" not in move.reads("Mira")


def test_a_dry_run_lists_who_will_read_what(own_folder: Path) -> None:
    """It needs no server."""
    story = ["Abe: one", "Mira: two", "+Zoe", "-Abe", "Zoe: three"]
    guest = {"roles": "system_guest"}
    for export, zoe in [
        (telegram(own_folder / "a", story), "reads 1 of 3 messages: from 2024-03-15 on"),
        (mattermost(own_folder / "b", story, Zoe=guest), "guest, reads everything"),
    ]:
        listing = magpie("import", export, "--dry-run").partition("Who will read what:\n")[2]
        assert [" ".join(line.split()) for line in listing.lower().splitlines()[:4]] == [
            "hikers, a closed group:",
            "mira owner, reads everything",
            f"zoe {zoe}",
            "abe former member, reads 1 of 3 messages: 2024-03-15 to 2024-03-15",
        ]


@each(*ALL)
def test_an_export_without_a_list_says_so(own_folder: Path, write: Writer) -> None:
    """It cannot show every departure."""
    said = magpie("import", write(own_folder / "a", BEGINNING), "--dry-run")
    assert ("stays" in said) == (write not in (slack, mattermost))


@pytest.mark.parametrize(
    ("name", "notice"),
    [
        ("Theo K.", "Mira removed Theo K."),
        ("Ortega y Gasset", "Mira removed Bob and Ortega y Gasset"),
        ("Theo", "Theo was removed by an admin"),
        ("Chang Lee", "Chang Lee ayr\u0131ld\u0131"),
    ],
)
def test_names_and_wordings_hide_no_departure(
    move: Move, own_folder: Path, name: str, notice: str
) -> None:
    """A name can end in a full stop, or hold a word of the notices."""
    said = [f"{name}: one", "Mira: two", "Zoe: three", notice, "Mira: code 4711"]
    move.bring(whatsapp(own_folder, *(f"25/03/2024, 10:0{n} - {s}" for n, s in enumerate(said))))
    assert move.reads(name) == ["one"]
    assert move.roles() == {"Mira": "owner", "Zoe": "member"}


def test_a_message_that_cannot_come_changes_no_member(move: Move, own_folder: Path) -> None:
    """Its file is too large, so each repeated import meets it again."""
    chat = telegram_chat(["Mira: one", "Mira: file", "+Zoe", "Zoe: three", "Mira: four"])
    chat["messages"][2] |= {"text": "", "file": "large.bin"}
    path = exports.write(own_folder, {"result.json": chat, "large.bin": bytes(2 << 20)})
    move.bring(path)
    move["Mira"].add(move.room(), move["Zoe"], "ADMIN")
    move.bring(path)
    assert move.roles() == {"Mira": "owner", "Zoe": "admin"}
