"""Translates the specification of Dask workers into a group of a fleet file."""

from __future__ import annotations

import copy
import math
import os
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

import dask.config
from dask.system import CPU_COUNT
from dask.utils import parse_bytes
from distributed.security import Security
from distributed.system import MEMORY_LIMIT

from dask_evenkeel.config import CONFIG_VARIABLE, RESTORE_PICKLED, serialize_config
from dask_evenkeel.isolation import LOOPBACK, pod_config, tls_config
from dask_evenkeel.pool import Pool
from dask_evenkeel.standby import STARTUP_ENV

#: Seconds between SIGTERM and SIGKILL for a local worker. No worker may remain 5 s after its program was killed.
GRACE_PERIOD = 2
#: The close reason that makes a worker restart in place.
RESTART_REASON = "evenkeel-restart"
#: The variable that the `evenkeel` command passes on to each pod in a Secret.
SECRET_VARIABLE = "EVENKEEL_EXECUTOR_SECRET"  # noqa: S105
#: All workers must share one hash seed, as they do under a nanny, because Dask partitions data by hash.
HASH_SEED = STARTUP_ENV["PYTHONHASHSEED"]

#: The worker program: `dask worker` with a faster exit. The original waits for running tasks whose results are no longer needed,
#: first for 30 s and then until they finish. When the scheduler requests a restart, the process re-executes itself, so a pod
#: keeps its node. The program is passed as source code because worker images don't contain this package.
WORKER = f"""
import atexit, gc, os, signal, sys, yaml
signal.signal(signal.SIGTERM, lambda *_: os._exit(143))  # until Dask installs its handler; PID 1 ignores SIGTERM by default
if {SECRET_VARIABLE!r} in os.environ:
    os.environ[{CONFIG_VARIABLE!r}] = os.environ.pop({SECRET_VARIABLE!r})
gc.disable()  # imports dominate startup; disabling GC and using the C YAML loader shortens them by a sixth
safe, fast = yaml.SafeLoader, getattr(yaml, "CSafeLoader", yaml.SafeLoader)
yaml.SafeLoader = fast
import dask.config
yaml.SafeLoader = safe  # unpickling may import the user's modules
{RESTORE_PICKLED}
yaml.SafeLoader = fast
from distributed import Worker
from distributed.cli import dask_worker
yaml.SafeLoader = safe
gc.enable()
Worker.env = dict(os.environ)
restart, dask_close = False, Worker.close
async def close(self, *args, **options):
    global restart
    restart = restart or options.get("reason") == {RESTART_REASON!r}
    is_first = self.status.name != "closing"
    try:
        return await dask_close(self, *args, **{{**options, "executor_wait": False}})
    finally:
        if is_first:  # if a signal has cancelled this call, later calls would wait for it forever
            self._event_finished.set()
Worker.close = close
status = 1
try:
    dask_worker.main(prog_name="dask worker")
except SystemExit as error:
    status = error.code or 0
finally:
    if sys.exc_info()[0]:
        sys.excepthook(*sys.exc_info())
    atexit._run_exitfuncs()
    sys.stdout.flush()
    sys.stderr.flush()
    if restart:
        os.execve(sys.executable, sys.orig_argv, Worker.env)
    os._exit(status if isinstance(status, int) else 1)
"""

#: The part of the worker program that turns a task that cannot be unpickled, usually for lack of a module, into a task that
#: raises that error. Dask would close the worker instead, and report `KilledWorker` after the task has closed four of them.
FAIL_UNLOADABLE_TASKS = """
import distributed.protocol.core, functools, types
def raise_error(error):
    raise error
def load_task(*args, loads=distributed.protocol.core.pickle.loads, **options):
    try:
        return loads(*args, **options)
    except (ImportError, AttributeError) as error:
        from dask._task_spec import Task
        if hasattr(error, "add_note"):
            error.add_note("The worker cannot load this task: install the module there, or send it with client.upload_file().")
        return Task("unloadable", functools.partial(raise_error, error))
distributed.protocol.core.pickle = types.SimpleNamespace(**{**vars(distributed.protocol.core.pickle), "loads": load_task})
"""

#: The worker program for pods and pools. An evicted pod has a grace period in which to hand over its results, so the worker
#: ignores SIGTERM if it is draining or starts to within 5 s. The scheduler closes it after the drain.
DRAINABLE_WORKER = WORKER.replace(
    "status = 1\n",
    FAIL_UNLOADABLE_TASKS
    + """
import asyncio, threading
signals = dask_worker.wait_for_signals
async def wait_unless_draining():
    received = await signals()
    try:
        for _ in range(50):
            states = {worker.status.name for worker in Worker._instances}
            if "closing_gracefully" in states:
                await asyncio.Event().wait()
            if "running" not in states:
                break
            await asyncio.sleep(0.1)
    finally:
        # Dask now cancels its coroutines and waits for them. One that ignores this would use up the whole grace period.
        watchdog = threading.Timer(10, os._exit, [128 + received])
        watchdog.daemon = True
        watchdog.start()
    return received
dask_worker.wait_for_signals = wait_unless_draining
status = 1
""",
    1,
)


@dataclass(frozen=True)
class Workers:
    """The specification of a group's workers: pods with `image` or `template`, hired with `pool`, otherwise local processes."""

    #: The pods' image. It needs the same Python and Dask versions as this program.
    image: str | None = None
    #: CPUs that a pod requests, such as 2 or "500m".
    cpu: float | str | None = None
    #: The memory limit of a worker, such as "8GiB", or 0 for none. A worker that exceeds it is killed and replaced.
    memory: float | str | None = None
    #: Dask's memory limit for a local worker without `memory`. It controls spilling to disk and is not enforced. The default is a
    #: share of the machine's memory in proportion to the worker's threads.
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
        if self.memory is not None or not self.are_local:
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
        python, worker = ([sys.executable], WORKER) if self.are_local else (["python"], DRAINABLE_WORKER)
        if self.pool:
            python = self.pool.hire([CONFIG_VARIABLE, *self._environment()])
        command = [*python, "-c", worker.strip(), scheduler, "--no-nanny"]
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
        if self.memory is not None or self.are_local:
            command += ["--memory-limit", str(self._dask_memory_limit())]
        if self.resources:
            command += [
                "--resources",
                " ".join(f"{name}={float(value)!r}" for name, value in self.resources.items()),
            ]
        return [*command, *(argument.replace("$", "$$") for argument in arguments)]

    def _environment(self) -> dict[str, str]:
        # Dask's nanny normally sets these variables, but these workers run without one because Evenkeel replaces them.
        kinds = ("environ",) if self.pool else ("pre-spawn-environ", "environ")
        settings = [dask.config.get(f"distributed.nanny.{kind}", None) or {} for kind in kinds]
        env = {str(name): str(value) for variables in settings for name, value in variables.items() if value is not None}
        if self.are_local:
            env = {name: value for name, value in env.items() if name not in os.environ}
        if self.are_pods or os.environ.get("PYTHONHASHSEED", "random") == "random":
            env.setdefault("PYTHONHASHSEED", HASH_SEED)
        return env | {name: str(value).replace("$", "$$") for name, value in self.env.items()}

    def _requirements(self) -> dict[str, Any]:
        requests = {} if self.cpu is None or not self.are_pods else {"cpu": str(self.cpu)}
        limit = self.limit
        return {**requests, "memory": str(limit)} if limit and not self.pool else requests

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
            spec["terminationGracePeriodSeconds"] = GRACE_PERIOD
            keys["inherit_env"] = "all"
        return {**keys, "template": template, **self.keys}


def worker_environment(security: Security) -> dict[str, str]:
    """Returns the environment for workers: this process's variables, plus its Dask config, certificates and module path."""
    path = os.pathsep.join(os.path.abspath(directory) for directory in sys.path)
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
