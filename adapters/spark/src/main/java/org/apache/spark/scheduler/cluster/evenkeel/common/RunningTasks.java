package org.apache.spark.scheduler.cluster.evenkeel.common;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.apache.spark.scheduler.Schedulable;
import org.apache.spark.scheduler.TaskInfo;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;

/** Finds the tasks that run on an executor, and counts how often each task has lost its executor to a node. */
public final class RunningTasks {
  private final TaskSchedulerImpl scheduler;
  /** The node losses by task index. Like Spark's own count of failures, they last for one stage attempt. */
  private final Map<TaskSetManager, Map<Integer, Integer>> nodeLosses = new WeakHashMap<>();

  public RunningTasks(TaskSchedulerImpl scheduler) {
    this.scheduler = scheduler;
  }

  /**
   * Returns whether the executor is running tasks or the driver is still fetching results from it. The scheduler no
   * longer counts an executor as busy during such fetches.
   */
  boolean needs(String executor) {
    synchronized (scheduler) {
      return scheduler.isExecutorBusy(executor) || taskSets(scheduler).stream().anyMatch(tasks -> !on(executor, tasks).isEmpty());
    }
  }

  /** Counts a node loss for each task on the executor. Returns the highest count among them, or 0 if there are none. */
  int countNodeLoss(String executor) {
    int highest = 0;
    synchronized (scheduler) {
      for (TaskSetManager tasks : taskSets(scheduler)) {
        for (TaskInfo task : on(executor, tasks)) {
          highest = Math.max(highest, nodeLosses.computeIfAbsent(tasks, key -> new HashMap<>()).merge(task.index(), 1, Integer::sum));
        }
      }
    }
    return highest;
  }

  /** Returns the tasks on the executor, each with its task set. Requires the scheduler lock. */
  public Map<TaskInfo, TaskSetManager> on(String executor) {
    Map<TaskInfo, TaskSetManager> found = new HashMap<>();
    taskSets(scheduler).forEach(tasks -> on(executor, tasks).forEach(task -> found.put(task, tasks)));
    return found;
  }

  private static List<TaskInfo> on(String executor, TaskSetManager tasks) {
    List<TaskInfo> found = running(tasks);
    found.removeIf(task -> !task.executorId().equals(executor));
    return found;
  }

  /** Returns the tasks that are running, or whose result the driver is fetching. Requires the scheduler lock. */
  public static List<TaskInfo> running(TaskSetManager tasks) {
    List<TaskInfo> found = new ArrayList<>();
    for (var all = tasks.taskInfos().valuesIterator(); all.hasNext();) {
      TaskInfo task = all.next();
      if (task.running()) {
        found.add(task);
      }
    }
    return found;
  }

  /** Returns all task sets. Spark's own list omits those that have no pending tasks. */
  public static List<TaskSetManager> taskSets(TaskSchedulerImpl scheduler) {
    List<TaskSetManager> found = new ArrayList<>();
    addTaskSets(scheduler.rootPool(), found);
    return found;
  }

  private static void addTaskSets(Schedulable pool, List<TaskSetManager> found) {
    if (pool instanceof TaskSetManager) {
      found.add((TaskSetManager) pool);
    } else {
      pool.schedulableQueue().forEach(child -> addTaskSets(child, found));
    }
  }
}
