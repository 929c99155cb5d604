"""Every command and option that the last release had is still there."""

import json

import pytest
from released_commands import PROGRAMS, commands
from released_versions import HERE, LAST


@pytest.mark.parametrize("program", PROGRAMS)
def test_commands_keep_their_options(program: str) -> None:
    """Today's help names them all."""
    released = json.loads((HERE / LAST / "commands.json").read_text())
    assert program in released
    today = commands(program)
    gone = []
    for command, options in released.items():
        if command.split()[0] != program:
            continue
        if command in today:
            gone += [f"{command} {option}" for option in options if option not in today[command]]
        else:
            gone.append(command)
    assert gone == []
