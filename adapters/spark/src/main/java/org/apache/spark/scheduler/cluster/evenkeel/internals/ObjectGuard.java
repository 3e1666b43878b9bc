package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkContext$;
import org.apache.spark.rdd.RDD;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.evenkeel.common.CachedObjects;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.storage.BlockId;
import org.apache.spark.storage.BlockManagerId;
import org.apache.spark.storage.BlockManagerInfo;
import org.apache.spark.storage.BlockManagerMasterEndpoint;
import org.apache.spark.storage.BlockManagerMessages.BlockLocationsAndStatus;
import org.apache.spark.storage.BlockManagerMessages.GetLocationsAndStatus;
import org.apache.spark.storage.BlockManagerMessages.GetReplicateInfoForRDDBlocks;
import org.apache.spark.storage.BlockManagerMessages.ReplicateBlock;
import org.apache.spark.storage.BlockStatus;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.util.ThreadUtils;
import scala.Option;

/**
 * Keeps {@link CachedObjects} from being copied because their executor leaves. The executor does
 * not migrate them, and a task on another executor computes them again instead of fetching them.
 * Executors ask the driver in both cases, so the guard needs no agent.
 */
@Patch(neededBy = Patch.Feature.DECOMMISSION)
final class ObjectGuard implements MasterReplies.Filter {
  private static final Field MANAGERS =
      Members.field(BlockManagerMasterEndpoint.class, "blockManagerInfo");

  /** The result's type differs between Scala 2.12 and 2.13. */
  private static final Method LOCATIONS =
      Members.method(BlockLocationsAndStatus.class, "locations");

  private final scala.collection.Map<BlockManagerId, BlockManagerInfo> managers;

  /** Takes the backend's lock, for which the master's thread must not wait. */
  private final Executor lookups = ThreadUtils.newDaemonCachedThreadPool("evenkeel-objects", 1, 60);

  @SuppressWarnings("unchecked")
  ObjectGuard(BlockManagerMasterEndpoint master) {
    managers =
        (scala.collection.Map<BlockManagerId, BlockManagerInfo>) Members.get(MANAGERS, master);
  }

  @Override
  public void onReply(Object request, Object reply, Consumer<Object> send) {
    if (request instanceof GetReplicateInfoForRDDBlocks) {
      BlockManagerId source = ((GetReplicateInfoForRDDBlocks) request).blockManagerId();
      List<?> blocks = Scala.toList((scala.collection.Iterable<?>) reply);
      blocks.removeIf(block -> !mayMigrate(source, ((ReplicateBlock) block).blockId()));
      send.accept(Scala.listOf(blocks));
    } else if (request instanceof GetLocationsAndStatus && ((Option<?>) reply).isDefined()) {
      BlockLocationsAndStatus found = (BlockLocationsAndStatus) ((Option<?>) reply).get();
      if (isBetterRecomputed(((GetLocationsAndStatus) request).blockId(), found.status())) {
        lookups.execute(() -> send.accept(isOnActiveExecutor(found) ? reply : Option.empty()));
      } else {
        send.accept(reply);
      }
    } else {
      send.accept(reply);
    }
  }

  private boolean mayMigrate(BlockManagerId source, BlockId block) {
    Option<BlockStatus> status = managers.apply(source).getStatus(block);
    return status.isDefined() && !CachedObjects.areIn(status.get(), rddOf(block));
  }

  /** A local checkpoint can't be computed again, so its readers get a copy, as in Spark. */
  private static boolean isBetterRecomputed(BlockId block, BlockStatus status) {
    RDD<?> rdd = block.isRDD() ? rddOf(block) : null;
    return rdd != null && CachedObjects.areIn(status, rdd) && !rdd.isLocallyCheckpointed();
  }

  private static boolean isOnActiveExecutor(BlockLocationsAndStatus found) {
    Option<SparkContext> sc = SparkContext$.MODULE$.getActive();
    if (sc.isEmpty()) {
      return false;
    }
    var backend = (CoarseGrainedSchedulerBackend) sc.get().schedulerBackend();
    return Scala.toList((scala.collection.Iterable<?>) Members.call(LOCATIONS, found)).stream()
        .anyMatch(location -> backend.isExecutorActive(((BlockManagerId) location).executorId()));
  }

  private static RDD<?> rddOf(BlockId block) {
    Option<SparkContext> sc = SparkContext$.MODULE$.getActive();
    Option<RDD<?>> rdd =
        sc.isEmpty() ? Option.empty() : sc.get().persistentRdds().get(((RDDBlockId) block).rddId());
    return rdd.isDefined() ? rdd.get() : null;
  }
}
