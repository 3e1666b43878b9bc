"""Provides the queues and the settings of docs/spark/kueue.md, so that the tests and the benchmark follow that page."""

import json
import re

from rig import ROOT
from rig.kueue import Kueue
from rig.launcher import Settings

MANIFESTS = ROOT / "examples/kubernetes/spark-queues.yaml"
PAGE = ROOT / "docs/spark/kueue.md"
DRIVERS = "spark-drivers"
EXECUTORS = "spark-executors"
QUEUE_LABEL = "kueue.x-k8s.io/queue-name"


def documented_settings() -> list[Settings]:
    """Returns the settings in each of the page's blocks: those for all applications, and those for an urgent one."""
    blocks = re.findall(r"```properties\n(.*?)```", PAGE.read_text(), re.DOTALL)
    return [dict(re.findall(r"^spark\.([^=]+)=(.*)$", block, re.MULTILINE)) for block in blocks]


def create_queues(kueue: Kueue, namespace: str, executor_cpu: str) -> None:
    """Applies the manifests in the namespace, with this quota of CPUs for all executors."""
    quota = {"op": "replace", "path": "/spec/resourceGroups/0/flavors/0/resources/0/nominalQuota", "value": executor_cpu}
    kueue.kubectl("apply", "-n", namespace, "-f", MANIFESTS)
    kueue.kubectl("patch", "clusterqueue", EXECUTORS, "--type=json", "-p", json.dumps([quota]))
    kueue.kubectl("wait", "-n", namespace, "--for=condition=Active", "--timeout=120s", "localqueues", "--all")
