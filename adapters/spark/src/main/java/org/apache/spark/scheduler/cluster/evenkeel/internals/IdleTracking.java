package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerBlockUpdated;
import org.apache.spark.scheduler.SparkListenerExecutorMetricsUpdate;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.scheduler.dynalloc.ExecutorMonitor;
import org.apache.spark.storage.BlockId;
import org.apache.spark.storage.BlockManagerId;
import org.apache.spark.storage.BlockUpdatedInfo;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.ShuffleDataBlockId;
import org.apache.spark.storage.StorageLevel;
import scala.Option;

/**
 * Informs dynamic allocation about the executors that scale-in removes and replaces. It would count
 * a leaving one toward {@code minExecutors}. It would also remove a replacement after the idle
 * timeout, although it would have kept the original for its data.
 *
 * <p>Only the thread of the management queue may change what dynamic allocation knows about blocks,
 * so this class listens there, and applies those changes with the next event.
 */
@Patch(neededBy = Patch.Feature.SCALE_IN)
public final class IdleTracking extends SparkListener {
  /** The parameter's type differs between Scala 2.12 and 2.13. */
  private static final Method MARK_DECOMMISSIONED =
      Members.method(ExecutorMonitor.class, "executorsDecommissioned");

  private final SparkContext sc;
  private final Queue<BlockUpdatedInfo> updates = new ConcurrentLinkedQueue<>();

  private IdleTracking(SparkContext sc) {
    this.sc = sc;
  }

  public static IdleTracking install(SparkContext sc) {
    IdleTracking tracking = new IdleTracking(sc);
    sc.listenerBus().addToManagementQueue(tracking);
    return tracking;
  }

  public void markDecommissioned(String executor) {
    if (sc.executorAllocationManager().isDefined()) {
      Members.call(MARK_DECOMMISSIONED, monitor(), Scala.listOf(List.of(executor)));
    }
  }

  /** Makes dynamic allocation keep the executor as if it held these shuffles and cached RDDs. */
  public void retain(String executor, Set<Integer> shuffles, Set<Integer> rdds) {
    shuffles.forEach(shuffle -> add(executor, new ShuffleDataBlockId(shuffle, 0, 0)));
    rdds.forEach(rdd -> add(executor, new RDDBlockId(rdd, 0)));
  }

  /** Only dynamic allocation gets this update, and it reads only the ids and the storage level. */
  private void add(String executor, BlockId block) {
    BlockManagerId manager = BlockManagerId.apply(executor, "unused", 1, Option.empty());
    updates.add(new BlockUpdatedInfo(manager, block, StorageLevel.MEMORY_ONLY(), 0, 0));
  }

  @Override
  public void onTaskEnd(SparkListenerTaskEnd event) {
    applyUpdates();
  }

  /** The driver and each executor cause this event with every heartbeat. */
  @Override
  public void onExecutorMetricsUpdate(SparkListenerExecutorMetricsUpdate event) {
    applyUpdates();
  }

  private void applyUpdates() {
    for (BlockUpdatedInfo update = updates.poll(); update != null; update = updates.poll()) {
      // Data that has been cleaned up in the meantime would keep the executor for ever.
      if (exists(update.blockId())) {
        monitor().onBlockUpdated(new SparkListenerBlockUpdated(update));
      }
    }
  }

  private boolean exists(BlockId block) {
    return block instanceof RDDBlockId
        ? sc.persistentRdds().contains(((RDDBlockId) block).rddId())
        : ((MapOutputTrackerMaster) sc.env().mapOutputTracker())
            .containsShuffle(((ShuffleDataBlockId) block).shuffleId());
  }

  private ExecutorMonitor monitor() {
    return sc.executorAllocationManager().get().executorMonitor();
  }
}
