package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerBlockUpdated;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.storage.BlockUpdatedInfo;
import org.apache.spark.storage.StorageLevel;
import org.slf4j.Logger;

/**
 * Keeps the size of a cached RDD correct in Spark's UI and REST API when its blocks move. An
 * executor reports a removed block with the old storage level and no replicas. Spark's listener
 * then adds the block's size instead of subtracting it.
 */
final class StorageTotals extends SparkListener {
  private static final Logger LOG = Loggers.of(StorageTotals.class);

  private final SparkListener status;

  private StorageTotals(SparkListener status) {
    this.status = status;
  }

  /** Runs on the thread of Spark's listener, which gets each event first. */
  static void install(SparkContext sc) {
    try {
      var status = sc.statusStore().listener();
      if (status.isDefined()) {
        sc.listenerBus().addToStatusQueue(new StorageTotals(status.get()));
      }
    } catch (LinkageError e) {
      LOG.warn(
          "Spark's UI may overstate the size of cached data that has moved, because this build of Spark differs from Apache's: {}",
          e.toString());
    }
  }

  @Override
  public void onBlockUpdated(SparkListenerBlockUpdated event) {
    BlockUpdatedInfo block = event.blockUpdatedInfo();
    StorageLevel level = block.storageLevel();
    if (block.blockId().isRDD() && !level.isValid() && (level.useMemory() || level.useDisk())) {
      // The negated sizes undo the event, also in a version of Spark that handles it correctly.
      removeAgain(block, level, -1);
      removeAgain(block, StorageLevel.NONE(), 1);
    }
  }

  /** Adds an empty block first, so that the executor's number of blocks stays the same. */
  private void removeAgain(BlockUpdatedInfo block, StorageLevel level, int factor) {
    report(block, StorageLevel.MEMORY_ONLY(), 0);
    report(block, level, factor);
  }

  private void report(BlockUpdatedInfo block, StorageLevel level, int factor) {
    status.onBlockUpdated(
        new SparkListenerBlockUpdated(
            new BlockUpdatedInfo(
                block.blockManagerId(),
                block.blockId(),
                level,
                factor * block.memSize(),
                factor * block.diskSize())));
  }
}
