"""Measures the CPU time of TPC-H without faults, under Spark's allocator and under Evenkeel's with all options on.

    ../../../tests/node/up.sh python3 -m bench.compare_cpu

The time is that of the driver, the executors and the evenkeel process, from their start to the end of the last query. The two
applications of a round run at the same time, because the speed of a shared machine can drift by more than the bound between two
runs. With --alternate, they take turns. The exit status is 1 if Evenkeel's total exceeds Spark's by more than 5%.

Requires an idle machine, SPARK_HOME, and WORKLOAD_ASSETS, the directory that allocator/results/assets.sh has filled.
"""

import argparse
import os
import shutil
import sys
import time
import zipfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

from allocator.results.session import ALL_OPTIONS, Session, prepare

MAX_RATIO = 1.05
# The tables are small, so most joins would otherwise need no shuffle.
OPTIONS = ALL_OPTIONS | {"sql.autoBroadcastJoinThreshold": "20k"}
SPARK = {key: value for key, value in OPTIONS.items() if not key.startswith("evenkeel.") and not key.endswith("pods.allocator")}
VARIANTS = {"spark": SPARK, "evenkeel": OPTIONS}
ROLES = {"spark": {"driver", "executor"}, "evenkeel": {"driver", "executor", "evenkeel"}}


def role_of(program: str, process: Path, application: str) -> str | None:
    """Returns the part that a process has in the application, if any."""
    if program == "evenkeel":
        return program if application.startswith("evenkeel") else None
    if program != "java":
        return None
    # The class paths of the driver and the executors are in the application's directory.
    command = (process / "cmdline").read_text()
    if f"/{application}/" not in command:
        return None
    return "executor" if "ExecutorBackend" in command else "driver"


def cpu_seconds(application: str) -> dict[tuple[str, str], float]:
    """Returns the CPU time of each running process of the application, by its role and id."""
    found = {}
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            program, fields = stat.read_text().split("(", 1)[1].rsplit(")", 1)
            if role := role_of(program, stat.parent, application):
                found[role, stat.parent.name] = sum(map(int, fields.split()[11:13])) / os.sysconf("SC_CLK_TCK")
    return found


def measure(variant: str, number: int, assets: Path) -> float:
    """Runs one application, prints the CPU time of each of its processes, and returns their sum."""
    name = f"{variant}-{number}"
    earlier, used, started = cpu_seconds(name), {}, time.monotonic()
    with Session(name, VARIANTS[variant]) as session, zipfile.ZipFile(next(assets.glob("spark-sql*-tests.jar"))) as texts:
        for table in assets.glob("tpch/*"):
            copy = shutil.copytree(table, session.directory / table.name)
            session.run(sql=f"create temporary view {table.name} using parquet options (path '{copy}')")
        for query in range(1, 23):
            session.run(sql=texts.read(f"tpch/q{query}.sql").decode())
            # An executor that scale-in removes keeps its last sample.
            used |= cpu_seconds(name)
        elapsed = time.monotonic() - started
        if session.find("hands over|is turned off|A background task failed"):
            sys.exit(session.log())
    used = {process: seconds for process, seconds in used.items() if process not in earlier}
    if missing := ROLES[variant] - {role for role, _ in used}:
        sys.exit(f"found no process of {name} for: {', '.join(missing)}; the file name of EVENKEEL_BIN must be evenkeel")
    parts = ", ".join(f"{role} {seconds:.1f}" for (role, _), seconds in sorted(used.items()))
    print(f"round {number}, {variant}: {sum(used.values()):.1f} CPU-seconds in {elapsed:.0f} s ({parts})", flush=True)
    return sum(used.values())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3, help="runs of each variant (default: 3)")
    parser.add_argument("--alternate", action="store_true", help="run one application at a time")
    args = parser.parse_args()
    assets = Path(os.environ["WORKLOAD_ASSETS"])
    prepare()
    totals = dict.fromkeys(VARIANTS, 0.0)
    with ThreadPoolExecutor(1 if args.alternate else len(VARIANTS)) as pool:
        for number in range(1, args.rounds + 1):
            runs = {variant: pool.submit(measure, variant, number, assets) for variant in sorted(VARIANTS, reverse=number % 2 == 1)}
            for variant, run in runs.items():
                totals[variant] += run.result()
    ratio = totals["evenkeel"] / totals["spark"]
    print(f"Evenkeel needs {ratio:.3f} times the CPU time of Spark's allocator")
    sys.exit(int(ratio > MAX_RATIO))


if __name__ == "__main__":
    main()
