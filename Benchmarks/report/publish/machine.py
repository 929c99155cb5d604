"""Which code and which machine are measured, and what else runs there."""

import hashlib
import os
import re
import subprocess
import time
from pathlib import Path

from ..records import Refusal

# Everything that can change a result. Documents and the drawing cannot, nor can this folder,
# except for the commands of the plan, which each result carries itself.
MEASURED_CODE = [
    "Package.swift",
    "Sources",
    "Benchmarks/MagpieBench",
    "Benchmarks/search",
    "Tools/lib/compilers",
]
TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")


def output(*words: str | Path, folder: Path | None = None) -> str:
    return subprocess.check_output(words, cwd=folder, text=True, stderr=subprocess.PIPE).strip()


def code(root: Path, must_be_committed: bool) -> tuple[str, str]:
    """The last commit that changed the measured code, and a hash of that code."""

    def git(*words: str) -> str:
        return output("git", *words, "--", *MEASURED_CODE, folder=root)

    if must_be_committed and (changes := git("status", "--porcelain")):
        raise Refusal(f"Results name a commit, so commit these changes first:\n{changes}")
    files = git("ls-tree", "-r", "HEAD")
    return git("log", "-1", "--format=%H")[:8], hashlib.sha256(files.encode()).hexdigest()[:16]


def description(root: Path) -> str:
    """The hardware, the kernel and the compiler, in words."""
    info = Path("/proc/cpuinfo").read_text()
    name, family, model = (
        found[1] if (found := re.search(rf"^{key}\s*: (.*)", info, re.MULTILINE)) else "unknown"
        for key in ("model name", "cpu family", "model")
    )
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    file_system = output("df", "--output=fstype", root).split()[-1]
    swift = re.findall(r"Swift version ([\d.]+)", output("swift", "--version"))[0]
    return (
        f"{len(os.sched_getaffinity(0))} cores of {name} (family {family}, model {model}), "
        f"{memory:.0f} GiB, {file_system}, Linux {os.uname().release}, Swift {swift}"
    )


def busy_cores(seconds: float = 2) -> float:
    """How many cores work during the next seconds, for whomever."""

    def ticks() -> int:
        # proc(5): user, nice, system, idle, iowait, irq, softirq.
        fields = [int(word) for word in Path("/proc/stat").read_text().split()[1:8]]
        return sum(fields) - fields[3] - fields[4]

    before = ticks()
    time.sleep(seconds)
    return (ticks() - before) / TICKS_PER_SECOND / seconds


def seconds_of_others(processes: str = "[0-9]*") -> float:
    """The processor time of all other programs so far, including children that have ended.

    The kernel's threads are left out, because they write the benchmarks' files. The figure is only
    right while no benchmark runs.
    """
    ticks = 0
    for path in Path("/proc").glob(f"{processes}/stat"):
        try:
            # proc(5), from the third field on. The name before it may contain blanks.
            fields = path.read_text(errors="replace").rpartition(")")[2].split()
        except OSError:
            continue
        is_kernel_thread = int(fields[6]) & 0x200000
        if not is_kernel_thread and int(path.parent.name) != os.getpid():
            ticks += sum(map(int, fields[11:15]))
    return ticks / TICKS_PER_SECOND
