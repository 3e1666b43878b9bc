"""The server at which the tasks of jobs/results wait for an instruction."""

import socket
import struct
import threading
from contextlib import suppress
from dataclasses import dataclass

from rig.cluster_mode import HOST

CRASH = -1


@dataclass(frozen=True)
class Task:
    label: str
    partition: int
    executor: int
    # Spark also uses this as the id of the task's map output.
    id: int
    connection: socket.socket


class TaskGate:
    def __init__(self) -> None:
        self._server = socket.create_server((HOST, 0))
        self.port: int = self._server.getsockname()[1]
        self._waiting: list[Task] = []
        # The MiB of heap that each attempt of a task allocates, by its label and partition.
        self.heap_needs: dict[tuple[str, int], int] = {}
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        while True:
            connection, _ = self._server.accept()
            # The executor may be killed before it has sent its line.
            with suppress(OSError, ValueError), connection.makefile() as lines:
                label, partition, executor, task = lines.readline().split()
                self._waiting.append(Task(label, int(partition), int(executor), int(task), connection))

    def waiting(self) -> list[Task]:
        """Returns the waiting tasks, with those of the oldest executor first."""
        return sorted(self._waiting, key=lambda task: task.executor)

    def release(self, task: Task) -> None:
        self._send(task, self.heap_needs.get((task.label, task.partition), 0))

    def release_all(self, besides: Task | None = None) -> None:
        for task in self.waiting():
            if task is not besides:
                self.release(task)

    def crash(self, task: Task) -> None:
        """Halts the task's executor."""
        self._send(task, CRASH)

    def _send(self, task: Task, instruction: int) -> None:
        self._waiting.remove(task)
        with suppress(OSError), task.connection:
            task.connection.sendall(struct.pack(">i", instruction))
