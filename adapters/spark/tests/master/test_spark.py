"""Runs unmodified Spark applications on Evenkeel, and compares them with Spark's local mode.

Requires SPARK_HOME and EVENKEEL_BIN (the evenkeel binary). The `Long` class also requires numpy, pandas and pyarrow.
`python3 -m unittest master.test_spark.Short` runs only the short tests.
"""

import os
import re
import signal
import unittest
from pathlib import Path

from rig import JOBS
from rig.client_mode import Base, Run, processes
from rig.launcher import JAR
from rig.pool import https_endpoint, pool

KERBEROS = "-Djava.security.krb5.realm=B -Djava.security.krb5.kdc=127.0.0.1:9"  # the KDC is never contacted
BACKEND = "CoarseGrainedExecutorBackend"


def executors(marker):
    return [pid for pid, args in processes(marker, BACKEND) if args[0].endswith("java")]


def normalize(out):
    """Removes what varies between runs in local mode: random names, addresses, stack traces and the last digits of floats."""
    lines = [line for line in out.splitlines() if " took " not in line and not line.startswith("\tat ")]
    lines = [re.sub(r"(?<=_)[0-9a-f]{12}|(?<=/tmp/tmp)\w+|(?<= at 0x)[0-9a-f]+", "", line) for line in lines]
    return [re.sub(r"\d+\.\d+(e-?\d+)?", lambda number: f"{float(number[0]):.6g}", line) for line in lines]


class Short(Base):
    def test_an_unchanged_program_survives_the_loss_of_an_executor_and_of_evenkeel(self):
        run = Run(JOBS / "wordcount.py")
        run.wait_for(lambda: "Finished task" in run.log())
        for disk in run.disks:
            self.assertTrue([*disk.rglob("blocks-*/**/blockmgr-*")], "executors should use every disk")
        os.kill(executors(run.marker)[0], signal.SIGKILL)
        run.wait_for(lambda: "Lost executor" in run.log())
        for pid, args in processes(run.marker, "--with-parent"):
            if Path(args[0]).name.startswith("evenkeel"):
                os.kill(pid, signal.SIGKILL)
        out, log = self.assert_succeeds(run)
        self.assertRegex(log, r"Lost executor \d+ on 127.0.0.1: Evenkeel: app failed, exit code 137")
        self.assertIn("restarting it while the executors keep running", log)
        self.assertEqual(out, self.assert_succeeds(Run(JOBS / "wordcount.py", master="local[2]"))[0])

    def test_a_program_hires_its_executor_from_a_pool(self):
        with pool(os.environ["EVENKEEL_BIN"], JAR, 1) as (name, _):
            out, _ = self.assert_succeeds(Run(JOBS / "master/pool_client.py", master=f"spark+evenkeel://pool/{name}"))
        self.assertEqual(out.splitlines(), ["[('a $(b)', 'spark', True)]", "yes", "2500"])

    def test_other_users_of_a_shared_pool_cannot_reach_a_program(self):
        with https_endpoint() as (options, settings), pool(os.environ["EVENKEEL_BIN"], JAR, 1, *options):
            out, _ = self.assert_succeeds(Run(JOBS / "master/pool_isolation.py", **settings))
        self.assertEqual(out.splitlines(), ["2550", "[True, True, True]", "False", "true None", "Connection refused"])

    def test_requests_survive_an_evenkeel_restart(self):
        out, _ = self.assert_succeeds(Run(JOBS / "master/restarts.py"))
        self.assertEqual(len(out.splitlines()), 3, out)

    def test_no_executor_outlives_a_killed_program(self):
        run = Run(JOBS / "wordcount.py")
        run.wait_for(lambda: executors(run.marker))
        run.kill()
        self.assert_gone(lambda: processes(run.marker, ""), 10)

    def test_an_invalid_profile_aborts_only_its_own_jobs(self):
        out, _ = self.assert_succeeds(Run(JOBS / "master/profiles.py"))
        self.assertEqual(len(out.splitlines()), 2, out)

    def test_the_fleet_file_suits_a_driver_behind_a_forwarded_address(self):
        out, _ = self.assert_succeeds(Run(JOBS / "master/forwarded_address.py"))
        self.assertEqual(len(out.splitlines()), 1, out)

    def test_silent_node_loss_is_not_a_task_failure(self):
        out, _ = self.assert_succeeds(Run(JOBS / "master/node_loss.py"))
        self.assertEqual(len(out.splitlines()), 4, out)

    def test_a_startup_failure_ends_the_program_with_the_reason(self):
        for settings, reason in [
            ({"command": "/no/evenkeel"}, "/no/evenkeel is not an executable file"),
            ({"master": "spark+evenkeel://kube"}, "Unknown master URL .*//kube: use .*//process .*//pool/NAME .*k8s://"),
            ({"hadoop.hadoop.security.authentication": "kerberos", "kerberos.principal": "a@B", "driver.extraJavaOptions": KERBEROS},
             "Both principal and keytab must be defined"),
            ({"executor.extraJavaOptions": "-javaagent:/no/agent.jar"}, "Executors can't start: .*agent"),
        ]:
            with self.subTest(reason):
                status, _, log = Run(JOBS / "wordcount.py", **settings).finish()
                self.assertNotEqual(status, 0)
                self.assertRegex(log, r"(?s)Exception: [^\n]*" + reason)


class Long(Base):
    def test_a_wait_for_a_pool_survives_its_restart(self):
        with https_endpoint() as (options, settings):
            with pool(os.environ["EVENKEEL_BIN"], JAR, 0, *options):
                run = Run(JOBS / "master/pool_client.py", **settings)
                run.wait_for(lambda: "(place 1 in the queue)" in run.log())
            run.wait_for(lambda: "cannot reach the pool" in run.log().rpartition("in the queue")[2])
            with pool(os.environ["EVENKEEL_BIN"], JAR, 1, *options):
                out, _ = self.assert_succeeds(run)
        self.assertEqual(out.splitlines(), ["[('a $(b)', 'spark', True)]", "yes", "2500"])

    def test_a_wait_for_a_pool_is_explained_and_times_out(self):
        with https_endpoint() as (options, settings), pool(os.environ["EVENKEEL_BIN"], JAR, 0, *options):
            status, out, log = Run(JOBS / "wordcount.py", **settings, **{"evenkeel.pool.timeout": "2s"}).finish()
        self.assertNotEqual(status, 0)
        self.assertIn("Executors are waiting for the pool: ", log)
        self.assertIn("The pool provided no executor within 2 s: ", out + log)

    def test_spark_examples_print_the_same_output_as_in_local_mode(self):
        out = self.assert_succeeds(Run(JOBS / "master/examples.py"), 1500)[0]
        self.assertGreater(len(out.splitlines()), 4000)
        local_out = self.assert_succeeds(Run(JOBS / "master/examples.py", master="local[2]"), 1500)[0]
        self.maxDiff = None
        self.assertCountEqual(normalize(out), normalize(local_out))

    def test_executors_scale_as_spark_requests(self):
        out, log = self.assert_succeeds(Run(JOBS / "master/executors.py"))
        self.assertEqual(len(out.splitlines()), 4, out)
        self.assertNotIn("could not start: completed", log, "released executors should not be logged as failed starts")

    def test_failed_starts_do_not_block_other_executors(self):
        out, log = self.assert_succeeds(Run(JOBS / "master/start_failures.py"))
        self.assertEqual(len(out.splitlines()), 3, out)
        self.assertEqual(log.count("this machine has capacity for"), 1, log)

    def test_executors_get_their_own_devices_and_drain_without_losing_results(self):
        out, _ = self.assert_succeeds(Run(JOBS / "master/devices.py"))
        self.assertEqual(len(out.splitlines()), 2, out)

    def test_jobs_survive_releases_evictions_and_bad_executors(self):
        out, log = self.assert_succeeds(Run(JOBS / "master/disruptions.py"))
        self.assertEqual(len(out.splitlines()), 4, out)
        self.assertNotIn("must not leak", log)


if __name__ == "__main__":
    unittest.main()
