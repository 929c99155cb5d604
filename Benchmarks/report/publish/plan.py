"""What is measured. A change of sizes here needs the same change in Benchmarks/pages."""

from dataclasses import dataclass

CORPUS = "--corpus .build-peers/chitchat.jsonl"


@dataclass(frozen=True)
class Command:
    """One call of magpie-bench, which measures each of its figures once."""

    # The page on which its figures stand.
    part: str
    name: str
    # `{round}` stands for the number of the round.
    words: str
    # Options that come last in a trial, and so replace those in `words`.
    trial: str
    # About how long it takes on two quiet cores.
    seconds: int
    # Some benchmarks go on without a missing peer, which would flatter Magpie.
    peers: tuple[str, ...] = ()
    # More rounds make figures surer, but the whole plan must take under three hours on slow cores.
    rounds: int = 1


@dataclass(frozen=True)
class Step:
    """A command in one round. Its result is saved as soon as it ends."""

    command: Command
    round: int
    arguments: list[str]

    def __str__(self) -> str:
        return f"{self.command.part}: {self.command.name}, round {self.round}"


COMMANDS = [
    Command(
        "storage",
        "workloads",
        f"storage --scale quick --engines magpie,rocksdb,leveldb {CORPUS} --seed {{round}}",
        "--scale smoke",
        330,
        ("rocksdb", "rocksdb-tuned", "rocksdb-zstd", "leveldb"),
        rounds=3,
    ),
    Command(
        "search",
        "one segment",
        f"search {CORPUS} --states one --queries 5 --passes 2 --budget-ms 10 --seed {{round}}",
        "--recompose 4000 --queries 1",
        100,
        ("tantivy", "fts5", "xapian"),
        rounds=2,
    ),
    Command(
        "search",
        "changing",
        f"search {CORPUS} --engines magpie,tantivy --states natural,writing --queries 5 --passes 2"
        " --budget-ms 10 --write-seconds 8 --seed {round}",
        "--recompose 8000 --queries 1 --write-seconds 1",
        60,
        ("tantivy",),
        rounds=2,
    ),
    Command(
        "presence",
        "users",
        "presence --runs 1",
        "--users 10000",
        80,
        ("valkey",),
        rounds=2,
    ),
    Command(
        "files",
        "transfers",
        "blobs --scale quick",
        "--kilobytes 64",
        60,
        ("nginx", "seaweedfs"),
        rounds=2,
    ),
    Command(
        "replication",
        "peers",
        "replication --engines magpie,etcd,nats --seconds 5 --warm-up 1 --repetitions 1 --kills 1",
        "--seconds 0.5 --warm-up 0.2",
        160,
        ("etcd", "nats"),
        rounds=3,
    ),
    Command(
        "replication",
        "shards",
        "replication --engines magpie --shards 1,16 --in-flight 64 --seconds 5 --warm-up 1"
        " --repetitions 1 --kills 0",
        "--seconds 0.5 --warm-up 0.2",
        34,
    ),
    Command(
        "chat",
        "peers",
        "chat --rates 100,500,2000,10000 --seconds 4",
        "--rates 100,500 --seconds 0.5 --people 10 --group 20 --idle 200",
        230,
        ("ejabberd", "prosody"),
        rounds=3,
    ),
    Command(
        "chat",
        "working day",
        f"chat --day {CORPUS} --seed {{round}}",
        "--company 20 --pace 50 --lowest-pace 50 --highest-pace 200 --seconds 0.5",
        420,
        ("ejabberd", "ejabberd-postgresql", "prosody"),
        rounds=3,
    ),
    Command(
        "chat",
        "one minute",
        "chat --engines magpie --rates 10000 --seconds 60 --group 0 --idle 0",
        "--rates 500 --seconds 1 --people 10",
        75,
    ),
    Command("growth", "lists", "feeds", "--conversations 10,100", 20),
    Command("growth", "messages", "growth", "--messages 2500,25000 --window 5000", 100),
    Command("width", "rows", f"width {CORPUS}", "--scales 1,2 --only ^message", 240),
    Command("scale", "nodes", "scale", "--messages 5000", 100),
    Command("cost", "counts", f"cost {CORPUS}", "--only batch --encoding json --shards 1", 240),
]
PARTS = list(dict.fromkeys(command.part for command in COMMANDS))


def steps(commands: list[Command], is_trial: bool) -> list[Step]:
    """All steps, round by round, so that a slow spell of the machine spoils only one round of a
    command, and a command that fails does so early. A trial has one round.
    """
    return [
        Step(
            command,
            number,
            f"{command.words} {command.trial if is_trial else ''}".format(round=number).split(),
        )
        for number in range(1, 2 if is_trial else max(one.rounds for one in commands) + 1)
        for command in commands
        if number <= command.rounds
    ]
