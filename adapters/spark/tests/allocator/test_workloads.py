"""Checks the results of TPC-H, Delta and Iceberg under faults, and that the options help jobs that use common libraries.

    ../../../tests/node/up.sh python3 -m unittest allocator.test_workloads

Requires SPARK_HOME, and WORKLOAD_ASSETS, the directory that results/assets.sh has filled. `Lakehouse` and `Libraries` need Spark 4.0,
and `Comet` needs Spark 4.1.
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
from allocator.results.session import ALL_OPTIONS, MOVE_OBJECTS, SHARED, Session, poll, prepare
from rig import skips

LOST_TASKS = r"Lost task .*|Resubmitted .*"
ON_BOTH_EXECUTORS = "select gate('tail', id) from range(0, 2, 1, 2)"
# Scale-in removes the idle executor of a plain job after about 20 seconds. The rest is for a loaded machine.
SCALE_IN_SECONDS = 90
DELTA = {
    "sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
    "sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
    "databricks.delta.snapshotPartitions": 2,
}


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


def open_duckdb():
    sys.path.append(str(*assets("python")))
    return importlib.import_module("duckdb").connect(config={"autoinstall_known_extensions": False, "threads": 1})


def add_tables(session, database, pattern):
    """Makes the TPC-H tables that match the pattern known to both engines."""
    for table in assets(f"tpch/{pattern}"):
        copy = shutil.copytree(table, session.directory / table.name)
        database.read_parquet(f"{copy}/*.parquet").create_view(table.name)
        session.run(sql=f"create temporary view {table.name} using parquet options (path '{copy}')")


def start_tail(session, sql=ON_BOTH_EXECUTORS):
    """Starts a query whose last stage has two tasks, and lets the one on the older executor end. Returns the reply and that executor."""
    reply = session.send(sql=sql)
    session.wait_until("both executors run a task", lambda: reply.done() or len(session.gate.waiting()) == 2)
    assert not reply.done(), reply.result()
    short = session.gate.waiting()[0]
    session.gate.release(short)
    return reply, short.executor


def await_scale_in(session, executor):
    """Returns how many map outputs and cached blocks the executor has migrated."""
    pattern = rf"Executor {executor} has left without loss, and migrated (\d+) map outputs? and (\d+) cached"
    found = poll(lambda: session.find(pattern), SCALE_IN_SECONDS)
    # On a loaded machine, a start can take so long that the application has to run for minutes before it may wait for one.
    if not found and session.find("DELAY_BUDGET"):
        found = session.wait_until(f"executor {executor} has left", lambda: session.find(pattern))
    assert found, f"executor {executor} has stayed: {session.find('.* stays while .*')}"
    return [int(count) for count in found[0]]


class TpcH(skips.TestCase):
    def test_all_queries_return_duckdbs_rows_across_evictions_and_a_scale_in(self):
        database = open_duckdb()
        # The tables are small, so most joins would otherwise need no shuffle.
        settings = ALL_OPTIONS | {"sql.autoBroadcastJoinThreshold": "20k"}
        with Session("tpch", settings) as session, zipfile.ZipFile(*assets("spark-sql*-tests.jar")) as texts:
            add_tables(session, database, "*")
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
        reply, idle = start_tail(session)
        session.wait_until("the idle executor has left", lambda: session.has_ended(idle))
        session.finish(reply)


class Lakehouse(skips.TestCase):
    def test_a_delta_merge_changes_each_row_once(self):
        with Session("delta", ALL_OPTIONS | DELTA, assets("delta-*.jar")) as session:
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


class Libraries(skips.TestCase):
    def test_a_running_stream_keeps_an_idle_executor_but_delta_and_finished_streams_do_not(self):
        with Session("libraries", ALL_OPTIONS | DELTA, assets("delta-*.jar")) as session:
            # The stream keeps both executors, so that each gets cached blocks of Delta's log.
            self.assertEqual(session.run(library="startStream"), 5)
            session.finish(start_tail(session)[0])
            session.run(sql="create table ids using delta as select id from range(0, 1000, 1, 2)")
            self.assertEqual(session.run(sql="select sum(id) from ids"), [[499_500]])

            reply, _ = start_tail(session)
            self.assertFalse(poll(lambda: session.find("Removing executor .*"), SCALE_IN_SECONDS / 2))
            self.assertTrue(session.find(r"stays .*stream"))
            session.finish(reply)

            self.assertEqual(session.run(library="drainStream"), 5)
            self.assertEqual(session.run(library="stopStream"), 0)
            reply, idle = start_tail(session)
            _, cached_blocks = await_scale_in(session, idle)
            self.assertGreater(cached_blocks, 0)
            session.finish(reply)
            self.assertEqual(session.run(sql="select sum(id) from ids"), [[499_500]])
            self.assertEqual(session.find(LOST_TASKS), [])

    def train_and_start_tail(self, session):
        """Returns the model's checksum, the tail's reply and the idle executor."""
        session.run(library="startStream")
        session.finish(start_tail(session)[0])
        factors = session.run(library="trainAls")
        session.run(library="stopStream")
        return factors, *start_tail(session)

    def test_an_als_model_keeps_an_idle_executor_and_is_computed_again_after_an_eviction(self):
        with Session("als", ALL_OPTIONS) as session:
            factors, reply, idle = self.train_and_start_tail(session)
            session.wait_until("scale-in has decided", lambda: session.find(f"Executor {idle} is idle, but stays while it caches JVM"))
            self.assertFalse(session.find("Removing executor .*"))
            session.evict(idle)
            session.wait_until("the executor has left", lambda: session.has_ended(idle))
            session.finish(reply)
            self.assertTrue(session.find(f"Executor {idle} has ended while it cached .* of JVM objects"))
            self.assertEqual(session.run(library="sumFactors"), factors)
            self.assertEqual(session.find(LOST_TASKS), [])

    def test_an_als_model_moves_on_request(self):
        with Session("als-moves", ALL_OPTIONS | MOVE_OBJECTS) as session:
            factors, reply, idle = self.train_and_start_tail(session)
            _, cached_blocks = await_scale_in(session, idle)
            self.assertGreater(cached_blocks, 0)
            session.finish(reply)
            self.assertEqual(session.run(library="sumFactors"), factors)
            self.assertEqual(session.find(LOST_TASKS), [])


class Comet(skips.TestCase):
    def test_an_idle_executor_leaves_and_an_exhausted_pool_grows(self):
        settings = {
            "plugins": "org.apache.spark.CometPlugin",
            "shuffle.manager": "org.apache.spark.sql.comet.execution.shuffle.CometShuffleManager",
            "memory.offHeap.enabled": "true",
            "memory.offHeap.size": "128m",
            "driver.maxResultSize": "2m",
        }
        database = open_duckdb()
        with Session("comet", ALL_OPTIONS | settings, assets("comet-*.jar")) as session:
            add_tables(session, database, "*")
            self.scale_in(session, database)
            self.join(session, database)
            self.exceed_the_drivers_limits(session)
        self.assertRegex(session.log(), r"summary: memory settings for the next run: .*spark.memory.offHeap.size=\d+m")
        uncured = session.find(r"summary: not cured by growth: 1 memory error \((.*)\);")
        self.assertEqual(uncured, ["size of a job's results", "size of a broadcast table"])

    def scale_in(self, session, database):
        session.finish(start_tail(session)[0])
        sql = "select gate('tail', c_custkey) from (select /*+ repartition(2, c_custkey) */ c_custkey from customer)"
        self.assertIn("CometExchange", str(session.run(sql=f"explain {sql}")))
        reply, idle = start_tail(session, sql)
        map_outputs, _ = await_scale_in(session, idle)
        self.assertGreater(map_outputs, 0)
        self.assertTrue(is_same(sorted(session.finish(reply)), database.sql("select c_custkey from customer order by 1").fetchall()))
        self.assertEqual(session.find(LOST_TASKS), [])

    def join(self, session, database):
        """Builds a hash table of about 160 MB in one task. Comet cannot spill it."""
        sql = """select /*+ shuffle_hash(padded) */ sum(length(concat(padding, o_clerk))) from orders
            join (select l_orderkey, repeat(l_comment, 50) as padding from lineitem) padded on l_orderkey = o_orderkey"""
        session.run(sql="set spark.sql.shuffle.partitions=1")
        self.assertTrue(is_same(session.run(sql=sql), database.sql(sql).fetchall()))
        self.assertTrue(session.find("ran out of off-heap memory at 128m; executors grow to"))

    def exceed_the_drivers_limits(self, session):
        session.run(sql="set spark.comet.enabled=false")
        session.run(sql="set spark.sql.maxBroadcastTableSize=1")
        for sql in ("select uuid() from range(200000)", "select /*+ broadcast(region) */ * from nation join region"):
            self.assertIn("error", session.send(sql=sql).result())


if __name__ == "__main__":
    unittest.main()
