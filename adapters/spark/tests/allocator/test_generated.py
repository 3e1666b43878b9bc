"""Tests that generated queries return the rows of an undisturbed run, or fail, under crashes, evictions and scale-in.

    ../../../tests/node/up.sh python3 -m unittest allocator.test_generated

Requires SPARK_HOME. GENERATED_SEEDS selects the rounds, as in `7 10..20`. Each round has five cases.
"""

import os
import sys
import time
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from allocator.generated.rounds import SERIALIZERS, Round, generate
from allocator.generated.runner import SETTINGS, Report, Runner
from allocator.results.session import Session, prepare
from allocator.test_differential import parse_seeds
from rig import skips
from rig.launcher import spark_version

# A run fails unless the log shows each of these.
EFFECTS = {
    "map outputs moved": r"Updating map output",
    "rollbacks by Evenkeel": r"Rolling back the shuffles",
}
OTHER_EVENTS = {
    "discarded outputs that arrived on a peer": r"Ignoring the migrated map output",
    "rollbacks of cached RDDs": r"and the cached RDDs \[\d",
    "executors that left objects behind": r"of JVM objects, which don't move",
}


def play(rounds: list[Round]) -> Report:
    """Plays rounds with the same serializer."""
    report, serializer = Report(), rounds[0].serializer
    with Session(serializer.lower(), SETTINGS | {"serializer": f"org.apache.spark.serializer.{serializer}"}) as session:
        runner = Runner(session, report)
        for drawn in rounds:
            started, known = time.monotonic(), len(report.wrong)
            runner.play(drawn)
            summary = f"seed {drawn.seed}: {[fault.kind for fault in drawn.faults]} in {time.monotonic() - started:.0f} s"
            print(summary, *report.wrong[known:], sep="\n  ", file=sys.stderr)
    report.counts.update({name: len(session.find(pattern)) for name, pattern in (EFFECTS | OTHER_EVENTS).items()})
    report.counts["cached blocks moved"] = sum(map(int, session.find(r"Executor \d+ has .*migrated \d+ map outputs? and (\d+) cached")))
    report.wrong += session.find(r".*(?:hands over|is turned off|A background task failed|differs from Apache's|Failed to discard).*")
    return report


class Seeds(skips.TestCase):
    def test_each_job_returns_its_rows_or_fails(self):
        prepare()
        rounds = [generate(seed, spark_version() >= (4, 1)) for seed in parse_seeds(os.environ.get("GENERATED_SEEDS", "0..4"))]
        groups = [[drawn for drawn in rounds if drawn.serializer == serializer] for serializer in SERIALIZERS]
        with ThreadPoolExecutor() as threads:
            reports = list(threads.map(play, filter(None, groups)))
        counts = sum((report.counts for report in reports), Counter())
        print(*(f"{count:6} {name}" for name, count in sorted(counts.items())), sep="\n", file=sys.stderr)
        self.assertEqual([problem for report in reports for problem in report.wrong], [])
        self.assertEqual([name for name in (*EFFECTS, "cached blocks moved") if not counts[name]], [], "no seed has caused these")
        self.assertGreater(counts["jobs right"], 2 * counts["jobs refused"])


if __name__ == "__main__":
    unittest.main()
