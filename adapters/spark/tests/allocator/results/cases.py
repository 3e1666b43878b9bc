"""Generates a query, its settings and its faults from a seed."""

import random
from dataclasses import dataclass

from allocator.results.faults import Faults
from rig.launcher import Settings

# Each of these selects another path for fetches, retries or commits.
VARIATIONS = [
    {"sql.adaptive.enabled": "false"},
    {"shuffle.io.maxRetries": 0},
    {"shuffle.mapOutput.minSizeForBroadcast": 1},
    {"network.maxRemoteBlockSizeFetchToMem": 1},
    {"reducer.maxSizeInFlight": "1m", "reducer.maxBlocksInFlightPerAddress": 1},
    {"evenkeel.decommission.reroute": "false"},
]
SPECULATION = {"speculation": "true", "speculation.quantile": 0.5, "speculation.efficiency.enabled": "false"}


@dataclass(frozen=True)
class Case:
    seed: int
    query: str
    # Whether the query commits Parquet files, which the test then reads.
    writes: bool
    settings: Settings
    faults: Faults


def generate(seed: int) -> Case:
    rng = random.Random(seed)
    query = rng.choice(["salted", "salted", "round-robin", "indeterminate"])
    # Both faults of the middle stage end an executor, so the source runs again.
    faults = {"middle": rng.choice(["crash", "heap"]), "retry": rng.choice(["evict", "evict", "scale_in", "scale_in", "reclaim", "crash"])}
    phase = rng.choice(["source", "retry", "sink", "sink"])
    if phase != "retry":
        faults[phase] = rng.choice(["evict", "reclaim", "crash" if phase == "sink" else "evict"])
    elif faults["middle"] != "heap":
        faults[phase] = "heap"
    if "scale_in" not in faults.values() and rng.random() < 0.5:
        faults.setdefault("sink", "scale_in")
    settings = {key: value for variation in VARIATIONS if rng.random() < 0.3 for key, value in variation.items()}
    # With speculation, scale-in keeps two executors.
    if "scale_in" not in faults.values() and rng.random() < 0.5:
        settings |= SPECULATION
    return Case(seed, query, query != "indeterminate" and rng.random() < 0.4, settings, faults)
