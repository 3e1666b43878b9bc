"""Runs seeded SQL and pandas sessions with all of Evenkeel's options on.

    ../../../tests/node/up.sh python3 -m unittest allocator.test_options

Requires what rig/image.sh does, and PANDAS_ROOT, the directory that options/pandas.sh has filled.
OPTION_SEEDS selects the sequences, as in `7 10..20`, and OPTION_JOBS how many of them run at once (default: 1).
If DRIVER_LOGS is set, the drivers' logs are saved there.
"""

import os
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

from allocator.effects import EFFECTS, inactive_options
from allocator.options.rules import EXPECTED, Replies, violations
from allocator.options.sequences import FAULTS, Sequence, generate, with_every_option
from allocator.options.session import Outcome, Session
from allocator.test_differential import parse_seeds
from rig import skips
from rig.cluster_mode import build_image

HAS_GROUP_OOM_KILL = Path("/sys/fs/cgroup/cgroup.controllers").exists()


def play(sequence: Sequence, uses_evenkeel: bool) -> Outcome:
    with Session(sequence, uses_evenkeel) as session:
        outcome = session.play()
    if directory := os.environ.get("DRIVER_LOGS"):
        Path(directory, f"{session.name}.log").write_text(outcome.log)
    errors = [f"{name}: {reply['error'][:150]}" for step in outcome.replies for name, reply in step.items() if "error" in reply]
    for step, replies in zip(sequence.steps, outcome.replies, strict=False):
        errors += [f"{name}: no reply" for name in step if name not in replies and name not in FAULTS]
    print(session.name, *errors or ["no query failed"], sep="\n  ", file=sys.stderr)
    assert ("Evenkeel manages the executor pods" in outcome.log) == uses_evenkeel, outcome.log
    return outcome


def compare(sequence: Sequence) -> tuple[list[str], str]:
    """Returns the violations of a sequence, and the log of Evenkeel's driver."""
    outcome = play(sequence, uses_evenkeel=True)

    def under_spark(steps: int) -> Replies:
        return play(replace(sequence, steps=sequence.steps[:steps]), uses_evenkeel=False).replies

    found = list(violations(sequence, outcome.replies, outcome.log, under_spark))
    print(f"{sequence}: {found or 'no violation'}", file=sys.stderr)
    return found, outcome.log


class AllOptions(skips.TestCase):
    @classmethod
    def setUpClass(cls):
        build_image(Path(os.environ["PANDAS_ROOT"]), jvm_jobs=False)

    def test_each_option_acts_and_none_makes_an_outcome_worse(self):
        seeds = parse_seeds(os.environ.get("OPTION_SEEDS", "0"))
        sequences = [with_every_option(), *(generate(seed, HAS_GROUP_OOM_KILL) for seed in seeds)]
        with ThreadPoolExecutor(int(os.environ.get("OPTION_JOBS", "1"))) as threads:
            results = {sequence.seed: threads.submit(compare, sequence) for sequence in sequences}
        logs = []
        for seed, result in results.items():
            with self.subTest(seed=seed):
                found, log = result.result()
                logs.append(log)
                self.assertEqual(found, [], log[-20_000:])
        self.assertEqual(inactive_options(logs, *EFFECTS), [], "these options have not acted in any sequence")

    def test_a_retry_does_not_kill_the_executor_that_holds_a_checkpoint(self):
        """With cgroup v2, the first attempt kills the executor under any allocator, so the tables are stored again."""
        again = [("store",)] if HAS_GROUP_OOM_KILL else []
        steps = (("store",), ("large_tile",), *again, ("join",))
        sequence = Sequence(-1, executors=1, is_dynamic=False, max_task_failures=4, may_resize=True, restriction=None, steps=steps)
        outcome = play(sequence, uses_evenkeel=True)
        values = [reply.get("value") for step in outcome.replies for reply in step.values()]
        self.assertEqual(values, [EXPECTED] * len(steps), outcome.log[-20_000:])
        if not HAS_GROUP_OOM_KILL:
            self.assertIn("0 executors resized in place", outcome.log)


if __name__ == "__main__":
    unittest.main()
