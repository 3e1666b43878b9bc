"""Compares the startup time of pooled and cold executors in one run.

Usage: `spark-submit --master local --jars JAR bench/pool.py ROUNDS JAR`, with EVENKEEL_BIN set or evenkeel on PATH, and with
adapters/spark/tests on PYTHONPATH. An extra first round is discarded: it warms up the driver's JVM and creates the class archive for
cold executors.
"""

import os
import statistics
import sys
import time

from pyspark import SparkConf, SparkContext

from rig.pool import pool

EXECUTORS = 4


def measure(master: str) -> tuple[float, float]:
    """Returns the seconds from the request until the first Python task finishes, and until all executors are up and more tasks have run."""
    conf = SparkConf().setMaster(master).set("spark.executor.instances", 0).set("spark.executor.cores", 1)
    if command := os.environ.get("EVENKEEL_BIN"):
        conf.set("spark.evenkeel.command", command)
    sc = SparkContext(conf=conf.set("spark.scheduler.minRegisteredResourcesRatio", 0).set("spark.ui.enabled", "false"))
    start = time.monotonic()
    sc._jsc.sc().requestExecutors(EXECUTORS)
    sc.parallelize([1], 1).map(abs).collect()
    first = time.monotonic() - start
    while sc._jsc.sc().getExecutorIds().size() < EXECUTORS:
        time.sleep(0.02)
    sc.parallelize(range(EXECUTORS), EXECUTORS).map(abs).collect()
    all_executors = time.monotonic() - start
    sc.stop()
    return first, all_executors


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    with pool(os.environ.get("EVENKEEL_BIN", "evenkeel"), sys.argv[2], EXECUTORS) as (name, wait_for_idle):
        durations = {"process": [], f"pool/{name}": []}
        for _ in range(int(sys.argv[1]) + 1):
            for location, times in durations.items():
                wait_for_idle()
                times.append(measure(f"spark+evenkeel://{location}"))
                print(location, *(f"{sample:.2f}" for sample in times[-1]), flush=True)
    for index, label in enumerate(("the first task", "all executors registered and more tasks run")):
        cold, warm = (statistics.median(sample[index] for sample in times[1:]) for times in durations.values())
        print(f"{label}: cold {cold:.2f} s, warm {warm:.2f} s: {cold / warm:.1f} times as fast")
