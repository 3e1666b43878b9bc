"""Measures the plugin's cost in a real driver with up to a thousand scripted executors, beside Spark's allocator.

Requires SPARK_HOME (Spark 4.0), and EVENKEEL_BIN unless EVENKEEL_JAR contains the binary. The time limits need an idle machine.
The exit status is 1 if a bound is exceeded, and otherwise 2 if a phase has failed. README.md describes the phases and the method.
"""

import argparse
import json
import os
import queue
import shutil
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import fields
from pathlib import Path

from bench import scale_report
from rig.allocators import without_stack_frames
from rig.hosted.driver import DriverError
from rig.hosted.scale.application import Record, Workload, compile_scale_driver, scale_application
from rig.launcher import Settings

# In the order in which they run.
PHASES = ["busy", "tail", "shuffles", "evict", "memory", "scale-in"]
# By default, these applications follow. They run only the phase `scale-in`, with this many executors and these GB on each.
SCALE_IN_SIZE = 200
SCALE_IN_GB = [10, 1]
VARIANTS: dict[str, Settings] = {
    "spark": {"kubernetes.allocation.batch.size": 200},  # the default would take minutes to create the pods
    "defaults": {},
    "options": {
        "evenkeel.decommission.enabled": True,
        "evenkeel.decommission.moveObjects": True,
        "evenkeel.scaleIn.enabled": True,
        "evenkeel.executor.maxMemory": "64g",
    },
}


class HelpFormatter(argparse.RawDescriptionHelpFormatter, argparse.ArgumentDefaultsHelpFormatter):
    """Keeps the lines of the description, and shows the defaults."""


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=HelpFormatter)
    add = parser.add_argument
    add("--sizes", type=int, nargs="+", default=[100, 1000], help="the numbers of executors")
    add("--variants", nargs="+", choices=VARIANTS, default=["spark", "options"], help="Spark's allocator, or Evenkeel's settings")
    add("--phases", nargs="+", choices=PHASES, help="run these at each size; otherwise shuffles runs only at the smallest")
    add("--profile", action="store_true", help="sample stacks, which slows the driver, and print the top consumers of each phase")
    add("--output", type=Path, help="a directory for records.jsonl and the drivers' logs")
    add("--gb", type=float, default=10, help="the shuffle data of each executor")
    add("--disk-gb", type=float, default=100, help="the disk of each executor")
    add("--cached-blocks", type=int, default=50, help="the cached blocks of each executor")
    add("--old-outputs", type=int, default=100, help="the small map outputs that each executor has from earlier jobs")
    add("--lookups-per-task", type=int, default=10, help="the limit on the lookups of moving blocks that are sent for one task")
    add("--shuffles", type=int, default=5000, help="the number of shuffles in the phase of that name")
    add("--conf", action="append", default=[], metavar="KEY=VALUE", help="another setting, without the prefix `spark.`")
    return parser.parse_args()


def select_phases(args: argparse.Namespace, variant: str, size: int) -> list[str]:
    if args.phases:
        # The job of the phase `memory` fails unless executors can grow.
        return [phase for phase in PHASES if phase in args.phases and (phase != "memory" or variant == "options")]
    if variant != "options":
        return ["busy", "tail", "evict"]
    # Spark cleans up each shuffle on every executor, which takes minutes, and a leak shows at any size.
    return [phase for phase in PHASES if phase != "shuffles" or size == min(args.sizes)]


def select_applications(args: argparse.Namespace) -> Iterator[tuple[argparse.Namespace, str, int]]:
    for size in args.sizes:
        for variant in args.variants:
            yield args, variant, size
    if not args.phases and "options" in args.variants:
        for gb in SCALE_IN_GB:
            yield argparse.Namespace(**vars(args) | {"phases": ["scale-in"], "gb": gb}), "options", SCALE_IN_SIZE


def run(args: argparse.Namespace, classes: Path, variant: str, size: int) -> Iterator[Record]:
    """Runs one application, and yields a record for each phase. A failure ends the application."""
    phases = select_phases(args, variant, size)
    if not phases:
        return
    workload = Workload(executors=size, **{it.name: getattr(args, it.name) for it in fields(Workload) if it.name != "executors"})
    settings = VARIANTS[variant] | dict(setting.split("=", 1) for setting in args.conf)
    labels = {"variant": variant, "size": size, "gb": args.gb, "disk_gb": args.disk_gb, "phase": phases[0]}
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as directory:
        log = Path(directory) / "driver.log"
        try:
            with scale_application(classes, Path(directory)) as application:
                application.start("Spark" if variant == "spark" else "Evenkeel", workload, settings)
                for labels["phase"] in phases:
                    yield application.run(labels["phase"]) | labels | {"load": os.getloadavg()[0]}
        except (DriverError, OSError, queue.Empty) as error:
            print(without_stack_frames(log.read_text()), file=sys.stderr)
            yield labels | {"error": repr(error)}
        finally:
            if args.output and log.exists():
                shutil.copy(log, args.output / f"{variant}-{size}-{args.gb:g}gb.log")


def main() -> int:
    args = parse_arguments()
    if args.output:
        args.output.mkdir(parents=True, exist_ok=True)
    started = time.monotonic()
    records: list[Record] = []
    with tempfile.TemporaryDirectory() as classes:
        compile_scale_driver(Path(classes))
        for settings, variant, size in select_applications(args):
            for record in run(settings, Path(classes), variant, size):
                records.append(record)
                print(f"{time.monotonic() - started:4.0f} s: {scale_report.progress(record)}", flush=True)
                if args.profile:
                    print(scale_report.profile(record), flush=True)
                if args.output:
                    (args.output / "records.jsonl").write_text("".join(json.dumps(it) + "\n" for it in records))
    return scale_report.report(records)


if __name__ == "__main__":
    sys.exit(main())
