"""Finds out whether Spark's allocator has the same outcomes."""

import sys
from collections import Counter, defaultdict
from contextlib import ExitStack
from dataclasses import replace

from allocator.generated.outcomes import Result
from allocator.generated.rounds import CASES, Fault, Round
from allocator.generated.runner import QUIET_SECONDS, Runner, SchedulerCrashError, start_session

# A seed does not determine where tasks run, so an outcome can need many runs to recur. Each attempt runs more copies of its cases.
COPIES = [2, 4, 6, 8, 10, 10, 10]


def remove_sparks_outcomes(name: str, suspects: list[tuple[Round, Result]]) -> Counter[str]:
    """Repeats the cases without Evenkeel, and removes each outcome that recurs from their results. The rounds have the same setup."""
    if not suspects:
        return Counter()
    setup = suspects[0][0].setup
    by_faults: dict[tuple[Fault, ...], list[Result]] = defaultdict(list)
    for drawn, result in suspects:
        # Cases with equivalent faults share their rounds.
        faults = (Fault(fault.kind, fault.overlaps and fault.kind == "evict" and setup.decommissions) for fault in drawn.faults)
        by_faults[tuple(faults)].append(result)
    runners: list[Runner] = []
    with ExitStack() as session:
        runner = None
        for faults, results in by_faults.items():
            for attempt, copies in enumerate(COPIES):
                remaining = [result for result in results if result.outcomes]
                originals = (remaining * copies)[: max(CASES, len(remaining))]
                if not originals:
                    break
                cases = [
                    replace(result.case, query=replace(result.case.query, name=f"{result.case.query.name}.{attempt}.{index}"))
                    for index, result in enumerate(originals)
                ]
                if runner is None:
                    driver = session.enter_context(start_session(f"{name}-{len(runners)}", "spark", setup))
                    runner = Runner(driver, migrates=setup.decommissions)
                    runners.append(runner)
                try:
                    # On a slow machine, a fault can hit the other tasks of a waiting stage too. Every other attempt aims at those.
                    repeated = runner.play(Round(attempt, setup, faults, cases), 0 if attempt % 2 else QUIET_SECONDS)
                except SchedulerCrashError:
                    # Spark 4.0 can crash while it refuses a job. The outcomes until then count.
                    repeated, runner = runner.results(), None
                    session.close()
                for original, copy in zip(originals, repeated, strict=True):
                    original.outcomes = {outcome: text for outcome, text in original.outcomes.items() if outcome not in copy.outcomes}
                lacking = [f"{result.case.query.name}: {outcome}" for result in remaining for outcome in result.outcomes]
                print(f"Spark alone has run {len(remaining)} cases in {len(cases)} copies, and lacks {lacking}", file=sys.stderr)
    counts = sum((runner.counts for runner in runners), Counter[str]())
    return Counter({f"Spark alone: {name}": count for name, count in counts.items()})
