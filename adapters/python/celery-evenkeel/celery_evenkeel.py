"""Keeps Evenkeel from removing a Celery worker that has a task.

Call `install(app)` where the app is defined, and set `self_reporting: true` in the workers' group. The worker's main process
then reports for all pool processes, so run one `celery worker` per executor.

Evenkeel deletes a worker only after the worker has confirmed that it has no task and takes no more. A worker that has been
admitted once can therefore keep taking tasks while the driver is unreachable. A new or restarted worker waits for the driver's
first decision, or until its reports have failed for 10 seconds, so that an outage of the driver does not stop the queue.

A worker that receives `stop` ends in three steps:

1. It stops consuming, and requeues the tasks that have not reached its pool.
2. It waits for the pool while its event loop still runs. A warm shutdown would end that loop, which sends heartbeats to the
   broker and enforces time limits. RabbitMQ would then close the connection and deliver running `acks_late` tasks again.
3. It goes through Celery's warm shutdown, which also waits for work that this module cannot see, and returns the remaining
   messages. Only then does it report `drained`.
"""

from __future__ import annotations

import logging
import os
import ssl
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from http import HTTPStatus
from http.client import HTTPException
from typing import Any

from celery import Celery, Task, bootsteps, signals
from celery.exceptions import TaskRevokedError
from celery.worker import state as worker_state

__all__ = ["install"]

logger = logging.getLogger(__name__)

#: Seconds between repetitions of an unchanged report. The group's `report_timeout` must be longer.
REPORT_INTERVAL = 5.0
#: Seconds between checks for a change of state.
POLL_INTERVAL = 0.25
#: Seconds for which one `busy` report covers further tasks, so that short tasks do not each cost a request.
GRANT_DURATION = 1.0
#: Timeout of a request in seconds. It bounds how long a task waits for an unresponsive driver.
REQUEST_TIMEOUT = 2.0
#: Seconds for which an exiting worker retries its `drained` report.
CONFIRM_TIMEOUT = 5.0
#: Seconds for which the reports of a starting worker must have failed before it takes tasks without a decision.
ADMISSION_TIMEOUT = 10.0


def install(app: Celery) -> None:
    """Makes the app's workers report to Evenkeel. Has no effect in a process that is not an Evenkeel executor."""
    if os.environ.get("EVENKEEL_URL") and os.environ.get("EVENKEEL_EXECUTOR_ID"):
        app.steps["consumer"].add(_ReportingStep)


class _Driver:
    """The client of this executor's `work` route."""

    def __init__(self) -> None:
        self._url = f"{os.environ['EVENKEEL_URL'].rstrip('/')}/v1/executors/{os.environ['EVENKEEL_EXECUTOR_ID']}/work"
        token = os.environ.get("EVENKEEL_EXECUTOR_TOKEN")
        self._headers = {"Authorization": f"Bearer {token}"} if token else {}
        # The driver is inside the cluster, and the token must not reach a proxy.
        handlers: list[urllib.request.BaseHandler] = [urllib.request.ProxyHandler({})]
        ca_file, ca_pem = os.environ.get("EVENKEEL_CA_FILE"), os.environ.get("EVENKEEL_CA_PEM")
        if ca_file or ca_pem:
            tls = ssl.create_default_context(cafile=ca_file) if ca_file else ssl.create_default_context(cadata=ca_pem)
            # Python 3.13 would reject a private CA that lacks optional extensions, although curl and older versions accept it.
            tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
            handlers.append(urllib.request.HTTPSHandler(context=tls))
        self._opener = urllib.request.build_opener(*handlers)
        self._problem: str | None = None
        self._failing_since: float | None = None

    @property
    def is_reachable(self) -> bool:
        return self._failing_since is None

    def has_failed_for(self, seconds: float) -> bool:
        since = self._failing_since
        return since is not None and time.monotonic() - since >= seconds

    def send(self, state: str, sequence: int, tasks: int) -> str:
        """Sends a report. Returns `continue`, `stop`, or `wait` if there is no decision."""
        url = f"{self._url}?state={state}&seq={sequence}"
        headers = self._headers | {"Evenkeel-Tasks": str(tasks)}
        request = urllib.request.Request(url, method="POST", headers=headers)  # noqa: S310
        reply, problem = "wait", None
        try:
            with self._opener.open(request, timeout=REQUEST_TIMEOUT) as response:
                reply = response.read().decode(errors="replace")
        except urllib.error.HTTPError as error:
            error.close()
            problem = f"the driver responded with status {error.code}"
            if error.code == HTTPStatus.CONFLICT:
                reply, problem = "continue", "tasks are not protected, because the group lacks `self_reporting: true`"
        except (OSError, HTTPException) as error:
            problem = f"the driver is unreachable: {error}"
        if problem is not None and problem != self._problem:
            logger.warning("Evenkeel: %s", problem)
        self._problem = problem
        if problem is None:
            self._failing_since = None
        elif self._failing_since is None:
            self._failing_since = time.monotonic()
        return reply


class _Reporter:
    """Reports the worker's state, from the consumer's thread and from a thread of its own."""

    def __init__(self, count_tasks: Callable[[], int]) -> None:
        self._driver = _Driver()
        self._count_tasks = count_tasks
        # Unlike a counter, the wall clock keeps increasing if the worker or its node restarts. It is read only once, because it
        # can be set back.
        self._sequence_offset = time.time_ns() - time.monotonic_ns()
        # Guards the fields below. It is never held during a request.
        self._lock = threading.Lock()
        self._busy_until = 0.0
        self._last_state: str | None = None
        self._last_sent_at = 0.0
        self.is_stopping = False
        #: Set by the first `continue` or `stop`, or once reports have failed for `ADMISSION_TIMEOUT`.
        self.may_start = threading.Event()

    def may_take_task(self) -> bool:
        """Asks the driver, unless a recent report covers the task or the driver is unreachable."""
        with self._lock:
            now = time.monotonic()
            self._busy_until = now + GRANT_DURATION
            is_granted = self._last_state == "busy" and now - self._last_sent_at < GRANT_DURATION
        if not (is_granted or self.is_stopping) and self._driver.is_reachable:
            self._report("busy")
        return not self.is_stopping

    def report_if_due(self) -> None:
        """Reports a change of state, or repeats the last report."""
        interval = REPORT_INTERVAL if self.may_start.is_set() else 2 * POLL_INTERVAL
        with self._lock:
            is_due = self._state() != self._last_state or time.monotonic() - self._last_sent_at >= interval
        if is_due:
            self._report()

    def confirm(self) -> None:
        """Reports `drained`. If that fails, the driver sees the exit, or the restarted worker asks again."""
        deadline = time.monotonic() + CONFIRM_TIMEOUT
        while self._report("drained") == "wait" and time.monotonic() < deadline:
            time.sleep(2 * POLL_INTERVAL)

    def _state(self) -> str:
        return "busy" if self.is_stopping or time.monotonic() < self._busy_until or self._count_tasks() else "idle"

    def _report(self, state: str | None = None) -> str:
        with self._lock:
            state = self._last_state = state or self._state()
            self._last_sent_at = time.monotonic()
            sequence = self._sequence_offset + time.monotonic_ns()
        reply = self._driver.send(state, sequence, max(self._count_tasks(), int(state == "busy")))
        if reply == "stop" and not self.is_stopping:
            logger.warning("Evenkeel: this worker was chosen for removal; it finishes its running tasks and exits")
            self.is_stopping = True
        if reply in ("continue", "stop"):
            self.may_start.set()
        elif not self.may_start.is_set() and self._driver.has_failed_for(ADMISSION_TIMEOUT):
            logger.warning(
                "Evenkeel: reports have failed for %g s; this worker takes tasks without the driver", ADMISSION_TIMEOUT
            )
            self.may_start.set()
        return reply


class _Pool:
    """Observes the work in the worker's pool, including tasks that bypass Celery's bookkeeping, such as celery-batches'.

    A task that only waits, for its ETA, a rate limit or a batch, is not work: the broker still has its message.
    """

    def __init__(self, consumer: Any) -> None:
        self._pool = consumer.pool
        # One item per task that runs in this process. A lock could be copied into a forked process while it is held.
        self._local_tasks: list[None] = []
        signals.task_prerun.connect(self._on_prerun)
        signals.task_postrun.connect(self._on_postrun)
        consumer.on_close = partial(self._keep_running_jobs, consumer.on_close)

    def has_work(self) -> bool:
        return self.count_tasks() > 0

    def count_tasks(self) -> int:
        # A task can be in several of these collections.
        return max(len(worker_state.active_requests), len(self._jobs()), len(self._local_tasks))

    def has_local_tasks(self) -> bool:
        return bool(self._local_tasks)

    def _on_prerun(self, **_: Any) -> None:
        self._local_tasks.append(None)

    def _on_postrun(self, **_: Any) -> None:
        with suppress(IndexError):  # the task began before this object existed
            self._local_tasks.pop()

    def _jobs(self) -> dict[int, Any]:
        """Returns the prefork pool's table of unfinished jobs. Other pools have none."""
        return getattr(getattr(self._pool, "_pool", None), "_cache", {})

    def _keep_running_jobs(self, on_close: Callable[[], None]) -> None:
        """Runs Celery's cleanup after a lost connection, and leaves exactly the running jobs in the pool's table.

        Before Celery 5.6, the cleanup forgets running jobs, whose requests then stay active forever. It can also keep jobs that
        it will never start.
        """
        jobs = self._jobs()
        running = {key: job for key, job in jobs.copy().items() if job.accepted()}
        on_close()
        if self._pool.flush:  # a prefork pool without an event loop has no cleanup
            for key in jobs.keys() - running.keys():
                del jobs[key]
            jobs.update({key: job for key, job in running.items() if not job.ready()})


class _Backlog:
    """The requests that the worker has received on its current connection, but not yet passed to its pool."""

    def __init__(self, consumer: Any, is_stopping: Callable[[], bool]) -> None:
        self._consumer = consumer
        self._is_stopping = is_stopping
        # The timer may have its own thread. Only the thread that removes a request from here may requeue it.
        self._requests: dict[int, Any] = {}
        signals.task_received.connect(self._add, sender=consumer)

    def forget(self) -> None:
        self._requests.clear()

    def requeue(self) -> None:
        """Returns all requests to the broker, so that other workers need not wait for this worker's running tasks."""
        if semaphore := getattr(self._consumer.controller, "semaphore", None):
            semaphore.clear()  # Celery would skip the requests that wait for a process recursively
        for key in list(self._requests):
            if request := self._requests.pop(key, None):
                request.reject(requeue=True)
                worker_state.task_ready(request)

    def _add(self, request: Any, **_: Any) -> None:
        # Another strategy might run a request after it was requeued. Its messages return when the connection closes.
        if request.task.Strategy == Task.Strategy:
            self._requests[id(request)] = request
            request.execute_using_pool = partial(self._execute, request)

    def _execute(self, request: Any, *args: Any, **kwargs: Any) -> Any:
        del request.execute_using_pool
        is_owner = self._requests.pop(id(request), None) is not None
        if not self._is_stopping():
            return request.execute_using_pool(*args, **kwargs)
        if is_owner:
            request.reject(requeue=True)
        worker_state.task_ready(request)
        self.requeue()
        raise TaskRevokedError(request.id)  # makes Celery skip the request, without recording a state


class _ReportingStep(bootsteps.StartStopStep):  # type: ignore[misc]
    """Connects a `_Reporter` to the worker's consumer. Celery restarts this step whenever it reconnects to the broker."""

    requires = ("celery.worker.consumer.tasks:Tasks",)

    def __init__(self, consumer: Any, **options: Any) -> None:
        super().__init__(consumer, **options)
        self._consumer = consumer
        self._pool = _Pool(consumer)
        self._reporter = _Reporter(self._pool.count_tasks)
        self._backlog = _Backlog(consumer, lambda: self._reporter.is_stopping)
        self._is_connected = False
        self._is_drain_scheduled = False
        self._has_shut_down = False
        self._wakeup: Any = None
        self._finished = threading.Event()
        # A timer of the event loop would not fire while the broker is away, a solo pool runs a task, or the worker shuts down.
        self._thread = threading.Thread(target=self._run, name="evenkeel", daemon=True)
        signals.worker_shutdown.connect(self._on_worker_shutdown, sender=consumer.controller)
        self._create_celery_handler = consumer.create_task_handler
        consumer.create_task_handler = self._create_task_handler

    def start(self, consumer: Any) -> None:
        if self._thread.ident is None:
            self._thread.start()
        # Until the first decision, the delete of a pod that seemed to be pending may still take effect.
        while not self._reporter.may_start.wait(POLL_INTERVAL):
            worker_state.maybe_shutdown()
        self._is_connected = True
        if self._reporter.is_stopping:
            _request_warm_shutdown()
        worker_state.maybe_shutdown()

    def stop(self, consumer: Any) -> None:
        self._is_connected = False
        self._backlog.forget()

    def shutdown(self, consumer: Any) -> None:
        # Older versions of Celery drop the acknowledgements of tasks that a green pool finishes during the shutdown.
        consumer.perform_pending_operations()
        self._stop_reporting()

    def _stop_reporting(self) -> None:
        self._finished.set()
        if self._thread.is_alive():
            self._thread.join(REQUEST_TIMEOUT)

    def _on_worker_shutdown(self, **_: Any) -> None:
        """Runs after the pool has stopped and the connection has closed. Celery may send this signal twice."""
        if self._has_shut_down:
            return
        self._has_shut_down = True
        self._stop_reporting()
        # A cold shutdown does not wait for threads.
        if self._reporter.is_stopping and not self._pool.has_local_tasks():
            self._reporter.confirm()

    def _run(self) -> None:
        while not self._finished.wait(POLL_INTERVAL):
            self._reporter.report_if_due()
            if not self._reporter.is_stopping:
                continue
            if not self._is_connected:
                # Without a connection the event loop does not run, and only a shutdown collects the pool's results.
                _request_warm_shutdown()
            elif not self._is_drain_scheduled:
                self._is_drain_scheduled = True
                self._consumer.call_soon(self._drain)

    def _drain(self) -> None:
        """Advances the removal of a chosen worker. Must run in the consumer's thread."""
        self._is_drain_scheduled = False
        if not self._is_connected:
            return
        if self._consumer.hub and self._wakeup is None:
            # An event loop without consumers sleeps for seconds, and older versions of kombu don't wake it for `call_soon`.
            self._wakeup = self._consumer.hub.call_repeatedly(POLL_INTERVAL, lambda: None)
        self._cancel_consumers()
        self._backlog.requeue()
        if not self._pool.has_work():
            # The event loop first sends the acknowledgements and rejections that are scheduled by now.
            self._consumer.call_soon(_request_warm_shutdown)

    def _create_task_handler(self, *args: Any, **kwargs: Any) -> Callable[[Any], None]:
        return partial(self._receive, self._create_celery_handler(*args, **kwargs))

    def _receive(self, accept: Callable[[Any], None], message: Any) -> None:
        if self._reporter.may_take_task():
            accept(message)
        else:
            self._cancel_consumers()
            message.requeue()

    def _cancel_consumers(self) -> None:
        if task_consumer := self._consumer.task_consumer:
            for queue in list(task_consumer.queues):
                task_consumer.cancel_by_queue(queue.name)


def _request_warm_shutdown() -> None:
    """Makes the worker exit with 0. SIGTERM would not do, because `REMAP_SIGTERM` turns it into a cold shutdown."""
    if worker_state.should_stop is None:
        worker_state.should_stop = 0
