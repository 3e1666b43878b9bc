"""Takes a query of queries.py through its stages, and injects faults while chosen tasks wait at the gate."""

from collections.abc import Callable
from concurrent.futures import Future

from allocator.results.gate import Task
from allocator.results.queries import PARTITIONS
from allocator.results.session import TIMEOUT, Session, poll
from rig.cluster_mode import Object

# An executor starts with a heap of 512 MiB.
LARGE_HEAP_MIB = 520
# How long a repeated task waits for one on a second executor. Spark may repeat only a single task.
RETRY_WAIT_SECONDS = 120
MOVED = r"Updating map output|Ignoring the migrated map output|Recover \d"

# The keys are the labels of the stages, and `retry` for the first stage that runs again after its successor has started. The values
# are the names of Director's methods.
Faults = dict[str, str]


class Director:
    def __init__(self, session: Session, reply: Future[Object], faults: Faults) -> None:
        self.session, self.gate, self.reply = session, session.gate, reply
        self.remaining = dict(faults)
        self.migrated_during_retry = False
        self._started: dict[str, set[int]] = {label: set() for label in PARTITIONS}

    def run(self) -> Object:
        """Returns the query's reply."""
        while True:
            self.session.wait_until("a task starts", lambda: self.reply.done() or self.gate.waiting())
            if self.reply.done():
                self.gate.release_all()
                return self.reply.result()
            if self.remaining:
                self._advance()
            else:
                self.gate.release_all()

    def _advance(self) -> None:
        """Releases the tasks in pairs, so that both executors get outputs. A stage's fault comes with its last tasks."""
        first = self.gate.waiting()[0]
        labels = list(PARTITIONS)
        is_retry = any(self._started[label] for label in labels[labels.index(first.label) + 1 :])
        started = self._started[first.label]
        started.add(first.partition)
        if ("retry" in self.remaining) if is_retry else (len(started) < PARTITIONS[first.label]):
            poll(lambda: self.reply.done() or len(self.gate.waiting()) > 1, RETRY_WAIT_SECONDS if self._started["middle"] else TIMEOUT)
        tasks = self.gate.waiting()
        for task in tasks:
            self._started[task.label].add(task.partition)
        phase = "retry" if is_retry else first.label
        if phase in self.remaining and (is_retry or len(started) == PARTITIONS[first.label]):
            moved = len(self.session.find(MOVED))
            getattr(self, self.remaining.pop(phase))(tasks[0], tasks[-1])
            self.migrated_during_retry |= is_retry and len(self.session.find(MOVED)) > moved
        for task in set(tasks) & set(self.gate.waiting()):
            self.gate.release(task)

    # Each fault gets the tasks of the oldest and of the newest executor, which can be the same.

    def crash(self, _old: Task, new: Task) -> None:
        self.gate.crash(new)
        self.session.wait_until("Spark has noticed the crash", lambda: self.session.has_ended(new.executor))

    def heap(self, _old: Task, new: Task) -> None:
        """Makes each attempt of a task need a larger executor."""
        self.gate.heap_needs[new.label, new.partition] = LARGE_HEAP_MIB
        self.gate.release(new)
        self.session.wait_until("the executor has run out of memory", lambda: self.session.has_ended(new.executor))

    def evict(self, old: Task, new: Task) -> None:
        self.session.evict(old.executor)
        self._hold(old, new)

    def reclaim(self, old: Task, new: Task) -> None:
        """Gives so little notice that the executor's end races with its migration."""
        self.session.namespace.kubectl("delete", "pods", f"-lspark-exec-id={old.executor}", "--grace-period=4", "--wait=false")
        self._hold(old, new)

    def scale_in(self, old: Task, new: Task) -> None:
        """Leaves one executor idle. Scale-in may keep it for a reason that lasts as long as the stage."""
        stays = f"Executor {old.executor} is idle, but stays while Spark would repeat"
        self._hold(old, new, lambda: old is new or self.session.find(stays))

    def _hold(self, old: Task, new: Task, gives_up: Callable[[], object] = lambda: False) -> None:
        """Keeps the stage running on the newest executor until the oldest one has moved its outputs."""

        def is_over() -> bool:
            # A speculative copy of the held task ends the stage.
            if self.reply.done() or gives_up() or any(task.label not in (old.label, new.label) for task in self.gate.waiting()):
                return True
            self.gate.release_all(besides=None if old is new else new)
            return self.session.has_ended(old.executor) or f"Executor {old.executor} has migrated its map outputs" in self.session.log()

        self.session.wait_until(f"executor {old.executor} has left", is_over)
