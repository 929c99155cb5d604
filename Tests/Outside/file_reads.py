"""Reads of a 64 KB and a 4 MB file from Magpie and from Debian's nginx, in one table.

Both read from the page cache and serve plain HTTP on kept connections to Debian's wrk, which shares
the cores. Rounds are interleaved; the table has medians.

    .venv-outside/bin/python Tests/Outside/file_reads.py [--rounds 5] [--seconds 4]
"""

import argparse
import os
import re
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path
from statistics import median

from proxies import Nginx
from rooms import Member
from servers import Program, Server, free_port

SIZES = {"64 KB": 64 << 10, "4 MB": 4 << 20}


def processor_seconds(program: Program) -> float:
    """What a process and its children have used so far."""
    pid = program.process.pid
    pids = [str(pid), *Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]
    stats = [Path(f"/proc/{each}/stat").read_text().rsplit(")", 1)[1].split() for each in pids]
    return sum(int(stat[11]) + int(stat[12]) for stat in stats) / os.sysconf("SC_CLK_TCK")


def measure(program: Program, url: str, seconds: int) -> tuple[float, float]:
    """Reads a second, and the server's microseconds for each."""
    before = processor_seconds(program)
    command = ["wrk", "-t1", "-c16", f"-d{seconds}s", url]
    report = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    count = re.search(r"(\d+) requests in", report)
    rate = re.search(r"Requests/sec:\s*([\d.]+)", report)
    assert count and rate and "Non-2xx" not in report and "Socket errors" not in report, report
    return float(rate[1]), (processor_seconds(program) - before) * 1e6 / int(count[1])


def row(name: str, peers: list[tuple[Program, str]], rounds: int, seconds: int) -> str:
    """Magpie's figures, then those of nginx."""
    runs = [[measure(*peer, seconds) for peer in peers] for _ in range(rounds)]
    rates = [[run[place][0] for run in runs] for place in (0, 1)]
    cells = [f"{median(each):,.0f} ({min(each):,.0f} to {max(each):,.0f})" for each in rates]
    cells.append(f"{median(rates[0]) / median(rates[1]):.2f}")
    cells += [f"{median(run[place][1] for run in runs):,.0f}" for place in (0, 1)]
    return f"| {name} | {' | '.join(cells)} |"


def main() -> None:
    """Prints the table."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=4)
    options = parser.parse_args()
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="magpie-reads-")))
        folder.chmod(0o755)
        server, port = Server(folder / "magpie", "--rate-limits", "off"), free_port()
        stack.callback(server.stop)
        block = f"""sendfile on; tcp_nopush on; keepalive_requests 1000000;
            server {{ listen 127.0.0.1:{port} reuseport; root {folder}; }}"""
        nginx = Nginx(folder, block, port, workers=os.cpu_count() or 1)
        stack.callback(nginx.stop)
        ada = Member(server.sites[0])
        room = ada.group()
        print("| File | Magpie, reads/s | nginx, reads/s | Ratio | Magpie, µs | nginx, µs |")
        print("|---|---|---|---|---|---|")
        for name, size in SIZES.items():
            content = os.urandom(size)
            (folder / str(size)).write_bytes(content)
            seq = ada.say(room, "", (ada.upload(content, "video/mp4")["blob"], "film.mp4"))
            link = ada.link(room, seq)
            assert ada.site.call("GET", link).body == content
            peers = [(server, server.url + link), (nginx, f"http://127.0.0.1:{port}/{size}")]
            print(row(name, peers, options.rounds, options.seconds), flush=True)


if __name__ == "__main__":
    main()
