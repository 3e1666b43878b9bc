"""Draws a round from a seed. Its cases run at the same time and share their faults, because a new executor takes seconds to start."""

import random
from dataclasses import dataclass, replace

from allocator.generated import queries
from allocator.generated.queries import RANDOM_SALTS, Query

CASES = 20
SERIALIZERS = ["JavaSerializer", "KryoSerializer"]


@dataclass(frozen=True)
class Setup:
    """The settings that need a driver of their own."""

    serializer: str
    # Whether the application enables Spark's own decommissioning.
    decommissions: bool


@dataclass(frozen=True)
class Fault:
    # `crash`, `evict`, `scale_in`, or `pause`, which does nothing.
    kind: str
    # Whether the jobs continue while the executor is leaving.
    overlaps: bool


@dataclass(frozen=True)
class Point:
    """Where a case waits for a fault. A case that doesn't run the stage waits at the end of the job."""

    job: int
    # None selects the end of the job.
    stage: str | None
    # Whether the waiting task is on the executor that the fault hits.
    is_on_victim: bool = False


@dataclass(frozen=True)
class Case:
    query: Query
    # One for each fault.
    points: list[Point]


@dataclass(frozen=True)
class Round:
    seed: int
    setup: Setup
    faults: tuple[Fault, ...]
    cases: list[Case]

    def without_scale_in(self, kind: str) -> "Round":
        """Replaces each scale-in with a fault of that kind."""
        return replace(self, faults=tuple(replace(fault, kind=kind) if fault.kind == "scale_in" else fault for fault in self.faults))


def draw_faults(rng: random.Random) -> tuple[Fault, ...]:
    """A round without faults checks the expected results."""
    first = rng.choices([None, "crash", "evict", "scale_in"], [1, 9, 5, 5])[0]
    second = rng.choice([None, "evict", "evict", "scale_in", "crash"] if first == "crash" else [None, "crash", "crash"])
    return tuple(Fault(kind, rng.random() < 0.3) for kind in (first, second) if first and kind)


def draw_first_point(rng: random.Random, query: Query, fault: Fault) -> Point:
    # Generated ids are at risk once a job has returned them.
    if query.has_keys() and rng.random() < 0.7:
        return Point(0, None)
    job = rng.randrange(len(query.jobs))
    if job > 0 and rng.random() < 0.7:
        return Point(job - 1, None)
    stages = query.stages(job)
    # A late stage has more ancestors that can run again.
    stage = rng.choice([rng.choice(stages), str(len(query.shuffles) - 1) if job == 0 else stages[0]])
    # Scale-in needs an idle executor, and an evicted one would wait for the task.
    may_be_on_victim = fault.kind == "crash" or (fault.kind == "evict" and fault.overlaps)
    return Point(job, stage, may_be_on_victim and rng.random() < 0.3)


def draw_second_point(rng: random.Random, query: Query, first: Point) -> Point:
    """Prefers the retry of a random stage, during which Spark rolls back its successors."""
    depths = [depth for depth, shuffle in enumerate(query.shuffles) if shuffle.salt in RANDOM_SALTS]
    depth = rng.choice(depths) if depths and rng.random() < 0.6 else rng.randint(0, len(query.shuffles))
    return Point(first.job + (first.stage is None), str(depth))


def draw_later_point(rng: random.Random, query: Query, first: Point) -> Point:
    """Follows a move, which causes no retry."""
    stages = query.stages(first.job)
    later = [Point(first.job, stage) for stage in stages[stages.index(first.stage) + 1 :]] if first.stage in stages else []
    later += [Point(job, stage) for job in range(first.job + 1, len(query.jobs)) for stage in query.stages(job)]
    return rng.choice([*later, Point(first.job, None)])


def generate(seed: int, has_checksums: bool) -> Round:
    rng = random.Random(seed)
    faults = draw_faults(rng)
    must_move = any(fault.kind == "scale_in" for fault in faults) and rng.random() < 0.6
    cases = []
    for index in range(CASES):
        query = queries.draw(rng, f"{seed}.{index}", has_checksums, must_move)
        points = [draw_first_point(rng, query, fault) for fault in faults[:1]]
        if len(faults) > 1:
            draw_next = draw_second_point if faults[0].kind == "crash" or rng.random() < 0.3 else draw_later_point
            points.append(draw_next(rng, query, points[0]))
        cases.append(Case(query, points))
    # Ten consecutive seeds need only two drivers.
    setup = Setup(SERIALIZERS[seed // 10 % len(SERIALIZERS)], decommissions=seed % 3 == 2)
    return Round(seed, setup, faults, cases)
