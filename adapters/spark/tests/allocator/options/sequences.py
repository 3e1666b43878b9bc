"""Generates an application's settings, its namespace's restrictions and its steps from a seed."""

import random
from dataclasses import dataclass

# The methods of jobs/cluster/queries.py. A step is a fault, or the queries that run at the same time.
PLAIN = ("join", "pandas")
# One task of these fails once, for a cause that does not repeat.
FAILING_ONCE = ("leak_once", "quote_once")
# These succeed only on a larger executor.
LARGE = ("large_value", "large_worker")
# A Python worker of these exceeds its container.
WORKER_KILLS = ("large_worker", "leak_once")
FAULTS = ("evict", "reclaim", "kill", "pause")

Step = tuple[str, ...]


@dataclass(frozen=True)
class Sequence:
    seed: int
    executors: int
    is_dynamic: bool
    max_task_failures: int
    may_resize: bool
    # "limit range" and "quota" leave no room for a larger executor.
    restriction: str | None
    steps: tuple[Step, ...]


def generate(seed: int, has_group_oom_kill: bool) -> Sequence:
    """With `has_group_oom_kill`, as on cgroup v2, the kill of a Python worker ends its executor."""
    rng = random.Random(seed)
    # Which blocks these steps destroy depends on where the tasks ran, so the tables are stored again afterward.
    destructive = {"kill", "large_value", *(WORKER_KILLS if has_group_oom_kill else ())}
    steps: list[Step] = [("store",)]
    for _ in range(3):
        # On cgroup v1, the kernel kills the largest process, which is the JVM once a query has filled its heap. `large_value` leaves a
        # full heap wherever it succeeds, and a new JVM where it fails, so a later kill would not compare the allocators.
        skips_kills = not has_group_oom_kill and ("large_value",) in steps
        while (first := rng.choice([*FAILING_ONCE, *LARGE, *FAULTS])) in WORKER_KILLS and skips_kills:
            pass
        is_concurrent = first not in FAULTS and first not in destructive and rng.random() < 0.5
        steps.append((first, rng.choice(PLAIN)) if is_concurrent else (first,))
        if first in destructive:
            steps.append(("store",))
    steps.append(PLAIN)
    restriction = rng.choice([None, None, "limit range", "quota"])
    executors, is_dynamic = rng.choice([1, 1, 2]), rng.random() < 0.4
    if is_dynamic:
        # Scale-in can act only before the tables exist, because they keep their executors.
        steps.insert(0, ("tail",))
    return Sequence(seed, executors, is_dynamic, rng.choice([1, 4, 4]), rng.random() < 0.5, restriction, tuple(steps))


def with_every_option() -> Sequence:
    """Returns a sequence in which each option must act. Random ones may all lack the occasion."""
    steps = (("tail",), ("store",), ("reclaim",), PLAIN, ("large_value",))
    return Sequence(-2, executors=2, is_dynamic=True, max_task_failures=4, may_resize=False, restriction=None, steps=steps)
