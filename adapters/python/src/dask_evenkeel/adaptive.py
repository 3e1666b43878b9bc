"""Dask's adaptive scaling for a fleet, which selects the workers to remove and drains them without losing results."""

from __future__ import annotations

import inspect
from typing import TYPE_CHECKING, Any

from distributed.deploy.adaptive import Adaptive

from dask_evenkeel.lifecycle import AWAITED

if TYPE_CHECKING:
    from dask_evenkeel.cluster import EvenkeelCluster

#: The options that `adapt` accepts. Dask passes any others to its selection of workers to close, which is not used here.
OPTIONS = inspect.signature(Adaptive).parameters.keys() - {"cluster", "kwargs"}


class EvenkeelAdaptive(Adaptive):
    """Sets the target of the cluster's default group to the number of workers that the scheduler needs."""

    cluster: EvenkeelCluster

    def __init__(self, cluster: EvenkeelCluster, **options: Any) -> None:
        self._lower_targets: list[int] = []
        super().__init__(cluster, **options)

    async def target(self) -> int:
        """Returns the number of workers that the default group needs."""
        needed = await self.cluster._default_group_demand(await super().target(), self.target_duration)
        self.cluster.warn_if_over_capacity(needed)
        return needed

    async def recommendations(self, target: int) -> dict[str, Any]:
        """Scales up immediately, and down after `wait_count` lower targets in a row, to the highest of them."""
        current = self.cluster.target()
        if target >= current:
            self._lower_targets.clear()
            return {"status": "up", "n": target} if target > current else {"status": "same"}
        self._lower_targets.append(target)
        if len(self._lower_targets) < self.wait_count:
            return {"status": "same"}
        target = max(self._lower_targets)
        self._lower_targets.clear()
        return {"status": "down", "workers": target}

    async def scale_down(self, workers: Any) -> None:
        """Lowers the target to `workers`, which is a count here. The cluster drains the workers that it removes."""
        await self.scale_up(workers)

    async def scale_up(self, n: Any) -> None:
        if _is_active(self):
            self.cluster.set_target(n)


class _GroupAwareAdaptive(Adaptive):
    """Makes Dask's own algorithm compare its target with the default group only, and remove only that group's workers.

    `for_fleet` inserts this class between a user's class and `Adaptive`, so that `super()` calls reach it.
    """

    cluster: EvenkeelCluster

    async def target(self) -> int:
        """Returns the number of workers that the whole cluster needs, as `Adaptive.target` does."""
        needed = await self.cluster._default_group_demand(await super().target(), self.target_duration)
        return needed + len(self.cluster._other_workers())

    @property
    def plan(self) -> Any:
        if not self.cluster._has_other_groups:
            return super().plan
        connected = self.cluster._default_workers().keys()
        return connected | {f"{AWAITED}{number + 1}" for number in range(self.cluster.target() - len(connected))}

    @property
    def requested(self) -> Any:
        return self.plan

    async def workers_to_close(self, target: int) -> list[str]:
        if not self.cluster._has_other_groups:
            return await super().workers_to_close(target)
        ranked = await super().workers_to_close(0)
        own = self.cluster._default_workers()
        return [name for name in ranked if name in own][: max(0, len(own) - target)]


def _is_active(adaptive: Adaptive) -> bool:
    """Whether `adaptive` may still set the target. A step in progress when `scale` stopped it must not undo that call."""
    return adaptive.state != "stopped"


def for_fleet(adaptive_class: type[Adaptive]) -> type[Adaptive]:
    """Returns a subclass of Dask's or a user's adaptive class that scales through the fleet.

    The fleet must remove workers itself: it would replace any that Dask retires.
    """
    if issubclass(adaptive_class, EvenkeelAdaptive):
        return adaptive_class
    bases = (_GroupAwareAdaptive,) if adaptive_class is Adaptive else (adaptive_class, _GroupAwareAdaptive)
    base: Any = type(adaptive_class.__name__, bases, {})

    async def target(self: Any) -> int:
        total: int = await base.target(self)
        await self.cluster._refresh_groups()
        needed = max(0, total - len(self.cluster._other_workers()))
        self.cluster.warn_if_over_capacity(needed)
        return needed

    async def scale_up(self: Any, n: int) -> None:
        if _is_active(self):
            self.cluster.set_target(n)

    async def scale_down(self: Any, workers: Any) -> None:
        if _is_active(self):
            self.cluster.scale_down(workers)

    replacements = {"scale_up": scale_up, "scale_down": scale_down}
    # Keep the methods that a user's class overrides.
    overrides = {
        name: method for name, method in replacements.items() if getattr(adaptive_class, name) is getattr(Adaptive, name)
    }
    return type(adaptive_class.__name__, (base,), {"target": target, **overrides})
