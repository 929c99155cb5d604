"""Calls over HTTP and a socket that must work at a node and at a relay alike."""

import json
import uuid
from contextlib import closing
from urllib.parse import quote

from json_socket import JSONSocket
from rooms import Member


def a_message_lives_over_http(ada: Member, ben: Member) -> None:
    """Ada sends, edits and erases; Ben reacts and reads, and hears it all on his socket."""
    room = ada.group(ben)
    place = f"/v1/conversations/{room}"
    ben.get(place)  # A node that lags would tell of earlier entries first.
    with ben.connect() as live:
        seq = int(ada.change("POST", f"{place}/entries", {"text": "Draft"})["seq"])
        entry = f"{place}/entries/{seq}"
        assert live.hears("entry")["message"]["text"] == "Draft"

        edit = ada.call("PATCH", entry, {"text": "Fair copy", "mentions": [ben.id]})
        assert (edit.status, int(edit.json()["seq"])) == (200, seq + 1)
        assert live.hears("entry")["edit"]["text"] == "Fair copy"

        for emoji in ("🎉", "#️⃣"):
            assert ben.status("PUT", f"{entry}/reactions/{quote(emoji)}") == 204
            assert live.hears("entry")["reaction"]["emoji"] == emoji
        assert ben.status("DELETE", f"{entry}/reactions/{quote('🎉')}") == 204
        assert live.hears("entry")["reaction"]["remove"]
        message = ada.entry(room, seq)["message"]
        assert (message["text"], message["mentions"]) == ("Fair copy", [ben.id])
        assert message["reactions"] == [{"emoji": "#️⃣", "count": 1}]

        assert ben.status("PUT", f"{place}/marks", {"delivered": seq + 1, "read": seq}) == 204
        seen = ben.get(place)
        assert (int(seen["delivered"]), int(seen["read"]), seen["unread"]) == (seq + 1, seq, "0")

        assert ada.status("DELETE", entry) == 204
        assert int(live.hears("entry")["erase"]["target"]) == seq
    assert ben.entry(room, seq)["message"]["erased"]


def sends_right_behind_auth(ada: Member) -> None:
    """She waits neither for `hello` nor for `ready`."""
    room = ada.group()
    frames = [{"auth": {"token": ada.token}}] + [
        {"id": text, "send": {"conversation": room, "cid": str(uuid.uuid4()), "text": text}}
        for text in ("one", "two", "three")
    ]
    with closing(JSONSocket(ada.site.socket_url, ada.site.trust)) as live:
        live.send_together([json.dumps(frame) for frame in frames])
        seqs: dict[str, str] = {}
        while len(seqs) < 3:
            frame = json.loads(live.receive(20))
            assert "error" not in frame
            if "sent" in frame:
                seqs[frame["id"]] = frame["sent"]["seq"]
    assert seqs == {"one": "2", "two": "3", "three": "4"}
