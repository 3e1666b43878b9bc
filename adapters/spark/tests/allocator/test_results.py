"""Tests that no option changes the result of a query, with real executors.

    ../../../tests/node/up.sh python3 -m unittest allocator.test_results

Requires SPARK_HOME. `Short` and `Rollback` need Spark 4.1 or newer.
RESULT_SEEDS selects the cases of `Seeds`, as in `7 10..20`, and RESULT_JOBS how many of them run at once (default: 1).
"""

import os
import re
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from allocator.effects import inactive_options
from allocator.results import queries
from allocator.results.cases import generate
from allocator.results.faults import LARGE_HEAP_MIB, Director
from allocator.results.session import ALL_OPTIONS, DECOMMISSION, MOVE_OBJECTS, SCALE_IN, SHARED, TIMEOUT, Session, prepare
from allocator.test_differential import parse_seeds
from rig import skips
from rig.cluster_mode import ALLOCATOR

# Spark can't roll back a last stage that has already delivered or committed a partition.
SPARKS_OWN_ABORT = r"cannot rollback the ResultStage|indeterminate results from old attempt"
EVENKEELS_REFUSAL = "Evenkeel can't rule out a wrong result"


def setUpModule():
    prepare()


class RollbackCase(skips.TestCase):
    def assert_right_after_rollback(self, name, settings, fault):
        """One executor crashes, Spark rolls the middle stage back, and the other executor migrates its discarded outputs."""
        with Session(name, settings | queries.ROLLBACK_SETTINGS) as session:
            reply = session.send(sql=queries.salted())
            Director(session, reply, {"middle": "crash", "retry": fault}).run()
            self.assertIsNone(queries.difference(session.finish(reply)))
            self.assertTrue(session.find("Ignoring the migrated map output"))


class Short(RollbackCase):
    def test_an_eviction_restores_no_discarded_output(self):
        self.assert_right_after_rollback("rollback-eviction", DECOMMISSION, "evict")


class Rollback(RollbackCase):
    def test_scale_in_restores_no_discarded_output(self):
        self.assert_right_after_rollback("rollback-scale-in", SCALE_IN, "scale_in")

    def test_a_query_fails_if_the_loss_of_moved_outputs_changes_a_shuffle(self):
        # The surviving task fails on a later fetch, so the last stage has delivered nothing and Spark would roll it back.
        small_fetches = {"reducer.maxSizeInFlight": "1m", "reducer.maxBlocksInFlightPerAddress": 1}
        with Session("rollback-moved", DECOMMISSION | queries.ROLLBACK_SETTINGS | small_fetches) as session:
            reply = session.send(sql=queries.salted())
            error = Director(session, reply, {"middle": "evict", "sink": "crash"}).run().get("error")
            self.assertRegex(str(error), f"{EVENKEELS_REFUSAL}: the rows of shuffle")
            self.assertIsNone(queries.difference(session.run(sql=queries.salted())))


class Races(skips.TestCase):
    def test_a_block_in_transit_does_not_survive_an_unpersist(self):
        with Session("unpersist", DECOMMISSION | MOVE_OBJECTS | {"executor.instances": 1}) as session:
            self.assertEqual(session.run(job="cache"), "old")
            session.evict(1)
            session.wait_until("the upload starts", session.gate.waiting)
            session.send(job="refreshCache").result()
            time.sleep(1)  # The peer removes the RDD.
            self.assertRegex(session.send(job="readCache").result(TIMEOUT)["error"], f"{EVENKEELS_REFUSAL}: RDD")
            self.assertEqual(session.send(sql="select 1").result(TIMEOUT), {"value": [[1]]})
            session.gate.release_all()
            session.wait_until("the executor has left", lambda: session.has_ended(1))
            self.assertEqual(session.run(job="readCache"), "new")

    def test_an_aborted_task_does_not_commit_beside_its_next_attempt(self):
        with Session("commit", DECOMMISSION | {"executor.instances": 1}) as session:
            reply = session.send(job="commitCheckpoint")
            session.wait_until("the task commits", session.gate.waiting)
            session.evict(1)
            session.wait_until("the replacement has registered", lambda: session.find(r"BlockManagerId\(2,"))
            time.sleep(10)
            self.assertTrue(session.find("no other could take the task's checkpoint"))
            self.assertEqual(session.find(r"Starting task (\S+)"), ["0.0"])
            self.assertTrue(session.finish(reply))
            self.assertEqual(session.find(r"Finished task (\S+)"), ["0.1"])

    def test_no_thread_waits_for_the_block_manager_under_the_scheduler_lock(self):
        with Session("locks", ALLOCATOR | {"evenkeel.executor.maxMemory": "3g"}) as session:
            session.run(job="checkpoint")
            session.gate.heap_needs["large", 0] = LARGE_HEAP_MIB
            self.assertEqual(session.run(sql="select gate('large', id) from range(0, 1, 1, 1)"), [[0]])
            self.assertTrue(session.find("executors grow to"))
            self.assertEqual(session.find("Waiting under the scheduler lock .*"), [])


class Evictions(skips.TestCase):
    def test_a_checkpoint_of_objects_is_computed_on_an_executor_that_stays(self):
        with Session("objects", DECOMMISSION) as session:
            reply = session.send(job="checkpoint")
            (task,) = session.wait_until("the task runs", session.gate.waiting)
            session.evict(task.executor)
            session.wait_until("the task is aborted", lambda: session.find("no other could take the task's checkpoint"))
            session.finish(reply)
            session.wait_until("the executor has left", lambda: session.has_ended(task.executor))
            self.assertEqual(session.run(job="readCheckpoint"), 1)

    def test_the_local_outputs_of_a_reliable_shuffle_service_move(self):
        with Session("fallback", DECOMMISSION | {"shuffle.sort.io.plugin.class": "FallbackShuffleIo"}, [SHARED / "job.jar"]) as session:
            reply = session.send(sql=queries.shuffled(None))
            Director(session, reply, {"middle": "evict"}).run()
            self.assertIsNone(queries.difference(session.finish(reply)))
            self.assertTrue(session.find("Updating map output"))
            self.assertEqual(session.find("FetchFailed.*"), [])


def play(seed):
    """Fails if the case has a wrong result. Returns its log, and whether outputs migrated during a stage's retry."""
    case = generate(seed)
    with Session(f"seed-{seed}", ALL_OPTIONS | queries.ROLLBACK_SETTINGS | case.settings) as session:
        sql = queries.salted() if case.query == "salted" else queries.shuffled(None)
        if case.writes:
            sql = f"insert overwrite directory '{session.directory}/rows' using parquet {sql}"
        reply = session.send(job=case.query) if case.query == "indeterminate" else session.send(sql=sql)
        director = Director(session, reply, case.faults)
        error = director.run().get("error")
        loses_outputs_late = case.faults.get("sink") in ("crash", "reclaim")
        if error:
            assert loses_outputs_late and re.search(f"{SPARKS_OWN_ABORT}|{EVENKEELS_REFUSAL}", error), f"{case}: {error}"
        else:
            rows = session.run(sql=f"select id from parquet.`{session.directory}/rows`") if case.writes else session.finish(reply)
            # Spark keeps the outputs of the skipped middle stage. Evenkeel answers for that only after a move.
            is_sparks_defect = loses_outputs_late and not session.find("Updating map output")
            assert is_sparks_defect or not queries.difference(rows), f"{case}: {queries.difference(rows)}"
    outcome = "refused" if error else queries.difference(rows) or "right"
    print(f"{case}: {outcome}; migration during a retry: {director.migrated_during_retry}; unused: {director.remaining}", file=sys.stderr)
    assert not session.find("hands over|is turned off|A background task failed"), session.log()
    return session.log(), director.migrated_during_retry


class Seeds(skips.TestCase):
    def test_each_query_returns_its_rows(self):
        seeds = parse_seeds(os.environ.get("RESULT_SEEDS", "0..5"))
        with ThreadPoolExecutor(int(os.environ.get("RESULT_JOBS", "1"))) as threads:
            results = {seed: threads.submit(play, seed) for seed in seeds}
        outcomes = []
        for seed, result in results.items():
            with self.subTest(seed=seed):
                outcomes.append(result.result())
        inactive = inactive_options((log for log, _ in outcomes), "decommissioning", "scale-in", "memory growth")
        self.assertEqual(inactive, [], "these options have not acted in any seed")
        self.assertGreaterEqual(4 * sum(migrated for _, migrated in outcomes), len(seeds), "too few migrations during a retry")


if __name__ == "__main__":
    unittest.main()
