"""Preloads PySpark before a pool executor is hired, because this import dominates the time to the first task.

`python -m evenkeel_daemon --wait SOCKET [MODULE...]` imports PySpark and waits. Spark later starts this module instead
of `pyspark.daemon`. That second process hands its pipes and environment to the waiting process, which becomes the
daemon. If the waiting process uses a different interpreter or is already in use, the second process runs the daemon
itself.
"""

import json
import os
import runpy
import select
import socket
import sys

#: The environment variable that holds the socket path of the waiting process.
SOCKET = "EVENKEEL_PYTHON_SOCKET"
PIPES = [0, 1, 2]


def interpreter_key() -> list[object]:
    """Returns the properties that must match for one Python process to substitute for another."""
    return [sys.prefix, sys.version, os.environ.get("PYTHONHASHSEED")]


def run_daemon() -> None:
    runpy.run_module("pyspark.daemon", run_name="__main__", alter_sys=True)


def wait(path: str, modules: list[str]) -> None:
    for module in ["pyspark.worker", *modules]:
        __import__(module)
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(path)
        listener.listen()
        print("ready", flush=True)
        # Standard input is closed when the executor exits.
        while 0 not in select.select([0, listener], [], [])[0]:
            caller = listener.accept()[0]
            pipes = socket.recv_fds(caller, 1, len(PIPES))[1]
            request = json.loads(caller.makefile("rb").readline())
            if request["interpreter"] == interpreter_key():
                break
            for pipe in [*pipes, caller.detach()]:
                os.close(pipe)
        else:
            return
    for pipe, target_fd in zip(pipes, PIPES):
        os.dup2(pipe, target_fd)
        os.close(pipe)
    os.environ.update(request["env"])
    sys.argv, sys.path[:] = request["argv"], request["path"]
    caller.sendall(b"\n")
    run_daemon()


def hand_over(path: str) -> bool:
    """Hands over to the waiting process and blocks until it exits. Returns False if the handover fails."""
    request = {"interpreter": interpreter_key(), "env": dict(os.environ), "argv": sys.argv, "path": sys.path}
    with socket.socket(socket.AF_UNIX) as connection:
        try:
            connection.connect(path)
            socket.send_fds(connection, [b"\n"], PIPES)
            connection.sendall(json.dumps(request).encode() + b"\n")
            if not connection.recv(1):
                return False
        except OSError:
            return False
        # Stay alive as long as the daemon, because Spark treats this process's exit as the daemon's.
        connection.recv(1)
        return True


if __name__ == "__main__":
    if sys.argv[1:2] == ["--wait"]:
        wait(sys.argv[2], sys.argv[3:])
    elif not hand_over(os.environ[SOCKET]):
        run_daemon()
