"""A Celery application that counts in Redis how often each task starts and finishes."""

import time

import celery_evenkeel
from celery import Celery
from redis import Redis

#: The machine's address on the pods' bridge.
HOST = "10.89.0.1"

app = Celery("tasks", broker=f"redis://{HOST}")
app.conf.worker_prefetch_multiplier = 1
# Without this, a worker reserves a second task while it runs one.
app.conf.task_acks_late = True
celery_evenkeel.install(app)
redis = Redis(HOST, decode_responses=True)


@app.task
def work(name: str) -> None:
    """Runs until the test adds `name` to the set `released`."""
    redis.hincrby("started", name)
    while not redis.sismember("released", name):
        time.sleep(0.5)
    redis.hincrby("finished", name)
