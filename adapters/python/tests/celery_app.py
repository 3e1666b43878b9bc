"""The app of celery_matrix.py's workers. It records events as lines of files in the working directory."""

from __future__ import annotations

import json
import os
import time
from pathlib import Path
from typing import Any

from celery import Celery, signals
from celery_batches import Batches

import celery_evenkeel

app = Celery()
app.conf.update(json.loads(os.environ["TEST_CONFIG"]))
celery_evenkeel.REPORT_INTERVAL = 0.5
celery_evenkeel.install(app)


def record(event: str, name: str) -> None:
    with open(event, "a") as log:
        log.write(f"{name}\n")


def work(name: str) -> None:
    """Runs for as long as the file `hold-NAME` exists."""
    record("started", name)
    while Path(f"hold-{name}").exists():
        time.sleep(0.1)
    record("finished", name)


def batch(requests: list[Any]) -> None:
    work("+".join(request.args[0] for request in requests))


app.task(name="work")(work)
app.task(name="batch", base=Batches, flush_every=2, flush_interval=86400)(batch)
signals.task_received.connect(lambda request, **_: record("received", request.args[0]), weak=False)
