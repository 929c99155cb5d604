"""The ways in that an account has made or seen end when it is locked out."""

from collections.abc import Callable

import pytest
from bots import Bot, post
from guarded import Guarded
from keeping import magpie
from people import PASSWORD, Site
from rooms import Caller, Member
from servers import Service


def works(site: Site, code: str) -> bool:
    return site.call("GET", f"/v1/invites/{code}").status == 200


def new_operator(operator: Caller) -> Guarded:
    operator.manage(ada := Guarded(operator.site), "make-admin")
    return ada


def change_password(ada: Guarded, _: Member, __: Caller) -> None:
    ada.change("PATCH", "/v1/me", {"password": "another password", "currentPassword": PASSWORD})


def turn_factor_on(ada: Guarded, _: Member, __: Caller) -> None:
    ada.turn_on()


def sign_device_out(ada: Guarded, thief: Member, _: Caller) -> None:
    ada.change("DELETE", f"/v1/devices/{thief.session['device']}")


def sign_all_out(ada: Guarded, _: Member, operator: Caller) -> None:
    operator.manage(ada, "sign-out")


@pytest.mark.parametrize("act", [change_password, turn_factor_on, sign_device_out, sign_all_out])
def test_signing_other_devices_out_revokes_invitations(
    operator: Caller, act: Callable[[Guarded, Member, Caller], None]
) -> None:
    ada = new_operator(operator)
    thief, others = ada.device(ada.site), operator.invite()
    code = thief.invite(conversation=ada.group(), uses=0)
    # A device that signs itself out is no sign of theft.
    ada.device(ada.site).change("DELETE", "/v1/sessions/current")
    assert works(ada.site, code)
    act(ada, thief, operator)
    assert (works(ada.site, code), works(ada.site, others)) == (False, True)


def test_removing_a_second_factor_revokes_invitations(operator: Caller) -> None:
    ada = new_operator(operator).turn_on()
    code = ada.invite()
    operator.manage(ada, "remove-second-factor")
    assert not works(ada.site, code)


class Legacy:
    """What the operator Ada has made or seen, beside the same kinds of things of others."""

    def __init__(self, operator: Caller) -> None:
        self.ada, self.bea = new_operator(operator), new_operator(operator)
        self.renewed, self.taken_over, self.other = Bot(operator), Bot(self.ada), Bot(self.bea)
        self.made = Bot(self.ada)
        for bot, asker in (self.renewed, self.ada), (self.taken_over, self.bea):
            bot.token = asker.change("POST", f"/admin/bots/{bot.name}/new-token")["token"]
        room = self.bea.group(title="Ops")
        self.bea.add(room, self.ada, "ADMIN")
        path = f"/v1/conversations/{room}/webhooks"
        self.hooks = [
            maker.change("POST", path, {"name": name})["url"]
            for maker, name in [(self.ada, "Alerts"), (self.bea, "Builds")]
        ]
        self.seen = operator.invite()
        self.ada.every("/admin/invites", "invites")
        self.unseen = operator.invite()

    def working(self) -> set[str]:
        """Those of Ada's that work. All others must."""
        assert self.taken_over.api("auth.test")["ok"] and self.other.api("auth.test")["ok"]
        assert post(self.hooks[1], {"text": "hello"})[0] == 200
        assert works(self.bea.site, self.unseen)
        states = {
            "made": self.made.api("auth.test")["ok"],
            "renewed": self.renewed.api("auth.test")["ok"],
            "webhook": post(self.hooks[0], {"text": "hello"})[0] == 200,
            "invitation": works(self.bea.site, self.seen),
        }
        return {name for name, is_working in states.items() if is_working}


def command(service: Service, *words: str) -> str:
    return magpie("admin", "user", *words, "--url", service.sites[0].url, "--data", service.data)


@pytest.mark.parametrize("verb", ["disable", "delete", "remove-admin"])
def test_a_dismissal_names_and_ends_the_secrets_that_the_account_knows(
    service: Service, operator: Caller, verb: str
) -> None:
    legacy = Legacy(operator)
    assert len(legacy.working()) == 4
    said = command(service, verb, legacy.ada.name, "--yes")
    # A former operator is still an admin of the group.
    stays = {"webhook"} if verb == "remove-admin" else set()
    assert legacy.working() == stays
    assert legacy.made.name in said and legacy.renewed.name in said
    assert ("Alerts" in said) == (not stays)
    assert not any(word in said for word in (legacy.other.name, legacy.taken_over.name, "Builds"))


def test_what_is_kept_ends_with_a_later_dismissal(service: Service, operator: Caller) -> None:
    legacy = Legacy(operator)
    for verb in "remove-admin", "disable":
        command(service, verb, legacy.ada.name, "--yes", "--keep-integrations")
        assert legacy.working() == {"made", "renewed", "webhook"}
    operator.manage(legacy.ada, "enable")
    ada = legacy.ada.device(operator.site)
    ada.change("DELETE", "/v1/me", {"password": PASSWORD})
    assert legacy.working() == set()


def test_events_do_not_go_on_to_the_url_that_a_dismissed_operator_chose(operator: Caller) -> None:
    ada, bot = new_operator(operator), Bot(operator)
    path = f"/admin/bots/{bot.name}"
    ada.change("PATCH", path, {"eventsUrl": "https://ada.invalid/events"})
    operator.manage(ada, "disable")
    assert "eventsUrl" not in operator.get(path) and bot.api("auth.test")["ok"]
