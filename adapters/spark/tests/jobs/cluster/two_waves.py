"""two_waves.py HOST PORT: each of two executors finishes one map task, and waits at the gate in its second one.

The application then stays until its first two executors have left.
"""

import os
import socket
import sys
import time

from pyspark import SparkContext

GATE = sys.argv[1], int(sys.argv[2])


def compute(number: int) -> tuple[int, int]:
    if number < 2:
        time.sleep(3)  # so that both executors get one of these tasks
    else:
        with socket.create_connection(GATE) as gate:
            gate.sendall(f"{os.environ['SPARK_EXECUTOR_POD_NAME']}\n".encode())
            gate.recv(1)
    return number, number


with SparkContext() as sc:
    backend = sc._jsc.sc().schedulerBackend()
    while backend.getExecutorIds().size() < 2:
        time.sleep(0.2)
    shuffled = sc.range(4, numSlices=4).map(compute).partitionBy(2)
    assert shuffled.values().sum() == 6
    while any(backend.getExecutorIds().contains(executor) for executor in ("1", "2")):
        time.sleep(0.2)
