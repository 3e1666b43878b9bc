package org.apache.spark.scheduler.cluster.evenkeel;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;

/**
 * Detects executors that Spark's Kubernetes backend has registered, lost contact with, decommissioned or removed. The
 * backend reports none of this to its allocator, and the listener bus drops events under load.
 */
final class BackendPoller {
  /** How long to wait for the kubelet to report the exit status of an executor that has disconnected. */
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(15);

  private final CoarseGrainedSchedulerBackend backend;
  private final ExecutorTracker executors;
  private final Timer timer;
  private final boolean keepsPods;
  /** How long an executor that Spark has removed may take to exit before its pod is deleted. */
  private final Duration gracePeriod;
  private Set<String> lastRegistered = Set.of();
  private Set<String> lastDisconnected = Set.of();

  BackendPoller(SparkConf conf, CoarseGrainedSchedulerBackend backend, ExecutorTracker executors, Timer timer) {
    this.backend = backend;
    this.executors = executors;
    this.timer = timer;
    this.keepsPods = AllocatorPods.keepsPods(conf);
    this.gracePeriod = Duration.ofMillis(conf.getTimeAsMs("spark.kubernetes.dynamicAllocation.deleteGracePeriod", "5s"));
  }

  /** Reports what has changed since the previous call. */
  void poll() {
    Set<String> registered;
    Set<String> disconnected;
    Set<String> decommissioning;
    synchronized (backend) {
      registered = Scala.toMap(backend.getExecutorsWithRegistrationTs()).keySet();
      disconnected = new HashSet<>(Scala.toList(backend.executorsPendingLossReason()));
      decommissioning = Scala.toMap(backend.executorsPendingDecommission()).keySet();
    }
    List<String> added = difference(registered, lastRegistered);
    if (!added.isEmpty()) {
      executors.onRegistered(added);
    }
    decommissioning.forEach(executors::release);
    // If failed pods are to be kept, leave a disconnected executor to Spark's heartbeat timeout instead of deleting it.
    if (!keepsPods) {
      difference(disconnected, lastDisconnected).forEach(id -> executors.onDisconnected(id, EXIT_TIMEOUT));
    }
    difference(lastRegistered, registered).forEach(this::onRemoved);
    lastRegistered = registered;
    lastDisconnected = disconnected;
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
