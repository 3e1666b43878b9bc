package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.AllocatorPods;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorTracker;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;

/**
 * Detects executors that Spark's Kubernetes backend has registered, decommissioned or removed. The backend reports none
 * of this to its allocator, and the listener bus drops events under load.
 *
 * <p>As with Spark's allocator, an executor that has disconnected stays until its pod shows the exit status or its
 * heartbeats time out. Its container may still be uploading a heap dump, and the exit status decides whether its tasks failed.
 */
final class BackendPoller {
  private final CoarseGrainedSchedulerBackend backend;
  private final ExecutorTracker executors;
  private final Runnable onRegistered;
  private final Timer timer;
  /** How long an executor that Spark has removed may take to exit before its pod is deleted. */
  private final Duration gracePeriod;
  private Set<String> lastRegistered = Set.of();

  BackendPoller(SparkConf conf, CoarseGrainedSchedulerBackend backend, ExecutorTracker executors, Runnable onRegistered, Timer timer) {
    this.backend = backend;
    this.executors = executors;
    this.onRegistered = onRegistered;
    this.timer = timer;
    this.gracePeriod = AllocatorPods.deleteDelay(conf);
  }

  /** Reports what has changed since the previous call. The backend's lock orders calls from different threads. */
  void poll() {
    synchronized (backend) {
      report(Scala.toMap(backend.getExecutorsWithRegistrationTs()).keySet(), Scala.toMap(backend.executorsPendingDecommission()).keySet());
    }
  }

  private void report(Set<String> registered, Set<String> decommissioning) {
    List<String> added = difference(registered, lastRegistered);
    if (!added.isEmpty()) {
      executors.onRegistered(added);
      onRegistered.run();
    }
    decommissioning.forEach(executors::onDecommissioning);
    difference(lastRegistered, registered).forEach(this::onRemoved);
    lastRegistered = registered;
  }

  /** Spark has asked the executor to exit, unless it was removed because Evenkeel reported it lost. */
  private void onRemoved(String id) {
    executors.release(id);
    timer.after(gracePeriod, () -> {
      if (!executors.isLost(id)) {
        executors.kill(List.of(id));
      }
    });
  }

  private static List<String> difference(Set<String> ids, Set<String> excluded) {
    List<String> remaining = new ArrayList<>(ids);
    remaining.removeAll(excluded);
    return remaining;
  }
}
