"""Spark keeps cached blocks when it rolls back the shuffle that they were computed from, so a job loses and repeats rows.

    spark-submit cached_blocks.py

The job caches the result of an indeterminate `repartition` on two executors, and one of them crashes in the last stage. Spark runs the
whole shuffle again, which distributes the rows differently. It then combines the surviving block with one that has the new rows.

Affects Spark 3.5 to 4.3. Exits with 1 if the result is wrong, and with 0 if it is right or Spark aborts the job.
"""

import os
import random
import re
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from pyspark import SparkContext, TaskContext

ROWS = 1000


def spread(rows):
    """Waits until both tasks of the stage have started, so that each executor runs one."""
    task = TaskContext.get()
    Path(markers, f"{task.stageId()}-{task.partitionId()}").touch()
    while not all(Path(markers, f"{task.stageId()}-{partition}").exists() for partition in (0, 1)):
        time.sleep(0.1)
    return rows


def reorder(rows):
    """Changes the order of a shuffle's rows. Spark treats that order as arbitrary, but it rarely varies on one machine."""
    rows = list(rows)
    random.shuffle(rows)
    return rows


def crash_once(rows):
    if not Path(markers, "crashed").exists():
        Path(markers, "crashed").touch()
        # The executor is the parent of PySpark's daemon, which has forked this worker.
        os.kill(int(subprocess.check_output(["ps", "-o", "ppid=", "-p", str(os.getppid())])), signal.SIGKILL)
    return rows


with tempfile.TemporaryDirectory() as markers, SparkContext("local-cluster[2,1,1024]") as sc:
    unordered = sc.parallelize(range(ROWS), 1).repartition(2).mapPartitions(spread).mapPartitions(reorder)
    cached = unordered.repartition(2).mapPartitions(spread).cache()
    try:
        rows = cached.repartition(1).mapPartitions(crash_once).collect()
    except Exception as error:
        if not (refusal := re.search("Job aborted.*(indeterminate|rollback).*", str(error))):
            raise
        print(refusal[0])
        sys.exit(0)

print(f"expected: {ROWS} rows, {ROWS} distinct")
print(f"actual: {len(rows)} rows, {len(set(rows))} distinct")
sys.exit(0 if len(rows) == len(set(rows)) == ROWS else 1)
