package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.spark.SparkConf;
import org.apache.spark.rpc.RpcEndpointRef;
import org.apache.spark.rpc.RpcTimeout;
import org.apache.spark.storage.BlockId;
import org.apache.spark.storage.BlockManagerMessages.GetLocationsMultipleBlockIds;
import org.apache.spark.storage.BlockManagerMessages.RemoveRdd;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.util.ThreadUtils;
import scala.concurrent.Future;
import scala.reflect.ClassTag;

/**
 * Keeps a migration from restoring a cached block of an RDD that has been unpersisted. A block that
 * is in transit reaches its peer after the peer has removed the RDD. If the application persisted
 * the RDD again, its tasks would read the old content.
 *
 * <p>The sender locks a block during its upload, and so confirms the removal only after the block
 * has arrived. This class then removes the RDD a second time.
 */
@SuppressWarnings("serial") // The reference never leaves the driver.
@Patch(neededBy = Patch.Feature.MIGRATION)
final class UnpersistGuard extends ForwardingEndpointRef {
  private final BooleanSupplier isMigrating;

  /** The unfinished removals by RDD id. Each request of a removal has Spark's RPC timeout. */
  private final Map<Integer, CompletableFuture<Void>> removals = new ConcurrentHashMap<>();

  UnpersistGuard(SparkConf conf, RpcEndpointRef endpoint, BooleanSupplier isMigrating) {
    super(conf, endpoint);
    this.isMigrating = isMigrating;
  }

  @Override
  public <T> Future<T> ask(Object message, RpcTimeout timeout, ClassTag<T> type) {
    if (message instanceof GetLocationsMultipleBlockIds) {
      awaitRemovals(((GetLocationsMultipleBlockIds) message).blockIds());
    }
    Future<T> reply = endpoint.ask(message, timeout, type);
    if (message instanceof RemoveRdd && isMigrating.getAsBoolean()) {
      int rdd = ((RemoveRdd) message).rddId();
      CompletableFuture<Void> repeated =
          confirmation(reply)
              .thenCompose(done -> confirmation(endpoint.ask(message, timeout, type)));
      CompletableFuture<Void> all = removals.merge(rdd, repeated, CompletableFuture::allOf);
      all.whenComplete((done, error) -> removals.remove(rdd, all));
    }
    return reply;
  }

  /** The scheduler looks up a persisted RDD's blocks before it starts a task that uses them. */
  private void awaitRemovals(BlockId[] blocks) {
    for (BlockId block : blocks) {
      CompletableFuture<Void> removal =
          block instanceof RDDBlockId ? removals.get(((RDDBlockId) block).rddId()) : null;
      if (removal != null) {
        removal.exceptionally(error -> null).join();
      }
    }
  }

  /** The endpoint replies with another future, which ends when the executors have replied. */
  private static CompletableFuture<Void> confirmation(Future<?> reply) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    reply
        .flatMap(executors -> (Future<?>) executors, ThreadUtils.sameThread())
        .onComplete(result -> done.complete(null), ThreadUtils.sameThread());
    return done;
  }
}
