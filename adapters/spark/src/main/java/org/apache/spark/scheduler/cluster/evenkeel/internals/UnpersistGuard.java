package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.util.Collections;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.apache.spark.SparkConf;
import org.apache.spark.rpc.RpcEndpointRef;
import org.apache.spark.rpc.RpcTimeout;
import org.apache.spark.storage.BlockManagerMessages.RemoveRdd;
import org.apache.spark.util.ThreadUtils;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;
import scala.reflect.ClassTag;

/**
 * Keeps a migration from restoring a cached block of an RDD that has been unpersisted. A block that
 * is in transit reaches its peer after the peer has removed the RDD. If the application persisted
 * the RDD again, its tasks would read the old content.
 *
 * <p>The sender locks a block during its upload, and so confirms the removal only after the block
 * has arrived. This class then removes the RDD a second time. Only a blocking {@code unpersist}
 * waits for that, and the {@link ResultGuard} fails a job that caches the RDD in the meantime.
 */
@SuppressWarnings("serial") // The reference never leaves the driver.
@Patch(neededBy = Patch.Feature.DECOMMISSION)
final class UnpersistGuard extends ForwardingEndpointRef {
  private static final ExecutionContext SAME_THREAD = ThreadUtils.sameThread();

  private final Supplier<Set<String>> leaving;
  private final IntConsumer onUnpersisted;

  /** The executors that the master has asked to send a block, by RDD. */
  private final Map<Integer, Set<String>> senders = new ConcurrentHashMap<>();

  /** The RDD of each unfinished removal. Each request of a removal has Spark's RPC timeout. */
  private final Queue<Integer> removals = new ConcurrentLinkedQueue<>();

  UnpersistGuard(
      SparkConf conf,
      RpcEndpointRef endpoint,
      Supplier<Set<String>> leaving,
      IntConsumer onUnpersisted) {
    super(conf, endpoint);
    this.leaving = leaving;
    this.onUnpersisted = onUnpersisted;
  }

  /** Call this on the master's thread, so that it precedes the reply to a later removal. */
  void onMoved(int rdd, String sender) {
    senders.computeIfAbsent(rdd, id -> ConcurrentHashMap.newKeySet()).add(sender);
  }

  boolean isBeingRemoved(int rdd) {
    return removals.contains(rdd);
  }

  /** The master replies to a removal with another future, which waits for the executors. */
  @Override
  @SuppressWarnings("unchecked")
  public <T> Future<T> ask(Object message, RpcTimeout timeout, ClassTag<T> type) {
    if (!(message instanceof RemoveRdd)) {
      return endpoint.ask(message, timeout, type);
    }
    int rdd = ((RemoveRdd) message).rddId();
    onUnpersisted.accept(rdd);
    Set<String> leavingBefore = leaving.get();
    Supplier<Future<T>> request = () -> endpoint.ask(message, timeout, type);
    return request
        .get()
        .map(
            first -> {
              Set<String> asked = senders.remove(rdd);
              boolean isInTransit = asked != null && !Collections.disjoint(asked, leavingBefore);
              return isInTransit ? (T) repeat(rdd, (Future<?>) first, request) : first;
            },
            SAME_THREAD);
  }

  private <T> Future<?> repeat(int rdd, Future<?> first, Supplier<Future<T>> request) {
    removals.add(rdd);
    return first
        .transformWith(outcome -> request.get(), SAME_THREAD)
        .flatMap(second -> (Future<?>) second, SAME_THREAD)
        .transform(
            outcome -> {
              removals.remove(rdd);
              return outcome;
            },
            SAME_THREAD);
  }
}
