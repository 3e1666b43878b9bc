package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.util.function.Supplier;
import org.apache.spark.scheduler.ExecutorDecommissionInfo;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;

/**
 * Replaces the message of a decommissioning that has begun. Spark reports that message as the loss
 * reason, and an executor that decommissions itself does not know the cause.
 */
@Patch(neededBy = Patch.Feature.ALLOCATOR)
public final class DecommissionReasons {
  private DecommissionReasons() {}

  /** Calls {@code message} only if the executor is being decommissioned. It may return null. */
  public static void replace(
      CoarseGrainedSchedulerBackend backend, String executor, Supplier<String> message) {
    synchronized (backend) {
      var current = backend.executorsPendingDecommission().get(executor);
      String text = current.isDefined() ? message.get() : null;
      if (text != null) {
        backend
            .executorsPendingDecommission()
            .put(executor, new ExecutorDecommissionInfo(text, current.get().workerHost()));
      }
    }
  }
}
