package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.actions.TargetFloors;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups.Group;

/**
 * Forwards the targets of Spark's Kubernetes backend. Spark stops executors right after it has lowered a target, and expects
 * the new target to be in effect by then. If Evenkeel saw an executor exit first, it would start a replacement that Spark
 * never removes.
 */
final class AllocatorTargets {
  /** Spark holds the scheduler's locks during the wait. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(2);

  private final FleetManager manager;
  private final TargetFloors floors;
  /** Reaches zero when Evenkeel has accepted the latest lower target that a caller has waited for. */
  private volatile CountDownLatch accepted = new CountDownLatch(0);

  AllocatorTargets(FleetManager manager, TargetFloors floors) {
    this.manager = manager;
    this.floors = floors;
  }

  /** Blocks only for a lower target. {@code reportRegistrations} tells Evenkeel which executors have registered. */
  void set(Map<ResourceProfile, Integer> targets, Runnable reportRegistrations) {
    if (targets.entrySet().stream().noneMatch(entry -> isLower(entry.getKey(), entry.getValue()))) {
      floors.setTargets(targets);
      return;
    }
    // Evenkeel would otherwise delete an executor that has just registered, as a pending pod that is no longer needed.
    reportRegistrations.run();
    floors.setTargets(targets);
    // After a timeout, Evenkeel is unavailable, and further waits would only slow down the running executors.
    if (accepted.getCount() == 0) {
      awaitAcceptance();
    }
  }

  private boolean isLower(ResourceProfile profile, int target) {
    Group group = manager.groups.get(profile.id());
    return group != null && target < group.target;
  }

  private void awaitAcceptance() {
    CountDownLatch latch = new CountDownLatch(1);
    accepted = latch;
    manager.requests.submit(() -> {
      latch.countDown();
      return true;
    });
    try {
      latch.await(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
