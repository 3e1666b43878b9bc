package org.apache.spark.scheduler.cluster.evenkeel.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.spark.SparkConf;
import org.apache.spark.rpc.RpcTimeout;
import org.apache.spark.storage.BlockId;
import org.apache.spark.storage.BlockManagerMessages.GetLocationsMultipleBlockIds;
import org.apache.spark.storage.BlockManagerMessages.RemoveRdd;
import org.apache.spark.storage.RDDBlockId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import scala.concurrent.Future;
import scala.concurrent.Future$;
import scala.concurrent.Promise;
import scala.concurrent.Promise$;
import scala.reflect.ClassTag;
import scala.reflect.ClassTag$;

/** Tests the guard with a master whose executors confirm each removal when the test says so. */
final class UnpersistGuardTest {
  private static final int RDD = 7;

  private final SparkConf conf = new SparkConf(false);
  private final List<Promise<Object>> removals = new ArrayList<>();
  private final List<Integer> unpersisted = new ArrayList<>();
  private final UnpersistGuard guard =
      new UnpersistGuard(conf, new Master(), () -> Set.of("leaving"), unpersisted::add);

  @Test
  void anRddInTransitIsRemovedAgainBeforeABlockingCallReturns() {
    guard.onMoved(RDD, "leaving");
    Future<?> done = unpersist();
    assertEquals(1, removals.size());
    removals.get(0).failure(new IOException("the sender has exited"));
    assertTrue(guard.isBeingRemoved(RDD));
    assertFalse(done.isCompleted());
    removals.get(1).success("removed");
    assertFalse(guard.isBeingRemoved(RDD));
    assertEquals("removed", done.value().get().get());
  }

  @Test
  void anyOtherRddIsRemovedOnce() {
    guard.onMoved(RDD + 1, "leaving");
    unpersist();
    guard.onMoved(RDD, "gone");
    unpersist();
    assertFalse(guard.isBeingRemoved(RDD));
    List.copyOf(removals).forEach(removal -> removal.success("removed"));
    assertEquals(2, removals.size());
    assertEquals(List.of(RDD, RDD), unpersisted);
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void theSchedulersLookupDoesNotWaitForARemoval() {
    guard.onMoved(RDD, "leaving");
    unpersist();
    BlockId[] blocks = {new RDDBlockId(RDD, 0)};
    assertEquals("locations", ask(new GetLocationsMultipleBlockIds(blocks)));
    assertTrue(guard.isBeingRemoved(RDD));
  }

  private Future<?> unpersist() {
    return (Future<?>) ask(new RemoveRdd(RDD));
  }

  private Object ask(Object message) {
    return guard.ask(message, ClassTag$.MODULE$.AnyRef()).value().get().get();
  }

  @SuppressWarnings("serial")
  private final class Master extends ForwardingEndpointRef {
    Master() {
      super(conf, null);
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> Future<T> ask(Object message, RpcTimeout timeout, ClassTag<T> type) {
      Object reply = "locations";
      if (message instanceof RemoveRdd) {
        removals.add(Promise$.MODULE$.apply());
        reply = removals.get(removals.size() - 1).future();
      }
      return Future$.MODULE$.successful((T) reply);
    }
  }
}
