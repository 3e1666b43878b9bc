"""Checks the results of TPC-H, Delta and Iceberg under faults, with all options on.

    ../../../tests/node/up.sh python3 -m unittest allocator.test_workloads

Requires SPARK_HOME, and WORKLOAD_ASSETS, the directory that results/assets.sh has filled. `Lakehouse` needs Spark 4.0.
"""

import importlib
import os
import shutil
import sys
import unittest
import zipfile
from decimal import Decimal
from pathlib import Path

from allocator.effects import inactive_options
from allocator.results.faults import LARGE_HEAP_MIB
from allocator.results.session import ALL_OPTIONS, SHARED, Session, prepare
from rig import skips

LOST_TASKS = r"Lost task .*|Resubmitted .*"


def setUpModule():
    prepare()


def assets(pattern):
    found = sorted(Path(os.environ["WORKLOAD_ASSETS"]).glob(pattern))
    assert found, pattern
    return found


def is_same(spark, duckdb):
    """Spark rounds a quotient of decimals to six places, where DuckDB returns a float."""
    if isinstance(duckdb, list | tuple):
        return len(spark) == len(duckdb) and all(map(is_same, spark, duckdb))
    if isinstance(duckdb, float):
        return spark is not None and abs(spark - Decimal(duckdb)) <= Decimal("1e-6")
    return spark == (duckdb.isoformat() if hasattr(duckdb, "isoformat") else duckdb)


def evict_after_a_map_stage(session, request):
    """Starts the SQL request, and evicts the executor that completes its first map stage."""
    pattern = r"Finished task .*\(executor (\d+)\).*\n(?:(?!.*Finished task).*\n)*?.*ShuffleMapStage .* finished"
    known = len(session.find(pattern))
    reply = session.send(sql=request)
    session.wait_until("a map stage has finished", lambda: reply.done() or len(session.find(pattern)) > known)
    session.evict(int(session.find(pattern)[known]))
    return reply


class TpcH(skips.TestCase):
    def test_all_queries_return_duckdbs_rows_across_evictions_and_a_scale_in(self):
        sys.path.append(str(*assets("python")))
        database = importlib.import_module("duckdb").connect(config={"autoinstall_known_extensions": False, "threads": 1})
        # The tables are small, so most joins would otherwise need no shuffle.
        settings = ALL_OPTIONS | {"sql.autoBroadcastJoinThreshold": "20k"}
        with Session("tpch", settings) as session, zipfile.ZipFile(*assets("spark-sql*-tests.jar")) as texts:
            for table in assets("tpch/*"):
                copy = shutil.copytree(table, session.directory / table.name)
                database.read_parquet(f"{copy}/*.parquet").create_view(table.name)
                session.run(sql=f"create temporary view {table.name} using parquet options (path '{copy}')")
            for number in range(1, 23):
                if number == 18:
                    self.scale_in(session)
                sql = texts.read(f"tpch/q{number}.sql").decode()
                reply = evict_after_a_map_stage(session, sql) if number in (3, 9) else session.send(sql=sql)
                rows, expected = session.finish(reply), database.sql(sql).fetchall()
                self.assertTrue(expected and is_same(rows, expected), f"query {number}: {rows[:5]} instead of {expected[:5]}")
            self.assertEqual(session.find(LOST_TASKS), [])
            self.assertEqual(inactive_options([session.log()], "decommissioning", "scale-in"), [])

    def scale_in(self, session):
        """Runs a task on each executor, and holds one of them until the other executor has left."""
        reply = session.send(sql="select gate('tail', id) from range(0, 2, 1, 2)")
        session.wait_until("both executors run a task", lambda: len(session.gate.waiting()) == 2)
        short = session.gate.waiting()[0]
        session.gate.release(short)
        session.wait_until("the idle executor has left", lambda: session.has_ended(short.executor))
        session.finish(reply)


class Lakehouse(skips.TestCase):
    def test_a_delta_merge_changes_each_row_once(self):
        settings = {
            "sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
            "sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
            "databricks.delta.snapshotPartitions": 2,
        }
        with Session("delta", ALL_OPTIONS | settings, assets("delta-*.jar")) as session:
            session.run(sql="create table totals using delta as select id, 0L amount from range(0, 1000, 1, 2)")
            session.run(sql="create table changes using parquet as select id, 1L amount from range(500, 1500, 1, 4)")
            merge = """merge into totals t using changes c on t.id = c.id
                when matched then update set amount = gate('write', t.amount + c.amount) when not matched then insert *"""
            self.write_twice(session, merge)
            self.assertEqual(sorted(session.run(sql="select * from totals")), [[key, 0 if key < 500 else 2] for key in range(1500)])

    def test_an_iceberg_write_adds_each_row_once(self):
        settings = {
            "sql.catalog.ice": "org.apache.iceberg.spark.SparkCatalog",
            "sql.catalog.ice.type": "hadoop",
            "sql.catalog.ice.warehouse": SHARED / "iceberg/tables",
        }
        with Session("iceberg", ALL_OPTIONS | settings, assets("iceberg-*.jar")) as session:
            session.run(sql="""create table ice.db.ids (id long) using iceberg partitioned by (bucket(4, id))
                tblproperties ('write.distribution-mode' = 'none', 'write.spark.fanout.enabled' = 'true')""")
            # A task reaches the gate after it has written some rows.
            ids = "select if(id < 4500, id, gate('write', id)) from (select /*+ repartition(4) */ id from range(0, 9000, 1, 4) sort by id)"
            self.write_twice(session, f"insert into ice.db.ids {ids}")
            self.assertEqual(sorted(session.run(sql="select * from ice.db.ids")), sorted([[key] for key in range(9000)] * 2))

    def write_twice(self, session, sql):
        """Evicts the executor of a writing task in the first run, and makes such a task need a larger heap in the second."""
        reply, task = self.start_write(session, sql)
        session.evict(task.executor)
        session.wait_until("the driver knows of the eviction", lambda: session.find(f"Executor {task.executor} gets no more tasks"))
        session.finish(reply)
        session.wait_until("the executor has left", lambda: session.has_ended(task.executor))
        self.assertEqual(session.find(LOST_TASKS), [])

        reply, task = self.start_write(session, sql)
        session.gate.heap_needs[task.label, task.partition] = LARGE_HEAP_MIB
        session.finish(reply)
        self.assertEqual(inactive_options([session.log()], "decommissioning", "memory growth"), [])

    def start_write(self, session, sql):
        reply = session.send(sql=sql)
        session.wait_until("a task writes", lambda: reply.done() or session.gate.waiting())
        self.assertFalse(reply.done() and reply.result())
        return reply, session.gate.waiting()[0]


if __name__ == "__main__":
    unittest.main()
