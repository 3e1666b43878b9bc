package org.apache.spark.scheduler.cluster.evenkeel.allocator.reader;

import org.apache.spark.scheduler.HealthTracker;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetExcludelist;
import org.apache.spark.scheduler.TaskSetManager;
import scala.Option;

/** Reads which executors spark.excludeOnFailure keeps a task away from. Requires the scheduler lock. */
public final class Exclusions {
  private Exclusions() {}

  public static boolean areEnabled(TaskSchedulerImpl scheduler, TaskSetManager tasks) {
    return scheduler.healthTrackerOpt().isDefined() || tasks.taskSetExcludelistHelperOpt().isDefined();
  }

  /** Returns whether Spark refuses to run the task with this index on the executor. */
  public static boolean isExcluded(TaskSchedulerImpl scheduler, TaskSetManager tasks, int index, String executor) {
    Option<String> knownHost = scheduler.executorIdToHost().get(executor);
    String host = knownHost.isDefined() ? knownHost.get() : "";
    if (scheduler.healthTrackerOpt().isDefined()) {
      HealthTracker application = scheduler.healthTrackerOpt().get();
      if (application.isExecutorExcluded(executor) || application.isNodeExcluded(host)) {
        return true;
      }
    }
    if (tasks.taskSetExcludelistHelperOpt().isEmpty()) {
      return false;
    }
    TaskSetExcludelist stage = tasks.taskSetExcludelistHelperOpt().get();
    return stage.isExecutorExcludedForTask(executor, index) || stage.isNodeExcludedForTask(host, index)
        || stage.isExecutorExcludedForTaskSet(executor) || stage.isNodeExcludedForTaskSet(host);
  }
}
