"""A queueing model that compares scale-in policies. It produces the table in docs/workers.md: python3 model.py

Each worker runs one task at a time, and takes 60 s to start. Task durations are log-normal with a median of 10 minutes. The load
alternates hourly between 30 and 3 workers' worth. Every 15 s, the target becomes the highest count of queued and running tasks in
the last 5 minutes, as with an HPA. A killed task is queued again.
"""

import math
import random
from collections import deque
from dataclasses import dataclass

DAYS, STEP, START, MEDIAN, SIGMA, WINDOW = 30, 5, 60, 600, 0.8, 300


@dataclass(eq=False)
class Worker:
    ready_at: int
    duration: float = 0
    busy_until: float = 0
    killed_at: float = math.inf


def simulate(grace: float | None) -> tuple[float, float, float]:
    """Returns kills per 100 tasks, pod-hours per day and the mean wait. Without `grace`, only idle workers are removed."""
    rng, mean_duration = random.Random(1), MEDIAN * math.exp(SIGMA**2 / 2)
    queue: deque[tuple[float, float]] = deque()
    demand: deque[int] = deque(maxlen=WINDOW // 15)
    workers: list[Worker] = []
    terminating: list[Worker] = []
    arrival, tasks, kills, pod_seconds, waited = 0.0, 0, 0, 0, 0.0
    for now in range(0, DAYS * 86400, STEP):
        while arrival <= now:
            queue.append((now, rng.lognormvariate(math.log(MEDIAN), SIGMA)))
            arrival += rng.expovariate((3 if now // 3600 % 2 else 30) / mean_duration)
            tasks += 1
        for worker in terminating:
            if worker.killed_at <= now < worker.busy_until:
                queue.append((now, worker.duration))
                kills += 1
        terminating = [worker for worker in terminating if now < min(worker.killed_at, worker.busy_until)]
        for worker in workers:
            if queue and now >= max(worker.ready_at, worker.busy_until):
                since, worker.duration = queue.popleft()
                worker.busy_until = now + worker.duration
                waited += now - since
        if now % 15 == 0:
            demand.append(len(queue) + sum(worker.busy_until > now for worker in workers + terminating))
            workers += [Worker(now + START) for _ in range(max(demand) - len(workers))]
            removable = [worker for worker in reversed(workers) if grace is not None or worker.busy_until <= now]
            for worker in removable[: len(workers) - max(demand)]:
                workers.remove(worker)
                worker.killed_at = now + (grace or 0)
                terminating += [worker] if worker.busy_until > now else []
        pod_seconds += STEP * (len(workers) + len(terminating))
    return 100 * kills / tasks, pod_seconds / 3600 / DAYS, waited / tasks


if __name__ == "__main__":
    for name, policy in [("Deployment, 30 s of grace", 30), ("Deployment, unlimited grace", math.inf), ("Fleet", None)]:
        print("| {} | {:.0f} | {:.0f} | {:.0f} s |".format(name, *simulate(policy)))
