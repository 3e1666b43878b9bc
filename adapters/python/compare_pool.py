"""Compares the time to the first tasks on 4 pooled and 4 cold workers: `python compare_pool.py [ROUNDS]`."""

from __future__ import annotations

import logging
import statistics
import sys
import tempfile
import time
from pathlib import Path

from dask_evenkeel import EvenkeelCluster, Fleet, Pool, Run

WORKERS = 4


def measure(pool: Pool | None) -> tuple[float, float]:
    """Returns the seconds until the first task has finished, and until a task has finished on every worker."""
    cluster = EvenkeelCluster(0, threads_per_worker=1, pool=pool, dashboard_address=None, silence_logs=logging.CRITICAL)
    with cluster, cluster.get_client() as client:
        start = time.monotonic()
        cluster.scale(WORKERS)
        tasks = [client.submit(abs, -number, workers=[f"1-{number + 1}"]) for number in range(WORKERS)]
        client.submit(sum, [1, 2]).result()
        first = time.monotonic() - start
        client.gather(tasks)
        return first, time.monotonic() - start


def main() -> None:
    rounds = int(sys.argv[1]) if len(sys.argv) > 1 else 5
    timings: dict[str, list[tuple[float, float]]] = {"cold": [], "warm": []}
    with tempfile.TemporaryDirectory() as directory:
        group = {
            "target": WORKERS,
            "pool": True,
            "command": [sys.executable, "-m", "dask_evenkeel.standby"],
            "inherit_env": "all",
        }
        run = Run(Path(directory), {"fleet": "compare-pool", "cluster": "process", "groups": {"dask": group}})
        fleet, pool = Fleet(run.url, run.token), Pool(run.url, token_file=Path(directory, "token"))
        for _ in range(rounds + 1):
            for kind, source in (("cold", None), ("warm", pool)):
                while (
                    sum(
                        executor["registered"] and executor["counting"] and "hired_by" not in executor
                        for executor in fleet.executors()
                    )
                    < WORKERS
                ):
                    time.sleep(0.1)
                timings[kind].append(measure(source))
        run.end()
    # Skip the first round, which includes this program's own imports.
    for index, label in enumerate(("the first task", "a task on each")):
        cold, warm = (statistics.median(times[index] for times in timings[kind][1:]) for kind in timings)
        print(f"{label}: cold {cold:.2f} s, warm {warm:.2f} s: {cold / warm:.1f} times as fast")


if __name__ == "__main__":
    main()
