"""Recognizes in a driver's log that an option has acted. A suite that only checks for harm would also pass without the option."""

import re
from collections.abc import Iterable

EFFECTS = {
    "decommissioning": r"Executor (\d+) has \d+ s to leave(?s:.*?)Executor \1 has left without loss, and migrated (?!0 map outputs and 0 )",
    "scale-in": r"Removing executor (\d+), because it is idle(?s:.*?)Executor \1 has (migrated its map outputs|left without loss)",
    "memory growth": r"executors grow to",
    "fallback": r"The fallback changes the node selector",
}


def inactive_options(logs: Iterable[str], *options: str) -> list[str]:
    """Returns those of the options that have acted in none of the logs."""
    logs = list(logs)
    return [option for option in options if not any(re.search(EFFECTS[option], log) for log in logs)]
