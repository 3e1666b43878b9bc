"""A cheap pool executor for the soak test. It confirms its arguments, then runs the first one with `sh -c`."""

import json
import os
import socket
import time


def post(action: str, body: str = "") -> socket.socket:
    """Sends a request about this executor. `http.client` would take longer to import than the job takes to run."""
    host, port = os.environ["EVENKEEL_URL"].removeprefix("http://").split(":")
    connection = socket.socket()
    connection.settimeout(45)
    connection.connect((host, int(port)))
    head = [
        f"POST /v1/executors/{os.environ['EVENKEEL_EXECUTOR_ID']}/{action} HTTP/1.0",
        f"Authorization: Bearer {os.environ['EVENKEEL_EXECUTOR_TOKEN']}",
        f"Content-Length: {len(body)}",
    ]
    connection.sendall("\r\n".join([*head, "", body]).encode())
    return connection


def wait_until_hired() -> str | None:
    """Returns the confirmed job, or `None` if the executor has to wait again."""
    with post("standby", '{"confirms": true}') as standby:
        line = next((line for line in standby.makefile("rb") if line.startswith(b'{"args"')), None)
    if line is None:
        return None
    job = json.loads(line)["args"][0]
    with post("confirm") as confirm:
        return job if b" 204 " in confirm.makefile("rb").readline() else None


def main() -> None:
    """Waits for a job for as long as a soak test may last."""
    deadline = time.monotonic() + 1800
    while time.monotonic() < deadline:
        try:
            if (job := wait_until_hired()) is not None:
                os.execv("/bin/sh", ["sh", "-c", job])
        except (OSError, ValueError):
            pass
        time.sleep(0.5)


if __name__ == "__main__":
    main()
