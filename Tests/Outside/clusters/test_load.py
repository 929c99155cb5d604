"""Operators see where the load comes from, and new clients avoid an overloaded node."""

import json
import os
import re
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest
from conftest import Serve, StartNodes
from people import PASSWORD, Site
from rooms import Caller, Member
from servers import BINARIES, RULES, output, wait_until
from tabs import Tabs, go_to, sees


def test_hot_names_the_conversation_of_a_skewed_load(serve: Serve) -> None:
    """A fifth of the messages go to one of 200 groups, far more groups than there are counters."""
    server = serve("--rate-limits", "off", "--shards", "4")
    plan = ["--users=10", "--conversations=200", "--rate=200", "--seconds=3", "--skew=20"]
    output(BINARIES / "magpie-load", "chat", "--url", server.url, *plan)
    admin, place = (BINARIES / "magpie", "admin"), ("--data", server.data)
    rows = output(*admin, "hot", *place).split("deliveries/s\n")[1]
    top, _, changes, deliveries = rows.splitlines()[0].split()
    assert "load 0" in output(*admin, "conversation", "show", top, *place)
    assert 0 < float(changes) < float(deliveries)

    metrics = Site(server.url).call("GET", "/metrics").body.decode()
    counts = re.findall(r"^magpie_shard_commands_total{.*} (\d+)$", metrics, re.MULTILINE)
    assert len(counts) == 5 and sum(map(int, counts)) >= 800
    assert 0 < float(metrics.split("\nmagpie_apply_busy_ratio ")[1].split()[0]) <= 1
    assert top not in metrics


@pytest.mark.slow
def test_an_operators_account_sees_load_but_no_conversation(serve: Serve, tabs: Tabs) -> None:
    """Only the operator's token shows where people talk."""
    server = serve()
    olga, operator = Member(server.sites[0]), Caller(server.sites[0], server.operator_token)
    assert olga.status("GET", "/admin/load") == 403
    operator.manage(olga, "make-admin")
    room = olga.group()
    olga.say(room, "Hello")
    wait_until(lambda: room in str(operator.get("/admin/hot")), "the meters")
    assert room not in str(olga.get("/admin/load"))
    assert olga.status("GET", "/admin/hot") in (401, 403)
    page = tabs.sign_in(olga)
    go_to(page, "Server")
    sees(page, "Node 1")
    sees(page, "Shard 1")
    later = {"nodes": [{"node": 2, "load": 0.9, "overloaded": True}], "shards": []}
    page.context.route("**/admin/load", lambda route: route.fulfill(json=later))
    page.get_by_text("90% · new connections go to other nodes").wait_for()


def test_the_rules_name_only_metrics_that_exist(site: Site) -> None:
    """An alert on a misspelt metric would never fire."""
    metrics = site.call("GET", "/metrics").body.decode()
    named = set(re.findall(r"magpie_\w+", RULES.read_text()))
    assert named and named <= set(re.findall(r"# TYPE (\w+)", metrics))


@pytest.mark.slow
def test_prometheus_fires_the_alerts_about_load(own_folder: Path) -> None:
    """Node 1 is saturated, node 2 is busy otherwise, and only the cluster's shard is too large."""
    series = {
        'magpie_apply_busy_ratio{instance="1"}': 0.8,
        'magpie_load_ratio{instance="1"}': 0.8,
        'magpie_apply_busy_ratio{instance="2"}': 0.3,
        'magpie_load_ratio{instance="2"}': 0.9,
        'magpie_shard_bytes{job="magpie",instance="1",shard="1"}': 51 * 10**9,
        'magpie_nodes{job="magpie",instance="1"}': 3,
        'magpie_nodes{job="alone",instance="3"}': 1,
        'magpie_shard_bytes{job="alone",instance="3",shard="1"}': 99 * 10**9,
    }
    firing = {"4m": [], "6m": ["Saturated"], "70m": ["Saturated", "Busy", "LargeShard"]}
    checks = [
        {
            "expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
            "eval_time": time,
            "exp_samples": [{"labels": f'{{alertname="Magpie{n}"}}', "value": 1} for n in names],
        }
        for time, names in firing.items()
    ]
    inputs = [{"series": name, "values": f"{value}+0x80"} for name, value in series.items()]
    case = {"interval": "1m", "input_series": inputs, "promql_expr_test": checks}
    file = own_folder / "alerts.json"
    file.write_text(json.dumps({"rule_files": [str(RULES)], "tests": [case]}))
    output("promtool", "check", "rules", RULES)
    output("promtool", "test", "rules", file)


@contextmanager
def hashing_passwords(site: Site) -> Iterator[None]:
    """Keeps the processors of one node busy with sign-ups."""
    over = threading.Event()

    def sign_up() -> None:
        while not over.is_set():
            site.register()

    with ThreadPoolExecutor(3) as pool:
        running = [pool.submit(sign_up) for _ in range(3)]
        try:
            yield
        finally:
            over.set()
    for task in running:
        task.result()


@pytest.mark.slow
@pytest.mark.timed
@pytest.mark.skipif((os.cpu_count() or 1) > 4, reason="two hashing threads overload no big machine")
def test_new_clients_pass_an_overloaded_node(
    start_nodes: StartNodes, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its own clients stay, and new ones come again once the load is gone."""
    monkeypatch.setenv("MAGPIE_PASSWORD_HASHING", "strong")
    nodes = start_nodes().all
    busy = nodes[0].site
    people = (Member(busy) for _ in range(60))
    ada = next(one for one in people if one.get("/v1/me")["websocketUrl"] == busy.socket_url)

    def verdicts() -> set[bool]:
        return {"Node 1 is much busier" in node.admin("hot").stdout for node in nodes}

    def homes() -> set[str]:
        return {node.site.sign_in(ada.name, PASSWORD).json()["websocketUrl"] for node in nodes}

    with hashing_passwords(busy):
        wait_until(lambda: verdicts() == {True}, "overload", 60)
        assert homes() in ({nodes[1].site.socket_url}, {nodes[2].site.socket_url})
        assert ada.get("/v1/me")["websocketUrl"] == busy.socket_url
    wait_until(lambda: verdicts() == {False}, "calm", 60)
    assert homes() == {busy.socket_url}
