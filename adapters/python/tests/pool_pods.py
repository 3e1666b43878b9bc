"""Applies examples/kubernetes/pool on a real node, and uses the pool from the pods of two users.

Needs SPARK_HOME, EVENKEEL_BIN, the plug-in's jar, and a checkout that meets the requirements in tests/node/README.md:

tests/node/up.sh pytest adapters/python/tests/pool_pods.py

That node does not enforce NetworkPolicies, so the tests show that users are isolated without them.
"""

from __future__ import annotations

import json
import os
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

import rootfs
from conftest import until

pytestmark = pytest.mark.skipif("CLUSTER" not in os.environ, reason="no cluster: run this through tests/node/up.sh")

ROOT = Path(__file__).parents[3]
EXAMPLE = ROOT / "examples/kubernetes/pool"
URL = "https://driver.pool.svc:7370"
TOKEN_FILE = "/var/run/secrets/evenkeel/token"
SPARK_IMAGE = "registry.example/spark:1"
#: In seconds, for each condition. It is generous because JVMs start slowly on a loaded machine.
TIMEOUT = 600

#: Evaluates each line of standard input, and prints its value as JSON.
SERVE = """
import json, sys
for line in sys.stdin:
    print("result:", json.dumps(eval(line)), flush=True)
"""

#: Finds the TCP ports on which a pod accepts connections from other pods.
OPEN_PORTS = """
def open_ports():
    import os
    tables = [table for table in ("/proc/net/tcp", "/proc/net/tcp6") if os.path.exists(table)]
    rows = [line.split() for table in tables for line in open(table)]
    listening = [row[1].split(":") for row in rows if row[3] == "0A"]
    is_loopback = lambda host: host.endswith("7F") or host == "0" * 24 + "01000000"
    return sorted({int(port, 16) for host, port in listening if not is_loopback(host)})
"""

DASK = f"""
import asyncio, socket
from distributed import connect
from dask_evenkeel import EvenkeelCluster, Pool
{OPEN_PORTS}
def identify(address, security):
    '''Returns the type of the Dask server at `address`, or None if it does not serve this client.'''
    async def ask():
        comm = await connect(address, timeout=3, **security)
        await comm.write({{"op": "identity", "reply": True}})
        return (await comm.read())["type"]
    try:
        return asyncio.run(asyncio.wait_for(ask(), 20))
    except Exception:
        return None

def own_security():
    return cluster.security.get_connection_args("client")

pool = Pool("{URL}", group="dask", token_file="{TOKEN_FILE}")
cluster = EvenkeelCluster(2, pool=pool)
client = cluster.get_client()
client.wait_for_workers(2, timeout={TIMEOUT})

def compute():
    return client.submit(sum, client.map(abs, range(-100, 0), pure=False)).result()
"""

SPARK = f"""
import glob, socket, sys
sys.path += glob.glob("/opt/spark/python/lib/*.zip")
from pyspark import SparkContext
{OPEN_PORTS}
sc = SparkContext()

def shuffle():
    '''Returns the open ports of each executor, and the result of a shuffle.'''
    on_each = sc.parallelize(range(1000), 2).barrier()
    hosts = on_each.mapPartitions(lambda _: [(socket.gethostname(), open_ports())]).collectAsMap()
    pairs = on_each.mapPartitions(lambda numbers: ((number % 2, number) for number in numbers))
    return hosts, sorted(pairs.reduceByKey(max).collect())
"""

#: Prints the first bytes that the server at HOST PORT sends in response to the hexadecimal REQUEST.
EXCHANGE = """
import socket, sys
with socket.create_connection((sys.argv[1], int(sys.argv[2])), timeout=60) as connection:
    connection.sendall(bytes.fromhex(sys.argv[3]))
    try:
        print(connection.recv(4096))
    except (ConnectionResetError, TimeoutError):
        print(b"")
"""
HTTP_REQUEST = b"GET / HTTP/1.0\r\n\r\n"
#: An RpcRequest of Spark: the frame's length, the type, the request's id, and a body of one byte.
SPARK_REQUEST = (22).to_bytes(8, "big") + b"\3" + bytes(8) + (1).to_bytes(4, "big") + b"\0"


def run(*command: Any, stdin: str | None = None) -> str:
    result = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)
    assert result.returncode == 0, f"{command[:8]}: {result.stdout}{result.stderr}"
    return result.stdout


def wait_for(condition: Callable[[], Any]) -> Any:
    """Like `until`, but leaves the CPU to the cluster."""

    def check() -> Any:
        if not (value := condition()):
            time.sleep(1)
        return value

    return until(check, TIMEOUT)


def status() -> dict[str, Any]:
    command = ["evenkeel", "status", "warm", "--executors", "--format=json"]
    return dict(json.loads(run("kubectl", "exec", "-n", "pool", "deployment/driver", "--", *command)))


def hired_by(user: str) -> list[str]:
    """Returns the names of the pods that the user holds."""
    return [
        f"warm-exec-{executor['id']}" for executor in status()["executors"] if executor.get("hired_by") == f"notebooks/{user}"
    ]


def pod_ip(namespace: str, pod: str) -> str:
    return run("kubectl", "get", "pod", "-n", namespace, pod, "-o", "jsonpath={.status.podIP}")


def in_pod(pod: str, *command: str) -> list[str]:
    return ["kubectl", "exec", "-i", "-n", "notebooks", pod, "--", *command]


def create_notebook(user: str, *replacements: tuple[str, str]) -> None:
    manifest = (EXAMPLE / "notebook.yaml").read_text()
    for old, new in [(": ada", f": {user}"), *replacements]:
        assert old in manifest
        manifest = manifest.replace(old, new)
    run("kubectl", "apply", "-f", "-", stdin=manifest)
    run("kubectl", "wait", "-n", "notebooks", f"pod/{user}", "--for=condition=Ready", f"--timeout={TIMEOUT}s")


def hire(user: str, code: str, token_file: str = TOKEN_FILE) -> list[str]:
    return in_pod(user, "evenkeel", "hire", URL, "--group=dask", f"--token-file={token_file}", "--", "-c", code)


def exchange(user: str, host: str, port: int, request: bytes) -> str:
    return run(*in_pod(user, "python", "-c", EXCHANGE, host, str(port), request.hex()), stdin="")


@contextmanager
def session(command: list[str]) -> Iterator[Callable[[str], Any]]:
    """Runs a program that ends with SERVE. Yields a function that evaluates an expression in it."""
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as program:
        stdin, stdout = program.stdin, program.stdout
        assert stdin
        assert stdout

        def evaluate(expression: str) -> Any:
            print(expression, file=stdin, flush=True)
            results = (line for line in stdout if line.startswith("result:"))
            result = next(results, None)
            assert result, f"the program ended during {expression}"
            return json.loads(result.removeprefix("result:"))

        yield evaluate


@pytest.fixture(scope="module", autouse=True)
def pool(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    dask, driver = tmp_path_factory.mktemp("dask"), tmp_path_factory.mktemp("driver")
    rootfs.build(dask)
    run("image", "registry.example/dask:1", dask, "--user=1000", "--env=PYTHONPATH=/site", "--env=HOME=/tmp", "--", "python")
    run(ROOT / "adapters/spark/tests/rig/image.sh", SPARK_IMAGE)
    (driver / "bin").mkdir()
    (driver / "bin/evenkeel").symlink_to("/evenkeel")
    run("image", "registry.example/evenkeel:0.3.0", os.environ["EVENKEEL_BIN"], driver, "--user=65532", "--", "/evenkeel")

    run("kubectl", "apply", "-k", EXAMPLE)
    run(EXAMPLE / "create-secrets.sh")
    run("kubectl", "apply", "-f", EXAMPLE / "notebook.yaml")
    run("kubectl", "rollout", "status", "-n", "pool", "deployment/driver", f"--timeout={TIMEOUT}s")
    for user in ("ada", "bob"):
        create_notebook(user)
    yield
    for arguments in (["logs", "deployment/driver"], ["get", "pods"]):
        subprocess.run(["kubectl", "-n", "pool", *arguments], check=False)


def test_two_users_run_dask_and_cannot_reach_each_other() -> None:
    program = ["python", "-c", DASK + SERVE]
    with session(in_pod("ada", *program)) as ada, session(in_pod("bob", *program)) as bob:
        for name, user, other_name, other in [("ada", ada, "bob", bob), ("bob", bob, "ada", ada)]:
            assert user("compute()") == 5050
            assert len(hired_by(name)) == 2
            servers = {user("cluster.scheduler_address"): "Scheduler"} | dict.fromkeys(user("list(client.nthreads())"), "Worker")
            for address, kind in servers.items():
                assert address.startswith("tls://")
                assert kind in user(f"identify({address!r}, own_security())")
                assert other(f"identify({address!r}, own_security())") is None
            # No other port, such as a dashboard's or a nanny's, may serve the other user either.
            ports = {pod_ip("notebooks", name): user("open_ports()")}
            ports |= {worker[6:].rpartition(":")[0]: found for worker, found in user("client.run(open_ports)").items()}
            for host, port in [(host, port) for host, found in ports.items() for port in found]:
                assert "HTTP/" not in exchange(other_name, host, port, HTTP_REQUEST), f"{host}:{port}"
                assert other(f"identify('tcp://{host}:{port}', {{}})") is None
                assert other(f"identify('tls://{host}:{port}', own_security())") is None
            assert user("compute()") == 5050

        # A renewed certificate and a new driver leave the hired executors running.
        held = hired_by("ada")
        run(EXAMPLE / "create-secrets.sh")
        run("kubectl", "annotate", "pod", "-n", "pool", "-l", "app.kubernetes.io/component=driver", "sync=now")
        wait_for(lambda: "reloaded the control API's certificate" in run("kubectl", "logs", "-n", "pool", "deployment/driver"))
        run("kubectl", "rollout", "restart", "-n", "pool", "deployment/driver")
        run("kubectl", "rollout", "status", "-n", "pool", "deployment/driver", f"--timeout={TIMEOUT}s")
        wait_for(lambda: hired_by("ada") == held)
        assert ada("compute()") == 5050
        for user in (ada, bob):
            user("(client.close(), cluster.close())")
    wait_for(lambda: not hired_by("ada") and not hired_by("bob"))


def test_pyspark_job_runs_and_serves_no_other_user() -> None:
    create_notebook("eve", ("registry.example/dask:1", SPARK_IMAGE))
    settings = {
        "evenkeel.pool.group": "spark",
        "evenkeel.pool.token.file": TOKEN_FILE,
        "executor.instances": 2,
        "executor.cores": 1,
    }
    options = " ".join(f"--conf spark.{key}={value}" for key, value in settings.items())
    # spark-submit does not pass standard input on to a script, so Python starts Spark, as in a notebook.
    submit = (
        f"PYSPARK_SUBMIT_ARGS=--master spark+evenkeel://pool/{URL} --jars /opt/spark/evenkeel-spark.jar {options} pyspark-shell"
    )
    with session(in_pod("eve", "env", submit, "python3", "-c", SPARK + SERVE)) as eve:
        wait_for(lambda: eve("len(sc._jsc.sc().statusTracker().getExecutorInfos())") == 3)  # including the driver
        # A barrier stage runs on both executors, so they must fetch each other's shuffle output.
        hosts, shuffled = eve("shuffle()")
        assert shuffled == [[0, 998], [1, 999]]
        assert sorted(hosts) == sorted(hired_by("eve"))
        ports = {pod_ip("notebooks", "eve"): eve("open_ports()")} | {pod_ip("pool", pod): found for pod, found in hosts.items()}
        for host, found in ports.items():
            assert found, f"{host} has at least a block manager"
            for port in found:
                assert "HTTP/" not in exchange("bob", host, port, HTTP_REQUEST), f"{host}:{port}"
                response = exchange("bob", host, port, SPARK_REQUEST)
                assert "Sasl" in response or "Auth" in response or response.strip() == "b''", f"{host}:{port}: {response}"
        eve("sc.stop()")
    wait_for(lambda: not hired_by("eve"))


def test_executors_have_no_credentials_for_the_cluster() -> None:
    assert run(*hire("ada", "import os; print(os.path.exists('/var/run/secrets'))"), stdin="") == "False\n"
    can_i = ["kubectl", "auth", "can-i", "--list", "-n", "pool"]
    assert run(*can_i, "--as=system:serviceaccount:pool:executor") == run(*can_i, "--as=system:serviceaccount:pool:unbound")


def test_only_listed_accounts_with_the_audience_are_users() -> None:
    def error_for(namespace: str, account: str, *options: str) -> str:
        token = run("kubectl", "create", "token", "-n", namespace, account, *options)
        result = subprocess.run(hire("ada", "pass", "-"), input=token, capture_output=True, text=True, check=False)
        assert result.returncode == 2, result.stderr
        return result.stderr

    assert "not for the audience" in error_for("notebooks", "ada")
    assert "pool/executor is not a user" in error_for("pool", "executor", "--audience=evenkeel")
    users = {"data": {"users": (EXAMPLE / "users").read_text() + "serviceaccount:pool/*\n"}}
    run("kubectl", "patch", "configmap", "-n", "pool", "users", "-p", json.dumps(users))
    # A changed pod makes the kubelet update its volumes at once.
    run("kubectl", "annotate", "pod", "-n", "pool", "-l", "app.kubernetes.io/component=driver", "users=changed")
    wait_for(lambda: "executors run as service account pool/executor" in error_for("pool", "executor", "--audience=evenkeel"))


def test_deleted_account_loses_its_executors() -> None:
    create_notebook("dan")
    command = hire("dan", "import time; print('running', flush=True); time.sleep(3600)")
    with subprocess.Popen(
        command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
    ) as program:
        try:
            assert program.stdout
            assert program.stdout.readline() == "running\n"
            run("kubectl", "delete", "serviceaccount", "-n", "notebooks", "dan")
            _, errors = program.communicate(timeout=TIMEOUT)
        finally:
            program.kill()
    assert program.returncode != 0, errors
    assert "revoked" in errors, errors
    wait_for(lambda: not hired_by("dan"))
    again = subprocess.run(hire("dan", "pass"), input="", capture_output=True, text=True, check=False)
    assert "Kubernetes rejected the service account token" in again.stderr
    assert status()["problems"] == []
