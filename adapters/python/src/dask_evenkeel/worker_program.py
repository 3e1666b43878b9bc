"""The program of a worker: `dask worker`, plus the duties of Dask's nanny other than replacing a dead worker.

Worker images don't contain this package, so the cluster passes this file's text to `python -c`. It imports nothing from the
package, and imports Dask only after it has prepared the config.
"""

from __future__ import annotations

import asyncio
import atexit
import base64
import errno
import faulthandler
import functools
import gc
import itertools
import os
import pickle
import signal
import subprocess
import sys
import tempfile
import types
from contextlib import suppress
from typing import Any, Literal, NoReturn

#: Seconds that a worker gets to close before it is killed, as under a nanny.
CLOSE_TIMEOUT = 4
#: Seconds that the process gets to exit after that, which matters with a long grace period.
EXIT_TIMEOUT = 10
#: The close reason that makes a worker restart in place.
RESTART_REASON = "evenkeel-restart"
#: The variable from which Dask reads inherited config, and the key in that config for the values that are not JSON.
CONFIG_VARIABLE, PICKLED_KEY = "DASK_INTERNAL_INHERIT_CONFIG", "evenkeel-pickled"
#: The variable that the `evenkeel` command passes on to each pod in a Secret.
SECRET_VARIABLE = "EVENKEEL_EXECUTOR_SECRET"  # noqa: S105
#: Set in a process that has restarted, and in a pool's executor that runs in its client's directory.
RESTARTED_VARIABLE, CLIENT_DIR_VARIABLE = "EVENKEEL_WORKER_RESTARTED", "EVENKEEL_IN_CLIENT_DIR"
#: The operations that this program and `EvenkeelScheduler` add to Dask's protocol.
START_OP, PRIVATE_FILES_OP, UNMOVABLE_OP = "evenkeel_start_worker", "evenkeel-private-files", "evenkeel_find_unmovable"

Kind = Literal["local", "hired", "pod"]

#: A separate process watches the worker's memory, because a task may hold the GIL while it allocates.
MEMORY_MONITOR = """
import os, select, sys
pid, statm, lifeline, limit, interval = *map(int, sys.argv[1:5]), float(sys.argv[5])
try:
    while not select.select([lifeline], [], [], interval)[0]:
        used = int(os.pread(statm, 200, 0).split()[1]) * os.sysconf("SC_PAGE_SIZE")
        if used > limit:
            os.write(1, f"\\nkilled: memory use of {-(-used >> 20)} MiB exceeded the limit of {limit >> 20} MiB\\n".encode())
            os.kill(pid, 9)
            break
except ProcessLookupError:
    pass
"""


def working_directory() -> str:
    """Like `os.getcwd`, whose error does not name a directory that was deleted."""
    try:
        return os.getcwd()
    except FileNotFoundError:
        path = os.readlink("/proc/self/cwd").removesuffix(" (deleted)")
        raise FileNotFoundError(errno.ENOENT, "the working directory was deleted", path) from None


def import_dask() -> None:
    """Imports Dask with the cluster's config. Imports dominate startup; without GC and with C YAML they take a sixth less."""
    import yaml  # type: ignore[import-untyped,unused-ignore]

    gc.disable()
    loaders: Any = yaml
    safe, fast = yaml.SafeLoader, getattr(yaml, "CSafeLoader", yaml.SafeLoader)
    loaders.SafeLoader = fast
    __import__("dask.config")
    loaders.SafeLoader = safe  # unpickling may import the user's modules
    restore_pickled_config()
    loaders.SafeLoader = fast
    __import__("distributed.cli.dask_worker")
    loaders.SafeLoader = safe
    gc.enable()


def restore_pickled_config() -> None:
    """Restores the settings that are not JSON. The worker starts without one that needs a missing module."""
    from dask import config

    pickled = config.config.pop(PICKLED_KEY, [])
    for path, data in pickled:
        try:
            value, parent = pickle.loads(base64.b64decode(data)), config.config  # noqa: S301
            for key in path[:-1]:
                parent = parent.setdefault(config.canonical_name(key, parent), {})
            parent[config.canonical_name(path[-1], parent)] = value
        except Exception as error:
            print("cannot restore the Dask setting", ".".join(path) + ":", repr(error), file=sys.stderr)
    if pickled:  # DASK_* variables override inherited config
        variables = {name: value for name, value in os.environ.items() if name != CONFIG_VARIABLE}
        config.update(config.config, config.collect_env(variables))


def fail_unloadable_tasks() -> None:
    """Makes a task that cannot be unpickled raise that error. Dask would close four workers, and report `KilledWorker`."""
    from dask._task_spec import Task
    from distributed.protocol import core

    protocol: Any = core
    loads = protocol.pickle.loads

    def raise_error(error: Exception) -> None:
        raise error

    def load_task(*args: Any, **options: Any) -> Any:
        try:
            return loads(*args, **options)
        except (ImportError, AttributeError) as error:
            note = "The worker cannot load this task: install the module there, or send it with client.upload_file()."
            if hasattr(error, "add_note"):
                error.add_note(note)
            return Task("unloadable", functools.partial(raise_error, error))

    protocol.pickle = types.SimpleNamespace(**{**vars(protocol.pickle), "loads": load_task})


def monitor_memory(limit: int | None) -> None:
    """Kills this process when it exceeds Dask's share of `limit`. As under a nanny, its subprocesses don't count."""
    from dask import config, utils

    fraction = config.get("distributed.worker.memory.terminate")
    if not limit or not fraction or os.getpid() == 1:  # PID 1 cannot be killed from inside its container
        return
    interval = utils.parse_timedelta(config.get("distributed.worker.memory.monitor-interval"))
    statm, (lifeline, _) = os.open("/proc/self/statm", os.O_RDONLY), os.pipe()  # the write end closes with this process
    arguments = map(str, (os.getpid(), statm, lifeline, int(limit * fraction), interval))
    # The shell detaches the monitor, so that tasks don't find it among their children.
    command = ["/bin/sh", "-c", '"$@" &', "sh", sys.executable, "-I", "-S", "-c", MEMORY_MONITOR, *arguments]
    subprocess.run(command, pass_fds=(statm, lifeline), check=True)
    os.close(statm)
    os.close(lifeline)


def kill_subprocesses() -> None:
    """Kills this process's descendants, including the orphans that its supervisor has adopted."""
    import psutil

    def marker(process: Any) -> Any:
        with suppress(psutil.Error):
            return process.environ().get("EVENKEEL_PROCESS_MARKER")

    own = psutil.Process()
    lineage = [own, *itertools.takewhile(lambda parent: marker(own) and marker(parent) == marker(own), own.parents())]
    children = [child for parent in {own, lineage[-1]} for child in parent.children() if child not in lineage]
    for child in children:
        with suppress(psutil.Error):
            for process in [child, *child.children(recursive=True)]:
                with suppress(psutil.Error):
                    process.kill()
        with suppress(ChildProcessError):
            os.waitpid(child.pid, 0)


async def find_unmovable(worker: Any, keys: list[Any]) -> list[int]:
    """Returns the indexes of the keys whose values do not survive serialization. Spilled values have been serialized."""
    from distributed.protocol.serialize import deserialize, serialize

    def fails(value: Any) -> bool:
        try:
            deserialize(*serialize(value, on_error="raise"))
        except Exception:
            return True
        return False

    in_memory = getattr(worker.data, "fast", worker.data)
    values = {index: in_memory[key] for index, key in enumerate(keys) if key in in_memory}
    return await asyncio.to_thread(lambda: [index for index, value in values.items() if fails(value)])


class Program:
    """Runs one worker. Unlike `dask worker`, it does not wait for running tasks when it closes."""

    def __init__(self, kind: Kind, enforces_memory: bool) -> None:
        self.kind, self.enforces_memory = kind, enforces_memory
        self.has_restarted = bool(os.environ.pop(RESTARTED_VARIABLE, None))
        self.directory = working_directory()
        #: The variables for a restart. Nanny plugins add to them through `Worker.env`.
        self.env = dict(os.environ)
        self.restarts = self.has_closed = False
        #: The nanny plugins that ran before the registration, which offers them again.
        self.started_plugins: dict[str, bytes] = {}
        #: The known entries of the working directory, if that is private to a pool's executor.
        self.private_files: set[str] | None = None
        if kind == "hired" and CLIENT_DIR_VARIABLE not in os.environ:
            if os.path.samefile(tempfile.gettempdir(), self.directory):  # temporary files are not results
                os.environ["TMPDIR"] = tempfile.tempdir = tempfile.mkdtemp()
            self.private_files = set(os.listdir(self.directory))

    def run(self) -> NoReturn:
        # This handler applies before and after Dask's own. PID 1 ignores SIGTERM by default.
        signal.signal(signal.SIGTERM, lambda *_: None if self.has_closed and not self.restarts else os._exit(143))
        import_dask()
        if self.kind != "local":
            fail_unloadable_tasks()
        from distributed import Worker
        from distributed.cli import dask_worker

        def wrap(owner: Any, name: str, wrapper: Any) -> None:
            original = getattr(owner, name)

            async def wrapped(*args: Any, **options: Any) -> Any:
                return await wrapper(original, *args, **options)

            setattr(owner, name, functools.wraps(original)(wrapped))

        Worker.env = self.env  # type: ignore[attr-defined]
        wrap(Worker, "start_unsafe", self.start)
        wrap(Worker, "plugin_add", self.add_plugin)
        wrap(Worker, "close", self.close)
        wrap(dask_worker, "wait_for_signals", self.close_on_signal)
        status: Any = 1
        try:
            dask_worker.main(prog_name="dask worker")
        except SystemExit as error:
            status = error.code or 0
        except BaseException:
            sys.excepthook(*sys.exc_info())
        self.finish(status if isinstance(status, int) else 1)

    def finish(self, status: int) -> NoReturn:
        """Exits, or executes this program again, so that a pod keeps its node and a worker its name."""
        atexit._run_exitfuncs()
        sys.stdout.flush()
        sys.stderr.flush()
        if self.restarts:
            kill_subprocesses()
            os.chdir(self.directory)
            os.execve(sys.executable, sys.orig_argv, {**self.env, RESTARTED_VARIABLE: "1"})  # noqa: S606
        os._exit(status)

    async def start(self, dask_start: Any, worker: Any) -> Any:
        """Starts the worker in a nanny's order: nanny plugins, preloads, registration."""
        from distributed.comm.core import connect
        from tornado.ioloop import PeriodicCallback

        worker.handlers[UNMOVABLE_OP] = types.MethodType(find_unmovable, worker)
        if self.enforces_memory:
            monitor_memory(worker.memory_manager.memory_limit)
        if self.private_files is not None:
            worker.periodic_callbacks[PRIVATE_FILES_OP] = PeriodicCallback(lambda: self.report_private_files(worker), 500)
        # While this connection is open, the scheduler delays nanny plugins that the worker would miss.
        comm = await connect(worker.scheduler.address, timeout=worker.death_timeout, **worker.connection_args)
        await comm.write({"op": START_OP, "worker": worker.name, "reply": False})
        plugins, start_preloads = await comm.read(), worker.preloads.start

        async def start_plugins_and_preloads() -> None:
            before = dict(self.env)
            for name, plugin in plugins.items():
                await worker.plugin_add(plugin=plugin, name=name)
            self.started_plugins = plugins
            if self.env != before and not self.has_restarted:  # the earlier workers had these variables from their start
                await worker.close(reason=RESTART_REASON)
                self.finish(0)
            await start_preloads()

        worker.preloads.start = start_plugins_and_preloads
        try:
            return await dask_start(worker)
        finally:
            self.started_plugins = {}
            await comm.close()

    async def add_plugin(self, dask_add: Any, worker: Any, plugin: Any, name: str | None = None, **options: Any) -> Any:
        if name in self.started_plugins and self.started_plugins.pop(name) == plugin:
            return {"status": "OK"}
        return await dask_add(worker, plugin, name, **options)

    def report_private_files(self, worker: Any) -> None:
        """Reports new files in a private working directory to the scheduler, because the user expects them elsewhere."""
        with suppress(OSError):
            if self.private_files is not None and (names := set(os.listdir(self.directory)) - self.private_files):
                self.private_files |= names
                worker.batched_send({"op": PRIVATE_FILES_OP, "names": sorted(map(ascii, names))})

    async def close(self, dask_close: Any, worker: Any, *args: Any, **options: Any) -> Any:
        self.restarts |= options.get("reason") == RESTART_REASON
        is_first = worker.status.name not in ("closing", "closed")
        self.report_private_files(worker)
        try:
            return await dask_close(worker, *args, **{**options, "executor_wait": False})
        finally:
            if is_first:
                self.has_closed = True
                worker._event_finished.set()  # if this call was cancelled, later calls would wait for it forever
                self.limit_exit()

    def limit_exit(self) -> None:
        """Ends the process if its exit hangs: a task may hold the GIL, or a coroutine may ignore its cancellation."""
        faulthandler.dump_traceback_later(CLOSE_TIMEOUT if self.restarts else EXIT_TIMEOUT, exit=True)

    async def close_on_signal(self, wait_for_signals: Any) -> Any:
        """Waits for a signal, and closes the worker. Dask would cancel its coroutines, and with them the plugins' teardown."""
        from distributed import Worker

        received = await wait_for_signals()
        try:
            workers = [worker for worker in Worker._instances if worker.status.name != "init"]
            if self.kind != "local":
                await self.wait_if_draining(workers)
            await asyncio.gather(*(worker.close(reason=f"signal-{received}") for worker in workers))
        finally:
            self.restarts = False
            self.limit_exit()
        return received

    async def wait_if_draining(self, workers: list[Any]) -> None:
        """Lets an evicted worker hand over its results, if its drain starts within 5 s. The scheduler closes it afterwards."""
        for _ in range(50):
            states = {worker.status.name for worker in workers}
            if "closing_gracefully" in states:
                await asyncio.Event().wait()
            if "running" not in states:
                return
            await asyncio.sleep(0.1)


def main(kind: Kind, enforces_memory: bool) -> NoReturn:
    """Runs `dask worker` with this process's arguments."""
    if SECRET_VARIABLE in os.environ:
        os.environ[CONFIG_VARIABLE] = os.environ.pop(SECRET_VARIABLE)
    sys.stdout.reconfigure(line_buffering=True)  # type: ignore[union-attr]
    if kind != "pod" and sys.path[0] == "":  # a file in the working directory must not shadow the program's modules
        sys.path.append(sys.path.pop(0))
    Program(kind, enforces_memory).run()
