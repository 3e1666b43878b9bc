"""The verdict of a fleet or a group, as the control API reports it, and its text for messages."""

from __future__ import annotations

from typing import Literal, TypedDict


class Condition(TypedDict):
    """Something that keeps a fleet from being healthy, or that it waits for."""

    reason: str
    #: None if the condition concerns the whole fleet.
    group: str | None
    action: Literal["none", "advised", "required"]
    executors: int
    message: str
    remedy: str
    wait: Literal["retry", "deadline", "unlimited"] | None
    #: The time of the next attempt or of the deadline, in milliseconds on the clock of the status's `now`.
    until: int | None
    #: The messages of the cluster or the pool.
    details: list[str]


class Failure(TypedDict):
    """The last failure of an executor."""

    group: str
    executor: str
    cause: str
    #: The end of the executor's output.
    output: str | None
    at: int | None


class Verdict(TypedDict):
    """The state of a fleet or a group, and whether a person must act. docs/reference/http.md lists the values."""

    state: str
    action: Literal["none", "advised", "required"]
    headline: str
    summary: str
    suspended: bool
    halted: bool
    shutdown: str | None
    #: The most important condition comes first.
    conditions: list[Condition]
    last_failure: Failure | None


def describe_condition(condition: Condition, now: int) -> str:
    """Describes a condition in one line, with its details, its time limit and its remedy."""
    text = condition["message"]
    if condition["wait"] == "unlimited":
        text += " (no time limit)"
    elif (until := condition["until"]) is not None:
        text += f" ({'next attempt' if condition['wait'] == 'retry' else 'deadline'} in {max(until - now, 0) / 1000:.0f} s)"
    if condition["details"]:
        text += f": {'; '.join(condition['details'])}"
    return f"{text}. What to do: {condition['remedy']}" if condition["remedy"] else text


def describe(verdict: Verdict, now: int) -> str:
    """Describes a verdict's state, followed by one line for each condition."""
    conditions = (describe_condition(condition, now) for condition in verdict["conditions"])
    return "\n".join([f"{verdict['headline']}: {verdict['summary']}", *conditions])
