"""Queries that must return each of their ids once, however they distribute them.

Each has three stages, whose tasks pass the gate with the labels in PARTITIONS.
"""

from rig.launcher import spark_version

ROWS = 16_000
PARTITIONS = {"source": 8, "middle": 6, "sink": 2}
ROLLBACK_SETTINGS = {f"sql.shuffle.orderIndependentChecksum.{key}": "true" for key in ("enabled", "enableFullRetryOnMismatch")}


def shuffled(salt: str | None) -> str:
    """Returns SQL that distributes the ids by that expression or else round-robin, and then by id."""
    source = f"select gate('source', id) id, {salt or 0} salt from range(0, {ROWS}, 1, {PARTITIONS['source']})"
    spread = f"select /*+ repartition({PARTITIONS['middle']}{', salt' if salt else ''}) */ * from ({source})"
    middle = f"select gate('middle', id) id from ({spread})"
    return f"select gate('sink', id) id from (select /*+ repartition({PARTITIONS['sink']}, id) */ * from ({middle}))"


def salted() -> str:
    """Before 4.1, Spark alone returns wrong rows if a salt changes in a retry, so the salt is seeded there."""
    return shuffled("salt(id)" if spark_version() >= (4, 1) else "rand()")


def difference(rows: list[list[int]]) -> str | None:
    """Describes a wrong result."""
    ids = sorted(row[0] for row in rows)
    return None if ids == list(range(ROWS)) else f"{len(ids)} rows and {len(set(ids))} distinct ids instead of {ROWS}"
