package org.apache.spark.scheduler.cluster.evenkeel.internals;

import org.apache.spark.scheduler.Task;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.RunningTasks;

/**
 * Makes new tasks look up the map outputs again. An executor caches the locations until a task
 * arrives with a higher epoch. Spark assigns the epoch when it submits a stage, so the stage's
 * remaining tasks would fetch from the old locations, however late they start.
 */
@Patch(neededBy = Patch.Feature.DECOMMISSION, sparkIssue = "SPARK-44635")
public final class MapEpochs {
  private MapEpochs() {}

  /** Returns the id of the first task that gets the new epoch. */
  public static long advance(TaskSchedulerImpl scheduler) {
    synchronized (scheduler) {
      scheduler.mapOutputTracker().incrementEpoch();
      long epoch = scheduler.mapOutputTracker().getEpoch();
      for (TaskSetManager tasks : RunningTasks.taskSets(scheduler)) {
        if (!tasks.isZombie()) {
          for (Task<?> task : tasks.tasks()) {
            task.epoch_$eq(epoch);
          }
        }
      }
      return scheduler.nextTaskId().get();
    }
  }
}
