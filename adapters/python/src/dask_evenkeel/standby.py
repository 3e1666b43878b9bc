"""A pool executor: `python -m dask_evenkeel.standby [MODULE...]` imports Dask and the modules, then waits to be hired.

It then runs the client's arguments as Python would: `-c CODE …`, `-m MODULE …` or `SCRIPT …`.
"""

from __future__ import annotations

import gc
import http.client
import importlib
import json
import os
import signal
import ssl
import sys
import time
from typing import Any

from dask_evenkeel import inheritance
from dask_evenkeel.job import prepare, run
from dask_evenkeel.pool import versions
from dask_evenkeel.transport import FleetError, Transport

__all__ = ["FATAL_STATUSES", "READ_TIMEOUT", "RECONNECT_TIMEOUT", "STARTUP_ENV", "main", "run", "wait_until_hired"]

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
#: Seconds without contact after which the error is logged. A client sees that log, so short outages stay out of it.
WARNING_DELAY = 30.0
#: HTTP status codes that a retry cannot fix.
FATAL_STATUSES = (400, 401, 403, 409)
#: The variable in which `evenkeel hire` sends the payload for `job.prepare`, and the version of its format.
PAYLOAD_VARIABLE, PAYLOAD_VERSION = "EVENKEEL_JOB", "1"


def wait_until_hired(url: str, executor: str, token: str | None) -> dict[str, Any]:
    """Blocks until a client hires this executor, and returns the client's arguments, variables and any directory."""
    transport, path = Transport(url, token, READ_TIMEOUT), f"/v1/executors/{executor}"
    body = json.dumps({"versions": {**versions(), "payload": PAYLOAD_VERSION}, "confirms": True}).encode()
    last_contact, last_error, has_warned = time.monotonic(), "", False
    while time.monotonic() - last_contact < RECONNECT_TIMEOUT:
        try:
            with transport.request("POST", f"{path}/standby", body) as response:
                for line in response:
                    last_contact = time.monotonic()
                    if not line.strip():
                        continue
                    assignment = dict(json.loads(line))
                    if not assignment.get("confirm") or _confirm(transport, path):
                        return assignment
                    break
        except (FleetError, OSError, ValueError, http.client.HTTPException) as error:
            last_error = str(error)
            if isinstance(error, ssl.SSLCertVerificationError) or getattr(error, "status", None) in FATAL_STATUSES:
                break
        if not has_warned and time.monotonic() - last_contact > WARNING_DELAY:
            has_warned = True
            print(f"cannot reach the pool at {url}, retrying: {last_error}", file=sys.stderr, flush=True)
        time.sleep(1)
    raise SystemExit(f"cannot join the pool at {url}: {last_error}")


def _confirm(transport: Transport, path: str) -> bool:
    """Confirms the arguments, and returns whether to run them. The pool may have given them to another executor by now."""
    try:
        with transport.request("POST", f"{path}/confirm"):
            return True
    except (FleetError, OSError, http.client.HTTPException):
        return False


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
    os.environ.pop("EVENKEEL_CA_PEM", None)  # the client's program must not trust the pool's CA instead of the system's
    payload = json.loads(assignment["env"].pop(PAYLOAD_VARIABLE, "{}"))
    args, directory = assignment["args"], assignment.get("dir")
    needs_new_process = directory is not None and inheritance.changes_startup(assignment["env"])
    os.environ.update(assignment["env"])
    if directory is not None:
        inheritance.enter(directory, args)
    dask.config.update(dask.config.config, dask.config.collect_env() if directory is None else dask.config.collect())
    args = prepare(args, payload, in_client_dir=directory is not None)
    if needs_new_process:
        os.execv(sys.executable, [sys.executable, *args])  # noqa: S606
    run(args)


if __name__ == "__main__":
    main()
