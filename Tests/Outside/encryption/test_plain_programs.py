"""A program on `MagpieClient` alone, whose user has set up encryption on another device."""

from pathlib import Path

from conftest import Keep
from keyholders import Keyholder
from people import Site
from swift_user import SwiftUser


def test_a_program_without_the_second_library_hears_locks(
    site: Site, own_folder: Path, keep: Keep
) -> None:
    """Its send is refused, and holds up none to another conversation."""
    ann, bob = Keyholder(site).set_up(), Keyholder(site).set_up()
    room, plain = bob.group(ann), bob.group(ann)
    program = SwiftUser(ann, [site.url], own_folder)
    keep(program)
    program.await_events("connected")
    bob.renew(room)
    seq = bob.tell(room, "Secret")
    [heard] = program.await_events("message")
    assert (heard["seq"], heard["text"]) == (seq, "🔒")
    refused = program.outcome(program.begin("send", conversation=room, text="Plain"))
    assert refused["code"] == "permission_denied"
    assert program.do("send", conversation=plain, text="Plain")["seq"]
