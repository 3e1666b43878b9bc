"""preempted.py LAST_HOST LAST_PORT HOST PORT: sums squares in a shuffle that loses one of its writers, and counts its task attempts.

The four map tasks wait at the test's gate, as in gated.py. Once one of their executors is gone, a second job reads the shuffle again,
in one task that waits at the last gate. Each record names the attempt that wrote it, so a recomputed map output would differ.
"""

import os
import socket
import sys
import time
from collections.abc import Iterable

from pyspark import SparkContext, TaskContext

LAST_GATE = (sys.argv[1], int(sys.argv[2]))
GATE = (sys.argv[3], int(sys.argv[4]))


def wait_at(address: tuple[str, int]) -> None:
    with socket.create_connection(address) as gate:
        gate.sendall(f"{os.environ['SPARK_EXECUTOR_POD_NAME']}\n".encode())
        gate.recv(1)


def write(numbers: Iterable[int]) -> list[tuple[int, tuple[int, str, int]]]:
    wait_at(GATE)
    executor, attempt = os.environ["SPARK_EXECUTOR_ID"], TaskContext.get().taskAttemptId()
    return [(number % 2, (number * number, executor, attempt)) for number in numbers]


def read_last(records: Iterable[object]) -> Iterable[object]:
    wait_at(LAST_GATE)
    return records


with SparkContext() as sc:
    backend = sc._jsc.sc().schedulerBackend()
    shuffled = sc.range(1000, numSlices=4).mapPartitions(write).partitionBy(1)
    before = sorted(shuffled.collect())
    writers = {executor for _, (_, executor, _) in before}
    print(f"map outputs were written by {sorted(writers)}", flush=True)
    while all(backend.getExecutorIds().contains(executor) for executor in writers):
        time.sleep(0.2)
    after = sorted(shuffled.mapPartitions(read_last).collect())
    assert after == before, "a map output was recomputed"
    print("result:", *(sum(square for key, (square, _, _) in after if key == parity) for parity in (0, 1)), flush=True)
    # Spark numbers the attempts of all tasks from 0.
    print("task attempts:", sc.range(1, numSlices=1).map(lambda _: TaskContext.get().taskAttemptId()).first(), flush=True)
