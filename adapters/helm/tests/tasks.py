"""The Celery application that the workers run. It records in Redis when each task starts and finishes."""

import json
import os
import socket
import time

import celery_evenkeel
from celery import Celery, signals
from redis import Redis

app = Celery("tasks", broker=os.environ["BROKER_URL"])
app.conf.update(task_acks_late=True, worker_prefetch_multiplier=1)
app.conf.broker_transport_options = {f"{key}_key": f"tasks.{key}" for key in ["unacked", "unacked_index", "unacked_mutex"]}
celery_evenkeel.install(app)
redis = Redis.from_url(os.environ["REDIS_URL"])


@app.task(name="work")
def work(name: str, seconds: float | None) -> None:
    """Sleeps for `seconds`, or without them, until `name` is in the set `released`."""
    record("started", name)
    time.sleep(seconds or 0)
    while seconds is None and not redis.sismember("released", name):
        time.sleep(0.5)
    record("finished", name)


@signals.task_failure.connect
def record_failure(args: list[str], exception: Exception, **_: object) -> None:
    """Lets the tests distinguish a task that has raised an exception from one whose pod was deleted."""
    record("failed", f"{args[0]}: {exception!r}")


def record(event: str, name: str) -> None:
    redis.rpush(event, json.dumps({"name": name, "pod": socket.gethostname(), "time": time.time()}))
