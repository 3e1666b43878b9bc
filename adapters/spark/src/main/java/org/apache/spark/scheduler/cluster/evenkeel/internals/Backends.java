package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Field;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;

/**
 * Reaches a backend's scheduler. Spark offers no other way while it constructs the SparkContext,
 * which is when the allocator starts.
 */
@Patch(neededBy = Patch.Feature.ALLOCATOR)
public final class Backends {
  private static final Field SCHEDULER =
      Members.field(CoarseGrainedSchedulerBackend.class, "scheduler");

  private Backends() {}

  /** Throws a {@link LinkageError} if {@link #scheduler} would. */
  public static void check() {}

  public static TaskSchedulerImpl scheduler(CoarseGrainedSchedulerBackend backend) {
    return (TaskSchedulerImpl) Members.get(SCHEDULER, backend);
  }
}
