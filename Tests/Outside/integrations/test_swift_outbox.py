"""A program with a stored outbox is killed, and sends each message once after its restart."""

from pathlib import Path

from conftest import Keep, StartNodes
from nodes import frozen
from rooms import Member
from servers import Server, wait_until
from swift_user import SwiftUser, go_offline, texts


def start(person: Member, folder: Path, keep: Keep) -> SwiftUser:
    """A program that is connected, with the outbox of this test."""
    program = SwiftUser(person, [person.site.url], folder, "--outbox", str(folder / "outbox"))
    keep(program)
    program.await_events("connected")
    return program


def stored(folder: Path) -> list[Path]:
    """The changes in the outbox."""
    return sorted((folder / "outbox").glob("*.change"))


def test_a_program_killed_while_offline_sends_each_message_once(
    start_nodes: StartNodes, own_folder: Path, keep: Keep
) -> None:
    """The server has one of them already. Another user's sign-in sends none."""
    node = start_nodes(1).all[0]
    ada, ben = Member(node.site), Member(node.site)
    room = ada.group(ben)
    program = start(ada, own_folder, keep)
    program.do("send", conversation=room, text="answered")
    with frozen(node):
        keys = [program.do("enqueue", conversation=room, text="in doubt")["key"]]
        in_doubt = {path: path.read_bytes() for path in stored(own_folder)}
    program.await_events("delivery")
    go_offline(program, node)
    words = [f"offline {number}" for number in range(20)]
    keys += [program.do("enqueue", conversation=room, text=text)["key"] for text in words]
    program.begin("send", conversation=room, text="waited for")
    wait_until(lambda: len(stored(own_folder)) == 21, "all are stored")
    program.stop()
    # This is what a kill between the server's answer and the removal of the record leaves.
    for path, record in in_doubt.items():
        path.write_bytes(record)

    node.restart()
    stranger = start(ben, own_folder, keep)
    stranger.do("send", conversation=room, text="from ben")
    stranger.stop()
    deliveries = start(ada, own_folder, keep).await_events("delivery", 22)
    assert [delivery["key"] for delivery in deliveries[:21]] == keys
    assert all("seq" in delivery for delivery in deliveries)
    assert texts(ada, room) == ["answered", "in doubt", "from ben", *words, "waited for"]
    assert stored(own_folder) == []


def test_kills_in_the_middle_of_sending_double_nothing(
    server: Server, own_folder: Path, keep: Keep
) -> None:
    """Every message whose `enqueue` has returned arrives, and no message arrives twice."""
    ada = Member(server.sites[0])
    room, accepted = ada.group(), set()
    for run in range(5):
        program = start(ada, own_folder, keep)
        words = [f"{run} {number}" for number in range(30)]
        orders = {text: program.begin("enqueue", conversation=room, text=text) for text in words}
        program.await_events("delivery", run + 1)
        program.stop()
        accepted |= {text for text, order in orders.items() if program.has_answered(order)}
    start(ada, own_folder, keep).do("send", conversation=room, text="last")
    arrived = texts(ada, room)
    assert len(arrived) == len(set(arrived))
    assert accepted <= set(arrived)


def test_after_a_month_only_what_was_never_sent_is_sent(
    start_nodes: StartNodes, own_folder: Path, keep: Keep
) -> None:
    """The server may have forgotten the other message's id, so the program gets its text back."""
    nodes = start_nodes(1)
    node = nodes.all[0]
    ada = Member(node.site)
    room = ada.group()
    program = start(ada, own_folder, keep)
    with frozen(node):
        program.do("enqueue", conversation=room, text="in doubt")
        go_offline(program, node)
    program.do("enqueue", conversation=room, text="never sent")
    program.stop()
    nodes.leap(31 * 24 * 60)
    node.restart()
    doubtful, late = start(ada, own_folder, keep).await_events("delivery", 2)
    assert (doubtful["text"], doubtful["code"]) == ("in doubt", "gone")
    assert "seq" in late
    assert texts(ada, room) == ["never sent"]


def test_bad_changes_and_a_second_program_do_not_block_the_outbox(
    server: Server, own_folder: Path, keep: Keep
) -> None:
    """A damaged record is reported and kept; a refused message is reported and removed."""
    ada = Member(server.sites[0])
    room, foreign = ada.group(), Member(server.sites[0]).group()
    damaged = own_folder / "outbox" / "damaged.change"
    damaged.parent.mkdir()
    damaged.write_bytes(b"\x01 no record")
    program = start(ada, own_folder, keep)
    assert "damaged" in program.await_events("delivery")[0]["detail"]
    too_long = program.begin("enqueue", conversation=room, text="x" * 100_000)
    assert program.outcome(too_long)["code"] == "too_large"
    program.do("enqueue", conversation=foreign, text="not mine")
    refusal = program.await_events("delivery", 2)[1]
    assert (refusal["text"], refusal["code"]) == ("not mine", "not_found")
    program.do("send", conversation=room, text="fine")
    assert stored(own_folder) == [damaged]

    keep(second := SwiftUser(ada, [server.url], own_folder, "--outbox", str(damaged.parent)))
    assert second.process.wait(120) == 1
    assert "outbox: cannot be opened" in second.log
    assert len(ada.get("/v1/devices")["devices"]) == 2
