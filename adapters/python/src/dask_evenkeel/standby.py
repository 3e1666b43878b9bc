"""A pool executor: `python -m dask_evenkeel.standby [MODULE...]` imports Dask and the modules, then waits to be hired.

It then runs the client's arguments as Python would: `-c CODE …`, `-m MODULE …` or `SCRIPT …`.
"""

from __future__ import annotations

import gc
import http.client
import importlib
import json
import os
import runpy
import signal
import sys
import time
import types
import urllib.parse
from typing import Any

#: Variables for Dask workers that must be set before Python or native libraries start. A group's `env` overrides them.
STARTUP_ENV = {
    "PYTHONHASHSEED": "6640",
    "MALLOC_TRIM_THRESHOLD_": "65536",
    "OMP_NUM_THREADS": "1",
    "MKL_NUM_THREADS": "1",
    "OPENBLAS_NUM_THREADS": "1",
}
#: Read timeout in seconds. The pool sends a keepalive every 15 s.
READ_TIMEOUT = 45.0
#: The executor exits after this many seconds without contact with its pool.
RECONNECT_TIMEOUT = 600.0
#: HTTP status codes that a retry cannot fix.
FATAL_STATUSES = (401, 403, 409)


def wait_until_hired(url: str, executor: str, token: str | None) -> dict[str, Any]:
    """Blocks until a client hires this executor, and returns the client's arguments and environment variables."""
    parts = urllib.parse.urlsplit(url)
    connection_class = http.client.HTTPSConnection if parts.scheme == "https" else http.client.HTTPConnection
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    last_contact, last_error = time.monotonic(), ""
    while time.monotonic() - last_contact < RECONNECT_TIMEOUT:
        connection = connection_class(parts.netloc, timeout=READ_TIMEOUT)
        try:
            connection.request("POST", f"{parts.path.rstrip('/')}/v1/executors/{executor}/standby", headers=headers)
            response = connection.getresponse()
            if response.status == 200:
                for line in response:
                    last_contact = time.monotonic()
                    if line.strip():
                        return dict(json.loads(line))
            last_error = response.read().decode(errors="replace")
            if response.status in FATAL_STATUSES:
                break
        except (OSError, ValueError, http.client.HTTPException) as error:
            last_error = str(error)
        finally:
            connection.close()
        time.sleep(1)
    raise SystemExit(f"cannot join the pool at {url}: {last_error}")


def run(args: list[str]) -> None:
    """Runs `args` in this process, as `python ARGS` would."""
    sys.orig_argv = [sys.executable, *args]
    match args:
        case ["-c", code, *rest]:
            sys.argv = ["-c", *rest]
            module = sys.modules["__main__"] = types.ModuleType("__main__")
            exec(code, vars(module))  # noqa: S102
        case ["-m", name, *rest]:
            sys.argv = [name, *rest]
            runpy.run_module(name, run_name="__main__", alter_sys=True)
        case [script, *_] if not script.startswith("-"):
            sys.argv = args
            sys.path.insert(0, os.path.dirname(os.path.abspath(script)))
            runpy.run_path(script, run_name="__main__")
        case _:
            raise SystemExit("this executor runs Python: the arguments must start with -c CODE, -m MODULE or a script path")


def main() -> None:
    """Imports the modules, waits to be hired, and runs the client's arguments."""
    if "EVENKEEL_URL" not in os.environ:
        raise SystemExit(
            "EVENKEEL_URL is not set: run this module as the command of a group with pool: true, and pass --advertise"
        )
    if STARTUP_ENV.keys() - os.environ.keys():
        os.execve(sys.executable, sys.orig_argv, STARTUP_ENV | dict(os.environ))  # noqa: S606
    signal.signal(signal.SIGTERM, lambda *_: os._exit(143))  # PID 1 in a container ignores SIGTERM by default
    import dask.config

    for module in ["distributed.cli.dask_worker", *sys.argv[1:]]:
        importlib.import_module(module)
    gc.freeze()
    token = os.environ.pop("EVENKEEL_EXECUTOR_TOKEN", None)
    assignment = wait_until_hired(os.environ["EVENKEEL_URL"], os.environ["EVENKEEL_EXECUTOR_ID"], token)
    os.environ.update(assignment["env"])
    dask.config.update(dask.config.config, dask.config.collect_env())
    run(assignment["args"])


if __name__ == "__main__":
    main()
