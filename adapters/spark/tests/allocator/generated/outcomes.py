"""Names the ways in which a job can miss its result, so that two runs can be compared."""

import re
from dataclasses import dataclass, field

from allocator.generated.rounds import Case

STALL = "stall"
SPARK_REFUSES = "refused by Spark"
EVENKEEL_REFUSES = "refused by Evenkeel"
ERRORS = {
    EVENKEEL_REFUSES: r"Evenkeel can't rule out a wrong result",
    # A last stage can't be rolled back once it has begun.
    SPARK_REFUSES: r"cannot rollback|indeterminate results from old attempt",
    "lost checkpoint": r"Checkpoint block rdd_\w+ not found",
}


@dataclass
class Result:
    case: Case
    # What has gone wrong in any of the case's jobs, with the details.
    outcomes: dict[str, str] = field(default_factory=dict)
    # The labels of the stages of which an output had moved before the first crash.
    moved_stages: set[str] = field(default_factory=set)

    def has_moved_random_rows(self) -> bool:
        """Returns whether each random shuffle, or one that was computed from it, had moved outputs."""
        query = self.case.query
        depths = [depth for depth, shuffle in enumerate(query.shuffles) if shuffle.is_random()]
        moved = [int(stage) for stage in self.moved_stages if stage.isdigit()]
        # A checkpoint ends the lineage, so the loss of a later shuffle can't repeat an earlier one.
        end = query.cache.depth if query.cache and query.cache.level.endswith("checkpoint") else -1
        return bool(depths) and all(any(depth <= other and not depth < end <= other for other in moved) for depth in depths)


def of_error(error: str) -> str:
    known = (outcome for outcome, pattern in ERRORS.items() if re.search(pattern, error))
    return next(known, "error: " + re.sub(r"\d+", "N", error.splitlines()[0])[:120])
