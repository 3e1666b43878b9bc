"""`EvenkeelCluster`: a Dask cluster whose workers Evenkeel starts, replaces and drains."""

from __future__ import annotations

import asyncio
import atexit
import logging
import time
import uuid
import weakref
from collections.abc import Generator, Mapping, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any, ClassVar, TypeVar

from distributed.core import Status, rpc
from distributed.security import Security
from distributed.system import MEMORY_LIMIT
from distributed.utils import format_dashboard_link, silence_logging_cmgr

from dask_evenkeel import arguments, connection, isolation
from dask_evenkeel.base import GROUP, REQUEST_ERRORS, logger
from dask_evenkeel.command import CommandError, Run
from dask_evenkeel.dashboard import Dashboard
from dask_evenkeel.dashboard_token import TokenGuard
from dask_evenkeel.directory import ClusterDirectory
from dask_evenkeel.fleet import AsyncFleet
from dask_evenkeel.lifecycle import AWAITED, NAME
from dask_evenkeel.pending import PendingWorkers, WorkersFailed
from dask_evenkeel.pool import Pool
from dask_evenkeel.scaling import Scaling, memory_per_worker, validate_count
from dask_evenkeel.scheduler import EvenkeelScheduler
from dask_evenkeel.worker_program import CLOSE_TIMEOUT, working_directory
from dask_evenkeel.workers import Workers, pod_environment, worker_environment

__all__ = [
    "AWAITED",
    "CONFIG",
    "GROUP",
    "NAME",
    "EvenkeelCluster",
    "WorkersFailed",
]

Self = TypeVar("Self", bound="EvenkeelCluster")

#: Fleet config defaults for Dask. The scheduler itself gives up on a task that keeps killing workers, and any worker may be
#: removed at any time. The cluster ends each drain itself, once the worker's tasks have finished.
CONFIG = {
    "drain_timeout": "never",
    "max_failures": 1000,
    "on_max_failures": "back_off",
    "short_life": "never",
    "pending_protection": "0s",
}


class EvenkeelCluster(Scaling, PendingWorkers):
    """A Dask cluster of local processes, of pods (with `image` or `template`), or of workers hired from a `pool`.

    A worker that dies is replaced. Scaling down moves its results to other workers first. The workers exit when this
    process does, even if it is killed. The scheduler and the workers require a TLS key that the cluster generates, and the
    dashboard requires the token in `dashboard_link`, unless you pass `security=False`. Other programs use `connect`.

    >>> cluster = EvenkeelCluster(n_workers=4)
    >>> client = cluster.get_client()
    >>> cluster.adapt(minimum=0, maximum=20)

    Parameters
    ----------
    n_workers
        Number of workers. The default is based on this machine's cores; for pods or a pool it is 1.
    image, cpu, memory, threads_per_worker, env, resources, worker_args, template, keys
        The specification of each worker; see `Workers`.
    pool
        A pool of executors that have already imported Dask: its name on this machine, its URL, or a `Pool`.
    namespace, context
        Where the pods run. The defaults come from the kubeconfig or, inside a cluster, from this program's pod.
    name
        The cluster's name, by which `connect` finds it. The names of its fleet and pods are derived from it.
    config
        Settings of the fleet, as under `config` in a fleet file.
    scheduler_options
        Further arguments of Dask's `Scheduler`, which runs in this process.
    silence_logs
        The minimum level of Dask's log messages to show. None or False shows all of them.
    like_local
        Any other argument of Dask's `LocalCluster`, such as `host`, `security`, `dashboard_address`, `memory_limit` or
        `local_directory`. See docs/python/dask.md for the unsupported ones.
    """

    _instances: ClassVar[weakref.WeakSet[EvenkeelCluster]] = weakref.WeakSet()

    def __init__(
        self,
        n_workers: int | None = None,
        *,
        image: str | None = None,
        cpu: float | str | None = None,
        memory: float | str | None = None,
        threads_per_worker: int | None = None,
        env: Mapping[str, str] | None = None,
        resources: Mapping[str, float] | None = None,
        worker_args: Sequence[str] = (),
        template: Mapping[str, Any] | None = None,
        keys: Mapping[str, Any] | None = None,
        pool: str | Pool | None = None,
        namespace: str | None = None,
        context: str | None = None,
        name: str | None = None,
        config: Mapping[str, Any] | None = None,
        scheduler_options: Mapping[str, Any] | None = None,
        silence_logs: int | str | None = logging.WARNING,
        asynchronous: bool = False,
        loop: Any = None,
        quiet: bool = False,
        **like_local: Any,
    ) -> None:
        are_pods = image is not None or template is not None
        n_workers = None if n_workers is None else validate_count(n_workers)
        pool = Pool(pool) if isinstance(pool, str) else pool
        if are_pods or pool:
            n_workers = 1 if n_workers is None else n_workers
        else:
            n_workers, threads_per_worker = arguments.workers_and_threads(n_workers, threads_per_worker)
        if not like_local.pop("processes", True):
            raise ValueError("processes=False is not supported; use LocalCluster to run workers as threads")
        limit = like_local.pop("memory_limit", "auto")
        has_dask_limit = memory is None and limit != "auto"
        if has_dask_limit:
            memory = MEMORY_LIMIT * limit if isinstance(limit, float) and limit <= 1 else limit or 0
        interval = like_local.pop("scheduler_sync_interval", 1)
        security = {**like_local, **(like_local.get("scheduler_kwargs") or {}), **(scheduler_options or {})}.get("security")
        self._scheduler_options = arguments.for_scheduler(like_local, scheduler_options or {})
        self._is_protected = security is not False
        if self._is_protected:
            self._scheduler_options = isolation.isolate(self._scheduler_options, is_pool_shared=bool(pool and pool.is_shared))
        if isinstance(worker_args, str):
            raise TypeError("worker_args must be a list such as ['--lifetime', '1h'], not a string")
        workers = Workers(
            image=image,
            cpu=cpu,
            memory=memory,
            planned_memory=memory_per_worker(n_workers),
            threads=threads_per_worker,
            env=env or {},
            resources=resources or {},
            worker_args=[*arguments.for_workers(like_local), *worker_args],
            template=template,
            keys=keys or {},
            pool=pool,
            dask_limit_only=has_dask_limit and not are_pods,
        )
        self._groups = {GROUP: workers}
        self._targets = {GROUP: n_workers}
        self._last_manual_target = n_workers
        self._are_pods = are_pods
        # Hired workers wait indefinitely for a free executor in the pool, so their registration must not time out.
        self._config = {**CONFIG, **({"register_timeout": "never"} if pool else {}), **(config or {})}
        self._namespace, self._context = namespace, context
        self.scheduler: EvenkeelScheduler = None  # type: ignore[assignment]
        #: The scheduler's security settings, which clients of this cluster use too.
        self.security: Security | None = None
        self._guard: TokenGuard | None = None
        self._directory: ClusterDirectory | None = None
        self._run: Run | None = None
        # A restarted command gets the same groups, variables and directory, so that late workers start like the first ones.
        self._group_keys = {}
        self._env: dict[str, str] = {}
        self._cwd = working_directory()
        self._api: AsyncFleet | None = None
        self._tasks: set[asyncio.Future[Any]] = set()
        self._draining: set[str] = set()
        self._removed_by_adaptive = set()
        self._chosen_for_removal: set[str] = set()
        self._names = {}
        self._group_by_worker = {}
        self._disconnected = set()
        self._terminated = {}
        self._fatal_error = None
        self._pool_queues = {}
        self._network: list[str] = []
        self._scheduler_watcher: asyncio.Future[None] | None = None
        name = name or f"dask-{uuid.uuid4().hex[:8]}"
        super().__init__(asynchronous=asynchronous, loop=loop, quiet=quiet, name=name, scheduler_sync_interval=interval)
        self._silence = ExitStack()
        for root in ("distributed", "bokeh") if silence_logs else ():
            self._silence.enter_context(silence_logging_cmgr(silence_logs or logging.WARNING, root))
        scheduler_log = logging.getLogger("distributed.scheduler")
        scheduler_log.addFilter(_is_relevant)
        self._silence.callback(scheduler_log.removeFilter, _is_relevant)
        EvenkeelCluster._instances.add(self)
        if not self.called_from_running_loop:
            self._loop_runner.start()
            try:
                self.sync(self._start)
            except BaseException:
                with suppress(Exception):
                    self.sync(self._abort_start)
                self._loop_runner.stop()
                raise

    @property
    def dashboard_link(self) -> str:
        """The URL of the scheduler's dashboard, with the token that it requires."""
        server: Any = self.scheduler and self.scheduler.http_server
        if server and server.address == isolation.LOOPBACK:  # Dask assumes the scheduler's host
            link = str(format_dashboard_link(isolation.LOOPBACK, server.port))
        else:
            link = str(super().dashboard_link)
        return f"{link}{'&' if '?' in link else '?'}token={self._guard.token}" if link and self._guard else link

    @property
    def connection_file(self) -> Path:
        """The file with the cluster's address and key. A copy lets another user or machine `connect`, and run any code here."""
        if self._directory is None:
            raise RuntimeError("the cluster has not been started; await it first")
        return self._directory.path / connection.FILE_NAME

    # Startup and shutdown

    async def _start(self) -> None:
        while self.status == Status.starting:
            await asyncio.sleep(0.01)
        if self.status == Status.running:
            return
        if self.status != Status.created:
            raise ValueError("this cluster is closed")
        self.status = Status.starting
        self._lock = asyncio.Lock()
        try:
            options = {"dashboard": True, **self._scheduler_options}
            dashboard = Dashboard(options)
            pool = self._groups[GROUP].pool
            if pool.is_here if pool else not self._are_pods:
                if options.get("host") is None and not options.get("interface"):
                    options["host"] = "127.0.0.1"
                self._network = arguments.network(options)
            scheduler = EvenkeelScheduler(self._termination_of, lambda: sum(self._targets.values()), **options)
            if self._is_protected:
                self._guard = TokenGuard(scheduler.http_server, scheduler.http_application, options.get("http_prefix", "/"))
            self.scheduler = await scheduler
            self.security = security = self.scheduler.security
            self.scheduler.on_restart = lambda worker: self._spawn(self._watch_restart(worker))
            isolation.admit_own_clients()
            self.scheduler_comm = rpc(self.scheduler.address, connection_args=security.get_connection_args("client"))
            self._directory = ClusterDirectory()
            self._group_keys[GROUP] = self._groups[GROUP].group(self.scheduler.address, 0, self._network)
            self._env = pod_environment(security) if self._are_pods else worker_environment(security, pool)
            await self._run_fleet()
            await super()._start()
            details = str(self.name), self.scheduler_address, self.dashboard_link, isolation.client_arguments(security)
            connection.publish(connection.Connection(*details), security, self.connection_file)
            self._scheduler_watcher = asyncio.ensure_future(self._close_with_scheduler())
            self._spawn(self._supervise())
            self._spawn(self._fail_unrunnable_tasks())
            self._spawn(self._log_verdict())
            if pool and pool.timeout is not None:
                await self._wait_until_connected(self._targets[GROUP], pool.timeout)
                await self._wait_until_connected(min(1, self._targets[GROUP]), 60)  # raises if the pool has provided none
            elif not self._are_pods:
                await self._wait_until_connected(self._targets[GROUP], 60)
            if dashboard.enabled:
                self._spawn(dashboard.show(self.scheduler))
        except BaseException:
            self.status = Status.failed
            await self._close()
            raise

    async def _close_with_scheduler(self) -> None:
        """Closes the cluster when the scheduler closes, after its idle timeout or at a client's request."""
        await self.scheduler.finished()
        if self.status == Status.running:
            logger.warning("the Dask scheduler has closed (%s); stopping its workers", self.scheduler.reason)
            await self._close()

    async def _abort_start(self) -> None:
        """Waits for an interrupted start to finish its cleanup, then closes the cluster."""
        while self.status == Status.starting:
            await asyncio.sleep(0.01)
        await self._close()

    def close(self, timeout: float | None = None) -> Any:
        """Stops the workers and the scheduler."""
        closing = super().close(timeout)
        if not self.asynchronous:
            self._loop_runner.stop()
        return closing

    def _fleet_file(self) -> dict[str, Any]:
        """Returns the fleet file for the current groups and targets."""
        groups = {name: {**keys, "target": self._targets[name]} for name, keys in self._group_keys.items()}
        file = {
            "fleet": arguments.fleet_name(str(self.name)),
            "cluster": "kube" if self._are_pods else "process",
            "shutdown": "delete",
            "config": self._config,
            "groups": groups,
        }
        return {**file, "namespace": self._namespace} if self._namespace else file

    async def _run_fleet(self) -> None:
        options = ["--external-engine", *(["--context", self._context] if self._context else [])]
        start = asyncio.to_thread(Run, self.connection_file.parent, self._fleet_file(), options, self._env, cwd=self._cwd)
        starting = asyncio.ensure_future(start)
        try:
            self._run = await asyncio.shield(starting)
        except asyncio.CancelledError:
            self._run = await starting  # the command starts despite the cancellation, and `_close` must stop it
            raise
        self._api = AsyncFleet(self._run.url, self._run.token)

    async def _supervise(self) -> None:
        """Handles the fleet's notices, and restarts the `evenkeel` command if it dies. The new process adopts the workers."""
        since, delay, started_at = "0", 0.0, time.monotonic()
        while self.status == Status.running and self._run:
            with suppress(*REQUEST_ERRORS):
                async for notice in self._fleet.notices(since, patience=0):
                    since = notice.id
                    self._on_notice(notice)
            if self.status != Status.running or not await _wait_for_exit(self._run, 1):
                continue
            if await asyncio.to_thread(self._run.was_ended):  # by the control API, the dashboard or a signal
                self._fatal_error = WorkersFailed("the fleet was shut down")
                logger.warning("%s", self._fatal_error)
                return
            # Restart immediately the first time, then with exponential backoff.
            if time.monotonic() - started_at > 60:
                delay = 0.0
            await asyncio.sleep(delay)
            delay, started_at = min(30.0, 2 * delay + 1), time.monotonic()
            code = self._run.process.returncode
            reason = f"was killed by signal {-code}" if code < 0 else f"exited with status {code}: {self._run.log_tail()}"
            logger.warning("evenkeel %s; restarting it while the workers keep running", reason)
            self._run.stop()  # closes its pipe
            try:
                await self._run_fleet()
            except (CommandError, OSError) as error:
                logger.error("%s", error)
                self._fatal_error = error
                continue
            since, self._fatal_error = "0", None
            for group in list(self._targets):  # targets set while the command was down were not delivered
                self._spawn(self._send_target(group))

    async def _close(self) -> None:
        while self.status == Status.closing:
            await asyncio.sleep(0.05)
        if self.status == Status.closed:
            return
        self.status = Status.closing
        self._stop_adapting()
        for task in list(self._tasks):
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        if self._directory:
            connection.withdraw(self.scheduler_address, self.connection_file)
        if self._api:
            with suppress(*REQUEST_ERRORS):
                await self._fleet.shutdown("delete")
        if self.scheduler and any(workers.pool for workers in self._groups.values()):
            await self._close_hired_workers()
        # Close the scheduler before waiting for the pods: their workers exit at its request, but otherwise use their whole grace
        # period.
        if self.scheduler and self._are_pods:
            await self.scheduler.close()
        has_exited = True
        if self._run:
            self._run.stop()
            # An unreachable Kubernetes cluster may take longer. The command then keeps retrying after this process exits.
            has_exited = await _wait_for_exit(self._run, 60)
        if self.scheduler:
            await self.scheduler.close()
        if self._directory and has_exited:
            self._directory.remove()
        self._silence.close()
        await super()._close()

    async def _close_hired_workers(self) -> None:
        """Waits for the teardown of hired workers, because the fleet waits only for their local proxies."""
        for address in self.scheduler.workers:
            self.scheduler.close_worker(address)
        deadline = time.monotonic() + CLOSE_TIMEOUT
        while self.scheduler.workers and self.scheduler.status == Status.running and time.monotonic() < deadline:
            await asyncio.sleep(0.02)

    def __await__(self: Self) -> Generator[Any, None, Self]:
        async def started() -> Self:
            if self.status == Status.created:
                await self._start()
            return self

        return started().__await__()


async def _wait_for_exit(run: Run, timeout: float) -> bool:
    """Like `run.wait`, but without a thread, because none can be started during interpreter shutdown."""
    deadline = time.monotonic() + timeout
    while run.process.poll() is None and time.monotonic() < deadline:
        await asyncio.sleep(0.02)
    return run.process.poll() is not None


def _is_relevant(record: logging.LogRecord) -> bool:
    """Log filter for two Dask warnings that don't apply here.

    Dask warns that workers without a nanny are not restarted, and about heartbeats from workers that are already exiting.
    """
    return not any(text in str(record.msg) for text in ("do not use a nanny", "heartbeat from unregistered worker"))


@atexit.register
def _close_clusters() -> None:
    for cluster in list(EvenkeelCluster._instances):
        if cluster.status not in (Status.closed, Status.created):
            with suppress(TimeoutError, asyncio.TimeoutError):
                cluster.close(timeout=10)
