"""Draws queries whose results are known, however their rows are distributed. jobs/results/GeneratedJobs.java runs them."""

import random
from collections import Counter
from dataclasses import dataclass

IDS = 600
SALTS = 10_000
OBJECT_LEVELS = ["MEMORY_ONLY", "MEMORY_AND_DISK"]
SERIALIZED_LEVELS = ["MEMORY_ONLY_SER", "MEMORY_AND_DISK_SER", "DISK_ONLY", "OFF_HEAP"]
REPLICATED_LEVELS = ["MEMORY_ONLY_2", "MEMORY_AND_DISK_2", "MEMORY_ONLY_SER_2", "MEMORY_AND_DISK_SER_2", "DISK_ONLY_2"]
CHECKPOINTS = ["checkpoint", "local-checkpoint"]
RANDOM_SALTS = ("declared", "undeclared")
# The jobs that need the branch `sibling`.
FORKED_JOBS = {"sibling", "union", "both"}


@dataclass(frozen=True)
class Shuffle:
    is_sql: bool
    # What the map stage does with each row's salt: `keep` or `clear` it, draw a new one, or replace it with the last digits of a `sum`
    # of doubles. Spark knows that a `declared` salt is random, and detects an `undeclared` one or another sum only by its checksums.
    salt: str
    # `id`, `row`, which includes the salt, or `round-robin`.
    key: str

    def is_random(self) -> bool:
        return self.salt in RANDOM_SALTS or self.key == "round-robin"


@dataclass(frozen=True)
class Cache:
    # The number of shuffles before it.
    depth: int
    # A storage level, or one of the CHECKPOINTS.
    level: str
    # `frame`, `objects`, or `fragile` for objects that serialization changes.
    format: str
    # Whether the salts become generated ids, which depend on the order of the rows. Such a cache follows the last shuffle.
    has_keys: bool = False


@dataclass(frozen=True)
class Query:
    name: str
    is_adaptive: bool
    shuffles: list[Shuffle]
    cache: Cache | None
    # The number of shuffles that the job `sibling` shares with `main`. It adds one of its own. One job, `union`, reads both branches,
    # and `both` stands for two concurrent jobs.
    fork: int | None
    jobs: list[str]
    # Whether each job writes files, which another job reads back.
    writes: bool

    def stages(self, job: int) -> list[str]:
        """Returns the labels of the stages that the job with this index runs if nothing fails."""
        main, sibling = [str(depth) for depth in range(len(self.shuffles) + 1)], ["sibling", "sibling-result"]
        if job > 0:
            return sibling if self.jobs[job] == "sibling" else main[-1:]
        return main + sibling if self.jobs[job] in FORKED_JOBS else main

    def has_keys(self) -> bool:
        return bool(self.cache and self.cache.has_keys)

    def defect(self, job: str, rows: list[int], earlier: list[int] | None) -> str | None:
        """Names what is wrong with the rows. `earlier` has those of the last job with the same name."""
        copies = 2 if job in ("union", "both") else 1
        if Counter(row // SALTS for row in rows) != dict.fromkeys(range(IDS), copies):
            return "missing or repeated ids"
        if job == "union" and self._branches_share_salts() and len(set(rows)) != IDS:
            return "branches with different salts"
        if job == "main" and self.has_keys() and earlier and set(rows) != set(earlier):
            return "changed keys"
        return None

    def _branches_share_salts(self) -> bool:
        """The last digits of a sum may differ."""
        shared = [shuffle.salt for shuffle in self.shuffles[: self.fork] if shuffle.salt != "keep"]
        return all(shuffle.salt == "keep" for shuffle in self.shuffles[self.fork :]) and shared[-1:] != ["sum"] and not self.has_keys()


def draw_shuffle(rng: random.Random, earlier: list[Shuffle], is_sql: bool, is_random: bool, has_checksums: bool) -> Shuffle:
    if is_random:
        return Shuffle(is_sql, "undeclared" if is_sql and has_checksums and rng.random() < 0.85 else "declared", "row")
    salt = "sum" if earlier and rng.random() < 0.25 else rng.choice(["keep", "clear"])
    # A sum must not select a partition, because Spark might not notice that randomness.
    has_sum = "sum" in [salt, *(shuffle.salt for shuffle in earlier)]
    return Shuffle(is_sql, salt, "round-robin" if not has_sum and rng.random() < 0.15 else "id")


def draw_cache(rng: random.Random, shuffles: int, must_move: bool) -> Cache:
    depth, kind = rng.randint(0, shuffles), rng.choice(["frame", "objects"] if must_move else ["frame", "objects", "fragile"])
    if kind == "fragile":
        return Cache(depth, rng.choice(OBJECT_LEVELS), kind)
    if rng.random() < 0.3:
        return Cache(depth, "checkpoint" if must_move else rng.choice(CHECKPOINTS), kind)
    levels = SERIALIZED_LEVELS + (OBJECT_LEVELS if kind == "frame" or not must_move else []) + ([] if must_move else REPLICATED_LEVELS)
    return Cache(depth, rng.choice(levels), kind)


def draw_keys(rng: random.Random, shuffles: int, must_move: bool) -> Cache:
    """An author who generates ids stores them so that they survive an executor's loss."""
    level = "checkpoint" if must_move else rng.choice([*REPLICATED_LEVELS, "checkpoint"])
    return Cache(shuffles, level, rng.choice(["frame", "objects"]), has_keys=True)


def draw(rng: random.Random, name: str, has_checksums: bool, must_move: bool) -> Query:
    """With `must_move`, the query caches nothing that would keep an idle executor."""
    count = rng.randint(1, 4)
    sql_share = rng.choice([0, 0.5, 1, 1, 1])
    salted = {rng.choice([0, rng.randrange(count)]) for _ in range(rng.choice([0, 1, 1, 1, 1, 2]))}
    shuffles: list[Shuffle] = []
    for depth in range(count):
        shuffles.append(draw_shuffle(rng, shuffles, rng.random() < sql_share, depth in salted, has_checksums))
    if rng.random() < 0.15:
        cache, jobs = draw_keys(rng, count, must_move), ["main", "sibling", "main"]
    else:
        cache = draw_cache(rng, count, must_move) if rng.random() < 0.55 else None
        jobs = rng.choice(["main", "main main", "main main", "main sibling main", "main union", "union union", "both", "main both"]).split()
    fork = rng.randint(1, count) if FORKED_JOBS & set(jobs) else None
    return Query(name, rng.random() < 0.6, shuffles, cache, fork, jobs, writes=rng.random() < 0.25)
