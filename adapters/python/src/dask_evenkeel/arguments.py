"""Translates the arguments of Dask's `LocalCluster` into scheduler options and `dask worker` arguments."""

from __future__ import annotations

import hashlib
import math
import re
from collections.abc import Mapping
from typing import Any

from dask.system import CPU_COUNT
from distributed.deploy.utils import nprocesses_nthreads
from distributed.security import Security

from dask_evenkeel.isolation import generate_security

#: Maps `LocalCluster`'s scheduler arguments to the names that `Scheduler` uses.
SCHEDULER = {
    "blocked_handlers": "blocked_handlers",
    "dashboard_address": "dashboard_address",
    "host": "host",
    "interface": "interface",
    "protocol": "protocol",
    "scheduler_port": "port",
    "security": "security",
    "service_kwargs": "service_kwargs",
}
#: Options of `dask worker` that the cluster sets itself.
RESERVED = {"scheduler", "nanny", "n_workers", "name", "nthreads", "memory_limit", "resources", "preload_argv"}


def fleet_name(name: str) -> str:
    """Returns a cluster's name as a fleet's: a DNS label of at most 40 characters. Different names stay different."""
    label = re.sub("[^a-z0-9]", "-", name.lower())[:40].strip("-")
    return name if label == name else f"{label[:31] or 'dask'}-{hashlib.sha256(name.encode()).hexdigest()[:8]}"


def workers_and_threads(n_workers: int | None, threads: int | None) -> tuple[int, int]:
    """Returns the number of processes and of threads per process, with defaults that give every core one thread."""
    if n_workers is None:
        return nprocesses_nthreads() if threads is None else (max(1, CPU_COUNT // threads), threads)
    if threads is None:
        threads = math.ceil(CPU_COUNT / n_workers) if n_workers else nprocesses_nthreads()[1]
    return n_workers, threads


def for_scheduler(kwargs: dict[str, Any], overrides: Mapping[str, Any]) -> dict[str, Any]:
    """Removes the scheduler's options from `kwargs` and returns them. `overrides` has `Scheduler` arguments, which win."""
    options = {SCHEDULER[name]: kwargs.pop(name) for name in SCHEDULER.keys() & kwargs.keys()}
    if options.get("dashboard_address", "") is None:
        options["dashboard"] = False
    options |= {**(kwargs.pop("scheduler_kwargs", None) or {}), **overrides}
    security = options.get("security")
    if security is True:
        options["security"] = generate_security()
    elif not security:
        options.pop("security", None)
    elif not isinstance(security, (Security, dict)):
        raise TypeError(f"security must be True or a Security object, not {security!r}")
    return options


def for_workers(kwargs: Mapping[str, Any]) -> list[str]:
    """Converts the keyword arguments that `for_scheduler` left into arguments of `dask worker`."""
    if not kwargs:
        return []
    from distributed.cli.dask_worker import main

    options = {str(option.name): option for option in main.params if option.name not in RESERVED}
    options["worker_dashboard_address"] = options["dashboard_address"]
    arguments = []
    for name, value in kwargs.items():
        option = options.get(name)
        if option is None:
            raise TypeError(f"EvenkeelCluster() got an unexpected keyword argument {name!r}")
        if value is None:
            continue
        if isinstance(value, type):
            value = f"{value.__module__}.{value.__qualname__}"
        if isinstance(value, bool):
            arguments += option.opts[:1] if value else option.secondary_opts[:1]
            continue
        for item in value if isinstance(value, (list, tuple)) else [value]:
            arguments += [option.opts[0], str(item)]
    return arguments


def network(options: Mapping[str, Any]) -> list[str]:
    """Returns the arguments that make local workers listen on the same interface or host as the scheduler."""
    for name in ("interface", "host"):
        if options.get(name) is not None:
            return [f"--{name}", str(options[name])]
    return []
