"""Prometheus fires the packaged alerts for an ailing cluster, and none for a sound one."""

import json
from pathlib import Path

import pytest
from servers import RULES, output

pytestmark = pytest.mark.slow
MINUTES = 40
NODES = SHARDS = (1, 2, 3)
# The values of each series, one a minute, in promtool's notation: "5+2x3" is 5, 7, 9, 11.
Series = dict[str, str]


def series(metric: str, instance: int, **labels: int) -> str:
    more = "".join(f',{label}="{value}"' for label, value in labels.items())
    return f'{metric}{{job="magpie",instance="{instance}"{more}}}'


def steady(value: int) -> str:
    return f"{value}x{MINUTES}"


def sound_cluster() -> Series:
    """Each node leads the shard of its own number. Node 4 is a learner."""
    values = {}
    for node in NODES:
        for metric in ("up", "magpie_ready"):
            values[series(metric, node)] = steady(1)
        for name in ("shards_down", "disk_hanging", "links_broken", "disk_room"):
            values[series(f"magpie_{name}", node)] = steady(0)
        for shard in SHARDS:
            values[series("magpie_shard_leader", node, shard=shard)] = steady(int(node == shard))
            values[series("magpie_shard_term", node, shard=shard)] = steady(2)
        values[series("magpie_shard_lag_entries", node, shard=node)] = steady(3)
        values[series("magpie_shard_learner_lag_entries", node, shard=node, node=4)] = steady(3)
    return values


def expect_alerts(folder: Path, changes: Series, firing: dict[int, list[str]]) -> None:
    """With these changes to a sound cluster, exactly these alerts fire at these minutes."""
    sound = sound_cluster()
    assert changes.keys() <= sound.keys()
    checks = [
        {
            "expr": 'count without (job, alertstate) (ALERTS{alertstate="firing"})',
            "eval_time": f"{minute}m",
            "exp_samples": [{"labels": labels, "value": 1} for labels in alerts],
        }
        for minute, alerts in firing.items()
    ]
    inputs = [{"series": name, "values": values} for name, values in (sound | changes).items()]
    case = {"interval": "1m", "input_series": inputs, "promql_expr_test": checks}
    file = folder / "alerts.json"
    file.write_text(json.dumps({"rule_files": [str(RULES)], "tests": [case]}))
    output("promtool", "test", "rules", file)


def alert(name: str, severity: str, **labels: int) -> str:
    more = "".join(f',{label}="{value}"' for label, value in labels.items())
    return f'{{alertname="Magpie{name}",severity="{severity}"{more}}}'


LEADER = series("magpie_shard_leader", 2, shard=2)
VOTER_LAG = series("magpie_shard_lag_entries", 2, shard=2)
LEARNER_LAG = series("magpie_shard_learner_lag_entries", 2, shard=2, node=4)


@pytest.mark.parametrize(
    ("name", "sound", "ailing", "delay_minutes", "expected"),
    [
        (series("magpie_shards_down", 2), 0, 1, 1, alert("ShardDown", "critical", instance=2)),
        (LEADER, 1, 0, 1, alert("NoLeader", "critical", shard=2)),
        (series("magpie_disk_hanging", 2), 0, 1, 1, alert("DiskHangs", "critical", instance=2)),
        (series("magpie_links_broken", 2), 0, 1, 2, alert("LinkBroken", "warning", instance=2)),
        (series("magpie_disk_room", 2), 0, 1, 1, alert("DiskFull", "critical", instance=2)),
        (series("magpie_ready", 2), 1, 0, 5, alert("NotReady", "critical", instance=2)),
        (series("up", 2), 1, 0, 2, alert("Down", "critical", instance=2)),
    ],
    ids=["shard down", "no leader", "disk hangs", "link broken", "disk full", "not ready", "down"],
)
def test_an_alert_fires_once_a_fault_lasts_and_ends_with_it(
    own_folder: Path, name: str, sound: int, ailing: int, delay_minutes: int, expected: str
) -> None:
    """The fault lasts from minute 10 to minute 19."""
    firing = {
        minute: [expected] if 10 + delay_minutes <= minute < 20 else [] for minute in range(30)
    }
    expect_alerts(own_folder, {name: f"{sound}x9 {ailing}x9 {sound}x9"}, firing)


@pytest.mark.parametrize(
    ("name", "labels"), [(VOTER_LAG, {}), (LEARNER_LAG, {"node": 4})], ids=["voter", "learner"]
)
def test_an_alert_fires_for_a_lag_that_keeps_growing(
    own_folder: Path, name: str, labels: dict[str, int]
) -> None:
    """The lag passes 10,000 entries in minute 6, and is gone in minute 30."""
    expected = alert("Lagging", "warning", instance=2, shard=2, **labels)
    firing = {minute: [expected] if 16 <= minute < 30 else [] for minute in range(MINUTES)}
    expect_alerts(own_folder, {name: "0+2000x29 0x10"}, firing)


HARMLESS: dict[str, Series] = {
    "a sound cluster": {},
    "a new leader": {
        LEADER: "1x9 0x30",
        series("magpie_shard_leader", 3, shard=2): "0x10 1x29",
        **{series("magpie_shard_term", node, shard=2): "2x9 3x30" for node in NODES},
    },
    "replicas that catch up": dict.fromkeys((VOTER_LAG, LEARNER_LAG), "900000-20000x40"),
    "a small lag that grows": dict.fromkeys((VOTER_LAG, LEARNER_LAG), "0+200x40"),
}


@pytest.mark.parametrize("case", HARMLESS)
def test_no_alert_fires_for(own_folder: Path, case: str) -> None:
    expect_alerts(own_folder, HARMLESS[case], {minute: [] for minute in range(MINUTES)})
