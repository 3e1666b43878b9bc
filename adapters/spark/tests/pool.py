"""Runs a local pool of Spark executors. As a script, compares the startup time of pooled and cold executors in one run.

Usage: `spark-submit --master local --jars JAR pool.py ROUNDS JAR`, with EVENKEEL_BIN set or evenkeel on PATH. An extra first round is
discarded: it warms up the driver's JVM and creates the class archive for cold executors.
"""

import contextlib
import json
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import uuid
from pathlib import Path

from api_server import certificate

EXECUTORS = 4


@contextlib.contextmanager
def pool(command, jar, size, *options):
    """Runs a pool, with `options` for `evenkeel run`.

    Yields its name and a function that waits for `size` idle executors and returns their ids.
    """
    name = f"warm-{uuid.uuid4().hex[:8]}"
    submit = [f"{os.environ['SPARK_HOME']}/bin/spark-submit", "--driver-memory", "1g", str(Path(jar).absolute()), "wave"]
    group = {"target": size, "pool": True, "command": submit, "own_folder": True, "inherit_env": ["SPARK_HOME", "JAVA_HOME"]}
    group["env"] = {"PYSPARK_PYTHON": sys.executable}

    def wait_for_idle():
        deadline = time.monotonic() + 300
        while True:
            status = subprocess.run([command, "status", name, "--executors", "--format", "json"], capture_output=True, check=False)
            executors = json.loads(status.stdout or "{}").get("executors", [])
            ids = [
                executor["id"] for executor in executors if executor["registered"] and executor["counting"] and "hired_by" not in executor
            ]
            if len(ids) == size:
                return ids
            assert time.monotonic() < deadline, status
            time.sleep(0.3)

    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "pool.json").write_text(json.dumps({"fleet": name, "cluster": "process", "groups": {"spark": group}}))
        args = [command, "run", "pool.json", "--state", "state", "--with-parent", *options]
        with subprocess.Popen(args, cwd=directory, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL):
            yield name, wait_for_idle


@contextlib.contextmanager
def https_endpoint():
    """Yields the options with which a pool serves HTTPS on loopback, and the Spark settings to hire from it."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = f"127.0.0.1:{free.getsockname()[1]}"
    with tempfile.TemporaryDirectory() as directory:
        token = Path(directory, "token")
        token.write_text(uuid.uuid4().hex)
        ca, cert, key = certificate(Path(directory))
        options = ["--listen", address, "--token-file", token, "--tls-ca-file", ca, "--tls-cert-file", cert, "--tls-key-file", key]
        master = f"spark+evenkeel://pool/https://{address}"
        yield options, {"master": master, "evenkeel.pool.token.file": token, "evenkeel.pool.ca.file": ca}


def measure(master):
    """Returns the seconds from the request until the first Python task finishes, and until one has finished on every executor."""
    from pyspark import SparkConf, SparkContext

    conf = SparkConf().setMaster(master).set("spark.executor.instances", 0).set("spark.executor.cores", 1)
    if command := os.environ.get("EVENKEEL_BIN"):
        conf.set("spark.evenkeel.command", command)
    sc = SparkContext(conf=conf.set("spark.scheduler.minRegisteredResourcesRatio", 0).set("spark.ui.enabled", "false"))
    start = time.monotonic()
    sc._jsc.sc().requestExecutors(EXECUTORS)
    sc.parallelize([1], 1).map(abs).collect()
    first = time.monotonic() - start
    while sc._jsc.sc().getExecutorIds().size() < EXECUTORS:
        time.sleep(0.02)
    sc.parallelize(range(EXECUTORS), EXECUTORS).map(abs).collect()
    all_executors = time.monotonic() - start
    sc.stop()
    return first, all_executors


if __name__ == "__main__":
    with pool(os.environ.get("EVENKEEL_BIN", "evenkeel"), sys.argv[2], EXECUTORS) as (name, wait_for_idle):
        durations = {"process": [], f"pool/{name}": []}
        for _ in range(int(sys.argv[1]) + 1):
            for location, times in durations.items():
                wait_for_idle()
                times.append(measure(f"spark+evenkeel://{location}"))
                print(location, *(f"{sample:.2f}" for sample in times[-1]), flush=True)
    for index, label in enumerate(("the first task", "a task on each")):
        cold, warm = (statistics.median(sample[index] for sample in times[1:]) for times in durations.values())
        print(f"{label}: cold {cold:.2f} s, warm {warm:.2f} s: {cold / warm:.1f} times as fast")
