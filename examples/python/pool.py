"""A pool of Python executors managed by Evenkeel. No call is lost if an executor is killed. See pool.yaml for how to run it."""

import contextlib, json, math, os, queue, sys, threading, urllib.request
from multiprocessing.managers import BaseManager

API = os.environ.get("EVENKEEL_URL", "http://127.0.0.1:7370")
SOCKET = os.path.expanduser("~/.evenkeel-pool")  # not writable by other users, because received data is unpickled
MANAGER = BaseManager(SOCKET, b"")


def request(method, path, body=None):
    data, headers = json.dumps(body).encode(), {"Content-Type": "application/json"}
    return urllib.request.urlopen(urllib.request.Request(API + path, data, headers, method=method))


class Pool:
    def __init__(self, workers):
        self.pending, self.done, self.in_flight, self.lost = queue.Queue(), queue.Queue(), {}, set()
        with contextlib.suppress(FileNotFoundError):
            os.unlink(SOCKET)
        MANAGER.register("pool", callable=lambda: self)
        threading.Thread(target=MANAGER.get_server().serve_forever, daemon=True).start()
        threading.Thread(target=self.listen, args=[request("GET", "/v1/notices")], daemon=True).start()
        request("PUT", "/v1/groups/workers", {"target": workers})

    def listen(self, notices):
        for line in notices:
            notice = json.loads(line[5:]) if line.startswith(b"data:") else {}
            if notice.get("notice") == "lost":
                self.lost.add(notice["executor"])
                self.requeue(notice["executor"])

    def requeue(self, executor):
        if call := self.in_flight.pop(executor, None):
            self.pending.put(call)

    def take(self, executor):
        self.in_flight[executor] = call = self.pending.get()
        if executor in self.lost:  # the executor was killed while it waited for a call
            self.requeue(executor)
        return call

    def complete(self, executor, number, result):
        if self.in_flight.pop(executor, None):
            self.done.put((number, result))

    def map(self, function, values):
        calls = [self.pending.put((number, function, value)) for number, value in enumerate(values)]
        return [result for _, result in sorted(self.done.get() for _ in calls)]


def run_worker(executor):
    MANAGER.register("pool")
    MANAGER.connect()
    pool = MANAGER.pool()
    request("POST", f"/v1/executors/{executor}/registered")
    while True:
        number, function, value = pool.take(executor)
        pool.complete(executor, number, function(value))


if __name__ == "__main__" and sys.argv[1:] == ["work"]:
    run_worker(os.environ["EVENKEEL_EXECUTOR_ID"])
elif __name__ == "__main__":
    try:
        print(sum(Pool(workers=4).map(math.isqrt, range(10000))))
    finally:
        request("POST", "/v1/fleet/shutdown", {"executors": "delete"})
