"""`magpie admin media verify` after somebody has deleted a volume under a running node."""

import os

from conftest import StartNodes
from rooms import Member
from uploads import MB, load, post


def test_a_deleted_volume_is_written_again_or_reported(start_nodes: StartNodes) -> None:
    """A single node has only its open files to mend from."""
    (node,) = start_nodes(1).all
    ada = Member(node.site)
    room, files = ada.group(), [os.urandom(size) for size in (70_000, 9 * MB)]
    seqs = [post(ada, room, content) for content in files]
    assert [load(ada, node, room, seq) for seq in seqs] == files
    for volume in node.volumes():
        volume.unlink()
    verified = node.admin("media", "verify")
    assert (verified.returncode, verified.stdout) == (0, "node 1: 2 files, 2 damaged; all mended\n")
    node.restart()
    assert [load(ada, node, room, seq) for seq in seqs] == files

    # Nobody has read this one, so it is not open.
    post(ada, room, os.urandom(2 * MB))
    node.volumes()[-1].unlink()
    verified = node.admin("media", "verify")
    assert verified.returncode == 1, verified
    assert "1 damaged; lacks 1 file that no node can read" in verified.stdout
