#!/usr/bin/env python3
"""Whether listing, searching and signing in are as quick with 10,000 accounts as with ten.

Starts two servers, asks each question of both in turns, and prints the medians. Both answer with
equally many accounts. Exit code 1: something takes more than 1.5 times as long on the large one.

Hashing 10,000 passwords would take half an hour, so all accounts but one on each server sign up
through the tests' OpenID Connect provider. They are listed and found like any other. The one with
a password asks the questions and signs in.

    .venv-outside/bin/python Benchmarks/server/many_accounts.py
    .venv-outside/bin/python Benchmarks/server/many_accounts.py --accounts 200 --rounds 20
"""

import argparse
import random
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path

import outside_path  # noqa: F401
from provider import Provider
from rooms import Caller, Member
from servers import Server
from test_provider import sign_in

FEW = 10
PAGE = 5
RATIO_MAX = 1.5
Question = Callable[[], object]


def fill(server: Server, provider: Provider, count: int) -> dict[str, Question]:
    """Makes accounts, half of them called Smith, and returns the questions about them."""
    site = server.sites[0]
    ada = Member(site)
    Caller(site, server.operator_token).manage(ada, "make-admin")
    accounts = [
        provider.add(name=f"Pupil{number} {'Jones' if number % 2 else 'Smith'}")
        for number in range(count - 1)
    ]
    with ThreadPoolExecutor(16) as pool:
        names = list(pool.map(lambda account: sign_in(server.sites, account).name, accounts))
    listed = [account["user"]["username"] for account in ada.every("/admin/users", "accounts")]
    assert listed == sorted([ada.name, *names])
    cursor = ""
    for left in range(count - PAGE, 0, -200):
        cursor = ada.get(f"/admin/users?limit={min(left, 200)}&cursor={cursor}")["cursor"]

    def ask(path: str, expected: int = PAGE) -> None:
        page = ada.get(f"{path}&limit={PAGE}")
        assert len(page.get("accounts", page.get("users", []))) == expected, (path, page)

    return {
        "list, first page": partial(ask, "/admin/users?cursor="),
        "list, last page": partial(ask, f"/admin/users?cursor={cursor}"),
        "search as operator": partial(ask, "/admin/users?query=smi"),
        "search, half match": partial(ask, "/v1/users?query=smi"),
        "search, one matches": lambda: ask(f"/v1/users?query={random.choice(names)}", 1),
        "search, none matches": partial(ask, "/v1/users?query=nobody", 0),
        "sign in by provider": lambda: sign_in(server.sites, random.choice(accounts)),
        "sign in by password": partial(ada.device, site),
    }


def medians_ms(questions: list[Question], rounds: int) -> list[float]:
    """How long each takes. They take turns at being first."""
    times: dict[Question, list[float]] = {question: [] for question in questions}
    for number in range(rounds):
        for question in questions[:: -1 if number % 2 else 1]:
            start = time.perf_counter()
            question()
            times[question].append((time.perf_counter() - start) * 1000)
    return [statistics.median(taken) for taken in times.values()]


def main() -> int:
    """Fills both servers and compares them."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--accounts", type=int, default=10_000, help="of the large server")
    parser.add_argument("--rounds", type=int, default=100, help="of each question")
    arguments = parser.parse_args()
    if arguments.accounts <= FEW or arguments.rounds < 1:
        parser.error(f"it takes more than {FEW} accounts and at least one round")
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="magpie-accounts-")))
        provider = stack.enter_context(closing(Provider()))
        asked = []
        for count in (FEW, arguments.accounts):
            print(f"making {count:,} accounts, all but one through the provider", file=sys.stderr)
            server = Server(folder / str(count), "--rate-limits", "off", *provider.options())
            stack.callback(server.stop)
            asked.append(fill(server, provider, count))
        print(f"{'median in ms, with accounts:':28}{FEW:9}{arguments.accounts:9,}")
        ratios = []
        for what in asked[0]:
            few, many = medians_ms([questions[what] for questions in asked], arguments.rounds)
            ratios.append(many / few)
            print(f"{what:28}{few:9.2f}{many:9.2f}  x{ratios[-1]:.2f}")
    return 1 if max(ratios) > RATIO_MAX else 0


if __name__ == "__main__":
    sys.exit(main())
