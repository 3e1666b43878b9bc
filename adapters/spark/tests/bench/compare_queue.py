"""Runs staggered applications under one quota of a real Kueue, and prints their gated pods, duration and use of the quota.

    evenkeel   Evenkeel's allocator; Kueue admits each pod
    spark      Spark's allocator; Kueue admits each pod
    reserve    Spark's allocator; Kueue admits `maxExecutors` for the application's whole life

Each application runs a wide stage and then a narrow one, without a shuffle. The drivers, the API server and Kueue are real, and the
executors are scripted. The drivers start before the measurement, and use no quota. The command needs Spark 4.0, an idle machine, and
Kueue from `tests/control-plane/build.sh target/control-plane kueue`. With the defaults, each variant takes about 4 minutes.

The columns are the peak and the mean of the gated pods, all pods that were created, the time until the last application ends, and an
application's mean time from its arrival to its end. `in pods` is the mean share of the quota that has an admitted pod, and `in tasks` the
share that runs a task. `load` is the machine's load average over the last minute.
"""

import argparse
import json
import os
import statistics
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path

from rig import ASSETS
from rig.control_plane import control_plane
from rig.hosted.cluster import Namespace
from rig.hosted.queued.application import Application, IdleDriver, idle_driver
from rig.hosted.queued.usage import PodCounts
from rig.hosted.trace.application import compile_trace_driver
from rig.kueue import Kueue
from rig.queues import create_queues

VARIANTS = {"evenkeel": "Evenkeel", "spark": "Spark", "reserve": "Spark"}
ROW = "{:9} {:>10} {:>10} {:>8} {:>8} {:>9} {:>8} {:>9} {:>10} {:>5}"


def stages_of(args: argparse.Namespace) -> list[tuple[int, int]]:
    """Returns the number of tasks in each stage, and the seconds of each task."""
    return [(args.wide_tasks, args.wide_seconds), (args.narrow_tasks, args.narrow_seconds)]


def write_trace(path: Path, args: argparse.Namespace) -> None:
    """Writes the format of Trace.java. Each stage follows the previous one without a pause."""
    stages = [
        {"id": index, "submitted": index, "completed": index + 1, "tasks": [[0, 1000 * seconds, 0, 0, 0]] * tasks}
        for index, (tasks, seconds) in enumerate(stages_of(args))
    ]
    path.write_text(json.dumps({"end": len(stages), "executors": [{"added": 0, "cores": 1}] * args.max_executors, "stages": stages}))


def measure(variant: str, args: argparse.Namespace, classes: Path, directory: Path) -> str:
    """Runs the variant on a control plane of its own, and returns its row."""
    trace = directory / "trace.json"
    write_trace(trace, args)
    reserves = variant == "reserve"
    max_executors = min(args.max_executors, args.quota) if reserves else args.max_executors
    application = Application(trace, VARIANTS[variant], max_executors, reserves, args.startup, args.idle_timeout)
    with ExitStack() as stack:
        # The Workload of a deleted pod holds its quota until the garbage collector removes it.
        server = stack.enter_context(control_plane(directory, controllers="garbagecollector"))
        kueue = stack.enter_context(Kueue(ASSETS, server.kubeconfig, directory).running())
        drivers = []
        for number in range(args.applications):
            namespace = Namespace(server, f"app-{number + 1}", nodes=0)
            create_queues(kueue, namespace.name, str(args.quota))
            drivers.append(stack.enter_context(idle_driver(application, namespace, classes, directory / f"{namespace.name}.log")))
        counts = stack.enter_context(closing(PodCounts(server)))
        start = time.time()
        arrivals = [start + number * args.stagger for number in range(args.applications)]
        with ThreadPoolExecutor(args.applications) as pool:
            ends = list(pool.map(IdleDriver.run, drivers, arrivals))
        end = max(ends)
        counts.write(directory / "pods.csv", start)
        task_seconds = args.applications * sum(tasks * seconds for tasks, seconds in stages_of(args))
        return ROW.format(
            variant,
            counts.peak("gated"),
            f"{counts.mean('gated', start, end):.1f}",
            counts.created(),
            f"{end - start:.0f} s",
            f"{statistics.mean(ends) - statistics.mean(arrivals):.0f} s",
            f"{counts.mean('admitted', start, end) / args.quota:.0%}",
            f"{task_seconds / (end - start) / args.quota:.0%}",
            sum(driver.lost_tasks for driver in drivers),
            f"{os.getloadavg()[0]:.1f}",
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--variants", nargs="+", choices=VARIANTS, default=list(VARIANTS))
    for name, default, meaning in (
        ("applications", 4, "the number of applications"),
        ("stagger", 10, "the seconds between their arrivals"),
        ("quota", 60, "the executors that fit into the quota"),
        ("max-executors", 240, "the maxExecutors of each application; a reservation has at most the quota"),
        ("wide-tasks", 240, "the tasks of the first stage"),
        ("wide-seconds", 5, "the duration of each of them"),
        ("narrow-tasks", 4, "the tasks of the second stage"),
        ("narrow-seconds", 25, "the duration of each of them"),
        ("startup", 2, "the seconds from a pod's admission until its executor registers"),
        ("idle-timeout", 3, "the seconds of executorIdleTimeout"),
    ):
        parser.add_argument(f"--{name}", type=int, default=default, help=f"{meaning} (default: %(default)s)")
    parser.add_argument("--output", type=Path, help="a new directory for the logs, and the numbers of pods over time")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as temporary:
        classes = Path(temporary, "classes")
        compile_trace_driver(classes)
        print(ROW.format("", "peak gated", "mean gated", "created", "all", "each", "in pods", "in tasks", "lost tasks", "load"))
        for variant in args.variants:
            directory = (args.output or Path(temporary)).resolve() / variant
            directory.mkdir(parents=True)
            print(measure(variant, args, classes, directory), flush=True)


if __name__ == "__main__":
    main()
