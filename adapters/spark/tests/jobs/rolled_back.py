"""Plays a migration after an executor's loss, and one after a rollback, in the driver. Prints the available outputs after each."""

from pyspark import SparkContext

SHUFFLE, MAP_ID = 1000, 7

with SparkContext() as sc:
    spark, tracker = sc._jvm.org.apache.spark, sc._jsc.sc().taskScheduler().mapOutputTracker()
    source, peer = (spark.storage.BlockManagerId.apply(executor, "localhost", 1, sc._jvm.scala.Option.empty()) for executor in "ab")
    checksum = [0] if [int(part) for part in sc.version.split(".")[:2]] >= [4, 1] else []
    tracker.registerShuffle(SHUFFLE, 1, 1)
    tracker.registerMapOutput(SHUFFLE, 0, spark.scheduler.CompressedMapStatus(source, bytearray(1), MAP_ID, *checksum))
    for remove in (lambda: tracker.removeOutputsOnExecutor("a"), lambda: tracker.unregisterAllMapAndMergeOutput(SHUFFLE)):
        remove()
        tracker.updateMapOutput(SHUFFLE, MAP_ID, peer)
        print(tracker.getNumAvailableOutputs(SHUFFLE))
