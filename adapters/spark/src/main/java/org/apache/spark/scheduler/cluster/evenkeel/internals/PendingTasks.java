package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Method;
import java.util.BitSet;
import java.util.List;
import org.apache.spark.scheduler.PendingTasksByLocality;
import org.apache.spark.scheduler.Pool;
import org.apache.spark.scheduler.SchedulingMode;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import scala.collection.mutable.ArrayBuffer;

/**
 * Restricts single tasks to chosen executors, for which Spark has no API. Spark takes each task
 * from lists of pending tasks, so this class edits those lists. All methods require the scheduler
 * lock.
 */
@Patch(neededBy = Patch.Feature.MAX_MEMORY)
public final class PendingTasks {
  private static final Method APPEND = Members.method(ArrayBuffer.class, "$plus$eq", Object.class);

  private PendingTasks() {}

  /**
   * Calls the hook, with the scheduler lock, each time before Spark assigns tasks. It adds an empty
   * pool, because the scheduler then asks every pool for its task sets.
   */
  public static void beforeOffers(TaskSchedulerImpl scheduler, Runnable hook) {
    scheduler
        .rootPool()
        .addSchedulable(
            new Pool("evenkeel", SchedulingMode.FIFO(), 0, 1) {
              @Override
              public ArrayBuffer<TaskSetManager> getSortedTaskSetQueue() {
                synchronized (scheduler) {
                  hook.run();
                }
                return super.getSortedTaskSetQueue();
              }
            });
  }

  /** Keeps the tasks with these indices from starting anywhere. */
  public static void withhold(TaskSetManager tasks, BitSet indices) {
    remove(tasks.pendingTasks(), indices);
  }

  /** Keeps speculative copies of these tasks from starting. */
  public static void withholdCopies(TaskSetManager tasks, BitSet indices) {
    if (!tasks.pendingSpeculatableTasks().all().isEmpty()) {
      remove(tasks.pendingSpeculatableTasks(), indices);
    }
  }

  /** Lets a withheld task start on this executor. */
  public static void offer(TaskSetManager tasks, int index, String executor) {
    append(tasks.pendingTasks().forExecutor().getOrElseUpdate(executor, ArrayBuffer::new), index);
  }

  /** Lets a withheld task start anywhere. Spark ignores this if it is running or has succeeded. */
  public static void release(TaskSetManager tasks, int index) {
    tasks.addPendingTask(index, true, false);
  }

  /**
   * Spark skips a task set whose lists for any executor are empty, so this adds an entry from which
   * no task can start.
   */
  public static void keepSchedulable(TaskSetManager tasks, int withheldIndex) {
    if (tasks.isSchedulable()) {
      return;
    }
    for (int index = 0; index < tasks.numTasks(); index++) {
      if (tasks.successful()[index] || tasks.copiesRunning()[index] > 0) {
        append(tasks.pendingTasks().all(), index);
        return;
      }
    }
    // No task runs, so none needs a speculative copy. Spark then ignores this list, and the next
    // call of withholdCopies removes the entry.
    tasks.speculatableTasks().clear();
    append(tasks.pendingSpeculatableTasks().all(), withheldIndex);
  }

  private static void append(ArrayBuffer<Object> list, int index) {
    Members.call(APPEND, list, index);
  }

  private static void remove(PendingTasksByLocality pending, BitSet indices) {
    if (indices.isEmpty()) {
      return;
    }
    remove(pending.all(), indices);
    remove(pending.noPrefs(), indices);
    for (var byLocation : List.of(pending.forExecutor(), pending.forHost(), pending.forRack())) {
      for (var lists = byLocation.valuesIterator(); lists.hasNext(); ) {
        remove(lists.next(), indices);
      }
    }
  }

  private static void remove(ArrayBuffer<Object> list, BitSet indices) {
    for (int position = list.length() - 1; position >= 0; position--) {
      if (indices.get((Integer) list.apply(position))) {
        list.remove(position);
      }
    }
  }
}
