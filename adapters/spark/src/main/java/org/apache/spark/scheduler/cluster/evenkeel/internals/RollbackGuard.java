package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.ShuffleStatus;
import org.apache.spark.scheduler.MapStatus;
import org.apache.spark.scheduler.cluster.evenkeel.common.Lineage;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.storage.BlockManagerId;
import org.slf4j.Logger;
import scala.Option;
import scala.collection.concurrent.Map;

/**
 * Keeps a migration from restoring the map outputs of a stage that Spark has rolled back. A job
 * would otherwise combine the outputs of two attempts, and succeed with wrong rows.
 *
 * <p>Every supported Spark rolls back barrier stages and indeterminate RDDs. From 4.1, it can also
 * roll back the successors of a stage whose checksums have changed.
 */
@Patch(neededBy = Patch.Feature.DECOMMISSION)
final class RollbackGuard implements GuardedShuffleStatus.Listener {
  private static final Logger LOG = Loggers.of(RollbackGuard.class);
  private static final Field SHUFFLES =
      Members.field(MapOutputTrackerMaster.class, "shuffleStatuses");

  /** Spark's own shuffle ids are not negative. */
  private static final int PROBE = -1;

  private final MapOutputTrackerMaster tracker;
  private final Lineage lineage;

  private RollbackGuard(MapOutputTrackerMaster tracker, Lineage lineage) {
    this.tracker = tracker;
    this.lineage = lineage;
  }

  /** Call this before the first job. If it throws, the tracker works as before. */
  @SuppressWarnings("deprecation") // Only this converter exists in both Scala 2.12 and 2.13.
  static void install(MapOutputTrackerMaster tracker, Lineage lineage) {
    RollbackGuard guard = new RollbackGuard(tracker, lineage);
    Map<Object, ShuffleStatus> original = tracker.shuffleStatuses();
    Members.set(
        SHUFFLES,
        tracker,
        scala.collection.JavaConverters.mapAsScalaConcurrentMap(guard.new Shuffles()));
    try {
      probe(tracker);
    } catch (RuntimeException | LinkageError e) {
      Members.set(SHUFFLES, tracker, original);
      throw e;
    }
  }

  /** Rolls a shuffle back and migrates its output, because a fork may bypass the overrides. */
  static void probe(MapOutputTrackerMaster tracker) {
    BlockManagerId peer = BlockManagerId.apply("probe", "localhost", 1, Option.empty());
    tracker.registerShuffle(PROBE, 1, 1);
    tracker.shuffleStatuses().apply(PROBE).mapStatusesDeleted()[0] =
        (MapStatus)
            Proxy.newProxyInstance(
                MapStatus.class.getClassLoader(),
                new Class<?>[] {MapStatus.class},
                (proxy, method, arguments) -> method.getReturnType() == long.class ? 0L : peer);
    tracker.unregisterAllMapAndMergeOutput(PROBE);
    tracker.updateMapOutput(PROBE, 0, peer);
    if (tracker.getNumAvailableOutputs(PROBE) > 0) {
      throw new IllegalStateException("a migration restores a map output after a rollback");
    }
    tracker.unregisterShuffle(PROBE);
  }

  @Override
  public boolean collectsMoves() {
    return tracker.broadcastManager() instanceof LocationBroadcasts
        && ((LocationBroadcasts) tracker.broadcastManager()).collectsMoves;
  }

  @Override
  public void onDiscarded() {
    if (tracker.broadcastManager() instanceof LocationBroadcasts) {
      ((LocationBroadcasts) tracker.broadcastManager()).destroyRetained();
    }
  }

  @Override
  public void onIgnored(int shuffle, long mapId) {
    if (shuffle != PROBE) {
      LOG.info(
          "Ignoring the migrated map output {} of shuffle {}, which Spark computes again",
          mapId,
          shuffle);
    }
  }

  /**
   * Guards each new shuffle. Scala 2.12 adds one with {@code put}, and 2.13 with {@code compute}.
   */
  @SuppressWarnings("serial") // The table never leaves the driver.
  private final class Shuffles extends ConcurrentHashMap<Object, ShuffleStatus> {
    @Override
    public ShuffleStatus put(Object shuffle, ShuffleStatus status) {
      return super.put(shuffle, guard(shuffle, status));
    }

    @Override
    public ShuffleStatus compute(
        Object shuffle,
        BiFunction<? super Object, ? super ShuffleStatus, ? extends ShuffleStatus> update) {
      return super.compute(shuffle, (key, old) -> guard(key, update.apply(key, old)));
    }

    private ShuffleStatus guard(Object shuffle, ShuffleStatus status) {
      return status == null || status instanceof GuardedShuffleStatus
          ? status
          : GuardedShuffleStatus.replace((Integer) shuffle, status, RollbackGuard.this, lineage);
    }
  }
}
