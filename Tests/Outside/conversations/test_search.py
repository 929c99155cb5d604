"""What people type, paste and mean, and what a search finds of it."""

from datetime import UTC, date, datetime, timedelta

import pytest
from people import Site
from rooms import Member, hits, search


@pytest.fixture(scope="module")
def ada(sites: list[Site]) -> Member:
    """Somebody with a conversation for each test."""
    return Member(sites[0])


LETTERS = [
    ("Vietnamese", "Con đường này dài", ["duong", "đường", "ĐƯỜNG", "đuong"]),
    ("Polish", "Jedziemy do Łódź", ["lodz", "Łódź", "łodz", "LODZ", "Lódź"]),
    ("Turkish", "İstanbul'da ılık bir gün", ["istanbul", "İSTANBUL", "ISTANBUL", "ilik", "ılık"]),
    ("German", "Die Straße ist größer", ["strasse", "STRASSE", "straße", "grosser"]),
    ("Danish", "Smørrebrød på Ærø", ["smorrebrod", "smørrebrød", "aero"]),
    ("Icelandic", "Það er þoka", ["thad", "þoka", "thoka"]),
    ("Croatian", "Đakovo i Šibenik", ["dakovo", "sibenik", "ĐAKOVO"]),
    ("Maltese", "Il-Ħamrun", ["hamrun"]),
    ("French", "L'œuvre de sa sœur", ["oeuvre", "soeur", "sœur"]),
    ("Greek", "Καλημέρα κόσμε", ["καλημερα", "ΚΌΣΜΕ"]),
    ("Russian", "Ещё ёлка", ["еще", "елка"]),
    ("Arabic", "مُحَمَّد أحمد", ["محمد", "احمد"]),
    ("full width", "ＭＡＧＰＩＥ ２０２６", ["magpie", "2026"]),
    ("apostrophe", "it isn't here", ["isnt", "isn\u02bct", "isn\u00b4t", '"it isnt here"']),
    ("no apostrophe", "it isnt here", ["isn't", "isn\u2019t", "isn`t"]),
    ("version", "shipped v4.2.1", ["4.2.1", "v4.2.1", '"shipped 4.2"']),
]


@pytest.mark.parametrize(
    "text, queries", [case[1:] for case in LETTERS], ids=[c[0] for c in LETTERS]
)
def test_letters_without_their_marks(ada: Member, text: str, queries: list[str]) -> None:
    """People type what their keyboard has."""
    room = ada.group()
    ada.say(room, text)
    ada.say(room, "Something else")
    assert {query: hits(search(ada, query, room)) for query in queries} == {
        query: [text] for query in queries
    }


PASTED = [
    "docker run --rm -it ubuntu",
    "git log --since=2026-12-01 -- docs/README.md",
    "from: Ada, to: Ben, re: has:lunch",
    "Either tea OR -coffee",
    'grep -v "error" before:noon',
    "SELECT * FROM birds WHERE wings = 2 -- all of them",
    "- [ ] Milch\n- [x] Brot",
    "ls | grep -i été",
    "从:张三 -回复 你好",
    "🐦 -🐈",
    "C++ -O2 -Wall",
    "x " * 70 + "-y",
]


@pytest.mark.parametrize("text", PASTED, ids=[text[:20].strip() for text in PASTED])
def test_a_copied_text_finds_its_message(ada: Member, text: str) -> None:
    """Even when it looks like operators; also a part of it, and with blanks around it."""
    room = ada.group()
    sent = f"Please try this:\n{text}\nand tell me."
    ada.say(room, sent)
    ada.say(room, "Something else")
    for query in (text, f"  {text}\n", text.upper(), sent):
        assert hits(search(ada, query, room)) == [sent], query


def test_every_node_finds_what_was_just_said(sites: list[Site], ada: Member) -> None:
    """Whoever searches behind the answer to a message sees it, wherever they ask."""
    room = ada.group()
    for word in ("heron", "чайка", "かささぎ", "sroka"):
        ada.say(room, f"{word}!")
        assert [hits(search(ada.at(site), word, room)) for site in sites] == [[f"{word}!"]] * 3


def test_operators_still_work(ada: Member) -> None:
    """In the form that people use on purpose."""
    room = ada.group()
    for text in ("red wine", "red car", "green car"):
        ada.say(room, text)
    assert hits(search(ada, "red -car", room)) == ["red wine"]
    assert hits(search(ada, "wine OR green", room)) == ["red wine", "green car"]
    assert hits(search(ada, '"red car"', room)) == ["red car"]
    assert hits(search(ada, f"car from:{ada.name}", room)) == ["red car", "green car"]


LONG = {
    "Chinese": "".join(chr(0x4E00 + number) for number in range(5_300)),
    "Latin letters": " ".join(f"{number:x}" for number in range(0xA000, 0xA000 + 3_200)),
    "Thai": "".join(chr(0x0E01 + number * 7 % 46) for number in range(5_300)) + "จบตอน",
    "Japanese": "".join(chr(0x3041 + number * 31 % 80) for number in range(5_300)) + "おしまい",
    "Korean": " ".join(chr(0xAC00 + number * 2) for number in range(4_000)),
}


@pytest.mark.parametrize("text", LONG.values(), ids=LONG)
def test_long_texts_are_found_to_their_end(ada: Member, text: str) -> None:
    """By their first letters, by those in the middle, by the last, and as a whole."""
    room = ada.group()
    assert len(text.encode()) <= 16_384
    ada.say(room, text)
    middle = len(text) // 2
    live = ada.connect()
    for query in (text[:4], text[middle : middle + 12], text[-4:], text[-40:], text):
        # On the socket, which takes the whole text: a URL has less room.
        answer = live.ask({"search": {"q": query.strip(), "conversation": room}})["results"]
        assert hits(answer) == [text], query[:50]
        assert not answer["partial"]
    live.close()


def minutes_to_noon() -> int:
    """By how much a clock is ahead of UTC that shows noon: no day ends while a test runs."""
    now = datetime.now(UTC)
    return 720 - now.hour * 60 - now.minute


def spellings(day: date) -> list[str]:
    """A day as people write it."""
    return [
        f"{day:%Y-%m-%d}",
        f"{day:%Y/%m/%d}",
        f"{day:%d.%m.%Y}",
        f"{day.day}.{day.month}.{day:%y}",
        f"{day.year}年{day.month}月{day.day}日",
        f'"{day:%B} {day.day}, {day.year}"',
        f'"{day.day} {day:%B}"',
        f"{day.day}-{day:%b}-{day.year}",
        f"{day:%A}",
    ]


def test_days_as_people_write_them(ada: Member) -> None:
    """All name the day that the server's clock shows, wherever the asker is."""
    room = ada.group()
    ada.say(room, "Now")
    for offset in (minutes_to_noon() + hours * 60 for hours in (0, 10, -10)):
        today = (datetime.now(UTC) + timedelta(minutes=offset)).date()
        yesterday, tomorrow = today - timedelta(days=1), today + timedelta(days=1)
        cases = {"today": today, "heute": today, "yesterday": yesterday, "hier": yesterday}
        for day in (today, yesterday):
            cases |= dict.fromkeys(spellings(day), day)
        for written, day in cases.items():
            for operator, is_hit in [
                ("on", day == today),
                ("during", day == today),
                ("before", False),
                ("after", day < today),
            ]:
                query = f"{operator}:{written}"
                answer = search(ada, query, room, utcOffsetMinutes=offset)
                assert hits(answer) == (["Now"] if is_hit else []), (query, offset)
                assert "notUnderstood" not in answer, query
        assert hits(search(ada, f"before:{tomorrow}", room, utcOffsetMinutes=offset)) == ["Now"]


def test_months_and_years(ada: Member) -> None:
    """Before one is before it begins, after it is after it ends."""
    room = ada.group()
    ada.say(room, "Now")
    offset = minutes_to_noon()
    today = datetime.now(UTC) + timedelta(minutes=offset)
    last_month = today.replace(day=1) - timedelta(days=1)
    next_month = today.replace(day=28) + timedelta(days=4)
    for query, is_hit in {
        f"during:{today:%B}": True,
        f"during:{today:%Y-%m}": True,
        f"on:{today:%m/%Y}": True,
        f"on:{today.year}": True,
        f"during:{last_month:%B}": False,
        f"after:{last_month:%Y-%m}": True,
        f"before:{today:%Y-%m}": False,
        f"before:{next_month:%Y-%m}": True,
        f"before:{today.year + 1}": True,
        f"after:{today.year}": False,
        f"on:{last_month:%Y-%m}": False,
    }.items():
        answer = search(ada, query, room, utcOffsetMinutes=offset)
        assert hits(answer) == (["Now"] if is_hit else []), query
        assert "notUnderstood" not in answer, query


@pytest.mark.parametrize(
    "part",
    [
        "on:03/04/2026",
        "before:soon",
        "on:2026-13-01",
        "on:30.02.2026",
        "from:nobody-at-all",
        "in:Nowhere",
        "has:lunch",
        'after:"the war"',
    ],
)
def test_what_was_not_understood_is_named(ada: Member, part: str) -> None:
    """As it was written; it is looked for as words, beside what was understood."""
    room = ada.group()
    ada.say(room, "Meet me")
    answer = search(ada, f"meet {part} on:today", room)
    assert answer["notUnderstood"] == [part]
    live = ada.connect()
    results = live.ask({"search": {"q": f"meet {part}", "conversation": room}})["results"]
    live.close()
    assert results["notUnderstood"] == [part]
    ada.say(room, f"We meet {part} then")
    assert hits(search(ada, f"meet {part}", room)) == [f"We meet {part} then"]


FILES = [
    ("Invoice 2026-12.pdf", ["invoice", "2026-12", "invoice pdf", "has:file invoice"]),
    ("Łódź_plan_final.pdf", ["lodz", "plan", "final", "Łódź_plan_final.pdf"]),
    ("请求书.pdf", ["请求", "请求书", "请求书.pdf"]),
    ("IMG_20261218_090501.jpg", ["img", "20261218", "IMG_20261218_090501.jpg"]),
    ("CamelCaseReport.docx", ["camelcasereport", "docx"]),
]


@pytest.mark.parametrize("name, queries", FILES, ids=[file[0] for file in FILES])
def test_files_are_found_by_name(ada: Member, name: str, queries: list[str]) -> None:
    """Until the message is gone, and together with what was written beside them."""
    room = ada.group()
    ada.say(room, "Something else")
    blob = ada.upload(b"%PDF-", "application/pdf")["blob"]
    seq = ada.say(room, "As promised", (blob, name))
    for query in [*queries, f"promised {queries[0]}"]:
        assert hits(search(ada, query, room)) == ["As promised"], query
    ada.erase(room, seq)
    assert hits(search(ada, queries[0], room)) == []


@pytest.mark.parametrize("sort", ["newest", "relevance"])
def test_cursors_confirm_no_guess(ada: Member, sort: str) -> None:
    """Somebody who left gets the same answers for a right and a wrong guess at a later edit."""
    ben = Member(ada.site)
    room = ada.group(ben)
    old = ada.say(room, "Tulips")
    for text in ("Seeds", "More seeds"):
        ada.say(room, text)
    ada.remove(room, ben)
    ada.edit(room, old, "Roses")
    for limit in (1, 2):
        right, wrong = (
            search(ben, f"seeds OR {guess}", room, sort=sort, limit=limit)
            for guess in ("roses", "lilies")
        )
        assert right == wrong
        assert len(hits(right)) == limit
        assert ("cursor" in right) == (limit == 1)
