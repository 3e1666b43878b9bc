"""Real Celery workers with Redis, on a fleet of processes. Needs `redis-server`, and takes about two minutes."""

import os
import random
import runpy
import subprocess
import sys
from collections import Counter
from pathlib import Path

import redis

import celery_evenkeel
from conftest import until
from worker_fleet import WorkerFleet, free_port

# Tasks are acknowledged when they start and outlast the grace period, so deleting a busy worker would lose them.
APP = """
import time, celery, celery_evenkeel
app = celery.Celery(broker="redis://127.0.0.1:{port}")
celery_evenkeel.install(app)

@app.task(name="work")
def work(number, seconds):
    with open("started", "a") as log:
        log.write(f"{{number}}\\n")
    time.sleep(seconds)
    with open("finished", "a") as log:
        log.write(f"{{number}}\\n")
"""
TIMEOUT = 300


def test_no_task_is_lost_or_repeated(tmp_path, request):
    port = free_port()
    server = subprocess.Popen(["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", ""], cwd=tmp_path)
    request.addfinalizer(server.terminate)
    (tmp_path / "tasks.py").write_text(APP.format(port=port))
    work = runpy.run_path(str(tmp_path / "tasks.py"))["work"]
    broker, sent, chance = redis.Redis("127.0.0.1", port), [], random.Random(1)

    def send(count, seconds=None):
        for _ in range(count):
            sent.append(len(sent))
            work.delay(sent[-1], seconds or chance.uniform(2, 6))

    def logged(name):
        (tmp_path / name).touch()
        return Counter(map(int, (tmp_path / name).read_text().split()))

    def keep_busy_until(condition):
        until(lambda: (broker.llen("celery") < 4 and send(1)) or condition(), TIMEOUT)

    command = [sys.executable, "-m", "celery", "-A", "tasks", "worker", "-c", "2", "--without-mingle", "--without-gossip"]
    env = {"PYTHONPATH": str(Path(celery_evenkeel.__file__).parent), "C_FORCE_ROOT": str(os.getuid() == 0)}
    with WorkerFleet(tmp_path, target=4, command=command, env=env, working_dir=".") as fleet:
        until(lambda: fleet.group()["idle"] == 4, TIMEOUT)

        # Scale-in while long tasks run and short ones keep arriving.
        send(2, seconds=25)
        until(lambda: len(logged("started")) == 2)
        fleet.command("scale", "workers=2")
        send(3)
        until(lambda: len(fleet.executors()) == 2, TIMEOUT)

        # A rollout under constant load. The driver dies while a chosen worker finishes its tasks.
        old = fleet.executors()
        keep_busy_until(lambda: fleet.group()["busy"] == 2)
        fleet.roll()
        keep_busy_until(lambda: "finishing tasks" in fleet.command("status"))
        fleet.kill_driver()
        before = len(logged("started"))
        keep_busy_until(lambda: len(logged("started")) >= before + 12)
        fleet.start_driver()
        keep_busy_until(lambda: (now := fleet.executors()) and not now & old)

        # Scale to zero while the queue still has tasks. A new worker runs those that remain.
        fleet.command("scale", "workers=0")
        until(lambda: not fleet.executors(), TIMEOUT)
        assert logged("started") == logged("finished")
        assert (broker.llen("celery"), broker.hlen("unacked")) == (len(sent) - logged("started").total(), 0)
        fleet.command("scale", "workers=1")
        until(lambda: len(logged("finished")) == len(sent), TIMEOUT)

    assert logged("started") == logged("finished") == Counter(sent)
    print(f"{len(sent)} tasks ran exactly once")
