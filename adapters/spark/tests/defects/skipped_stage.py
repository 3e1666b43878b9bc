"""Spark rolls nothing back after a checksum mismatch in a skipped stage, so a query loses and repeats rows.

    spark-submit skipped_stage.py

The query has three shuffles, of which the first is random, and an executor crashes in the last stage. Adaptive execution runs each
stage in a job of its own, so the last job computes the first shuffle's lost output in attempt 0 of a new stage. The DAGScheduler ignores
a mismatch unless the attempt exceeds `maxChecksumMismatchedId`, which starts at 0. The second shuffle therefore keeps one output of the
earlier rows, and computes the other from the new rows.

Affects Spark 4.1 to 4.3. Earlier versions have no checksums, and don't notice the change at all. Exits with 1 if the result is wrong,
and with 0 if it is right or Spark aborts the job.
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

from pyspark import TaskContext
from pyspark.sql import SparkSession
from pyspark.sql.functions import udf

ROWS = 1000


def key(stage, row):
    """Returns the row's shuffle key once both tasks of the stage have started, so that each executor stores one output."""
    Path(markers, f"{stage}-{TaskContext.get().partitionId()}").touch()
    while not all(Path(markers, f"{stage}-{partition}").exists() for partition in (0, 1)):
        time.sleep(0.1)
    return random.randrange(ROWS) if stage == 0 else row


def crash_once(row):
    if not Path(markers, "crashed").exists():
        Path(markers, "crashed").touch()
        # The executor is the parent of PySpark's daemon, which has forked this worker.
        os.kill(int(subprocess.check_output(["ps", "-o", "ppid=", "-p", str(os.getppid())])), signal.SIGKILL)
    return row


with tempfile.TemporaryDirectory() as markers, SparkSession.builder.master("local-cluster[2,1,1024]").getOrCreate() as spark:
    spark.conf.set("spark.sql.shuffle.orderIndependentChecksum.enableFullRetryOnMismatch", "true")  # the default from Spark 4.2
    table = spark.range(ROWS, numPartitions=2)
    for stage in range(3):
        keys = udf(lambda row, stage=stage: key(stage, row), "long", useArrow=False).asNondeterministic()
        table = table.withColumn("key", keys("id")).repartition(2, "key")
    try:
        rows = table.coalesce(1).select(udf(crash_once, "long", useArrow=False)("id")).collect()
    except Exception as error:
        if not (refusal := re.search("Job aborted.*(indeterminate|rollback).*", str(error))):
            raise
        print(refusal[0])
        sys.exit(0)

print(f"expected: {ROWS} rows, {ROWS} distinct")
print(f"actual: {len(rows)} rows, {len(set(rows))} distinct")
sys.exit(0 if len(rows) == len(set(rows)) == ROWS else 1)
