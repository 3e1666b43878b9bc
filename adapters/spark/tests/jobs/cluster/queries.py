"""queries.py HOST PORT: a shared session. It reads query names from that address, runs each in a thread, and replies with a JSON line."""

import json
import socket
import sys
import threading
import time
from collections.abc import Iterable, Iterator
from typing import Any

from pyspark import TaskContext
from pyspark.sql import DataFrame, Row, SparkSession
from pyspark.sql.functions import col, length, udf

ROWS = 20_000
TAIL_SECONDS = 30
TILE_BYTES = 270 << 20


class Queries:
    """Each query returns the sum of the numbers below ROWS."""

    def __init__(self, spark: SparkSession) -> None:
        self.spark = spark
        self.numbers = self.cached = self.checkpointed = spark.range(ROWS, numPartitions=4)

    def tail(self) -> int:
        """Leaves shuffle data on two executors, if that many start, and then runs one long task."""
        for _ in range(15):
            sums = self.numbers.rdd.mapPartitions(add_slowly).partitionBy(1)
            if len(set(sums.keys().collect())) > 1:
                break
        return sums.values().mapPartitions(lambda values: time.sleep(TAIL_SECONDS) or values).sum()

    def store(self) -> int:
        """Creates tables that exist only on the executors. Spark cannot compute the checkpointed one again."""
        self.cached.unpersist()
        self.cached = self.numbers.repartition(4).cache()
        self.checkpointed = self.numbers.localCheckpoint()
        return total(self.cached)

    def join(self) -> int:
        return total(self.cached.join(self.checkpointed.hint("shuffle_hash"), "id"))

    def pandas(self) -> int:
        return total(self.cached.groupBy(col("id") % 4).applyInPandas(lambda group: group[["id"]].sum().to_frame().T, "id long"))

    def large_value(self) -> int:
        """Needs a heap of more than 512 MiB."""
        size = self.spark.range(1, numPartitions=1).selectExpr("length(space(cast(id as int) + 520000000))").first()[0]
        return total(self.numbers) * size // 520_000_000

    def large_worker(self) -> int:
        """Needs a container of more than 1 GiB."""
        return self.numbers.rdd.mapPartitions(lambda rows: add(rows, 900 if is_first_partition() else 0)).sum()

    def large_tile(self) -> int:
        """Needs a larger container to compute a value, and then a larger heap to hold it."""
        size = self.spark.range(1, numPartitions=1).select(length(udf(render, "binary", useArrow=False)("id"))).first()[0]
        return total(self.numbers) * size // TILE_BYTES

    def leak_once(self) -> int:
        return self.checkpointed.rdd.mapPartitions(lambda rows: add(rows, 4000 if is_first_attempt() else 0)).sum()

    def quote_once(self) -> int:
        return self.checkpointed.rdd.mapPartitions(fail_once).sum()


def total(table: DataFrame) -> int:
    return table.groupBy().sum("id").first()[0]


def is_first_partition() -> bool:
    return TaskContext.get().partitionId() == 0


def is_first_attempt() -> bool:
    return is_first_partition() and TaskContext.get().attemptNumber() == 0


def add(rows: Iterable[Row], mebibytes: int) -> Iterator[int]:
    ballast = b"x" * (mebibytes << 20)
    yield sum(row.id for row in rows) + ballast.count(b"y", 0, 1)


def add_slowly(rows: Iterable[Row]) -> Iterator[tuple[str, int]]:
    time.sleep(2)
    yield socket.gethostname(), sum(row.id for row in rows)


def render(_: int) -> bytes:
    next(add([], 750))
    return b"t" * TILE_BYTES


def fail_once(rows: Iterable[Row]) -> Iterator[int]:
    if is_first_attempt():
        raise RuntimeError("the service failed:\njava.lang.OutOfMemoryError: Java heap space\n\tat example.Service.run(Service.java:1)")
    return add(rows, 0)


def main() -> None:
    with SparkSession.builder.getOrCreate() as spark, socket.create_connection((sys.argv[1], int(sys.argv[2]))) as connection:
        queries, lock = Queries(spark), threading.Lock()

        def run(name: str) -> None:
            reply: dict[str, Any] = {"name": name}
            try:
                reply["value"] = getattr(queries, name)()
            except Exception as error:
                reply["error"] = " ".join(str(error).split())[:400]
            with lock:
                connection.sendall(json.dumps(reply).encode() + b"\n")

        for line in connection.makefile():
            threading.Thread(target=run, args=(line.strip(),), daemon=True).start()


main()
