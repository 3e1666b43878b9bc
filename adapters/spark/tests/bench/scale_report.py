"""Prints the records of bench.scale as a table, and checks their bounds.

As a program, it reads the files that `bench.scale --output` has written. A later record replaces an earlier one of the same phase.
"""

import argparse
import json
import sys
from collections.abc import Iterator, Mapping
from math import ceil, inf
from pathlib import Path
from typing import Any

Record = dict[str, Any]
Figures = dict[str, float]

HOLD = "longest lock hold, CPU ms"
SHARE = "plugin, % of the driver's CPU"
CORE = "plugin, % of one core"
CPU = "plugin's CPU, s"
CPU_GROWTH = "plugin's CPU / that of the smallest size"
LAST_TASK = "last task after the last deletion, s"
REPEATED = "map tasks repeated"
RETAINED = "retained locations, MB"
HEAP_GROWTH = "heap growth per shuffle, bytes"
NOT_GONE = "of those, % not gone at the end"
MOVES = "moves per moved byte"
LOST = "lost blocks"

# The upper bounds for Evenkeel in every phase, and those of single phases.
COMMON_BOUNDS: Figures = {HOLD: 50}
BOUNDS: dict[str, Figures] = {
    "busy": {SHARE: 10},
    "tail": {CORE: 15},
    "scale-in": {CORE: 15, NOT_GONE: 10, MOVES: 1.2, LOST: 0},
    "evict": {LAST_TASK: 2, REPEATED: 0, RETAINED: 100},
    # This allows for noise. A leak of one map entry for each shuffle takes at least 48 bytes.
    "shuffles": {HEAP_GROWTH: 16},
}
# Without the options, an eviction loses its executor at once.
OPTION_BOUNDS = (LAST_TASK, REPEATED)
# In a smaller application, the plugin's fixed costs make up a larger share.
MIN_SIZE_FOR_SHARE = 1000
# Ten times the executors may cost twelve times the CPU time.
CPU_GROWTH_PER_SIZE = 1.2
# Scale-in may fill half of the space that the kubelet lets a pod use, which is 85% of the disk.
DISK_FILL = 0.5 * 0.85
TOP = 12


def title(record: Record) -> str:
    return f"{record['variant']}, {record['size']} executors with {record['gb']:g} GB, {record['phase']}"


def progress(record: Record) -> str:
    outcome = record.get("error") or f"{record['seconds']:.0f} s at a load of {record['load']:.1f}"
    return f"{title(record)}: {outcome}"


def longest_hold(record: Record) -> tuple[float, str]:
    return max(((site["maxCpuMs"], name) for name, site in record["holds"].items()), default=(0, ""))


def heap_growth(record: Record) -> Figures:
    """Returns the growth in bytes, by the plugin's field."""
    early, late = record["heap"]
    return {field: late.get(field, 0) - early.get(field, 0) for field in early | late}


def phase_figures(record: Record) -> Figures:
    counts = record["counts"]

    def count(name: str) -> float:
        return float(counts.get(name, 0))

    match record["phase"]:
        case "evict":
            return {
                "evicted": count("evicted"),
                LAST_TASK: (count("last task ms") - counts["last deletion ms"]) / 1000,
                "none schedulable after it, s": (counts.get("unschedulable ms", inf) - counts["last deletion ms"]) / 1000,
                "all gone and no output missing, s": counts.get("work ended s", inf),
                REPEATED: count("map tasks"),
                RETAINED: count("retained locations MB"),
            } | {name: count(name) for name in ("failed fetches", "lost blocks", "location requests", "lookups sent", "lookups omitted")}
        case "memory":
            return {"tasks out of memory": count("tasks out of memory"), "job ended, s": counts.get("work ended s", inf)}
        case "shuffles":
            early, late = (sum(census.values()) for census in record["heap"])
            return {"plugin's heap before, kB": early / 1000, "plugin's heap after, kB": late / 1000} | {
                HEAP_GROWTH: (late - early) / counts["shuffles"]
            }
        case "scale-in":
            once = count("GB moved once")
            stayers = ceil(record["size"] * record["gb"] / (DISK_FILL * record["disk_gb"]))
            idle, gone = (record["size"] - count(name) for name in ("busy executors", "remaining executors"))
            allowed = max(0, min(idle, record["size"] - stayers))
            return {
                "GB on each executor": record["gb"],
                "idle executors": idle,
                "gone at the end": gone,
                "allowed to leave by evenly filled disks": allowed,
                NOT_GONE: 100 * max(0, 1 - gone / allowed) if allowed else 0,
                MOVES: (once + count("GB moved again")) / once if once else 0,
                "fullest disk, GB": count("fullest disk GB"),
                LOST: count("lost blocks"),
            }
    return {}


def smallest(record: Record, records: list[Record]) -> Record:
    """Returns the record of the same variant, phase and data with the fewest executors."""
    alike = (it for it in records if all(it[key] == record[key] for key in ("variant", "phase", "gb")))
    return min(alike, key=lambda it: it["size"])


def figures(record: Record, records: list[Record]) -> Figures:
    counts, seconds = record["counts"], record["seconds"]
    values = {"duration, s": seconds, "driver's CPU, s": counts["driver CPU ms"] / 1000}
    if record["variant"] != "spark":
        plugin_ms = counts["plugin CPU ms"]
        values |= {CPU: plugin_ms / 1000, SHARE: 100 * plugin_ms / counts["driver CPU ms"], CORE: plugin_ms / seconds / 10}
        if (base := smallest(record, records)) is not record:
            values[CPU_GROWTH] = plugin_ms / base["counts"]["plugin CPU ms"]
        values[HOLD] = longest_hold(record)[0]
        values["evenkeel process's CPU, s"] = counts["child CPU ms"] / 1000
        values["probes' clock reads, subtracted, s"] = counts["clock CPU ms"] / 1000
    health = {"dropped listener events": counts["dropped events"], "longest lag of the rig, s": counts.get("rig lag s", 0)}
    return values | phase_figures(record) | health


def bounds(record: Record, records: list[Record]) -> Figures:
    if record["variant"] == "spark":
        return {}
    limits = COMMON_BOUNDS | BOUNDS.get(record["phase"], {})
    if record["size"] < MIN_SIZE_FOR_SHARE:
        limits.pop(SHARE, None)
    if (base := smallest(record, records)) is not record:
        limits[CPU_GROWTH] = CPU_GROWTH_PER_SIZE * record["size"] / base["size"]
    return {name: limit for name, limit in limits.items() if record["variant"] == "options" or name not in OPTION_BOUNDS}


def number(value: float) -> str:
    return f"{value:,.0f}" if abs(value) >= 100 or value == round(value, 0) else f"{value:.2f}"


def table(records: list[Record]) -> Iterator[str]:
    for phase in dict.fromkeys(record["phase"] for record in records):
        group = [record for record in records if record["phase"] == phase]
        columns = [figures(record, records) for record in group]
        limits = {name: limit for record in group for name, limit in bounds(record, records).items()}
        yield f"\n{phase:<46}" + "".join(f"{it['variant'] + ' ' + str(it['size']):>15}" for it in group) + f"{'bound':>8}"
        for name in max(columns, key=len):
            cells = "".join(f"{number(column[name]) if name in column else '':>15}" for column in columns)
            yield f"  {name:<44}{cells}{number(limits[name]) if name in limits else '':>8}".rstrip()
        for record in group:
            if record["holds"]:
                yield f"  longest hold of {record['variant']} {record['size']}: {longest_hold(record)[1]}"
            if "heap" in record and (grown := {field: size for field, size in heap_growth(record).items() if size > 0}):
                fields = ", ".join(f"{field} +{grown[field]:,}" for field in largest(grown)[:3])
                yield f"  most heap growth of {record['variant']} {record['size']}, bytes: {fields}"


def largest(values: Mapping[str, float]) -> list[str]:
    return sorted(values, key=lambda name: -values[name])[:TOP]


def profile(record: Record) -> str:
    """Lists the top consumers of CPU time."""
    if "error" in record:
        return ""
    lines = []
    for heading, key in (("entries on Spark's threads", "entries"), ("holds of the scheduler's lock", "holds")):
        sites = record[key]
        lines.append(f"  {heading}:")
        for name in largest({name: site["cpuMs"] for name, site in sites.items()}):
            site = sites[name]
            lines.append(f"  {site['cpuMs']:9.0f} ms  {name}: {site['calls']} calls, at most {site['maxCpuMs']:.1f} ms")
    for key in ("threads", "sampled methods", "sampled lines"):
        lines += [f"  {key}:", *(f"  {record[key][name]:9.0f} ms  {name}" for name in largest(record[key]))]
    return "\n".join(lines)


def violations(records: list[Record]) -> Iterator[str]:
    for record in records:
        values = figures(record, records)
        for name, limit in bounds(record, records).items():
            if values[name] > limit:
                place = f" in {longest_hold(record)[1]}" if name == HOLD else ""
                yield f"EXCEEDED: {title(record)}: {name} is {number(values[name])}{place}, above {number(limit)}"


def report(records: list[Record]) -> int:
    """Prints the table and the problems, and returns the exit status."""
    measured = [record for record in records if "error" not in record]
    exceeded = list(violations(measured))
    failed = [f"FAILED: {progress(record)}" for record in records if "error" in record]
    failed += [f"FAILED: {title(record)}: the work has not ended in time" for record in measured if "unfinished" in record["counts"]]
    if not records:
        failed.append("FAILED: no phase has run")
    print(*table(measured), "", *(exceeded + failed or ["All figures are within their bounds."]), sep="\n")
    return 1 if exceeded else 2 if failed else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", type=Path, nargs="+", help="records.jsonl of one or more runs")
    parser.add_argument("--profile", action="store_true", help="also print the top consumers of each phase")
    args = parser.parse_args()
    saved = [json.loads(line) for file in args.files for line in file.read_text().splitlines()]
    records = list({title(record): record for record in saved}.values())
    if args.profile:
        print(*(f"{progress(record)}\n{profile(record)}" for record in records), sep="\n")
    return report(records)


if __name__ == "__main__":
    sys.exit(main())
