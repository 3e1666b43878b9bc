package org.apache.spark.scheduler.cluster.evenkeel.agent.internals;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Members;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Patch;
import org.apache.spark.storage.BlockManager;
import org.apache.spark.storage.BlockManagerDecommissioner;
import org.slf4j.Logger;
import scala.collection.mutable.HashMap;

/**
 * Resumes an executor's migration. Spark gives it up for good once no peer is left, or an upload to
 * each peer has failed.
 */
@Patch(neededBy = Patch.Feature.REROUTE)
public final class Migration {
  private static final Logger LOG = Loggers.of(Migration.class);
  private static final Field STOPPED_SHUFFLES =
      Members.field(BlockManagerDecommissioner.class, "stoppedShuffle");
  private static final Field STOPPED_CACHES =
      Members.field(BlockManagerDecommissioner.class, "stoppedRDD");
  private static final Field SHUFFLE_PEERS =
      Members.field(BlockManagerDecommissioner.class, "migrationPeers");

  /** The result's type differs between Scala 2.12 and 2.13. */
  private static final Method PEERS = Members.method(BlockManager.class, "getPeers", boolean.class);

  /**
   * A lost peer stays in the driver's list for a moment, and Spark drops a block after three failed
   * uploads.
   */
  private static final long RETRY_INTERVAL_MS = 10_000;

  private final BlockManager manager;
  private long nextCheckMs = Timer.nowMs();

  public Migration(BlockManager manager) {
    this.manager = manager;
  }

  public void resumeIfStopped() {
    if (manager.decommissioner().isEmpty() || Timer.nowMs() < nextCheckMs) {
      return;
    }
    BlockManagerDecommissioner decommissioner = manager.decommissioner().get();
    boolean shuffles = hasStopped(decommissioner, STOPPED_SHUFFLES, "shuffleBlocks");
    boolean caches = hasStopped(decommissioner, STOPPED_CACHES, "rddBlocks");
    if (!(shuffles || caches)
        || ((scala.collection.Iterable<?>) Members.call(PEERS, manager, false)).isEmpty()) {
      return;
    }
    nextCheckMs = Timer.nowMs() + RETRY_INTERVAL_MS;
    LOG.info("Resuming the migration of blocks");
    if (shuffles) {
      // Spark starts a thread for each peer that is not in this map.
      ((HashMap<?, ?>) Members.get(SHUFFLE_PEERS, decommissioner)).clear();
      Members.set(STOPPED_SHUFFLES, decommissioner, false);
    }
    if (caches) {
      Members.set(STOPPED_CACHES, decommissioner, false);
    }
    // Each kind of block has one thread, so a loop that is still running is not duplicated.
    decommissioner.start();
  }

  private boolean hasStopped(BlockManagerDecommissioner decommissioner, Field flag, String kind) {
    return (Boolean) Members.get(flag, decommissioner)
        && manager.conf().getBoolean("spark.storage.decommission." + kind + ".enabled", true);
  }
}
