"""The Celery integration, with a real worker, Celery's in-memory broker and a scripted driver."""

from __future__ import annotations

import ssl
import subprocess
import threading
import uuid
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

import pytest
from celery import Celery
from celery.contrib.testing.worker import start_worker
from celery.worker.state import reserved_requests

import celery_evenkeel
from conftest import TIMEOUT, until


class Driver(ThreadingHTTPServer):
    """Records the reported states, and replies to each with `reply(state)`: a text, or an error status."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.reports = []
        self.reply = lambda state: "continue"

    def states(self):
        return [state for _, state in sorted(self.reports)]

    def next_states(self, count=3):
        """Waits for `count` more reports, and returns their states."""
        start = len(self.reports)
        until(lambda: len(self.reports) >= start + count)
        return set(self.states()[start:])


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        url = urlsplit(self.path)
        query = parse_qs(url.query)
        assert (url.path, self.headers["Authorization"]) == ("/prefix/v1/executors/1-7/work", "Bearer canary")
        reply = self.server.reply(query["state"][0])
        self.server.reports.append((int(query["seq"][0]), query["state"][0]))
        self.send_response(reply if isinstance(reply, int) else 200)
        self.end_headers()
        self.wfile.write(str(reply).encode())

    def log_message(self, *args):
        pass


class Worker:
    """An app whose only task blocks until `proceed` is set."""

    def __init__(self, stack):
        self.stack, self.started, self.proceed = stack, [], threading.Event()
        self.app = Celery(broker="memory://")
        self.app.conf.update(task_default_queue=uuid.uuid4().hex, broker_transport_options={"polling_interval": 0.02})
        self.app.log.setup = lambda **options: None  # other tests share the root logger
        celery_evenkeel.install(self.app)

        @self.app.task(name="task", shared=False)
        def task(name):
            self.started.append(name)
            self.proceed.wait(TIMEOUT)

        self.task = task

    def start(self):
        self.stack.enter_context(start_worker(self.app, pool="threads", perform_ping_check=False, shutdown_timeout=TIMEOUT))
        self.stack.callback(self.proceed.set)

    def queued(self):
        with self.app.connection() as connection:
            return connection.default_channel.queue_declare(self.app.conf.task_default_queue).message_count


@pytest.fixture
def driver(monkeypatch):
    with Driver() as driver:
        threading.Thread(target=driver.serve_forever, daemon=True).start()
        monkeypatch.setenv("EVENKEEL_URL", f"http://127.0.0.1:{driver.server_port}/prefix")
        monkeypatch.setenv("EVENKEEL_EXECUTOR_ID", "1-7")
        monkeypatch.setenv("EVENKEEL_EXECUTOR_TOKEN", "canary")
        for name in ["REPORT_INTERVAL", "POLL_INTERVAL", "BROKER_POLL_TIME"]:
            monkeypatch.setattr(celery_evenkeel, name, 0.02)
        monkeypatch.setattr(celery_evenkeel, "REQUEST_TIMEOUT", TIMEOUT)
        monkeypatch.setattr(celery_evenkeel, "GRANT_DURATION", 0)
        yield driver
        driver.shutdown()


@pytest.fixture
def worker(driver):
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
    until(lambda: worker.started and len(reserved_requests) == 2)
    driver.reply = lambda state: "stop"
    assert driver.next_states(5) == {"busy"}
    worker.task.delay("too late")
    worker.proceed.set()
    until(lambda: "drained" in driver.states())
    assert worker.started == ["running", "prefetched"]
    until(lambda: worker.queued() == 1)


def test_refused_task_goes_back_to_the_queue(driver, worker):
    worker.start()
    driver.reply = lambda state: "continue" if state == "idle" else "stop"
    worker.task.delay("refused")
    until(lambda: "drained" in driver.states())
    assert (worker.started, worker.queued()) == ([], 1)


def test_task_with_a_countdown_counts_as_work(driver, worker):
    worker.start()
    worker.task.apply_async(["later"], countdown=3600)
    until(lambda: "busy" in driver.states())
    assert driver.next_states(5) == {"busy"}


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


def test_worker_runs_unprotected_if_its_group_is_not_self_reporting(driver, worker):
    driver.reply = lambda state: 409
    worker.start()
    worker.task.delay("unprotected")
    until(lambda: worker.started)


@pytest.mark.parametrize("variable", ["EVENKEEL_CA_FILE", "EVENKEEL_CA_PEM", None])
def test_report_over_https_needs_the_drivers_ca(driver, monkeypatch, tmp_path, variable):
    key, certificate = tmp_path / "key", tmp_path / "certificate"
    options = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=driver -addext subjectAltName=IP:127.0.0.1"
    subprocess.run(["openssl", *options.split(), "-keyout", key, "-out", certificate], check=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    accept = driver.get_request

    def accept_tls():
        connection, address = accept()
        return tls.wrap_socket(connection, server_side=True), address

    driver.get_request = accept_tls
    monkeypatch.setenv("EVENKEEL_URL", f"https://127.0.0.1:{driver.server_port}/prefix")
    if variable:
        monkeypatch.setenv(variable, str(certificate) if variable.endswith("FILE") else certificate.read_text())
    assert celery_evenkeel._Driver().send("idle", 1) == ("continue" if variable else "wait")
