"""Keeps Evenkeel from removing a Celery worker that has a task.

Call `install(app)` where the app is defined, and set `self_reporting: true` in the workers' group. The worker's main process
then reports for all pool processes, so run one `celery worker` per executor.

Evenkeel deletes a worker only after the worker has confirmed that it has no task and takes no more. A worker that has been
admitted once can therefore keep taking tasks while the driver is unreachable.
"""

from __future__ import annotations

import logging
import os
import ssl
import threading
import time
import urllib.error
import urllib.request
import weakref
from collections.abc import Callable
from http import HTTPStatus
from http.client import HTTPException
from typing import Any

from celery import Celery, bootsteps, signals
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
#: Seconds for which a poll of the broker may still return a message after the consumer was canceled.
BROKER_POLL_TIME = 1.5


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
        if ca_file := os.environ.get("EVENKEEL_CA_FILE"):
            handlers.append(urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=ca_file)))
        elif ca_pem := os.environ.get("EVENKEEL_CA_PEM"):
            handlers.append(urllib.request.HTTPSHandler(context=ssl.create_default_context(cadata=ca_pem)))
        self._opener = urllib.request.build_opener(*handlers)
        self._problem: str | None = None
        self.is_reachable = True

    def send(self, state: str, sequence: int) -> str:
        """Sends a report. Returns `continue`, `stop`, or `wait` if there is no decision."""
        url = f"{self._url}?state={state}&seq={sequence}"
        request = urllib.request.Request(url, method="POST", headers=self._headers)  # noqa: S310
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
        self._problem, self.is_reachable = problem, problem is None
        return reply


class _Reporter:
    """Tracks the worker's tasks and reports its state, from the consumer's thread and from a thread of its own."""

    def __init__(self, on_stop: Callable[[], None]) -> None:
        self._driver = _Driver()
        self._on_stop = on_stop
        # Guards the fields below. It is never held during a request.
        self._lock = threading.Lock()
        self._requests: weakref.WeakSet[Any] = weakref.WeakSet()
        self._is_receiving = False
        self._last_state: str | None = None
        self._last_sent_at = 0.0
        #: When the worker stopped consuming from the broker, or `None` while it consumes.
        self.canceled_at: float | None = None
        self.is_stopping = False
        #: Set by the first `continue` or `stop`.
        self.has_decision = threading.Event()

    def track(self, request: Any, **_: Any) -> None:
        """Counts a request as work until it is acknowledged. This covers those that wait for an ETA or a rate limit."""
        with self._lock:
            self._requests.add(request)

    def receive(self, message: Any, accept: Callable[[Any], None], refuse: Callable[[Any], None]) -> None:
        """Asks the driver, and passes the message to `refuse` if the worker was chosen for removal, else to `accept`."""
        with self._lock:
            self._is_receiving = True
            is_granted = self._last_state == "busy" and time.monotonic() - self._last_sent_at < GRANT_DURATION
        try:
            if not (is_granted or self.is_stopping) and self._driver.is_reachable:
                self._report()
            if self.is_stopping:
                refuse(message)
            else:
                accept(message)
        finally:
            with self._lock:
                self._is_receiving = False

    def run(self, finished: threading.Event) -> None:
        """Reports each change of state, and repeats the report, until `finished` is set."""
        while not finished.wait(POLL_INTERVAL):
            interval = REPORT_INTERVAL if self.has_decision.is_set() else 2 * POLL_INTERVAL
            with self._lock:
                is_due = self._state() != self._last_state or time.monotonic() - self._last_sent_at >= interval
            if is_due:
                self._report()

    def _state(self) -> str:
        # A request is reserved before it is acknowledged, so this order of checks cannot miss one.
        has_unacknowledged = any(not request.acknowledged for request in self._requests)
        if self._is_receiving or has_unacknowledged or worker_state.reserved_requests or worker_state.active_requests:
            return "busy"
        is_canceled = self.canceled_at is not None and time.monotonic() - self.canceled_at >= BROKER_POLL_TIME
        return "drained" if self.is_stopping and is_canceled else "idle"

    def _report(self) -> None:
        with self._lock:
            state = self._last_state = self._state()
            self._last_sent_at = time.monotonic()
            # Unlike a counter, the clock keeps increasing if a supervisor restarts the worker inside its pod.
            sequence = time.monotonic_ns()
        reply = self._driver.send(state, sequence)
        if reply == "stop" and not self.is_stopping:
            logger.warning("Evenkeel: this worker was chosen for removal; it finishes its tasks and takes no more")
            self.is_stopping = True
            self._on_stop()
        if reply in ("continue", "stop"):
            self.has_decision.set()


class _ReportingStep(bootsteps.StartStopStep):  # type: ignore[misc]
    """Connects a `_Reporter` to the worker's consumer. Celery restarts this step whenever it reconnects to the broker."""

    requires = ("celery.worker.consumer.tasks:Tasks",)

    def __init__(self, consumer: Any, **options: Any) -> None:
        super().__init__(consumer, **options)
        self._consumer = consumer
        self._reporter = _Reporter(on_stop=lambda: consumer.call_soon(self._cancel_if_stopping))
        self._finished = threading.Event()
        self._thread: threading.Thread | None = None
        signals.task_received.connect(self._reporter.track, sender=consumer)
        self._create_celery_handler = consumer.create_task_handler
        consumer.create_task_handler = self._create_task_handler

    def start(self, consumer: Any) -> None:
        if self._thread is None:
            # A timer of the event loop would not fire while the broker is away or a solo pool runs a task.
            self._thread = threading.Thread(target=self._reporter.run, args=(self._finished,), name="evenkeel", daemon=True)
            self._thread.start()
        # Until the first decision, the delete of a pod that seemed to be pending may still take effect.
        while not self._reporter.has_decision.wait(POLL_INTERVAL):
            worker_state.maybe_shutdown()
        self._reporter.canceled_at = None
        self._cancel_if_stopping()

    def stop(self, consumer: Any) -> None:
        self._reporter.canceled_at = time.monotonic()

    def shutdown(self, consumer: Any) -> None:
        self._finished.set()

    def _create_task_handler(self, *args: Any, **kwargs: Any) -> Callable[[Any], None]:
        accept = self._create_celery_handler(*args, **kwargs)
        return lambda message: self._reporter.receive(message, accept, self._give_back)

    def _give_back(self, message: Any) -> None:
        self._cancel_if_stopping()
        message.requeue()

    def _cancel_if_stopping(self) -> None:
        """Stops consuming from all queues, if the worker was chosen. Must run in the consumer's thread."""
        task_consumer = self._consumer.task_consumer
        if not self._reporter.is_stopping or task_consumer is None:
            return
        for queue in list(task_consumer.queues):
            task_consumer.cancel_by_queue(queue.name)
        if self._reporter.canceled_at is None:
            self._reporter.canceled_at = time.monotonic()
