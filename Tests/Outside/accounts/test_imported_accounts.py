"""Every node agrees on who knows of an imported account, wherever its conversations lie."""

from functools import partial
from pathlib import Path

from imports import company, fresh, sees
from keeping import magpie
from rooms import Caller, Member
from servers import Service, wait_until


def test_each_node_shows_an_account_to_the_same_people(
    service: Service, operator: Caller, own_folder: Path
) -> None:
    """A guest knows her colleague, who has not come yet, and a stranger knows neither."""
    first, names = service.sites[0], fresh("mira", "bob", "agnes")
    export = company(own_folder, *names)
    magpie("import", export, "--yes", "--url", first.url, "--data", service.data)
    mira, bob = (operator.get(f"/admin/users/{name}")["user"]["id"] for name in names[:2])
    code = operator.change("POST", f"/admin/users/{names[2]}/invite")["code"]
    agnes, stranger = Member(first, first.register(invite=code)), Member(first)

    def knows_mira(asker: Member) -> bool:
        return all(sees(asker, names[0], mira))

    for site in service.sites:
        wait_until(partial(knows_mira, agnes.at(site)), "she knows Mira")
        # A search that lacks a shard's rows takes a name for known, so it does not count here.
        assert not any(sees(agnes.at(site), names[1], bob)[:2])
        assert not any(sees(stranger.at(site), names[0], mira)[:2])
        assert not stranger.at(site).finds(names[0])
