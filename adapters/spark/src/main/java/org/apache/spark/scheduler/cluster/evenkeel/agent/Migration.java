package org.apache.spark.scheduler.cluster.evenkeel.agent;

import java.util.function.Predicate;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.storage.BlockManager;
import org.apache.spark.storage.BlockManagerDecommissioner;
import org.slf4j.Logger;
import scala.collection.mutable.HashMap;

/**
 * Resumes an executor's migration. Spark gives it up for good once no peer is left, or an upload to
 * each peer has failed.
 */
final class Migration {
  private static final Logger LOG = Loggers.of(Migration.class);

  /**
   * A lost peer stays in the driver's list for a moment, and Spark drops a block after three failed
   * uploads.
   */
  private static final long RETRY_INTERVAL_MS = 10_000;

  private final BlockManager manager;
  private long nextCheckMs = Timer.nowMs();

  Migration(BlockManager manager) {
    this.manager = manager;
  }

  void dropHarmlessWarnings() {
    try {
      MigrationWarnings.ofExecutor(
              () ->
                  hasBlocks(
                      state ->
                          state.migratingShuffles().size() > state.numMigratedShuffles().get()),
              () -> hasBlocks(state -> state.rddBlocksLeft()))
          .install();
    } catch (RuntimeException | LinkageError e) {
      LOG.debug("Failed to filter the migration's warnings, which needs Log4j 2", e);
    }
  }

  /** Runs on Spark's migration threads, so it must not fail in another build of Spark. */
  private boolean hasBlocks(Predicate<BlockManagerDecommissioner> test) {
    try {
      return test.test(manager.decommissioner().get());
    } catch (RuntimeException | LinkageError e) {
      return true;
    }
  }

  void resumeIfStopped() throws ReflectiveOperationException {
    if (manager.decommissioner().isEmpty() || Timer.nowMs() < nextCheckMs) {
      return;
    }
    BlockManagerDecommissioner decommissioner = manager.decommissioner().get();
    boolean shuffles = hasStopped(decommissioner, "stoppedShuffle", "shuffleBlocks");
    boolean caches = hasStopped(decommissioner, "stoppedRDD", "rddBlocks");
    // The result's type differs between Scala 2.12 and 2.13.
    if (!(shuffles || caches)
        || ((scala.collection.Iterable<?>)
                BlockManager.class.getMethod("getPeers", boolean.class).invoke(manager, false))
            .isEmpty()) {
      return;
    }
    nextCheckMs = Timer.nowMs() + RETRY_INTERVAL_MS;
    LOG.info("Resuming the migration of blocks");
    if (shuffles) {
      // Spark starts a thread for each peer that is not in this map.
      ((HashMap<?, ?>) Scala.getField(decommissioner, "migrationPeers")).clear();
      Scala.setField(decommissioner, "stoppedShuffle", false);
    }
    if (caches) {
      Scala.setField(decommissioner, "stoppedRDD", false);
    }
    // Each kind of block has one thread, so a loop that is still running is not duplicated.
    decommissioner.start();
  }

  private boolean hasStopped(BlockManagerDecommissioner decommissioner, String flag, String kind)
      throws ReflectiveOperationException {
    return (Boolean) Scala.getField(decommissioner, flag)
        && manager.conf().getBoolean("spark.storage.decommission." + kind + ".enabled", true);
  }
}
