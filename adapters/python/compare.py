"""Benchmarks `EvenkeelCluster` against Dask's `LocalCluster` on the same workload: `python compare.py [ROUNDS]`."""

from __future__ import annotations

import logging
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from distributed import Client, LocalCluster, wait

from dask_evenkeel import EvenkeelCluster

WORKERS, TASKS = 4, 200
#: Measures the time to the first result in a new process, because only a process's first cluster imports Dask's dashboard.
PROGRAM = """
import logging, sys, time
from distributed import Client, LocalCluster
from dask_evenkeel import EvenkeelCluster
if __name__ == "__main__":
    began = time.monotonic()
    with globals()[sys.argv[1]](silence_logs=logging.CRITICAL) as cluster, Client(cluster) as client:
        client.submit(sum, [1, 2]).result()
        print(time.monotonic() - began)
"""
METRICS = {
    "first": "a new program's first result, s",
    "ready": f"{WORKERS} workers ready, s",
    "replaced": "killed worker replaced, s",
    "recomputed": f"{TASKS} results held, scaled down to {WORKERS // 2}: computed again",
    "closed": "closed, s",
}


def record_run(number: int, file: str) -> int:
    """A task that appends a line to `file` on every run."""
    with open(file, "a") as lines:
        lines.write(f"{number}\n")
    return number * number


def until(condition: Callable[[], bool]) -> float:
    """Waits for `condition`, and returns the time at which it became true."""
    while not condition():
        time.sleep(0.005)
    return time.monotonic()


def measure(cluster_class: type[Any], file: Path) -> dict[str, float]:
    """Measures one cluster from start to close."""
    program = file.with_suffix(".py")
    program.write_text(PROGRAM)
    output = subprocess.run([sys.executable, program, cluster_class.__name__], check=True, capture_output=True, text=True)
    metrics = {"first": float(output.stdout.split()[-1])}
    start = time.monotonic()
    options = {"silence_logs": logging.CRITICAL, "threads_per_worker": 1}
    cluster = cluster_class(n_workers=WORKERS, **options)
    connected = cluster.scheduler.workers
    metrics["ready"] = until(lambda: len(connected) == WORKERS) - start
    with Client(cluster) as client:
        address, pid = next(iter(client.run(os.getpid).items()))
        start = time.monotonic()
        os.kill(pid, signal.SIGKILL)
        metrics["replaced"] = until(lambda: address not in connected and len(connected) == WORKERS) - start

        results = client.map(record_run, range(TASKS), file=str(file))
        wait(results)
        cluster.scale(WORKERS // 2)
        until(lambda: len(connected) == WORKERS // 2)
        expected = sum(number * number for number in range(TASKS))
        if sum(client.gather(results)) != expected:
            raise AssertionError("the results are wrong")
        metrics["recomputed"] = len(file.read_text().split()) - TASKS
    start = time.monotonic()
    cluster.close()
    metrics["closed"] = time.monotonic() - start
    return metrics


def main() -> None:
    """Alternates between the two cluster classes, and prints the medians over all rounds."""
    rounds = int(sys.argv[1]) if len(sys.argv) > 1 else 5
    cluster_classes = (EvenkeelCluster, LocalCluster)
    samples: dict[type[Any], list[dict[str, float]]] = {cluster_class: [] for cluster_class in cluster_classes}
    with tempfile.TemporaryDirectory() as directory:
        for number in range(rounds):
            for cluster_class in cluster_classes:
                samples[cluster_class].append(measure(cluster_class, Path(directory, f"{number}-{cluster_class.__name__}")))
    print(
        f"| medians of {rounds} rounds |",
        " | ".join(cluster_class.__name__ for cluster_class in cluster_classes),
        "|\n|---|---|---|",
    )
    for metric, name in METRICS.items():
        medians = (statistics.median(sample[metric] for sample in samples[cluster_class]) for cluster_class in cluster_classes)
        print(f"| {name} |", " | ".join(f"{median:.3g}" for median in medians), "|")


if __name__ == "__main__":
    main()
