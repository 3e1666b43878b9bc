"""Compares how fast Spark's own allocator and Evenkeel create executors, on the same control plane in one run.

`compare.py EXECUTORS...` requires SPARK_HOME, EVENKEEL_BIN, and CONTROL_PLANE (the `control-plane` binary of the
evenkeel-tests crate). A PySpark application requests the given number of executors. The script measures the time until
the last pod exists, and the CPU time that the driver's JVM and the evenkeel process use in that period.
"""

import base64
import http.client
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

HOME = Path(os.environ["SPARK_HOME"])
HERE = Path(__file__).resolve().parent
KUBECTL = Path(os.environ.get("KUBEBUILDER_ASSETS", HERE.parents[2] / "target/control-plane"), "kubectl")


def cpu_seconds(pid):
    """Returns the CPU time of a process, including its children that have exited."""
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def pod_counter():
    """Returns a function that counts pods directly in etcd. A list or watch would load the API server and distort the measurement."""
    etcd = http.client.HTTPConnection(os.environ["ETCD"])
    key_range = {key: base64.b64encode(end).decode() for key, end in (("key", b"/registry/pods/"), ("range_end", b"/registry/pods0"))}

    def count():
        etcd.request("POST", "/v3/kv/range", json.dumps({**key_range, "count_only": True}))
        return int(json.load(etcd.getresponse()).get("count", 0))

    return count


def program(count):
    """Runs the PySpark application that is measured."""
    from pyspark.sql import SparkSession

    # Start with one executor, because Spark rejects zero.
    sc = SparkSession.builder.appName("compare").config("spark.executor.instances", 1).getOrCreate().sparkContext
    jvm = sc._jvm.java.lang.ProcessHandle.current().pid()
    pod_count = pod_counter()
    wait_until(pod_count)
    time.sleep(5)  # let the JVM warm up and become idle
    evenkeel_pid = next(iter(subprocess.run(["pgrep", "-P", str(jvm), "evenkeel"], capture_output=True, text=True).stdout.split()), None)
    pids = [jvm, evenkeel_pid] if evenkeel_pid else [jvm]
    before, start = [cpu_seconds(pid) for pid in pids], time.monotonic()
    # Request a total, because Spark's own allocator ignores the first executor when it is asked for additional ones.
    assert sc._jsc.sc().requestTotalExecutors(count + 1, 0, sc._jvm.PythonUtils.toScalaMap(sc._jvm.java.util.HashMap()))
    wait_until(lambda: pod_count() > count)
    elapsed, cpu_used = time.monotonic() - start, [cpu_seconds(pid) - used for pid, used in zip(pids, before)]
    print(json.dumps({"seconds": elapsed, "jvm": cpu_used[0], "evenkeel": sum(cpu_used[1:])}))
    sc.stop()


def wait_until(condition):
    deadline = time.monotonic() + 200
    while not condition():
        assert time.monotonic() < deadline, subprocess.run([KUBECTL, "get", "pods"], capture_output=True, text=True)
        time.sleep(0.05)  # each poll costs etcd a millisecond


def run(master, count):
    # Delete the previous run's pods, which would be counted and would use up node capacity.
    subprocess.run([KUBECTL, "delete", "pods", "--all", "--now", "--timeout=300s"], check=True, stdout=subprocess.DEVNULL)
    path = os.pathsep.join(map(str, [HOME / "python", *(HOME / "python/lib").glob("py4j*.zip")]))
    settings = {
        "driver.host": "127.0.0.1", "ui.enabled": "false", "kubernetes.container.image": "spark:1", "executor.memory": "512m",
        "scheduler.maxRegisteredResourcesWaitingTime": "1s",  # no executor will register
        "evenkeel.command": os.environ["EVENKEEL_BIN"],
    }  # fmt: skip
    args = [HOME / "bin/spark-submit", "--master", master, "--jars", HERE.parent / "target/evenkeel-spark.jar"]
    for key, value in settings.items():
        args += ["--conf", f"spark.{key}={value}"]
    env = {**os.environ, "PYTHONPATH": path, "PYSPARK_PYTHON": sys.executable}
    with tempfile.TemporaryFile("w+") as log:
        result = subprocess.run([*map(str, args), __file__, "--program", str(count)], env=env, stdout=subprocess.PIPE, stderr=log, text=True)
        log.seek(0)
        assert result.returncode == 0, result.stdout + log.read()
    return json.loads(result.stdout.splitlines()[-1])


def main(counts):
    control_plane = subprocess.Popen([os.environ["CONTROL_PLANE"], "10"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    os.environ["KUBECONFIG"], os.environ["ETCD"] = (control_plane.stdout.readline().strip() for _ in range(2))
    server = json.loads(Path(os.environ["KUBECONFIG"]).read_text())["clusters"][0]["cluster"]["server"]
    try:
        print("executors  backend   time       JVM        evenkeel", flush=True)
        for count in counts:
            spark, evenkeel = run(f"k8s://{server}", count), run("spark+evenkeel://kube", count)
            for name, result in (("Spark", spark), ("Evenkeel", evenkeel)):
                print(f"{count:9}  {name:8} {result['seconds']:6.2f} s  {result['jvm']:6.2f} s  {result['evenkeel']:6.2f} s")
            print(f"{count:9}  Evenkeel is {spark['seconds'] / evenkeel['seconds']:.1f} times as fast", flush=True)
    finally:
        control_plane.stdin.close()
        control_plane.wait()


if __name__ == "__main__":
    program(int(sys.argv[2])) if sys.argv[1] == "--program" else main([int(count) for count in sys.argv[1:]])
