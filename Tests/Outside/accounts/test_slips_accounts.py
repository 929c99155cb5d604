"""What the commands that destroy data say about accounts before they ask."""

from conftest import StartNodes
from keeping import admin, magpie, upgrade
from rooms import Member


def test_the_only_operator_is_named(start_nodes: StartNodes) -> None:
    """A disabled operator is no help."""
    [node] = start_nodes(1, backups="off").all
    ada, ben = Member(node.site), Member(node.site)
    for member in (ada, ben):
        admin(node, "user", "make-admin", member.name)
    assert "only operator" not in admin(node, "user", "disable", ben.name)
    for command in ("disable", "delete"):
        assert "is the only operator" in admin(node, "user", command, ada.name, "--dry-run")


def test_a_rollback_counts_the_accounts_that_it_deletes_again(start_nodes: StartNodes) -> None:
    """Only those that the checkpoint has."""
    nodes = start_nodes(1, backups="off")
    [node] = nodes.all
    ada, ben = Member(node.site), Member(node.site)
    admin(node, "user", "delete", ada.name, "--yes")
    upgrade(nodes)
    for member in (ben, Member(node.site)):
        admin(node, "user", "delete", member.name, "--yes")
    node.kill()
    assert "1 account deleted since" in magpie("rollback", "--data", node.data, "--dry-run")
