"""Draws queries whose results are known, however their rows are distributed. jobs/results/GeneratedJobs.java runs them."""

import random
from collections import Counter
from dataclasses import dataclass

IDS = 600
SALTS = 1000
OBJECT_LEVELS = ["MEMORY_ONLY", "MEMORY_AND_DISK"]
SERIALIZED_LEVELS = ["MEMORY_ONLY_SER", "MEMORY_AND_DISK_SER", "DISK_ONLY", "OFF_HEAP"]
REPLICATED_LEVELS = ["MEMORY_ONLY_2", "MEMORY_AND_DISK_2", "MEMORY_ONLY_SER_2", "MEMORY_AND_DISK_SER_2", "DISK_ONLY_2"]
RANDOM_SALTS = ("declared", "undeclared")


@dataclass(frozen=True)
class Shuffle:
    is_sql: bool
    # What the map stage does with each row's salt: `keep` or `clear` it, or draw a new one. Spark knows that a `declared` salt is
    # random, and detects an `undeclared` one only by its checksums.
    salt: str
    # `id`, `row`, which includes the salt, or `round-robin`.
    key: str


@dataclass(frozen=True)
class Cache:
    # The number of shuffles before it.
    depth: int
    level: str
    # `frame`, `objects`, or `fragile` for objects that serialization changes.
    format: str


@dataclass(frozen=True)
class Query:
    name: str
    is_adaptive: bool
    shuffles: list[Shuffle]
    cache: Cache | None
    # The number of shuffles that the job `sibling` shares with `main`. It adds one of its own, and `union` reads both.
    fork: int | None
    jobs: list[str]

    def stages(self, job: int) -> list[str]:
        """Returns the labels of the stages that the job with this index runs if nothing fails."""
        main, sibling = [str(depth) for depth in range(len(self.shuffles) + 1)], ["sibling", "sibling-result"]
        if job > 0:
            return sibling if self.jobs[job] == "sibling" else main[-1:]
        return main + sibling if self.jobs[job] == "union" else main

    def is_random(self) -> bool:
        return any(shuffle.salt in RANDOM_SALTS or shuffle.key == "round-robin" for shuffle in self.shuffles)

    def difference(self, job: str, rows: list[int]) -> str | None:
        """Describes how the rows differ from those of a run without faults."""
        copies = 2 if job == "union" else 1
        ids = Counter(row // SALTS for row in rows)
        if ids != dict.fromkeys(range(IDS), copies):
            return f"{len(rows)} rows, in which {sum(ids[key] != copies for key in range(IDS))} of {IDS} ids are missing or repeated"
        if all(shuffle.salt == "keep" for shuffle in self.shuffles[self.fork :]) and len(set(rows)) != IDS:
            return f"the two branches have read different salts for {len(set(rows)) - IDS} ids"
        return None


def draw_shuffle(rng: random.Random, is_sql: bool, is_random: bool, has_checksums: bool) -> Shuffle:
    if is_random:
        return Shuffle(is_sql, "undeclared" if is_sql and has_checksums and rng.random() < 0.85 else "declared", "row")
    return Shuffle(is_sql, rng.choice(["keep", "clear"]), "round-robin" if rng.random() < 0.15 else "id")


def draw_cache(rng: random.Random, shuffles: int, must_move: bool) -> Cache:
    depth, kind = rng.randint(0, shuffles), rng.choice(["frame", "objects"] if must_move else ["frame", "objects", "fragile"])
    if kind == "fragile":
        return Cache(depth, rng.choice(OBJECT_LEVELS), kind)
    levels = SERIALIZED_LEVELS + (OBJECT_LEVELS if kind == "frame" or not must_move else []) + ([] if must_move else REPLICATED_LEVELS)
    return Cache(depth, rng.choice(levels), kind)


def draw(rng: random.Random, name: str, has_checksums: bool, must_move: bool) -> Query:
    """With `must_move`, the query caches nothing that would keep an idle executor."""
    count = rng.randint(1, 4)
    sql_share = rng.choice([0, 0.5, 1, 1, 1])
    salted = {rng.choice([0, rng.randrange(count)]) for _ in range(rng.choice([0, 1, 1, 1, 1, 2]))}
    shuffles = [draw_shuffle(rng, rng.random() < sql_share, depth in salted, has_checksums) for depth in range(count)]
    cache = draw_cache(rng, count, must_move) if rng.random() < 0.55 else None
    jobs = rng.choice([["main"], ["main", "main"], ["main", "main"], ["main", "sibling", "main"], ["main", "union"], ["union", "union"]])
    fork = rng.randint(1, count) if {"sibling", "union"} & set(jobs) else None
    return Query(name, rng.random() < 0.6, shuffles, cache, fork, jobs)
