"""The Celery integration, with a real worker, Celery's in-memory broker and a scripted driver.

celery_matrix.py tests worker processes with real brokers.
"""

from __future__ import annotations

import socket
import threading
import time
import uuid
from contextlib import ExitStack
from types import SimpleNamespace

import pytest
from celery import Celery, Task, signals
from celery.contrib.testing.worker import start_worker
from celery.worker import state as worker_state
from kombu import Connection

import celery_evenkeel
from conftest import TIMEOUT, until
from scripted_driver import ScriptedDriver


class Worker:
    """An app whose only task blocks until `proceed` is set."""

    def __init__(self, stack):
        self.stack, self.started, self.proceed = stack, [], threading.Event()
        self.received = []  # these references outlive a connection, as those in Celery's timer do
        self.app = Celery(broker="memory://")
        self.app.conf.update(task_default_queue=uuid.uuid4().hex, broker_transport_options={"polling_interval": 0.02})
        self.app.log.setup = lambda **options: None  # other tests share the root logger
        celery_evenkeel.install(self.app)

        @self.app.task(name="task", shared=False)
        def task(name):
            self.started.append(name)
            self.proceed.wait(TIMEOUT)

        self.task = task

    def start(self, concurrency=1):
        worker = start_worker(self.app, concurrency, pool="threads", perform_ping_check=False, shutdown_timeout=TIMEOUT)
        self.controller = self.stack.enter_context(worker)
        self.stack.callback(self.proceed.set)
        signals.task_received.connect(self.on_received, sender=self.controller.consumer)

    def on_received(self, request, **_):
        self.received.append(request)

    def queued(self):
        with self.app.connection() as connection:
            return connection.default_channel.queue_declare(self.app.conf.task_default_queue).message_count


@pytest.fixture
def driver(monkeypatch):
    with ScriptedDriver() as driver:
        for name, value in driver.environment().items():
            monkeypatch.setenv(name, value)
        for name in ["REPORT_INTERVAL", "POLL_INTERVAL"]:
            monkeypatch.setattr(celery_evenkeel, name, 0.02)
        monkeypatch.setattr(celery_evenkeel, "REQUEST_TIMEOUT", TIMEOUT)
        monkeypatch.setattr(celery_evenkeel, "GRANT_DURATION", 0)
        monkeypatch.setattr(worker_state, "should_stop", None)  # restores the flag, which all workers of this process share
        yield driver


@pytest.fixture
def worker(driver, monkeypatch):
    # Celery runs scheduled calls only between two polls of this broker, which would take 2 s each.
    drain_events = Connection.drain_events
    monkeypatch.setattr(Connection, "drain_events", lambda connection, timeout: drain_events(connection, timeout=0.05))
    with ExitStack() as stack:
        yield Worker(stack)


def test_install_does_nothing_outside_an_executor(monkeypatch):
    monkeypatch.delenv("EVENKEEL_URL", raising=False)
    app = Celery()
    celery_evenkeel.install(app)
    assert not app.steps["consumer"]


def test_chosen_worker_finishes_running_and_prefetched_tasks_before_it_confirms(driver, worker):
    worker.start()
    assert driver.next_states() == {"idle"}
    worker.task.delay("running")
    worker.task.delay("prefetched")
    until(lambda: worker.started and len(worker_state.reserved_requests) == 2)
    driver.reply = lambda state: "stop"
    assert driver.next_states(5) == {"busy"}
    worker.task.delay("too late")
    worker.proceed.set()
    until(lambda: "drained" in driver.states())
    assert worker.started == ["running", "prefetched"]
    until(lambda: worker.queued() == 1)


def test_reports_have_the_number_of_running_tasks(driver, worker):
    worker.start(concurrency=3)
    for name in "abc":
        worker.task.delay(name)
    until(lambda: driver.tasks == "3")
    worker.proceed.set()
    until(lambda: driver.tasks == "0")


def test_refused_task_goes_back_to_the_queue(driver, worker):
    worker.start()
    driver.reply = lambda state: "continue" if state == "idle" else "stop"
    worker.task.delay("refused")
    until(lambda: "drained" in driver.states())
    assert (worker.started, worker.queued()) == ([], 1)


@pytest.mark.parametrize("reason", ["eta", "rate limit"])
def test_waiting_task_is_requeued_while_another_still_runs(driver, worker, reason):
    worker.task.rate_limit = "1/h" if reason == "rate limit" else None
    worker.start()
    worker.task.delay("running")
    until(lambda: worker.started)
    worker.task.apply_async(["waiting"], countdown=86400 if reason == "eta" else None)
    until(lambda: len(worker.received) == 2)
    driver.reply = lambda state: "stop"
    until(lambda: worker.queued() == 1)
    assert driver.next_states() == {"busy"}
    worker.proceed.set()
    until(lambda: "drained" in driver.states())
    assert (worker.started, worker.queued()) == (["running"], 1)


def test_requeued_task_does_not_run_when_it_becomes_due(driver, worker):
    worker.start()
    worker.task.delay("running")
    worker.task.apply_async(["requeued"], countdown=86400)
    until(lambda: worker.started)
    (due,) = until(lambda: [entry for _, _, entry in worker.controller.timer.queue if "eta" in entry.fun.__name__])
    driver.reply = lambda state: "stop"
    until(lambda: worker.queued() == 1)
    due()
    worker.proceed.set()
    until(lambda: "drained" in driver.states())
    assert (worker.started, worker.queued()) == (["running"], 1)


def test_worker_that_only_holds_a_future_task_is_idle(driver, worker):
    worker.start()
    worker.task.apply_async(["later"], countdown=86400)
    until(lambda: "busy" in driver.states() and driver.states()[-1] == "idle")
    assert driver.next_states(5) == {"idle"}


def test_worker_is_idle_after_a_lost_connection_dropped_its_requests(driver, worker):
    worker.task.rate_limit = "1/h"
    worker.proceed.set()
    worker.start()
    consumer = worker.controller.consumer
    worker.task.delay("first")
    worker.task.delay("dropped")
    until(lambda: len(worker.received) == 2 and worker.started)

    def lose_connection(**_):
        raise consumer.connection_errors[0]

    restarts = consumer.restart_count
    consumer.connection.drain_events = lose_connection
    until(lambda: consumer.restart_count > restarts and driver.states()[-1] == "idle")
    driver.reply = lambda state: "stop"
    until(lambda: "drained" in driver.states())
    assert not worker.received[1].acknowledged


def test_work_that_bypasses_celerys_bookkeeping_delays_the_confirmation(driver, worker):
    class Direct(Task):
        def Strategy(self, task, app, consumer):
            def submit(message, *_):
                message.ack()
                consumer.pool.apply_async(worker.task.run, ["direct"])

            return submit

    direct = worker.app.task(name="direct", base=Direct, shared=False)(worker.task.run)
    worker.start()
    direct.delay("direct")
    until(lambda: worker.started)
    driver.reply = lambda state: "stop"
    until(lambda: worker.controller.blueprint.human_state() == "closing")
    assert driver.next_states(10) == {"busy"}
    assert "drained" not in driver.states()
    worker.proceed.set()
    until(lambda: "drained" in driver.states())
    assert worker.controller.exitcode == 0


def test_confirmation_is_retried_while_the_driver_is_away(driver, worker):
    worker.start()
    driver.reply = lambda state: 503 if state == "drained" and driver.states().count("drained") < 2 else "stop"
    until(lambda: driver.states().count("drained") == 3)


def test_worker_that_was_not_chosen_exits_without_confirming(driver, worker):
    worker.start()
    worker_state.should_stop = 0
    until(lambda: worker.controller.blueprint.human_state() == "terminating")
    worker.stack.close()
    assert set(driver.states()) == {"idle"}


def test_cold_shutdown_ends_the_reports(driver, worker):
    worker.start()
    worker.stack.close()
    assert "evenkeel" not in [thread.name for thread in threading.enumerate()]


def test_sequence_keeps_increasing_when_the_node_restarts(driver, monkeypatch):
    celery_evenkeel._Reporter(count_tasks=lambda: 1).report_if_due()
    monkeypatch.setattr(celery_evenkeel.time, "monotonic_ns", lambda: 1)
    celery_evenkeel._Reporter(count_tasks=lambda: 0).report_if_due()
    assert driver.states() == ["busy", "idle"]


def test_worker_needs_one_grant_and_then_works_without_the_driver(driver, worker):
    driver.reply = lambda state: "wait"
    worker.proceed.set()
    worker.task.delay("first")
    starting = threading.Thread(target=worker.start)
    starting.start()
    assert driver.next_states(5) == {"idle"}
    assert (worker.started, worker.queued()) == ([], 1)
    driver.reply = lambda state: "continue"
    starting.join()
    until(lambda: worker.started)
    driver.reply = lambda state: 503
    worker.task.delay("second")
    until(lambda: worker.started == ["first", "second"])


@pytest.mark.parametrize("failure", ["no listener", "an error"])
def test_new_worker_takes_tasks_once_its_reports_have_failed(driver, worker, monkeypatch, failure):
    monkeypatch.setattr(celery_evenkeel, "ADMISSION_TIMEOUT", 1)
    driver.reply = lambda state: 503
    worker.task.delay("first")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        if failure == "no listener":
            monkeypatch.setenv("EVENKEEL_URL", f"http://127.0.0.1:{closed.getsockname()[1]}")
        began = time.monotonic()
        worker.start()
        until(lambda: worker.started)
    assert time.monotonic() - began >= 1


def test_worker_that_started_without_the_driver_reports_its_task_and_drains(driver, worker, monkeypatch):
    monkeypatch.setattr(celery_evenkeel, "ADMISSION_TIMEOUT", 0.1)
    driver.reply = lambda state: 503
    worker.task.delay("running")
    worker.start()
    until(lambda: worker.started)
    driver.reply = lambda state: "stop"
    assert driver.next_states(5) == {"busy"}
    worker.proceed.set()
    until(lambda: "drained" in driver.states())


def test_only_uninterrupted_failures_admit_a_worker(driver, monkeypatch):
    reporter = celery_evenkeel._Reporter(count_tasks=lambda: 0)
    clock = SimpleNamespace(monotonic_ns=time.monotonic_ns)
    monkeypatch.setattr(celery_evenkeel, "time", clock)
    steps = [(0, 503), (9, 503), (10, "wait"), (30, "wait"), (31, 503), (40, 503), (41, 503)]
    for now, reply in steps:
        assert not reporter.may_start.is_set()
        clock.monotonic, driver.reply = lambda now=now: now, lambda state, reply=reply: reply
        reporter.report_if_due()
    assert reporter.may_start.is_set()


def test_worker_runs_unprotected_if_its_group_is_not_self_reporting(driver, worker):
    driver.reply = lambda state: 409
    worker.start()
    worker.task.delay("unprotected")
    until(lambda: worker.started)


@pytest.mark.parametrize("variable", ["EVENKEEL_CA_FILE", "EVENKEEL_CA_PEM", None])
def test_report_over_https_needs_the_drivers_ca(driver, monkeypatch, tmp_path, variable):
    ca = driver.use_tls(tmp_path)
    monkeypatch.setenv("EVENKEEL_URL", driver.environment()["EVENKEEL_URL"])
    if variable:
        monkeypatch.setenv(variable, str(ca) if variable.endswith("FILE") else ca.read_text())
    assert celery_evenkeel._Driver().send("idle", 1, 0) == ("continue" if variable else "wait")


def test_report_over_https_checks_the_host_name(driver, monkeypatch, tmp_path):
    monkeypatch.setenv("EVENKEEL_CA_PEM", driver.use_tls(tmp_path, name="DNS:another.example").read_text())
    monkeypatch.setenv("EVENKEEL_URL", driver.environment()["EVENKEEL_URL"])
    assert (celery_evenkeel._Driver().send("idle", 1, 0), driver.reports) == ("wait", [])
