"""Searches with `languages`: other forms and spellings of words, and suggestions."""

import gzip
import random
from collections import defaultdict
from itertools import islice
from pathlib import Path

import pytest
import snowballstemmer
from people import Site
from rooms import Member, hits, search

EXAMPLES = [
    ("en", "The invoices are overdue", ["invoice overdue", "overdue invoice", "invoi* overdue"]),
    ("en-GB", "one invoice", ["invoices", "invoi*"]),
    ("en", "deployed the fix", ["deploy fix"]),
    ("de-CH, en;q=0.8", "Die Rechnung von Müller", ["Rechnungen", "Mueller"]),
    ("ru", "Я живу в Москве", ["Москва"]),
    ("ro", "el plătește", ["plătesc"]),
    ("ro", "voi LUCRAȚI", ["lucrează"]),
    ("ro", "ea lucrează", ["lucrați", "lucraţi"]),
    ("tr", "IŞIKLAR açık", ["ışık "]),
    ("tr", "bir ışık", ["IŞIKLAR"]),
    ("tr", "ALBÜMDEKİ", ["albüm "]),
    ("EN", "The Wi-Fi is down", ["wifi"]),
    ("ja", "会議の資料", ["会議資料"]),
]


@pytest.fixture(scope="module")
def ada(sites: list[Site]) -> Member:
    """Somebody with a conversation for each test."""
    return Member(sites[0])


@pytest.mark.parametrize("languages, text, queries", EXAMPLES)
def test_other_forms_are_found(ada: Member, languages: str, text: str, queries: list[str]) -> None:
    """The same words in quotes stay exact."""
    room = ada.group()
    ada.say(room, text)
    for query in queries:
        assert hits(search(ada, query, room, languages=languages)) == [text], query
    assert hits(search(ada, f'"{queries[0]}"', room, languages=languages)) == []


def test_a_suggestion_needs_no_languages(ada: Member) -> None:
    """Languages only choose the stemmers."""
    room = ada.group()
    ada.say(room, "The invoices are overdue")
    assert search(ada, "ovredue", room, languages="en")["suggestion"] == "overdue"
    assert search(ada, "ovredue", room)["suggestion"] == "overdue"


# The languages of which a search finds every form that Snowball joins, and those of which it finds
# at least nineteen in twenty.
WHOLE = "en:english de:german fr:french es:spanish ru:russian"
OTHERS = """ar:arabic hy:armenian eu:basque ca:catalan da:danish nl:dutch fi:finnish el:greek
    hi:hindi hu:hungarian id:indonesian ga:irish it:italian lt:lithuanian ne:nepali no:norwegian
    pt:portuguese ro:romanian sr:serbian sv:swedish ta:tamil tr:turkish yi:yiddish"""


def families(name: str, count: int) -> list[list[str]]:
    """Words of Debian's snowball-data that have one stem, half of them with accents if there are."""
    [path] = Path("/usr/share/snowball/data", name).glob("voc.txt*")
    with (gzip.open if path.suffix == ".gz" else open)(path, "rt", encoding="utf-8") as lines:
        words = [line.strip() for line in islice(lines, 50_000)]
    stemmer, by_stem = snowballstemmer.stemmer(name), defaultdict(list)
    for word in words:
        if len(word) > 1 and not set(word) & set("-'. 0123456789"):
            by_stem[stemmer.stemWord(word)].append(word)
    found = [forms[:60] for forms in by_stem.values() if len(forms) > 1]
    random.Random(74).shuffle(found)
    accented = [forms for forms in found if set("".join(forms)) & set("áäçèéêíïñóöúüßё")]
    return (accented[: count // 2] + [f for f in found if f not in accented[: count // 2]])[:count]


@pytest.mark.slow
@pytest.mark.parametrize("language", (WHOLE + " " + OTHERS).split())
def test_forms_that_snowball_joins_are_found(site: Site, language: str) -> None:
    """PyPI's snowballstemmer has the version of Debian's libstemmer, and shares no code with it."""
    code, name = language.split(":")
    is_whole, person = language in WHOLE, Member(site)
    room, wanted = person.group(), families(name, 200 if is_whole else 60)
    with person.connect() as live:
        for forms in wanted:
            for form in forms:
                live.write(room, form)
    missed = []
    for number, forms in enumerate(wanted):
        typed, found = forms[number % len(forms)], []
        answer = {"cursor": ""}
        while "cursor" in answer:
            answer = search(person, typed + " ", room, languages=code, cursor=answer["cursor"])
            found += hits(answer)
        missed += [(typed, form) for form in forms if form not in found]
    total = sum(map(len, wanted))
    print(f"{name}: {len(wanted)} words, {total - len(missed)} of {total} forms")
    assert len(missed) <= (0 if is_whole else total // 20), missed[:20]
