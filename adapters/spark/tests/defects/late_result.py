"""Spark accepts a result that was computed from a shuffle which it has since rolled back, so a job loses and repeats rows.

    spark-submit late_result.py

The last stage reads an indeterminate `repartition` in two tasks. One task is slow, and the other's executor crashes. No task has
finished at the fetch failure, so Spark runs the whole shuffle again instead of aborting the job. The slow task then delivers the earlier
rows, and the other task's retry reads the new ones.

Affects Spark 3.5 to 4.1. Exits with 1 if the result is wrong, and with 0 if it is right or Spark aborts the job.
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


def wait_for(marker):
    while not Path(markers, marker).exists():
        time.sleep(0.1)


def reorder(partition, rows):
    """Changes the order of a shuffle's rows. Spark treats that order as arbitrary, but it rarely varies on one machine."""
    Path(markers, "rolled-back" if Path(markers, "crashed").exists() else f"started-{partition}").touch()
    wait_for(f"started-{1 - partition}")  # Each executor stores one output.
    rows = list(rows)
    random.shuffle(rows)
    return rows


def deliver(rows):
    rows = list(rows)
    if TaskContext.get().partitionId() == 0:
        Path(markers, "read").touch()
        wait_for("rolled-back")
    elif not Path(markers, "crashed").exists():
        wait_for("read")
        Path(markers, "crashed").touch()
        # The executor is the parent of PySpark's daemon, which has forked this worker.
        os.kill(int(subprocess.check_output(["ps", "-o", "ppid=", "-p", str(os.getppid())])), signal.SIGKILL)
    return rows


with tempfile.TemporaryDirectory() as markers, SparkContext("local-cluster[2,1,1024]") as sc:
    unordered = sc.parallelize(range(ROWS), 1).repartition(2).mapPartitionsWithIndex(reorder)
    try:
        rows = unordered.repartition(2).mapPartitions(deliver).collect()
    except Exception as error:
        if not (refusal := re.search("Job aborted.*(indeterminate|rollback).*", str(error))):
            raise
        print(refusal[0])
        sys.exit(0)

print(f"expected: {ROWS} rows, {ROWS} distinct")
print(f"actual: {len(rows)} rows, {len(set(rows))} distinct")
sys.exit(0 if len(rows) == len(set(rows)) == ROWS else 1)
