package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.util.HashMap;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Predicate;
import org.apache.spark.TaskFailedReason;
import org.apache.spark.TaskState;
import org.apache.spark.rdd.RDD;
import org.apache.spark.scheduler.TaskInfo;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.CachedObjects;
import org.apache.spark.scheduler.cluster.evenkeel.common.Jobs;
import org.apache.spark.scheduler.cluster.evenkeel.common.RunningTasks;
import scala.Option;

/** Finds and aborts the tasks whose queries could fail if they stayed on a disrupted executor. Spark's allocator would lose them with it. */
@Patch(neededBy = Patch.Feature.DECOMMISSION)
public final class AbortableTasks {
  private final TaskSchedulerImpl scheduler;
  private final Predicate<TaskSetManager> mayRepeat;
  /** The scheduler lock guards this map. */
  private final Map<TaskInfo, TaskFailedReason> aborted = new WeakHashMap<>();

  public AbortableTasks(TaskSchedulerImpl scheduler, Predicate<TaskSetManager> mayRepeat) {
    this.mayRepeat = mayRepeat;
    this.scheduler = scheduler;
  }

  /** Returns whether the tasks compute a local checkpoint, and may be aborted. Once such a task has succeeded, Spark cannot repeat it. */
  public boolean isCheckpoint(TaskSetManager tasks) {
    return isCheckpoint(tasks, rdd -> true);
  }

  /** Like {@link #isCheckpoint(TaskSetManager)}, for a checkpoint of the application's own objects. */
  public boolean isCheckpointOfObjects(TaskSetManager tasks) {
    return isCheckpoint(tasks, CachedObjects::mayBeIn);
  }

  private boolean isCheckpoint(TaskSetManager tasks, Predicate<RDD<?>> matches) {
    return mayRepeat.test(tasks) && Stages.of(scheduler, tasks).stream().flatMap(Stages::rdds).anyMatch(info -> {
      Option<RDD<?>> rdd = scheduler.sc().persistentRdds().get(info.id());
      return rdd.isDefined() && rdd.get().isLocallyCheckpointed() && !rdd.get().isCheckpointed() && matches.test(rdd.get());
    });
  }

  /** Returns whether the tasks compute a broadcast, whose timeout keeps running while they do, and may be aborted. */
  public boolean isBroadcast(TaskSetManager tasks) {
    return mayRepeat.test(tasks) && Jobs.isBroadcast(tasks.taskSet().properties());
  }

  /** Returns the running tasks of the task sets that match, unless they have been aborted. */
  public Map<TaskInfo, TaskSetManager> find(Predicate<TaskSetManager> matches) {
    Map<TaskInfo, TaskSetManager> found = new HashMap<>();
    synchronized (scheduler) {
      RunningTasks.taskSets(scheduler).stream().filter(matches).forEach(tasks -> RunningTasks.running(tasks).forEach(task -> found.put(task, tasks)));
      found.keySet().removeIf(aborted::containsKey);
    }
    return found;
  }

  /**
   * Kills tasks, which run again elsewhere once they have ended. An earlier report of the failure would release a task's permission
   * to commit while it still writes, and two attempts could store different versions of a checkpoint's block.
   */
  public void abort(Map<TaskInfo, TaskSetManager> tasks, String cause) {
    String message = "Evenkeel: the executor is leaving, and " + cause;
    synchronized (scheduler) {
      tasks.forEach((task, set) -> {
        aborted.put(task, FailureReasons.lostWithExecutor(task, message));
        // A task that can't be killed has ended, and the driver is still fetching its result.
        if (!scheduler.killTaskAttempt(task.taskId(), true, message)) {
          fail(task, set);
        }
      });
    }
  }

  /** Like {@link #abort}, but doesn't wait for the tasks to end. Use it only for tasks that commit nothing. */
  public void abandon(Map<TaskInfo, TaskSetManager> tasks, String cause) {
    synchronized (scheduler) {
      abort(tasks, cause);
      tasks.forEach(this::fail);
    }
  }

  /** Returns the failure to report for a task that has been aborted, or else null. Requires the scheduler lock. */
  public TaskFailedReason reasonFor(TaskInfo task) {
    return aborted.isEmpty() ? null : aborted.get(task);
  }

  private void fail(TaskInfo task, TaskSetManager set) {
    scheduler.handleFailedTask(set, task.taskId(), TaskState.FAILED(), reasonFor(task));
  }
}
