"""Scaling: the target of each worker group, and the selection of workers to remove."""

from __future__ import annotations

import asyncio
import math
from collections import Counter
from collections.abc import Iterable
from typing import Any

import dask.config
from dask.system import CPU_COUNT
from distributed.core import Status
from distributed.deploy.adaptive import Adaptive
from distributed.security import Security
from distributed.system import MEMORY_LIMIT
from distributed.utils import NoOpAwaitable

from dask_evenkeel.adaptive import OPTIONS, EvenkeelAdaptive, for_fleet
from dask_evenkeel.base import GROUP
from dask_evenkeel.demand import Demand
from dask_evenkeel.fleet import Executor, FleetError
from dask_evenkeel.lifecycle import AWAITED
from dask_evenkeel.pool import Pool
from dask_evenkeel.scheduler import ID
from dask_evenkeel.workers import Workers


class Scaling(Demand):
    """Implements `scale`, `adapt` and worker groups."""

    security: Security | None
    _lock: asyncio.Lock
    #: The default group's last target from the constructor or `scale`.
    _last_manual_target: int
    #: Names of the workers that were passed to `scale_down`.
    _chosen_for_removal: set[str]
    #: The `dask worker` arguments that select the interface or host of local workers.
    _network: list[str]
    #: The fleet file keys of each group, from the time of its creation.
    _group_keys: dict[str, dict[str, Any]]
    #: The implicit maximum of `adapt`, from this machine's capacity. None if the maximum is explicit or the warning was logged.
    _capacity: int | None = None

    def scale(
        self,
        n: int = 0,
        worker_group: str = GROUP,
        *,
        cores: float | None = None,
        memory: float | str | None = None,
    ) -> Any:
        """Sets a group's size to `n` workers, or to enough workers for a total of `cores` threads and `memory`.

        Workers that are removed finish their running tasks, and their results move to other workers.
        """
        n = max([validate_count(n), *self._group(worker_group).counts_for(cores, memory, math.ceil)])
        if worker_group == GROUP:
            self._stop_adapting()
            self._last_manual_target = n
        self.set_target(n, worker_group)
        return NoOpAwaitable() if self.asynchronous else None

    def scale_down(self, workers: Iterable[str]) -> None:
        """Removes the given workers from their groups. The names are keys of `workers`."""
        names = {str(name) for name in workers}
        if self._has_other_groups and self.loop and any(map(ID.fullmatch, names - self._group_by_worker.keys())):
            self.loop.add_callback(lambda: self._spawn(self._remove_after_refresh(names)))
        else:
            self._remove_workers(names)

    async def _remove_after_refresh(self, names: set[str]) -> None:
        await self._refresh_groups()
        self._remove_workers(names)

    def _remove_workers(self, names: set[str]) -> None:
        awaited = {name for name in names if name.startswith(AWAITED)}
        to_remove = {name for name in names if ID.fullmatch(name)} - self._chosen_for_removal - self._draining
        self._chosen_for_removal |= to_remove
        counts = Counter(self._group_by_worker.get(name, GROUP) for name in awaited | to_remove)
        for group in counts.keys() & self._groups.keys():
            self.set_target(max(0, self.target(group) - counts[group]), group)

    def _group(self, name: str) -> Workers:
        if name not in self._groups:
            raise ValueError(f"unknown worker group {name!r}; the groups are: {', '.join(self._groups)}")
        return self._groups[name]

    def _stop_adapting(self) -> None:
        if self._adaptive:
            self._adaptive.stop()

    def set_target(self, n: int, worker_group: str = GROUP) -> None:
        """Like `scale`, but does not stop adaptive scaling."""
        self._group(worker_group)
        self._targets[worker_group] = validate_count(n)
        if self.status == Status.running and self.loop:
            self.loop.add_callback(lambda: self._spawn(self._send_target(worker_group)))

    def target(self, worker_group: str = GROUP) -> int:
        """Returns the desired number of workers in a group."""
        return self._targets.get(worker_group, 0)

    def adapt(
        self,
        Adaptive: type[Adaptive] = EvenkeelAdaptive,
        minimum: int | None = None,
        maximum: float | None = None,
        minimum_cores: float | None = None,
        maximum_cores: float | None = None,
        minimum_memory: float | str | None = None,
        maximum_memory: float | str | None = None,
        **kwargs: Any,
    ) -> Adaptive:
        """Scales the default group with the scheduler's load, within the given limits.

        Without a maximum, local processes are limited to what this machine's cores and memory allow. See
        `dask.distributed.Adaptive` for the other arguments.
        """
        if Adaptive is EvenkeelAdaptive and (unknown := kwargs.keys() - OPTIONS):
            raise TypeError(f"adapt() got unexpected keyword arguments: {', '.join(sorted(unknown))}")
        workers = self._groups[GROUP]
        if minimums := workers.counts_for(minimum_cores, minimum_memory, math.ceil):
            minimum = max([minimum or 0, *minimums])
        if maximums := workers.counts_for(maximum_cores, maximum_memory, math.floor):
            maximum = min([math.inf if maximum is None else maximum, *maximums])
            if not maximum:
                raise ValueError("the maximum is too low for a single worker")
        self._capacity = None
        if maximum is None and workers.are_local and math.isinf(dask.config.get("distributed.adaptive.maximum", math.inf)):
            self._capacity = maximum = max(self._machine_capacity(), self._last_manual_target, minimum or 0)
        return super().adapt(Adaptive=for_fleet(Adaptive), minimum=minimum, maximum=maximum, **kwargs)

    def _machine_capacity(self) -> int:
        """Returns the number of default-group workers that fit this machine's cores and memory beside the other groups."""
        cores, memory = float(CPU_COUNT), float(MEMORY_LIMIT)
        for name, workers in self._groups.items():
            if name != GROUP:
                cores -= self._targets[name] * (workers.threads or CPU_COUNT)
                memory -= self._targets[name] * workers.limit
        default_group = self._groups[GROUP]
        counts = [cores / (default_group.threads or CPU_COUNT), *([memory / default_group.limit] if default_group.limit else [])]
        return max(1, int(min(counts)))

    def warn_if_over_capacity(self, n: int) -> None:
        """Warns once if adaptive scaling needs `n` workers and the implicit maximum allows fewer."""
        if self._capacity is None or n <= self._capacity:
            return
        message = (
            f"adaptive scaling is limited by this machine: {n} workers are needed, but its cores and memory fit "
            f"{self._capacity}; use adapt(maximum={n}) to allow more"
        )
        self._capacity = None
        self._warn(message)

    #: The released name of `warn_if_over_capacity`.
    wants = warn_if_over_capacity

    async def _send_target(self, group: str) -> None:
        async with self._lock:
            for _ in range(3):
                target = self._targets.get(group)
                if target is None:
                    return
                to_remove = self._select_for_removal(group, target, await self._fleet.executors())
                if group == GROUP and self._is_adapting:
                    self._removed_by_adaptive.update(to_remove)
                try:
                    await self._fleet.scale(group, target, release=to_remove)
                except FleetError as error:
                    if error.status != 404:
                        raise
                else:
                    self._draining.update(to_remove)
                    return

    def _select_for_removal(self, group: str, target: int, executors: Iterable[Executor]) -> list[str]:
        """Returns the ids of the executors to release so that `group` shrinks to `target`.

        Workers passed to `scale_down` come first, then unconnected ones (newest first), then idle ones and those with the least
        data. Workers with actors come last, because actors cannot move.
        """
        connected = self._connected()
        candidates = [
            executor
            for executor in executors
            if executor["group"] == group and executor["counting"] and not executor["leaves_by"]
        ]

        def retention_priority(executor: Executor) -> tuple[bool, bool, bool, bool, bool, int, list[int]]:
            newest = [-int(part) for part in executor["id"].split("-")]
            worker, not_chosen = connected.get(executor["id"]), executor["id"] not in self._chosen_for_removal
            if worker is None:
                return not_chosen, False, False, False, False, 0, newest
            busy = bool(worker.long_running), bool(worker.processing)
            return not_chosen, True, bool(worker.actors), *busy, worker.nbytes, newest

        return [executor["id"] for executor in sorted(candidates, key=retention_priority)[: max(0, len(candidates) - target)]]

    def add_worker_group(self, name: str, n_workers: int = 1, **workers: Any) -> Any:
        """Adds a group of workers. The keyword arguments are those of `Workers`, such as `memory="64GiB", resources={"GPU": 1}`.

        The image, template and pool default to those of the default group.
        """
        if name in self._groups:
            raise ValueError(f"worker group {name!r} already exists")
        if "threads_per_worker" in workers:
            workers["threads"] = workers.pop("threads_per_worker")
        default_group = self._groups[GROUP]
        workers = {"image": default_group.image, "template": default_group.template, "pool": default_group.pool} | workers
        if isinstance(workers["pool"], str):
            workers["pool"] = Pool(workers["pool"])
        group = Workers(**{"planned_memory": memory_per_worker(validate_count(n_workers)), **workers})
        if group.are_pods != self._are_pods:
            raise ValueError("a cluster cannot mix processes and pods")
        return self.sync(self._add_group, name, validate_count(n_workers), group)

    async def _add_group(self, name: str, target: int, workers: Workers) -> None:
        async with self._lock:
            keys = workers.group(self.scheduler.address, target, self._network)
            await self._fleet.set_group(name, keys)
            self._groups[name], self._targets[name], self._group_keys[name] = workers, target, keys

    def delete_worker_group(self, name: str) -> Any:
        """Drains the workers of a group and removes the group."""
        if name == GROUP or name not in self._groups:
            raise ValueError(f"cannot delete worker group {name!r}: it is the default group or does not exist")
        return self.sync(self._delete_group, name)

    async def _delete_group(self, name: str) -> None:
        async with self._lock:
            await self._fleet.remove_group(name)
            del self._groups[name], self._targets[name], self._group_keys[name]

    def wanted_elsewhere(self) -> int:
        """Returns the sum of the targets of all groups except the default group."""
        return sum(n for group, n in self._targets.items() if group != GROUP)


def memory_per_worker(n_workers: int) -> int | None:
    """Returns each worker's share of this machine's memory, as `LocalCluster` computes it."""
    return MEMORY_LIMIT // n_workers if n_workers else None


def validate_count(n: Any) -> int:
    """Returns `n` as an int, or raises an error if it is not a valid number of workers."""
    if isinstance(n, bool) or int(n) != n or n < 0:
        raise ValueError(f"the number of workers must be a non-negative integer, not {n!r}")
    return int(n)
