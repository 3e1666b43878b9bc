"""Requests a profile whose executors cannot be created, and checks that the rest of the fleet is unaffected."""

import os
import signal

from py4j.protocol import Py4JJavaError
from pyspark.resource import ExecutorResourceRequests, ResourceProfileBuilder, TaskResourceRequests

from jobs.helpers import evenkeel_pid, start_context, wait_until

sc = start_context(executor_instances=0, dynamicAllocation_enabled="true", dynamicAllocation_shuffleTracking_enabled="true")
# A process cannot have a variable with this name. The default profile's group already exists, so only the new one gets it.
sc._jsc.sc().executorEnvs().put("NOT=A_NAME", "1")
profile = ResourceProfileBuilder().require(ExecutorResourceRequests().cores(1)).require(TaskResourceRequests().cpus(1)).build
for _ in range(2):
    try:
        sc.range(0, 1, numSlices=1).withResources(profile).collect()
        raise SystemExit("the job succeeded although its executors are invalid")
    except Py4JJavaError as error:
        assert "Cannot create executors for resource profile 1: " in str(error) and "variable name" in str(error), error
print("the jobs were aborted with the reason")

before = evenkeel_pid(sc)
os.kill(before, signal.SIGKILL)
wait_until(lambda: evenkeel_pid(sc) not in (None, before))
print("Evenkeel was restarted")
sc.stop()
