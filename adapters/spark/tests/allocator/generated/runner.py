"""Plays rounds in one driver with three executors.

Each executor runs one task of the job `occupy`, which keeps scale-in away until a fault releases that task. The oldest executor
always survives, and runs the tasks that hold the cases at their points.
"""

import random
import re
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import asdict
from pathlib import Path

from allocator.generated import outcomes
from allocator.generated.outcomes import Result
from allocator.generated.rounds import Case, Fault, Round, Setup
from allocator.patches import record_classes
from allocator.results.gate import Task
from allocator.results.session import SCALE_IN, SHARED, Session
from rig.cluster_mode import ALLOCATOR, Object
from rig.launcher import Settings

EXECUTORS = 3
# With a free slot for every task, Spark has no reason to read a cached block from another executor, which would copy it.
CORES = 64
VARIANTS: dict[str, Settings] = {
    "spark": {},
    "defaults": ALLOCATOR,
    "options": SCALE_IN | {"dynamicAllocation.initialExecutors": EXECUTORS, "dynamicAllocation.maxExecutors": EXECUTORS},
}
SETTINGS = {
    "executor.instances": EXECUTORS,
    "executor.cores": CORES,
    "executor.maxNumFailures": 10_000,
    "buffer.pageSize": "1m",
    "cleaner.periodicGC.interval": "90s",
    "locality.wait.process": "1s",
    "shuffle.io.connectionCreationTimeout": "2s",
    "sql.shuffle.orderIndependentChecksum.enabled": "true",
    "sql.shuffle.orderIndependentChecksum.enableFullRetryOnMismatch": "true",
}
TIMEOUT = 900
# A fault comes after the other tasks of the waiting stages have had this long to end.
QUIET_SECONDS = 0.7
# Scale-in may keep an executor for its price, or for a reason that it has already logged.
SCALE_IN_SECONDS = 40
# A job with one trivial task starts this often. The scheduler has stalled if neither that job nor any other makes progress.
PROBE_INTERVAL_SECONDS = 10
STALL_SECONDS = 90


class SchedulerCrashError(Exception):
    """Spark's scheduler has thrown an exception, which stops the application."""


def class_log(name: str) -> Path:
    return SHARED / f"{name}-classes.log"


def start_session(name: str, variant: str, setup: Setup) -> Session:
    settings = SETTINGS | VARIANTS[variant] | {"serializer": f"org.apache.spark.serializer.{setup.serializer}"}
    if setup.decommissions:
        settings |= {"decommission.enabled": "true", "storage.decommission.enabled": "true"}
        settings |= {"storage.decommission.replicationReattemptInterval": "1s"}
    return Session(name, settings | record_classes(class_log(name)))


class Progress:
    """Runs the jobs of one case, and stops at the point of each fault."""

    def __init__(self, session: Session, case: Case, counts: Counter[str]) -> None:
        self.session, self.case, self.counts = session, case, counts
        self.result = Result(case)
        # The label of each task that has passed the gate, by its id.
        self.stages: dict[int, str] = {}
        self._rows: dict[str, list[int]] = {}
        self.points = list(case.points)
        self.held: Task | None = None
        self._ended_jobs = 0
        self._reply: Future[Object] | None = None

    def is_done(self) -> bool:
        return self._ended_jobs == len(self.case.query.jobs)

    def is_waiting(self) -> bool:
        return bool(self.held) or self.is_done() or self._is_past_point()

    def _is_past_point(self) -> bool:
        return bool(self.points) and not self._reply and self._ended_jobs > self.points[0].job

    def advance(self) -> None:
        if self._reply and self._reply.done():
            self._check(self.case.query.jobs[self._ended_jobs], self._reply.result())
            self._reply = None
            self._ended_jobs += 1
        if not self._reply and not self.is_done() and not self._is_past_point():
            self._reply = self.send(self.case.query.jobs[self._ended_jobs])

    def send(self, job: str) -> Future[Object]:
        return self.session.send(generated=job, spec=asdict(self.case.query))

    def hold(self, task: Task, stage: str, survivor: int, victim: int | None) -> bool:
        """Returns whether the task has to wait for the next fault."""
        self.stages[task.id] = stage
        if not self.held and self.points:
            point = self.points[0]
            if (point.job, point.stage, victim if point.is_on_victim else survivor) == (self._ended_jobs, stage, task.executor):
                self.held = task
        return self.held is task

    def resume(self) -> None:
        place = "in a stage" if self.held else "after their last job" if self.is_done() else "between jobs"
        self.counts[f"cases hit {place}"] += 1
        self.held = None
        self.points.pop(0)

    def _check(self, job: str, reply: Object) -> None:
        error = reply.get("error")
        outcome = outcomes.of_error(error) if error else self.case.query.defect(job, reply["value"], self._rows.get(job))
        if outcome:
            self.result.outcomes.setdefault(outcome, f"job {self._ended_jobs} {(error or '')[:1500]}")
        if not error:
            self._rows[job] = reply["value"]
        self.counts[f"jobs: {outcome or 'right'}"] += 1


class Runner:
    def __init__(self, session: Session, migrates: bool) -> None:
        """Unless the application `migrates` blocks, an evicted executor exits at once, so that no job can overlap with its departure."""
        self.session, self.gate, self.migrates = session, session.gate, migrates
        self.counts: Counter[str] = Counter()
        self._probe: Future[Object] | None = None
        self._probed_at = 0.0
        self._cases: dict[str, Progress] = {}
        self._occupants: dict[int, Task] = {}
        self._victims: list[int] = []
        self._active_at = 0.0
        self._log_start = 0

    def play(self, drawn: Round, quiet_seconds: float = QUIET_SECONDS) -> list[Result]:
        occupation = self._occupy()
        self._probe = None
        self._log_start = self.session.log_size()
        self._victims = random.Random(drawn.seed).sample(sorted(self._occupants)[1:], EXECUTORS - 1)
        self._cases = {case.query.name: Progress(self.session, case, self.counts) for case in drawn.cases}
        departures = []
        for fault in drawn.faults:
            self._wait("the cases wait for a fault", lambda: self._are_cases_waiting(quiet_seconds))
            if fault.kind == "crash" and fault is not drawn.faults[0] and drawn.faults[0].kind != "crash":
                self._record_moves()
            departures += self._inject(fault, self._victims.pop(0))
            for case in self._cases.values():
                case.resume()
            self._active_at = time.monotonic()
        self._wait("the jobs have ended", lambda: all(case.is_done() for case in self._cases.values()))
        self._wait("the executors have left", lambda: all(map(self._has_left, departures)))
        drops = [case.send("drop") for case in self._cases.values()]
        self._occupants.clear()
        self._wait("the round has ended", lambda: all(reply.done() for reply in (occupation, *drops)))
        self.counts["cases"] += len(drawn.cases)
        return self.results()

    def results(self) -> list[Result]:
        """Returns the results of the latest round so far."""
        return [case.result for case in self._cases.values()]

    def _record_moves(self) -> None:
        moved = set(map(int, re.findall(r"Updating map output for (\d+)", self.session.log(self._log_start))))
        for case in self._cases.values():
            case.result.moved_stages |= {stage for task, stage in case.stages.items() if task in moved}

    def _occupy(self) -> Future[Object]:
        """Starts a job that needs all executors, and selects one of its tasks on each."""
        tasks = (EXECUTORS - 1) * CORES + 1
        reply = self.session.send(generated="occupy", spec=tasks)
        self.session.wait_until("all executors run a task", lambda: len(self.gate.waiting()) == tasks)
        self._occupants = {task.executor: task for task in self.gate.waiting()}
        return reply

    def _are_cases_waiting(self, quiet_seconds: float) -> bool:
        return all(case.is_waiting() for case in self._cases.values()) and time.monotonic() - self._active_at > quiet_seconds

    def _inject(self, fault: Fault, victim: int) -> list[int]:
        """Returns the victim, unless it stays."""
        if fault.kind == "pause":
            return []
        occupant = self._occupants.pop(victim)
        if fault.kind == "crash":
            self.gate.crash(occupant)
        elif fault.kind == "evict":
            self.session.evict(victim)
            leaves = f"Executor {victim} gets no more tasks|Decommission executors: {victim}\\b"
            self._wait("the driver knows of the eviction", lambda: self._has_logged(leaves) or self._has_left(victim))
        else:
            deadline = time.monotonic() + SCALE_IN_SECONDS
            removal, refusal = f"Removing executor {victim}, because it is idle", f"Executor {victim} is idle, but stays (?!.*TOO_SOON)"
            self._probed_at = deadline  # A probe would keep the executor busy.
            self._wait("scale-in has decided", lambda: self._has_logged(f"{removal}|{refusal}") or time.monotonic() > deadline)
            self._probed_at = time.monotonic()
            if not self._has_logged(removal):
                self.counts["executors kept by scale-in"] += 1
                return []
        if fault.kind == "crash" or not (fault.overlaps and self.migrates):
            self._wait(f"executor {victim} has left", lambda: self._has_left(victim))
        self.counts[f"faults: {fault.kind}"] += 1
        return [victim]

    def _has_left(self, executor: int) -> bool:
        return self._has_logged(f"(Lost executor|Executor) {executor} on ")

    def _has_logged(self, pattern: str) -> bool:
        """Searches the log of the current round."""
        return bool(re.search(pattern, self.session.log(self._log_start)))

    def _wait(self, what: str, condition: Callable[[], bool]) -> None:
        """Lets the cases advance in the meantime."""
        deadline = time.monotonic() + TIMEOUT
        while True:
            for case in self._cases.values():
                case.advance()
            for task in self.gate.waiting():
                if not self._must_wait(task):
                    self._active_at = time.monotonic()
                    self.gate.release(task)
            self._watch_for_stall()
            if condition():
                return
            assert time.monotonic() < deadline, f"timed out waiting until {what}"
            time.sleep(0.05)

    def _watch_for_stall(self) -> None:
        now = time.monotonic()
        if self._probe and not self._probe.done():
            if now - max(self._probed_at, self._active_at) > STALL_SECONDS:
                for case in self._cases.values():
                    case.result.outcomes.setdefault(outcomes.STALL, f"no task started for {STALL_SECONDS} s")
        elif now - self._probed_at > PROBE_INTERVAL_SECONDS:
            if self._probe and self._probe.result().get("error") and self._has_logged("DAGSchedulerEventProcessLoop failed"):
                raise SchedulerCrashError
            self._probe, self._probed_at = self.session.send(generated="probe", spec=None), now

    def _must_wait(self, task: Task) -> bool:
        name, _, stage = task.label.partition("/")
        if name in self._cases and self._occupants:
            return self._cases[name].hold(task, stage, min(self._occupants), next(iter(self._victims), None))
        return self._occupants.get(task.executor) is task
