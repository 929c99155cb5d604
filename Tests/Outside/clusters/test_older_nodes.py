"""Today's commands at a node that lacks a newer call, as one of an earlier release does."""

from pathlib import Path

from conftest import Keep, StartNodes
from keeping import admin, magpie
from proxies import Nginx
from rooms import Member
from servers import free_port


def test_retention_is_changed_at_a_node_that_cannot_count(
    start_nodes: StartNodes, own_folder: Path, keep: Keep
) -> None:
    """The commands say that they have no count, and promise no delay."""
    [node], port = start_nodes(1, backups="off").all, free_port()
    site = f"""
        server {{
            listen 127.0.0.1:{port};
            location = /admin/retention/forecast {{ return 404; }}
            location / {{ proxy_pass {node.site.url}; }}
        }}"""
    keep(Nginx(own_folder, site, port))
    older = ["--url", f"http://127.0.0.1:{port}", "--token-file", str(node.data / "operator-token")]
    room = Member(node.site).group()
    admin(node, "retention", "exempt", room)

    said = magpie("admin", "retention", "set", "--text", "90d", "--yes", *older)
    assert "cannot count" in said and "without delay" in said and "undo" not in said
    assert "cannot count" in magpie("admin", "retention", "exempt", room, "--end", "--yes", *older)
    shown = admin(node, "retention")
    assert "erased after 90 days" in shown and room not in shown
