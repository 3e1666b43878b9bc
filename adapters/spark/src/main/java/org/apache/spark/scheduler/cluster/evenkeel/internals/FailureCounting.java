package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.util.stream.Stream;
import org.apache.spark.deploy.ExecutorFailureTracker;
import org.apache.spark.scheduler.cluster.k8s.ExecutorPodsAllocator;
import org.apache.spark.scheduler.cluster.k8s.ExecutorPodsLifecycleManager;

/**
 * Finds out which failures Spark's own allocator counts. The version number is unreliable, as
 * vendors backport these changes.
 */
@Patch(neededBy = Patch.Feature.ALLOCATOR)
public final class FailureCounting {
  private FailureCounting() {}

  /** Spark counts rejected pods from 4.2. */
  public static boolean countsRejections() {
    return Stream.of(ExecutorPodsAllocator.class.getDeclaredMethods())
        .anyMatch(method -> method.getName().equals("registerPodCreationFailure"));
  }

  /** Later versions count failed pods in the class that deletes them, and so miss none. */
  public static boolean overlooksFailures() {
    return Stream.of(ExecutorPodsLifecycleManager.class.getDeclaredFields())
        .noneMatch(field -> field.getType() == ExecutorFailureTracker.class);
  }
}
