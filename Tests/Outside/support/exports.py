"""Small exports in the shape of each program that `magpie import` reads, and what they hold.

Each function writes into a folder. With `later=True` it writes a later export of the same chats,
which has one more message at the end of its first conversation.
"""

import json
import struct
import zipfile
import zlib
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any


@dataclass
class Message:
    author: str  # the shown name
    at_ms: int
    text: str  # mentions as "@Shown Name"
    files: dict[str, bytes] = field(default_factory=dict)
    is_edited: bool = False
    reply_to: int | None = None  # an index into the conversation's messages
    mentions: list[str] = field(default_factory=list)
    reactions: dict[str, list[str]] = field(default_factory=dict)
    is_pinned: bool = False


@dataclass
class Conversation:
    title: str
    members: set[str]
    messages: list[Message]
    is_direct: bool = False


@dataclass
class Export:
    path: Path
    program: str
    conversations: list[Conversation]
    omissions: dict[str, int]
    time_zone: str = "UTC"  # to be given to the import


def picture() -> bytes:
    """A PNG of 2 by 1 pixels."""

    def chunk(body: bytes) -> bytes:
        return struct.pack(">I", len(body) - 4) + body + struct.pack(">I", zlib.crc32(body))

    head = chunk(b"IHDR" + struct.pack(">IIBBBBB", 2, 1, 8, 2, 0, 0, 0))
    pixels = chunk(b"IDAT" + zlib.compress(b"\0\xff\0\0\0\0\xff"))
    return b"\x89PNG\r\n\x1a\n" + head + pixels + chunk(b"IEND")


PICTURE = picture()
NOTES = "Brot, Käse, 茶\n".encode()
MISSING = "file was not in the export"
SYSTEM = "system line"
START = 1_710_500_400  # 2024-03-15 11:00:00 in UTC


def at(seconds: int) -> int:
    return (START + seconds) * 1000


def write(path: Path, files: dict[str, Any]) -> Path:
    """A folder, or an archive if the name says so. What is neither text nor bytes becomes JSON."""
    contents: dict[str, bytes] = {}
    for name, value in files.items():
        if not isinstance(value, str | bytes):
            value = json.dumps(value, indent=1, ensure_ascii=False)
        contents[name] = value.encode() if isinstance(value, str) else value
    path.parent.mkdir(parents=True, exist_ok=True)
    if path.suffix == ".zip":
        with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
            for name, content in contents.items():
                archive.writestr(name, content)
    else:
        for name, content in contents.items():
            (path / name).parent.mkdir(parents=True, exist_ok=True)
            (path / name).write_bytes(content)
    return path


def whatsapp(folder: Path, later: bool = False) -> Export:
    """A group with media, from a German Android phone in Berlin."""
    lines = [
        "15.03.24, 11:58 - Jörg Weiß hat die Gruppe „Hütte: Plan“ erstellt.",
        "15.03.24, 12:00 - Jörg Weiß: Wer kommt *morgen*?\nAbfahrt: 8 Uhr",
        "15.03.24, 12:01 - Ayşe Kaya: Ich, @\u2068Jörg Weiß\u2069 <Diese Nachricht wurde bearbeitet.>",
        "15.03.24, 12:02 - Ayşe Kaya: \u200eIMG-20240315-WA0001.png (Datei angehängt)\nDie Hütte",
        "15.03.24, 12:03 - Jörg Weiß: <Medien ausgeschlossen>",
        "15.03.24, 12:04 - Jörg Weiß: Diese Nachricht wurde gelöscht.",
        "15.03.24, 12:05 - +49 151 5550123: Bin dabei 👍",
    ]
    photo = {"IMG-20240315-WA0001.png": PICTURE}
    messages = [
        Message("Jörg Weiß", at(0), "Wer kommt *morgen*?\nAbfahrt: 8 Uhr"),
        Message("Ayşe Kaya", at(60), "Ich, @Jörg Weiß", is_edited=True, mentions=["Jörg Weiß"]),
        Message("Ayşe Kaya", at(120), "Die Hütte", photo),
        Message("+49 151 5550123", at(300), "Bin dabei 👍"),
    ]
    if later:
        lines.append("16.03.24, 12:00 - Ayşe Kaya: Angekommen")
        messages.append(Message("Ayşe Kaya", at(86400), "Angekommen"))
    name = "WhatsApp-Chat mit Hütte"
    path = write(folder / f"{name}.zip", {f"{name}.txt": "\n".join(lines) + "\n", **photo})
    group = Conversation("Hütte", {"Jörg Weiß", "Ayşe Kaya", "+49 151 5550123"}, messages)
    omissions = {SYSTEM: 1, MISSING: 1, "deleted message": 1}
    return Export(path, "WhatsApp", [group], omissions, "Europe/Berlin")


def whatsapp_ios(folder: Path, later: bool = False) -> Export:
    """A chat of two without media, from an iPhone in New York."""
    lines = [
        "[3/15/24, 6:59:00\u202fAM] Maya Ross: \u200eMessages and calls are end-to-end encrypted.",
        "[3/15/24, 7:00:05\u202fAM] Maya Ross: Lunch?",
        "\u200e[3/15/24, 7:00:30\u202fAM] Tom Hale: \u200eimage omitted",
        "[3/15/24, 12:00:00\u202fPM] Tom Hale: On my way",
    ]
    messages = [Message("Maya Ross", at(5), "Lunch?"), Message("Tom Hale", at(18000), "On my way")]
    if later:
        lines.append("[3/16/24, 7:00:00\u202fAM] Maya Ross: Again?")
        messages.append(Message("Maya Ross", at(86400), "Again?"))
    path = write(folder / "iphone", {"_chat.txt": "\r\n".join(lines) + "\r\n"}) / "_chat.txt"
    chat = Conversation("Maya Ross", {"Maya Ross", "Tom Hale"}, messages, is_direct=True)
    return Export(path, "WhatsApp", [chat], {SYSTEM: 1, MISSING: 1}, "America/New_York")


def telegram(folder: Path, later: bool = False) -> Export:
    """A whole account as a folder: a group and a personal chat."""
    olga, ivan = "Ольга Мороз", "Иван"
    ids = {olga: "user1", ivan: "user2"}

    def entry(number: int, author: str, text: Any, **more: Any) -> dict[str, Any]:
        date = {"date": f"2024-03-15T14:00:{number:02}", "date_unixtime": str(START + number)}
        sender = {"from": author, "from_id": ids[author]}
        return {"id": number, "type": "message", **date, **sender, "text": text, **more}

    heart = {"type": "emoji", "count": 1, "emoji": "❤", "recent": [{"from_id": "user2"}]}
    mention = {"type": "mention_name", "text": "Оля", "user_id": 1}
    group = [
        entry(1, olga, ["Встреча ", {"type": "bold", "text": "завтра"}], reactions=[heart]),
        entry(2, ivan, [mention, ", да"], reply_to_message_id=1, edited_unixtime=str(START + 9)),
        entry(3, ivan, "", photo="chats/chat_1/photos/photo_1.png", width=2, height=1),
        entry(4, olga, "", file="(File not included. Change data exporting settings to download.)"),
        entry(5, olga, "", poll={"question": "Когда?", "answers": []}),
        entry(6, olga, "", type="service", action="pin_message", message_id=1),
    ]
    messages = [
        Message(olga, at(1), "Встреча *завтра*", reactions={"❤️": [ivan]}, is_pinned=True),
        Message(ivan, at(2), f"@{olga}, да", is_edited=True, reply_to=0, mentions=[olga]),
        Message(ivan, at(3), "", {"photo_1.png": PICTURE}),
    ]
    if later:
        group.append(entry(20, olga, "Жду"))
        messages.append(Message(olga, at(20), "Жду"))
    chats = [
        {"name": "Дача", "type": "private_supergroup", "id": 77, "messages": group},
        {"name": ivan, "type": "personal_chat", "id": 2, "messages": [entry(7, ivan, "Привет")]},
    ]
    result = {
        "about": "Here is the data you requested.",
        "personal_information": {"user_id": 1, "first_name": "Ольга", "last_name": "Мороз"},
        "chats": {"about": "This page lists all chats from this export.", "list": chats},
    }
    files = {"result.json": result, "chats/chat_1/photos/photo_1.png": PICTURE}
    conversations = [
        Conversation("Дача", {olga, ivan}, messages),
        Conversation(ivan, {olga, ivan}, [Message(ivan, at(7), "Привет")], is_direct=True),
    ]
    path = write(folder / "DataExport", files)
    return Export(path, "Telegram", conversations, {MISSING: 1, "poll": 1})


def slack(folder: Path, later: bool = False) -> Export:
    """A workspace as an archive: a channel with a thread, and direct messages."""
    ada, kofi, mei = "Ada Byron", "Kofi Mensah", "Mei Lin"
    users = [
        {"id": f"U{number}", "name": name.split()[0].lower(), "profile": {"real_name": name}}
        for number, name in enumerate([ada, kofi, mei], 1)
    ]

    def ts(seconds: int) -> str:
        return f"{START + seconds}.000200"

    def entry(seconds: int, user: str, text: str, **more: Any) -> dict[str, Any]:
        return {"type": "message", "user": user, "ts": ts(seconds), "text": text, **more}

    reactions = [{"name": name, "users": ["U2"], "count": 1} for name in ["tada", "partyparrot"]]
    uploads = [{"id": "F1", "name": "notes.txt"}, {"id": "F2", "name": "gone.pdf"}]
    day = [
        entry(0, "U2", "<@U2> has joined the channel", subtype="channel_join"),
        entry(1, "U1", "Q&amp;A at <https://example.org|noon> :smile:", reactions=reactions),
        entry(2, "U2", "Thanks <@U1>", thread_ts=ts(1), edited={"user": "U2", "ts": ts(9)}),
        entry(3, "U1", "The list", files=uploads),
    ]
    text = "Q&A at noon (https://example.org) 😄"
    messages = [
        Message(ada, at(1), text, reactions={"🎉": [kofi]}, is_pinned=True),
        Message(kofi, at(2), f"Thanks @{ada}", is_edited=True, reply_to=0, mentions=[ada]),
        Message(ada, at(3), "The list", {"notes.txt": NOTES}),
    ]
    channel = {"id": "C1", "name": "general", "creator": "U1", "members": ["U1", "U2", "U3"]}
    files: dict[str, Any] = {
        "users.json": users,
        "channels.json": [{**channel, "purpose": {"value": "News"}, "pins": [{"id": ts(1)}]}],
        "dms.json": [{"id": "D1", "members": ["U1", "U3"]}],
        "general/2024-03-15.json": day,
        "D1/2024-03-15.json": [entry(5, "U3", "Got a minute?")],
        "__uploads/F1/notes.txt": NOTES,
    }
    if later:
        files["general/2024-03-16.json"] = [entry(86400, "U3", "Done")]
        messages.append(Message(mei, at(86400), "Done"))
    conversations = [
        Conversation("general", {ada, kofi, mei}, messages),
        Conversation(f"{ada}, {mei}", {ada, mei}, [Message(mei, at(5), "Got a minute?")], True),
    ]
    omissions = {SYSTEM: 1, MISSING: 1, "reaction with a custom or unknown emoji": 1}
    return Export(write(folder / "Acme Slack export.zip", files), "Slack", conversations, omissions)


def mattermost(folder: Path, later: bool = False) -> Export:
    """A bulk export as an archive, with its posts out of order."""
    ines, noe = "Inès Roy", "Noé Petit"
    teams = [{"name": "atelier", "channels": [{"name": "velo", "roles": "channel_user"}]}]

    def said(seconds: int, user: str, text: str, **more: Any) -> dict[str, Any]:
        return {"user": user, "message": text, "create_at": at(seconds), "edit_at": 0, **more}

    place = {"team": "atelier", "channel": "velo"}
    reply = said(3, "noe", "Oui @ines.", edit_at=at(9))
    marks = {"is_pinned": True, "reactions": [{"user": "noe", "emoji_name": "+1"}]}
    lines: list[tuple[str, Any]] = [
        ("version", 1),
        ("team", {"name": "atelier", "display_name": "Atelier", "type": "O"}),
        ("channel", {"team": "atelier", "name": "velo", "display_name": "Vélo", "type": "O"}),
        ("user", {"username": "ines", "first_name": "Inès", "last_name": "Roy", "teams": teams}),
        ("user", {"username": "noe", "first_name": "Noé", "last_name": "Petit", "teams": teams}),
        ("post", said(2, "noe", "", attachments=[{"path": "20240315/x/carte.png"}], **place)),
        ("post", said(1, "ines", "On part *tôt* ?", replies=[reply], **marks, **place)),
        ("post", said(0, "noe", "noe joined the channel.", type="system_join_channel", **place)),
        ("direct_channel", {"members": ["ines", "noe"]}),
        ("direct_post", said(5, "ines", "Salut", channel_members=["noe", "ines"])),
    ]
    messages = [
        Message(ines, at(1), "On part _tôt_ ?", reactions={"👍": [noe]}, is_pinned=True),
        Message(noe, at(2), "", {"carte.png": PICTURE}),
        Message(noe, at(3), f"Oui @{ines}.", is_edited=True, reply_to=0, mentions=[ines]),
    ]
    if later:
        lines.insert(5, ("post", said(20, "ines", "Prête", **place)))
        messages.append(Message(ines, at(20), "Prête"))
    text = "".join(json.dumps({"type": kind, kind: value}) + "\n" for kind, value in lines)
    files = {"import.jsonl": text, "data/20240315/x/carte.png": PICTURE}
    conversations = [
        Conversation("Vélo", {ines, noe}, messages),
        Conversation(f"{ines}, {noe}", {ines, noe}, [Message(ines, at(5), "Salut")], True),
    ]
    return Export(write(folder / "export.zip", files), "Mattermost", conversations, {SYSTEM: 1})


def discord(folder: Path, later: bool = False) -> Export:
    """A channel in two parts with downloaded assets, exported on Windows in Tokyo."""
    yuki = {"id": "11", "name": "yuki", "nickname": "ゆき", "isBot": False}
    ren = {"id": "12", "name": "ren", "nickname": "Ren Sato", "isBot": False}

    def entry(seconds: int, author: Any, text: str, **more: Any) -> dict[str, Any]:
        time = f"2024-03-15T20:00:{seconds:02}+09:00"
        head = {"id": str(1000 + seconds), "type": "Default", "timestamp": time}
        return {**head, "timestampEdited": None, "content": text, "author": author, **more}

    def part(entries: list[Any]) -> dict[str, Any]:
        channel = {"id": "5", "type": "GuildTextChat", "name": "雑談", "topic": None}
        return {"guild": {"id": "4", "name": "Go club"}, "channel": channel, "messages": entries}

    fire = {"emoji": {"id": "", "name": "🔥", "code": "fire"}, "count": 1, "users": [ren]}
    reply = {"type": "Reply", "reference": {"messageId": "1001"}, "mentions": [yuki]}
    board = {"id": "9", "url": "Go club.json_Files\\board-1A2B3.png", "fileName": "board.png"}
    first = [
        entry(1, yuki, "**今夜** 打ちませんか", isPinned=True, reactions=[fire]),
        entry(2, ren, "@ゆき yes", timestampEdited="2024-03-15T20:00:09.5+09:00", **reply),
    ]
    second = [
        entry(3, ren, "", attachments=[board]),
        entry(4, yuki, "Pinned a message.", type="ChannelPinnedMessage"),
    ]
    marks = {"🔥": ["Ren Sato"]}
    messages = [
        Message("ゆき", at(1), "**今夜** 打ちませんか", reactions=marks, is_pinned=True),
        Message("Ren Sato", at(2), "@ゆき yes", is_edited=True, reply_to=0, mentions=["ゆき"]),
        Message("Ren Sato", at(3), "", {"board.png": PICTURE}),
    ]
    if later:
        second.append(entry(20, yuki, "ありがとう"))
        messages.append(Message("ゆき", at(20), "ありがとう"))
    files = {
        "Go club.json": part(first),
        "Go club [part 2].json": part(second),
        "Go club.json_Files/board-1A2B3.png": PICTURE,
    }
    channel = Conversation("雑談", {"ゆき", "Ren Sato"}, messages)
    return Export(write(folder / "discord", files), "Discord", [channel], {SYSTEM: 1})


ALL = [whatsapp, whatsapp_ios, telegram, slack, mattermost, discord]
