"""Spark registers a map output again if it migrates after its stage was rolled back.

    spark-submit restored_output.py

`ShuffleStatus.updateMapOutput` recovers any removed output, whether it was lost with its executor or discarded by a rollback. Later
stages can then read the earlier rows beside new ones. In an application, that needs `spark.decommission.enabled` and
`spark.storage.decommission.enabled`. This program makes the two calls to the driver's `MapOutputTracker` itself, to fix their order.

Affects Spark 3.5 to 4.3. Exits with 1 if the output is available again, and otherwise with 0.
"""

import sys

from pyspark import SparkContext

SHUFFLE_ID, MAP_ID = 0, 0  # the application's first shuffle and first task

with SparkContext("local") as sc:
    shuffled = sc.parallelize([0], 1).repartition(1)
    shuffled.collect()
    tracker = sc._jsc.sc().taskScheduler().mapOutputTracker()
    assert tracker.getNumAvailableOutputs(SHUFFLE_ID) == 1

    # The DAGScheduler rolls the stage back.
    tracker.unregisterAllMapAndMergeOutput(SHUFFLE_ID)
    assert tracker.getNumAvailableOutputs(SHUFFLE_ID) == 0

    # The BlockManagerMasterEndpoint reports that a peer has received the output's file from a decommissioned executor.
    peer = sc._jvm.org.apache.spark.storage.BlockManagerId.apply("peer", "localhost", 1, sc._jvm.scala.Option.empty())
    tracker.updateMapOutput(SHUFFLE_ID, MAP_ID, peer)
    outputs = tracker.getNumAvailableOutputs(SHUFFLE_ID)

print("expected: 0 map outputs")
print(f"actual: {outputs} map outputs")
sys.exit(0 if outputs == 0 else 1)
