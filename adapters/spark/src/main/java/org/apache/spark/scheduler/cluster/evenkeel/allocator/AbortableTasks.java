package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Predicate;
import org.apache.spark.TaskFailedReason;
import org.apache.spark.TaskState;
import org.apache.spark.scheduler.Stage;
import org.apache.spark.scheduler.TaskInfo;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.RunningTasks;
import scala.Option;

/** Finds and aborts the tasks whose queries could fail if they stayed on a disrupted executor. Spark's allocator would lose them with it. */
final class AbortableTasks {
  private final TaskSchedulerImpl scheduler;
  private final Predicate<TaskSetManager> mayRepeat;
  /** The scheduler lock guards this map. */
  private final Map<TaskInfo, TaskFailedReason> aborted = new WeakHashMap<>();

  AbortableTasks(TaskSchedulerImpl scheduler, Predicate<TaskSetManager> mayRepeat) {
    this.mayRepeat = mayRepeat;
    this.scheduler = scheduler;
  }

  /** Returns the executor's tasks that compute a local checkpoint. Once such a task has succeeded, Spark cannot repeat it. */
  Map<TaskInfo, TaskSetManager> checkpoints(String executor) {
    Set<Integer> unfinished = Blocks.localCheckpoints(scheduler.sc(), false);
    return unfinished.isEmpty() ? Map.of() : find(executor, set -> {
      Option<Stage> stage = scheduler.dagScheduler().stageIdToStage().get(set.stageId());
      return stage.isDefined() && ShuffleReaders.rdds(stage.get()).anyMatch(rdd -> unfinished.contains(rdd.id()));
    });
  }

  /** Returns the executor's tasks that compute a broadcast, whose timeout keeps running while they do. */
  Map<TaskInfo, TaskSetManager> broadcasts(String executor) {
    return find(executor, set -> TaskNeeds.isBroadcast(set.taskSet().properties()));
  }

  private Map<TaskInfo, TaskSetManager> find(String executor, Predicate<TaskSetManager> matches) {
    synchronized (scheduler) {
      Map<TaskInfo, TaskSetManager> tasks = new RunningTasks(scheduler).on(executor);
      tasks.values().removeIf(matches.and(mayRepeat).negate());
      tasks.keySet().removeIf(aborted::containsKey);
      return tasks;
    }
  }

  /**
   * Kills tasks, which run again elsewhere once they have ended. An earlier report of the failure would release a task's permission
   * to commit while it still writes, and two attempts could store different versions of a checkpoint's block.
   */
  void abort(Map<TaskInfo, TaskSetManager> tasks, String cause) {
    String message = "Evenkeel: the executor is leaving, and " + cause;
    synchronized (scheduler) {
      tasks.forEach((task, set) -> {
        aborted.put(task, TaskResults.lostWithExecutor(task, message));
        // A task that can't be killed has ended, and the driver is still fetching its result.
        if (!scheduler.killTaskAttempt(task.taskId(), true, message)) {
          fail(task, set);
        }
      });
    }
  }

  /** Like {@link #abort}, but doesn't wait for the tasks to end. Use it only for tasks that commit nothing. */
  void abandon(Map<TaskInfo, TaskSetManager> tasks, String cause) {
    synchronized (scheduler) {
      abort(tasks, cause);
      tasks.forEach(this::fail);
    }
  }

  /** Returns the failure to report for a task that has been aborted, or else null. Requires the scheduler lock. */
  TaskFailedReason reasonFor(TaskInfo task) {
    return aborted.get(task);
  }

  private void fail(TaskInfo task, TaskSetManager set) {
    scheduler.handleFailedTask(set, task.taskId(), TaskState.FAILED(), reasonFor(task));
  }
}
