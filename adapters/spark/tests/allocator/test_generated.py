"""Compares the outcomes of generated queries under crashes, evictions and scale-in with those of Spark alone.

    ../../../tests/node/up.sh python3 -m unittest allocator.test_generated

Requires SPARK_HOME. GENERATED_SEEDS selects the rounds, as in `7 10..20`. Each round has 20 cases.
"""

import os
import sys
import time
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from allocator.generated.outcomes import EVENKEEL_REFUSES, SPARK_REFUSES
from allocator.generated.reference import remove_sparks_outcomes
from allocator.generated.rounds import generate
from allocator.generated.runner import Runner, class_log, start_session
from allocator.patches import option_patches
from allocator.results.session import prepare
from allocator.test_differential import parse_seeds
from rig import skips
from rig.launcher import spark_version

EVENTS = {
    "map outputs moved": r"Updating map output",
    "map outputs with other checksums": r"Checksum of map output changes",
    "discarded outputs that arrived on a peer": r"Ignoring the migrated map output",
    "executors that left objects behind": r"of JVM objects, which don't move",
}
WARNINGS = r".*(?:hands over|is turned off|A background task failed|differs from Apache's|Failed to check whether).*"


def describe(result):
    return [f"{outcome}, in {details} of {result.case}" for outcome, details in result.outcomes.items()]


class Comparison(skips.TestCase):
    """A subclass names its `variant`, and can change the rounds and the outcomes that need a reference."""

    def adapt(self, drawn):
        return drawn

    def remove_allowed_refusals(self, _drawn, _result):
        pass

    def must_be_right(self, drawn, _result):
        """Returns whether the result fails the test, whatever Spark alone does."""
        return not drawn.faults

    def compare(self):
        """Fails if an outcome is not allowed. Returns the counts of events."""
        prepare()
        rounds = [generate(seed, spark_version() >= (4, 1)) for seed in parse_seeds(os.environ.get("GENERATED_SEEDS", "0..2"))]
        groups = [[self.adapt(drawn) for drawn in rounds if drawn.setup == setup] for setup in {drawn.setup for drawn in rounds}]
        with ThreadPoolExecutor() as threads:
            reports = list(threads.map(self.play, groups))
        counts = sum((counts for counts, _ in reports), Counter())
        print(*(f"{count:6} {name}" for name, count in sorted(counts.items())), sep="\n", file=sys.stderr)
        problems = [problem for _, problems in reports for problem in problems]
        self.assertFalse(problems, "\n\n" + "\n\n".join(problems))
        return counts

    def play(self, rounds):
        """Plays rounds with the same setup, and then repeats the suspect cases without Evenkeel."""
        setup, name = rounds[0].setup, f"{self.variant}-{rounds[0].seed}"
        problems, suspects = [], []
        with start_session(name, self.variant, setup) as session:
            runner = Runner(session, migrates=setup.decommissions or self.variant == "options")
            for drawn in rounds:
                started = time.monotonic()
                results = runner.play(drawn)
                found = [f"{result.case.query.name}: {outcome}" for result in results for outcome in result.outcomes]
                kinds = [fault.kind for fault in drawn.faults]
                print(f"seed {drawn.seed}: {kinds} in {time.monotonic() - started:.0f} s", *found, sep="\n  ", file=sys.stderr)
                for result in results:
                    runner.counts["cases whose random rows moved before a crash"] += result.has_moved_random_rows()
                    self.remove_allowed_refusals(drawn, result)
                    if self.must_be_right(drawn, result):
                        problems += describe(result)
                    elif result.outcomes:
                        suspects.append((drawn.without_scale_in("pause"), result))
        if self.variant == "defaults":
            problems += [f"the driver has run the patch {patch}" for patch in option_patches(class_log(name))]
        counts = runner.counts + Counter({name: len(session.find(pattern)) for name, pattern in EVENTS.items()})
        counts["cached blocks moved"] = sum(map(int, session.find(r"Executor \d+ has .*migrated \d+ map outputs? and (\d+) cached")))
        counts["cases repeated with Spark alone"] = len(suspects)
        counts += remove_sparks_outcomes(f"{name}-spark", suspects)
        problems += [f"Spark alone lacks: {problem}" for _, result in suspects for problem in describe(result)]
        return counts, problems + session.find(WARNINGS)


class Defaults(Comparison):
    variant = "defaults"

    def adapt(self, drawn):
        return drawn.without_scale_in("evict")

    def test_spark_alone_has_each_outcome(self):
        counts = self.compare()
        self.assertGreater(counts["jobs: right"], counts["cases"])


class Options(Comparison):
    variant = "options"

    def remove_allowed_refusals(self, drawn, result):
        if drawn.faults and any(shuffle.is_random() or shuffle.salt == "sum" for shuffle in result.case.query.shuffles):
            result.outcomes.pop(SPARK_REFUSES, None)
            if any(fault.kind != "crash" for fault in drawn.faults):
                result.outcomes.pop(EVENKEEL_REFUSES, None)

    def must_be_right(self, drawn, result):
        query = result.case.query
        # Spark's own decommissioning changes fragile objects.
        is_fragile = drawn.setup.decommissions and query.cache and query.cache.format == "fragile"
        has_wrong_rows = {"missing or repeated ids", "branches with different salts"} & set(result.outcomes)
        return not drawn.faults or (has_wrong_rows and result.has_moved_random_rows() and not is_fragile)

    def test_no_move_causes_a_wrong_result(self):
        counts = self.compare()
        effects = ["map outputs moved", "cached blocks moved", "cases whose random rows moved before a crash"]
        self.assertEqual([name for name in effects if not counts[name]], [], "no seed has caused these")
        self.assertGreater(counts["jobs: right"], 2 * counts[f"jobs: {EVENKEEL_REFUSES}"])


if __name__ == "__main__":
    unittest.main()
