"""The commands and options of today's programs, as their help shows them."""

import re

from released_processes import run

PROGRAMS = ["magpie", "magpie-dump", "magpie-load", "magpie-bench"]


def commands(program: str, *words: str) -> dict[str, list[str]]:
    """The long options of a command and of each command below it."""
    text = run(program, *words, "--help")
    options = re.findall(r"^\s{2}(?:-\w, )?(--[a-z][a-z0-9-]*)", text, re.M)
    found = {" ".join([program, *words]): sorted(set(options))}
    for section in re.finditer(r"^[A-Z ]*SUBCOMMANDS:\n(.*?)(?:\n\n|\Z)", text, re.M | re.S):
        for word in re.findall(r"^  ([a-z][a-z0-9-]*)(?:\s|$)", section[1], re.M):
            if word != "help":
                found |= commands(program, *words, word)
    return found
