"""Runs the example's Celery workers with tasks.py, and sends them tasks. Needs `redis-server` on the PATH."""

import json
import sys
from collections import Counter
from contextlib import contextmanager
from pathlib import Path

import yaml
from celery import Celery
from redis import Redis

from cluster import CHART, HOST, ROOT, running, sh, until, with_host_programs


def example():
    """Returns the Fleet and the ScaledObject of examples/celery-fleet.yaml, with this machine as Redis's address."""
    text = (ROOT / "examples/celery-fleet.yaml").read_text()
    return list(yaml.safe_load_all(text.replace("redis.shop.svc", HOST)))


@contextmanager
def redis_server(directory, port=6379):
    options = [
        "--bind",
        HOST,
        "--port",
        str(port),
        "--dbfilename",
        f"{port}.rdb",
        "--protected-mode",
        "no",
        "--save",
        "",
        "--logfile",
        "redis.log",
    ]
    with running("redis-server", *options, cwd=directory):
        until("Redis listens", lambda: f"{HOST}:{port}" in sh("ss -ltn"))
        yield


class Queue:
    """A task queue in one Redis database. The record of its tasks is always in the server on the default port."""

    def __init__(self, database=0, broker_port=6379):
        self.url, self.broker_url = f"redis://{HOST}/{database}", f"redis://{HOST}:{broker_port}/{database}"
        self.broker = Redis.from_url(self.broker_url)
        self.redis = Redis.from_url(self.url, decode_responses=True)
        self.app = Celery(broker=self.broker_url)
        self.submitted = []

    def worker_pod(self, grace_seconds, version="1"):
        """Returns the example's pod spec. Instead of an image with Celery, it mounts this machine's Python."""
        modules = [str(CHART.parent / "python/celery-evenkeel"), str(Path(__file__).parent)]
        env = {"PATH": f"{sys.prefix}/bin:/bin", "PYTHONPATH": ":".join(modules), "VERSION": version}
        env |= {"REDIS_URL": self.url, "BROKER_URL": self.broker_url}
        pod = example()[0]["spec"]["template"]["spec"]
        pod["containers"][0]["env"] = [{"name": name, "value": value} for name, value in env.items()]
        return with_host_programs(pod, sys.base_prefix, sys.prefix, *modules) | {"terminationGracePeriodSeconds": grace_seconds}

    def submit(self, name, seconds=None):
        self.submitted.append(name)
        self.app.send_task("work", [name, seconds])

    def events(self, kind):
        """Returns the `started` or `finished` events, each with its task's `name`, its `pod` and its `time`."""
        failures = self.redis.lrange("failed", 0, -1)
        assert not failures, f"tasks have raised exceptions: {failures}"
        return [json.loads(event) for event in self.redis.lrange(kind, 0, -1)]

    def counts(self, kind):
        return Counter(event["name"] for event in self.events(kind))

    def start(self, *names):
        """Submits tasks that run until `finish`, and waits until they have started."""
        for name in names:
            self.submit(name)
        until(f"{names} have started", lambda: set(names) <= set(self.counts("started")))

    def finish(self, *names):
        self.redis.sadd("released", *names)
        until(f"{names} have finished", lambda: set(names) <= set(self.counts("finished")))

    def pod_of(self, name):
        return next(event["pod"] for event in self.events("started") if event["name"] == name)

    def assert_each_task_ran_once(self):
        assert self.counts("started") == self.counts("finished") == Counter(self.submitted)
        # A message that is still queued or unacknowledged would run again later.
        until("Redis has no messages", lambda: not self.broker.exists("celery", "tasks.unacked"))
