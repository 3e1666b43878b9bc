"""Translates the specification of Dask workers into a group of a fleet file."""

from __future__ import annotations

import copy
import inspect
import math
import os
import site
import sys
import sysconfig
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import dask.config
from dask.system import CPU_COUNT
from dask.utils import parse_bytes
from distributed.security import Security
from distributed.system import MEMORY_LIMIT

from dask_evenkeel import worker_program
from dask_evenkeel.config import serialize_config
from dask_evenkeel.isolation import LOOPBACK, pod_config, tls_config
from dask_evenkeel.pool import Pool
from dask_evenkeel.standby import STARTUP_ENV
from dask_evenkeel.worker_program import CLOSE_TIMEOUT, CONFIG_VARIABLE, SECRET_VARIABLE, Kind

#: All workers must share one hash seed, as they do under a nanny, because Dask partitions data by hash.
HASH_SEED = STARTUP_ENV["PYTHONHASHSEED"]
#: The text is read once, so that all workers run the same program even if the package is upgraded later.
PROGRAM_SOURCE = inspect.getsource(worker_program)


def program(kind: Kind, enforces_memory: bool = False) -> str:
    """Returns the code that `python -c` runs as a worker."""
    return f"{PROGRAM_SOURCE}\nmain({kind!r}, {enforces_memory})"


#: The program of a worker in a pod, where the kernel enforces the memory limit.
DRAINABLE_WORKER = program("pod")


@dataclass(frozen=True)
class Workers:
    """The specification of a group's workers: pods with `image` or `template`, hired with `pool`, otherwise local processes."""

    #: The pods' image. It needs the same Python and Dask versions as this program.
    image: str | None = None
    #: CPUs that a pod requests, such as 2 or "500m".
    cpu: float | str | None = None
    #: The memory of a worker and its subprocesses, such as "8GiB", or 0 for no limit. It is also Dask's memory limit.
    memory: float | str | None = None
    #: Dask's memory limit for a worker on this machine without `memory`. The default is a share of the machine's memory in
    #: proportion to the worker's threads.
    planned_memory: int | None = None
    #: The number of tasks that a worker runs concurrently. For a pod, the default is its CPU request rounded up, or the node's
    #: cores if it has no request.
    threads: int | None = None
    #: Additional environment variables.
    env: Mapping[str, str] = field(default_factory=dict)
    #: Dask's abstract resources, such as {"GPU": 1}, by which tasks choose their workers.
    resources: Mapping[str, float] = field(default_factory=dict)
    #: Additional arguments for `dask worker`.
    worker_args: Sequence[str] = ()
    #: A PodTemplateSpec for other pod settings. Its first container becomes the worker.
    template: Mapping[str, Any] | None = None
    #: Additional keys of the group, as in a fleet file.
    keys: Mapping[str, Any] = field(default_factory=dict)
    #: The pool to hire workers from. The pool determines their image, CPUs and memory; `memory` only sets Dask's limit.
    pool: Pool | None = None
    #: Whether `memory` only sets Dask's limit, which leaves out subprocesses, as `memory_limit` does in `LocalCluster`.
    dask_limit_only: bool = False

    def __post_init__(self) -> None:
        if self.pool and (self.are_pods or self.cpu is not None):
            raise ValueError("pool cannot be combined with image, template or cpu, because its executors are already running")
        if self.pool and self.threads is None:
            object.__setattr__(self, "threads", 1)
        if isinstance(self.worker_args, str):
            raise TypeError("worker_args must be a list such as ['--lifetime', '1h'], not a string")
        if self.threads is not None and (isinstance(self.threads, bool) or self.threads < 1):
            raise ValueError(f"threads must be at least 1, not {self.threads}")
        if self.limit < 0:
            raise ValueError(f"memory must be at least 0, not {self.memory}")
        if self.are_pods and self.threads is None and (cpus := self._requested_cpus()):
            object.__setattr__(self, "threads", cpus)

    @property
    def are_pods(self) -> bool:
        """Whether the workers run in Kubernetes."""
        return self.image is not None or self.template is not None

    @property
    def are_local(self) -> bool:
        """Whether the workers are local processes that share this machine's cores and memory."""
        return not (self.are_pods or self.pool)

    @property
    def _are_here(self) -> bool:
        return self.pool.is_here if self.pool else not self.are_pods

    def _requested_cpus(self) -> int | None:
        """Returns the pod's CPU request or limit, rounded up. Dask itself only sees the node's cores."""
        containers = ((self.template or {}).get("spec") or {}).get("containers") or [{}]
        container_resources = containers[0].get("resources") or {}
        sources = (
            self.keys.get("resources"),
            {"cpu": self.cpu},
            container_resources.get("requests"),
            container_resources.get("limits"),
        )
        configured = next((item["cpu"] for item in sources if item and item.get("cpu") is not None), None)
        return None if configured is None else math.ceil(_parse_cpu(configured)) or None

    @property
    def limit(self) -> int:
        """The memory limit of a worker in bytes, or 0 for none."""
        return int(parse_bytes(self.memory or 0))

    def _dask_memory_limit(self) -> int:
        if self.memory is not None or not self._are_here:
            return self.limit
        return self.planned_memory or int(MEMORY_LIMIT * min(1, (self.threads or CPU_COUNT) / CPU_COUNT))

    def counts_for(self, cores: float | None, memory: float | str | None, rounding: Callable[[float], int]) -> list[int]:
        """Returns the worker counts that provide `cores` threads and `memory`, omitting an argument that is None."""
        threads = self.threads or (None if self.are_pods else CPU_COUNT)
        counts = []
        for total, per_worker, argument in (
            (cores, threads, "threads_per_worker"),
            (None if memory is None else parse_bytes(memory), self._dask_memory_limit(), "memory"),
        ):
            if total is None:
                continue
            if not per_worker:
                raise ValueError(f"cannot compute the number of workers unless {argument} is set")
            counts.append(rounding(total / per_worker))
        return counts

    def _command(self, scheduler: str, network: Sequence[str]) -> list[str]:
        # With `more_memory`, the fleet's limit grows beyond Dask's.
        enforces_memory = "more_memory" not in self.keys
        if self.pool:
            python = self.pool.hire([CONFIG_VARIABLE, *(self._nanny_environment() | self._environment())])
            code = program("hired", enforces_memory)
        elif self.are_pods:
            python, code = ["python"], DRAINABLE_WORKER
        else:
            python, code = [sys.executable], program("local", enforces_memory)
        command = [*python, "-c", code.replace("$", "$$"), scheduler, "--no-nanny"]
        arguments = [str(argument) for argument in self.worker_args]
        if not any(item.startswith(("--host", "--interface", "--listen-address")) for item in arguments):
            command += network
        if not self.are_pods and not any(item.startswith("--dashboard") for item in arguments):
            command.append("--no-dashboard")  # a dashboard doubles the startup time; `LocalCluster` omits it too
        if not any(item.startswith("--dashboard-address") for item in arguments):
            command += ["--dashboard-address", f"{LOOPBACK}:0"]  # Dask always serves HTTP there, without authentication
        # The fleet's registration timeout applies by then. The value is high because plugins may install packages at startup.
        command += ["--name", "$(EVENKEEL_EXECUTOR_ID)", "--death-timeout", "600"]
        if self.threads is not None:
            command += ["--nthreads", str(self.threads)]
        if self.memory is not None or self._are_here:
            command += ["--memory-limit", str(self._dask_memory_limit())]
        if self.resources:
            command += [
                "--resources",
                " ".join(f"{name}={float(value)!r}" for name, value in self.resources.items()),
            ]
        return [*command, *(argument.replace("$", "$$") for argument in arguments)]

    def _nanny_environment(self) -> dict[str, str]:
        """Returns the variables that Dask's nanny would set. A pool's group decides on those that have their default value."""
        settings = [dask.config.get(f"distributed.nanny.{kind}", None) or {} for kind in ("pre-spawn-environ", "environ")]
        before, after = ({str(name): str(value) for name, value in item.items() if value is not None} for item in settings)
        return (dict(before.items() - STARTUP_ENV.items()) if self.pool else before) | after

    def _environment(self) -> dict[str, str]:
        env = self._nanny_environment()
        if self._are_here:
            env = {name: value for name, value in env.items() if name not in os.environ}
        if self.are_pods or os.environ.get("PYTHONHASHSEED", "random") == "random":
            env.setdefault("PYTHONHASHSEED", HASH_SEED)
        return {name: str(value).replace("$", "$$") for name, value in sorted({**env, **self.env}.items())}

    def _requirements(self) -> dict[str, Any]:
        requests = {} if self.cpu is None or not self.are_pods else {"cpu": str(self.cpu)}
        is_enforced = self.limit and not self.pool and not self.dask_limit_only
        return {**requests, "memory": str(self.limit)} if is_enforced else requests

    def group(self, scheduler: str, target: int, network: Sequence[str] = ()) -> dict[str, Any]:
        """Returns the group's fleet file keys. `scheduler` is the scheduler's address, and `network` selects where workers
        listen.
        """
        keys: dict[str, Any] = {"target": target}
        command, env, requests = self._command(scheduler, network), self._environment(), self._requirements()
        if self.are_pods and self.template is None:
            keys |= {"image": self.image, "command": command, "env": env, "resources": requests}
            return {**keys, **self.keys}
        template: dict[str, Any] = copy.deepcopy(dict(self.template or {}))
        spec = template.setdefault("spec", {})
        containers = spec.setdefault("containers", [])
        if not containers:
            containers.append({})
        worker = containers[0]
        worker.setdefault("name", "executor")
        if self.image is not None:
            worker["image"] = self.image
        worker["command"], worker["args"] = command, []
        own_env = [{"name": name, "value": value} for name, value in env.items()]
        worker["env"] = [*(item for item in worker.get("env", []) if item.get("name") not in env), *own_env]
        if requests:
            resources = worker.setdefault("resources", {})
            resources["requests"] = {**resources.get("requests", {}), **requests}
            if "memory" in requests:
                resources["limits"] = {**resources.get("limits", {}), "memory": requests["memory"]}
        if not self.are_pods:
            worker["image"] = "none"
            spec["terminationGracePeriodSeconds"] = CLOSE_TIMEOUT
            keys["inherit_env"] = "all"
        return {**keys, "template": template, **self.keys}


def worker_environment(security: Security, pool: Pool | None = None) -> dict[str, str]:
    """Returns the environment for workers: this process's variables, plus its Dask config, certificates and module path."""
    directories = [os.path.abspath(directory) for directory in sys.path]
    if pool and not pool.check_versions:  # another version of Python needs its own library and packages
        installed = (*site.getsitepackages(), site.getusersitepackages(), sysconfig.get_path("stdlib"))
        directories = [item for item in directories if not any(Path(item).is_relative_to(root) for root in installed)]
    path = os.pathsep.join(directories)
    settings = {"comm": tls_config(security), "worker": _preloads()}
    return {**os.environ, "PYTHONPATH": path, CONFIG_VARIABLE: serialize_config({"distributed": settings})}


def pod_environment(security: Security) -> dict[str, str]:
    """Returns the environment for an `evenkeel` command whose workers are pods: this process's variables, plus their key."""
    config = pod_config(security)
    return {**os.environ, SECRET_VARIABLE: config} if config else dict(os.environ)


def _preloads() -> dict[str, Any]:
    """Returns the workers' preload config, starting with the preloads that a nanny would otherwise run."""
    preloads: list[str] = []
    arguments: list[list[str]] = []
    for kind in ("nanny", "worker"):
        modules = dask.config.get(f"distributed.{kind}.preload", None) or []
        modules = [modules] if isinstance(modules, str) else list(modules)
        configured = dask.config.get(f"distributed.{kind}.preload-argv", None) or []
        preloads += modules
        # As in Dask, a flat list of arguments applies to every module.
        arguments += [configured] * len(modules) if not configured or isinstance(configured[0], str) else configured
    return {"preload": preloads, "preload-argv": arguments}


def _parse_cpu(cpu: float | str) -> float:
    """Parses a Kubernetes CPU quantity, such as "500m"."""
    text = str(cpu).strip()
    return float(text[:-1]) / 1000 if text.endswith("m") else float(text)
