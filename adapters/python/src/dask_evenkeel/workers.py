"""What a group of Dask workers is in a fleet: the keys of its group."""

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

from dask_evenkeel.pool import Pool
from dask_evenkeel.standby import EARLY

#: What a process has to end in after it was asked to: nothing may be left 5 s after its notebook was killed.
GRACE = 2
#: Why a worker closes that is to begin anew.
ANEW = "begin anew"
#: All workers need the same, as those with a nanny have: Dask finds by hashes what belongs together.
HASH_SEED = EARLY["PYTHONHASHSEED"]
#: Where workers find the Dask settings of this program.
SETTINGS = "DASK_INTERNAL_INHERIT_CONFIG"

#: `dask worker`, but for its end: that would wait for tasks whose results nobody wants any more, for 30 s and then for as long as
#: they take. It is given as text, since images have no file of this package.
#: Where its scheduler asks for a restart, the same process begins anew: a pod keeps its place.
WORKER = f"""
import atexit, gc, os, signal, sys, yaml
signal.signal(signal.SIGTERM, lambda *_: os._exit(143))  # until Dask has its own: the first process of a pod ignores it otherwise
gc.disable()  # imports are most of a start: without this, and with C for Dask's settings, they take a sixth less
safe, yaml.SafeLoader = yaml.SafeLoader, getattr(yaml, "CSafeLoader", yaml.SafeLoader)
from distributed import Worker
from distributed.cli import dask_worker
yaml.SafeLoader = safe
gc.enable()
Worker.env = dict(os.environ)
anew, end = False, Worker.close
async def close(self, *args, **options):
    global anew
    anew = anew or options.get("reason") == {ANEW!r}
    return await end(self, *args, **{{**options, "executor_wait": False}})
Worker.close = close
status = 1
try:
    dask_worker.main(prog_name="dask worker")
except SystemExit as end:
    status = end.code or 0
finally:
    if sys.exc_info()[0]:
        sys.excepthook(*sys.exc_info())
    atexit._run_exitfuncs()
    sys.stdout.flush()
    sys.stderr.flush()
    if anew:
        os.execve(sys.executable, sys.orig_argv, Worker.env)
    os._exit(status if isinstance(status, int) else 1)
"""

#: A pod that is evicted has time to hand on what it holds. So its worker does not end on SIGTERM if it is drained by then, or
#: soon: whoever drains it ends it.
LASTING = WORKER.replace(
    "status = 1\n",
    """
import asyncio
signals = dask_worker.wait_for_signals
async def ask():
    asked = await signals()
    for _ in range(50):
        states = {worker.status.name for worker in Worker._instances}
        if "closing_gracefully" in states:
            await asyncio.Event().wait()
        if "running" not in states:
            break
        await asyncio.sleep(0.1)
    return asked
dask_worker.wait_for_signals = ask
status = 1
""",
    1,
)


@dataclass(frozen=True)
class Workers:
    """What the workers of a group are like. `image` or `template` makes them pods, `pool` hired ones, else they are processes."""

    #: The image of the pods, with the versions of Python and Dask that the notebook has.
    image: str | None = None
    #: CPUs that a pod requests, such as 2 or "500m".
    cpu: float | str | None = None
    #: The memory limit of a worker, such as "8GiB". One that exceeds it is killed and replaced. 0: there is none.
    memory: float | str | None = None
    #: What a process without a limit plans with: it writes results to disk before it has more. By default its part of the
    #: machine's memory, by its threads.
    planned_memory: int | None = None
    #: How many tasks a worker runs at a time. By default as many as a pod requests CPUs, rounded up; if it requests none, as many
    #: as its node has.
    threads: int | None = None
    #: More environment variables.
    env: Mapping[str, str] = field(default_factory=dict)
    #: Dask's abstract resources, such as {"GPU": 1}, by which tasks choose their workers.
    resources: Mapping[str, float] = field(default_factory=dict)
    #: More arguments of `dask worker`.
    worker_args: Sequence[str] = ()
    #: A PodTemplateSpec for what else the pods need; its first container becomes the worker.
    template: Mapping[str, Any] | None = None
    #: More keys of the group, as in a fleet file.
    keys: Mapping[str, Any] = field(default_factory=dict)
    #: The pool that they are hired from. It decides on their image, CPUs and memory; `memory` is what Dask plans with.
    pool: Pool | None = None

    def __post_init__(self) -> None:
        if self.pool and (self.are_pods or self.cpu is not None):
            raise ValueError("pool: its executors are there already, so it does not go with image, template or cpu")
        if self.pool and self.threads is None:
            object.__setattr__(self, "threads", 1)
        if isinstance(self.worker_args, str):
            raise TypeError("worker_args: a list of arguments, as ['--lifetime', '1h'], not a text")
        if self.threads is not None and (isinstance(self.threads, bool) or self.threads < 1):
            raise ValueError(f"threads: at least 1, not {self.threads}")
        if self.limit < 0:
            raise ValueError(f"memory: at least 0, not {self.memory}")
        if self.are_pods and self.threads is None and (cpus := self._cpus()):
            object.__setattr__(self, "threads", cpus)

    @property
    def are_pods(self) -> bool:
        """Whether they run in Kubernetes."""
        return self.image is not None or self.template is not None

    @property
    def are_own(self) -> bool:
        """Whether they are processes that are started on this machine, and share what it has."""
        return not (self.are_pods or self.pool)

    def _cpus(self) -> int | None:
        """How many CPUs a pod has by what it asks for. Dask itself knows those of its node only."""
        containers = ((self.template or {}).get("spec") or {}).get("containers") or [{}]
        inside = containers[0].get("resources") or {}
        asked = (self.keys.get("resources"), {"cpu": self.cpu}, inside.get("requests"), inside.get("limits"))
        given = next((it["cpu"] for it in asked if it and it.get("cpu") is not None), None)
        return None if given is None else math.ceil(_quantity(given)) or None

    @property
    def limit(self) -> int:
        """The memory limit of a worker in bytes; 0: there is none."""
        return int(parse_bytes(self.memory or 0))

    def _plan(self) -> int:
        if self.memory is not None or not self.are_own:
            return self.limit
        return self.planned_memory or int(MEMORY_LIMIT * min(1, (self.threads or CPU_COUNT) / CPU_COUNT))

    def holding(self, cores: float | None, memory: float | str | None, whole: Callable[[float], int]) -> list[int]:
        """How many of them have so many threads, and how many so much memory; `whole` rounds. Nothing for None."""
        threads = self.threads or (None if self.are_pods else CPU_COUNT)
        numbers = []
        for wanted, each, argument in (
            (cores, threads, "threads_per_worker"),
            (None if memory is None else parse_bytes(memory), self._plan(), "memory"),
        ):
            if wanted is None:
                continue
            if not each:
                raise ValueError(f"without {argument}, nobody knows how many workers that is")
            numbers.append(whole(wanted / each))
        return numbers

    def _command(self, scheduler: str, network: Sequence[str]) -> list[str]:
        python, worker = ([sys.executable], WORKER) if self.are_own else (["python"], LASTING)
        if self.pool:
            python = self.pool.hire([SETTINGS, *self._environment()])
        command = [*python, "-c", worker.strip(), scheduler, "--no-nanny"]
        arguments = [str(argument) for argument in self.worker_args]
        if not any(it.startswith(("--host", "--interface", "--listen-address")) for it in arguments):
            command += network
        if not self.are_pods and not any(it.startswith("--dashboard") for it in arguments):
            command.append("--no-dashboard")  # with it they take twice as long to start; `LocalCluster` does without, too
        # By then the fleet gives it up. Plugins that install something take their time.
        command += ["--name", "$(EVENKEEL_EXECUTOR_ID)", "--death-timeout", "600"]
        if self.threads is not None:
            command += ["--nthreads", str(self.threads)]
        if self.memory is not None or self.are_own:
            command += ["--memory-limit", str(self._plan())]
        if self.resources:
            command += [
                "--resources",
                " ".join(f"{name}={float(value)!r}" for name, value in self.resources.items()),
            ]
        return [*command, *(argument.replace("$", "$$") for argument in arguments)]

    def _environment(self) -> dict[str, str]:
        # Dask's nanny would set these, which these workers don't have: Evenkeel replaces them.
        kinds = ("environ",) if self.pool else ("pre-spawn-environ", "environ")
        settings = [dask.config.get(f"distributed.nanny.{kind}", None) or {} for kind in kinds]
        env = {str(name): str(value) for them in settings for name, value in them.items() if value is not None}
        if self.are_own:
            env = {name: value for name, value in env.items() if name not in os.environ}
        if self.are_pods or os.environ.get("PYTHONHASHSEED", "random") == "random":
            env.setdefault("PYTHONHASHSEED", HASH_SEED)
        return env | {name: str(value).replace("$", "$$") for name, value in self.env.items()}

    def _requirements(self) -> dict[str, Any]:
        needs = {} if self.cpu is None or not self.are_pods else {"cpu": str(self.cpu)}
        limit = self.limit
        return {**needs, "memory": str(limit)} if limit and not self.pool else needs

    def group(self, scheduler: str, target: int, network: Sequence[str] = ()) -> dict[str, Any]:
        """The group's keys, for workers of the scheduler at that address; `network` says where they listen."""
        keys: dict[str, Any] = {"target": target}
        command, env, needs = self._command(scheduler, network), self._environment(), self._requirements()
        if self.are_pods and self.template is None:
            keys |= {"image": self.image, "command": command, "env": env, "resources": needs}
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
        ours = [{"name": name, "value": value} for name, value in env.items()]
        worker["env"] = [*(it for it in worker.get("env", []) if it.get("name") not in env), *ours]
        if needs:
            resources = worker.setdefault("resources", {})
            resources["requests"] = {**resources.get("requests", {}), **needs}
            if "memory" in needs:
                resources["limits"] = {**resources.get("limits", {}), "memory": needs["memory"]}
        if not self.are_pods:
            worker["image"] = "none"
            spec["terminationGracePeriodSeconds"] = GRACE
            keys["inherit_env"] = "all"
        return {**keys, "template": template, **self.keys}


def inherited(security: Security) -> dict[str, str]:
    """The environment of processes: that of this one, with its Dask settings, its certificates and the modules that it finds."""
    path = os.pathsep.join(os.path.abspath(folder) for folder in sys.path)
    settings = {"comm": _certificates(security), "worker": _preloads()}
    config = dask.config.merge(dask.config.global_config, {"distributed": settings})
    return {**os.environ, "PYTHONPATH": path, SETTINGS: dask.config.serialize(config)}


def _preloads() -> dict[str, Any]:
    """What the user's settings have Dask's nannies load, the workers load themselves, and first."""
    loads: list[str] = []
    arguments: list[list[str]] = []
    for kind in ("nanny", "worker"):
        modules = dask.config.get(f"distributed.{kind}.preload", None) or []
        modules = [modules] if isinstance(modules, str) else list(modules)
        given = dask.config.get(f"distributed.{kind}.preload-argv", None) or []
        loads += modules
        # One list is for each of them, as Dask has it.
        arguments += [given] * len(modules) if not given or isinstance(given[0], str) else given
    return {"preload": loads, "preload-argv": arguments}


def _quantity(cpu: float | str) -> float:
    """A number of CPUs as Kubernetes writes it, such as "500m"."""
    text = str(cpu).strip()
    return float(text[:-1]) / 1000 if text.endswith("m") else float(text)


def refuse_secrets(security: Security) -> None:
    """Keys that only this program's memory has don't get into pods: whoever sees these would see them."""
    if "\n" in (security.get_tls_config_for_role("worker")["key"] or ""):
        raise ValueError(
            "pods need certificates in files: mount them from a Secret with `template`, "
            "and pass worker_args=['--tls-ca-file', …, '--tls-cert', …, '--tls-key', …]"
        )


def _certificates(security: Security) -> dict[str, Any]:
    """Dask's settings for a worker of a scheduler with that security. Each certificate is a file's path, or its text."""
    tls = security.get_tls_config_for_role("worker")
    if not tls["cert"]:
        return {}
    ca, cert, key = (it if not it or "\n" in it else os.path.abspath(it) for it in (tls["ca_file"], tls["cert"], tls["key"]))
    files = {"ca-file": ca, "ciphers": tls["ciphers"], "worker": {"cert": cert, "key": key}}
    return {"require-encryption": security.require_encryption, "tls": files}
