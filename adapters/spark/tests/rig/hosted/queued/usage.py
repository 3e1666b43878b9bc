"""Counts the gated and the admitted executor pods of all namespaces over time."""

import http.client
import json
import socket
import threading
import time
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from typing import Any

from rig.control_plane import ApiServer


@dataclass(frozen=True)
class Sample:
    at: float
    gated: int
    # The pods without a gate that have not ended.
    admitted: int


def state_of(event: dict[str, Any]) -> str:
    pod = event["object"]
    if event["type"] == "DELETED" or pod["status"]["phase"] in ("Succeeded", "Failed"):
        return "ended"
    return "gated" if pod["spec"].get("schedulingGates") else "admitted"


class PodCounts:
    """Has its own watch, because a kubelet handles events late while it waits for its driver."""

    def __init__(self, server: ApiServer) -> None:
        self._samples = [Sample(time.time(), 0, 0)]
        self._states: dict[str, str] = {}
        self._watch = http.client.HTTPSConnection(server.host, server.port, context=server.tls)
        query = "watch=true&resourceVersion=0&timeoutSeconds=3600&labelSelector=spark-role%3Dexecutor"
        self._watch.request("GET", f"/api/v1/pods?{query}", headers={"Authorization": "Bearer admin"})
        self._reader = threading.Thread(target=self._read, args=(self._watch.getresponse(),), daemon=True)
        self._reader.start()

    def close(self) -> None:
        with suppress(OSError):
            self._watch.sock.shutdown(socket.SHUT_RDWR)
        self._reader.join()
        self._watch.close()

    def write(self, path: Path, start: float) -> None:
        """Writes each change as a line of CSV, with the seconds since that Unix time."""
        lines = [f"{sample.at - start:.2f},{sample.gated},{sample.admitted}\n" for sample in self._samples]
        path.write_text("".join(["seconds,gated,admitted\n", *lines]))

    def created(self) -> int:
        return len(self._states)

    def peak(self, field: str) -> int:
        return max(getattr(sample, field) for sample in self._samples)

    def mean(self, field: str, start: float, end: float) -> float:
        """Returns the mean between two Unix times. Raises OSError if the server has ended the watch."""
        if not self._reader.is_alive():
            raise OSError("the watch of the pods has ended")
        spans = pairwise([*self._samples, Sample(end, 0, 0)])
        return sum(getattr(it, field) * max(0, min(end, after.at) - max(start, it.at)) for it, after in spans) / (end - start)

    def _read(self, response: http.client.HTTPResponse) -> None:
        with suppress(OSError, http.client.HTTPException):
            for line in response:
                event = json.loads(line)
                self._states[event["object"]["metadata"]["uid"]] = state_of(event)
                counts = Counter(self._states.values())
                self._samples.append(Sample(time.time(), counts["gated"], counts["admitted"]))
