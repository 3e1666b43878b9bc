"""Computes the default group's share of the workers that the scheduler needs, in a cluster with several groups."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterable, Mapping
from contextlib import suppress
from itertools import chain

from distributed.scheduler import TaskPrefix, TaskState, WorkerState

from dask_evenkeel.base import GROUP, REQUEST_ERRORS, ClusterBase, logger
from dask_evenkeel.scheduler import ID

#: The abstract resources that a task requires, as (name, amount) pairs.
Requirements = tuple[tuple[str, float], ...]


class Demand(ClusterBase):
    """Divides Dask's adaptive target, a single number that assumes identical workers, between the default group and the rest."""

    #: The group of each connected worker, by name. It is only maintained while there are several groups.
    _group_by_worker: dict[str, str]
    #: The resources of the most recent default-group worker, which may also come from its arguments, environment or image.
    _observed_resources: Mapping[str, float] | None = None
    #: The requirements of waiting tasks for which a warning has been logged.
    _unserved: frozenset[Requirements] = frozenset()

    @property
    def _has_other_groups(self) -> bool:
        return len(self._groups) > 1

    async def _refresh_groups(self) -> None:
        """Asks the fleet for the groups of newly connected workers."""
        names = {name for name in self._connected() if ID.fullmatch(name)}
        if self._has_other_groups and not names <= self._group_by_worker.keys():
            with suppress(*REQUEST_ERRORS):
                known = self._group_by_worker | {executor["id"]: executor["group"] for executor in await self._fleet.executors()}
                self._group_by_worker = {name: known[name] for name in self._connected() if name in known}

    def _default_workers(self) -> dict[str, WorkerState]:
        """Returns the default group's connected workers that are not draining, by name."""
        workers = self._connected().items()
        return {
            name: worker for name, worker in workers if self._group_by_worker.get(name) == GROUP and name not in self._draining
        }

    def _other_workers(self) -> list[WorkerState]:
        """Returns the workers of other groups that accept tasks. Pending, paused and draining workers provide no capacity."""
        return [worker for worker in self.scheduler.running if self._group_by_worker.get(str(worker.name), GROUP) != GROUP]

    async def _default_group_demand(self, total: int, target_duration: float) -> int:
        """Returns the number of workers that the default group needs, if Dask asks for `total` in the whole cluster."""
        if not self._has_other_groups:
            return total
        await self._refresh_groups()
        scheduler, own, others = self.scheduler, self._default_workers(), self._other_workers()
        threads = self._groups[GROUP].threads or 1
        for worker in own.values():
            self._observed_resources, threads = dict(worker.resources), worker.nthreads

        # Tasks that wait for a default-group worker, as opposed to those that the other groups' workers can run too.
        exclusive_tasks, exclusive_seconds, shared_tasks = 0, 0.0, 0
        foreign: set[Requirements] = set()
        for (requirements, prefix), count in _count(scheduler.unrunnable).items():
            if self._is_for_other_groups(requirements, others):
                foreign.add(requirements)
            else:
                exclusive_tasks += count
                exclusive_seconds += count * self._duration(prefix)
        for (requirements, prefix), count in _count(chain.from_iterable(worker.processing for worker in own.values())).items():
            if any(_satisfies(worker.resources, requirements) for worker in others):
                shared_tasks += count
            else:
                exclusive_tasks += count
                exclusive_seconds += count * self._duration(prefix)
        self._warn_if_unserved(foreign)
        for (requirements, _), count in _count(chain.from_iterable(worker.processing for worker in others)).items():
            if self._is_for_other_groups(requirements, others):
                foreign.add(requirements)
            else:
                shared_tasks += count
        shared_tasks += len(scheduler.queued)  # Dask only queues tasks without restrictions

        remainder = total - len(others)
        if foreign:  # `total` includes tasks that would leave additional default-group workers idle
            remainder = min(remainder, math.ceil((exclusive_tasks + shared_tasks) / threads))
        # Dask's formula, applied to the exclusive tasks: finish within `target_duration`, with at most one thread per task.
        exclusive_threads = min(exclusive_tasks, max(1, math.ceil(exclusive_seconds / target_duration)))
        # An idle worker of another group does not replace one that Dask would keep for its running tasks or its results.
        in_use = own.keys() - {str(name) for name in scheduler.workers_to_close(attribute="name")}
        needs_any_worker = not others and (bool(scheduler.queued) or scheduler.has_waiting_scatter)
        return max(remainder, math.ceil(exclusive_threads / threads), len(in_use), int(needs_any_worker))

    def _duration(self, prefix: TaskPrefix) -> float:
        """Returns the expected duration of a task in seconds, as Dask estimates it."""
        if prefix.duration_average >= 0:
            return prefix.duration_average
        return 2 * prefix.max_exec_time if prefix.max_exec_time > 0 else self.scheduler.UNKNOWN_TASK_DURATION

    def _groups_providing(self, requirements: Requirements) -> list[str]:
        """Returns the groups whose `resources` argument satisfies `requirements`."""
        return [name for name, group in self._groups.items() if _satisfies(group.resources, requirements)]

    def _is_for_other_groups(self, requirements: Requirements, others: Iterable[WorkerState]) -> bool:
        """Whether another group has the required resources and the default group is known to lack them."""
        resources = self._observed_resources
        if resources is None:
            if any(str(argument).startswith("--resources") for argument in self._groups[GROUP].worker_args):
                return False
            resources = self._groups[GROUP].resources
        if _satisfies(resources, requirements):
            return False
        return bool(self._groups_providing(requirements)) or any(_satisfies(worker.resources, requirements) for worker in others)

    def _warn_if_unserved(self, waiting: Iterable[Requirements]) -> None:
        """Warns once about waiting tasks whose resources only groups with a target of 0 provide."""
        providers = {requirements: self._groups_providing(requirements) for requirements in waiting}
        unserved = frozenset(key for key, groups in providers.items() if groups and not any(map(self._targets.get, groups)))
        for requirements in unserved - self._unserved:
            logger.warning(
                "tasks are waiting for resources %s, but adapt() only scales the default group; use scale(n, worker_group=%r)",
                dict(requirements),
                providers[requirements][0],
            )
        self._unserved = unserved


def _count(tasks: Iterable[TaskState]) -> Counter[tuple[Requirements, TaskPrefix]]:
    """Counts tasks by their requirements and their prefix, for which Dask tracks durations."""
    return Counter(
        (() if task.loose_restrictions else tuple((task.resource_restrictions or {}).items()), task.prefix) for task in tasks
    )


def _satisfies(resources: Mapping[str, float], requirements: Requirements) -> bool:
    return all(name in resources and resources[name] >= amount for name, amount in requirements)
