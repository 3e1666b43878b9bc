package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.apache.spark.ExceptionFailure;
import org.apache.spark.ExecutorLostFailure;
import org.apache.spark.TaskFailedReason;
import org.apache.spark.TaskKilled;
import org.apache.spark.TaskState;
import org.apache.spark.scheduler.ResultTask;
import org.apache.spark.scheduler.TaskInfo;
import org.apache.spark.scheduler.TaskResultGetter;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.util.Utils;
import org.slf4j.Logger;
import scala.Enumeration;
import scala.Option;
import scala.reflect.ClassTag$;

/**
 * Shows the results of tasks to Evenkeel before Spark acts on them. A listener would learn of a failure only after Spark has
 * counted it and has started the next attempt. Spark gets every result, whatever the handlers throw, or the job would hang.
 */
final class TaskResults extends TaskResultGetter {
  /** The methods are called with the scheduler lock. */
  interface Handler {
    /** Returns the reason to report to Spark for a running task, or null to leave the failure as it is. */
    TaskFailedReason onFailed(TaskSetManager tasks, TaskInfo task, ExceptionFailure failure, List<TaskError> errors);

    default void onSucceeded(TaskSetManager tasks, TaskInfo task) {}

    /** Returns the reason to report for a task that has ended, whatever its result is, or null to leave the result as it is. */
    default TaskFailedReason replaceResult(TaskInfo task) {
      return null;
    }
  }

  private static final Logger LOG = Loggers.of(TaskResults.class);

  private final TaskSchedulerImpl scheduler;
  private final List<Handler> handlers;

  private TaskResults(TaskSchedulerImpl scheduler, List<Handler> handlers) {
    super(scheduler.sc().env(), scheduler);
    this.scheduler = scheduler;
    this.handlers = handlers;
  }

  /** Replaces the scheduler's result getter. Call it before the first task starts. */
  static void install(TaskSchedulerImpl scheduler, List<Handler> handlers) {
    TaskResultGetter original = scheduler.taskResultGetter();
    scheduler.taskResultGetter_$eq(new TaskResults(scheduler, List.copyOf(handlers)));
    original.stop();
  }

  @Override
  public void enqueueSuccessfulTask(TaskSetManager tasks, long taskId, ByteBuffer data) {
    if (replaceResult(tasks, taskId)) {
      return;
    }
    super.enqueueSuccessfulTask(tasks, taskId, data);
    try {
      handlers.forEach(handler -> handler.onSucceeded(tasks, tasks.taskInfos().apply(taskId)));
    } catch (RuntimeException | LinkageError e) {
      LOG.warn("Cannot record the success of task {}: {}", taskId, e.toString());
    }
  }

  @Override
  public void enqueueFailedTask(TaskSetManager tasks, long taskId, Enumeration.Value state, ByteBuffer data) {
    if (replaceResult(tasks, taskId)) {
      return;
    }
    try {
      // The caller holds the scheduler lock, so deserialize on another thread, as Spark does.
      getTaskResultExecutor().execute(() -> {
        if (!state.equals(TaskState.FAILED()) || !intercept(tasks, taskId, data)) {
          super.enqueueFailedTask(tasks, taskId, state, data);
        }
      });
    } catch (RejectedExecutionException e) {
      super.enqueueFailedTask(tasks, taskId, state, data);
    }
  }

  /** Returns whether a handler has replaced the result. */
  private boolean replaceResult(TaskSetManager tasks, long taskId) {
    for (Handler handler : handlers) {
      TaskFailedReason reason = handler.replaceResult(tasks.taskInfos().apply(taskId));
      if (reason != null) {
        scheduler.handleFailedTask(tasks, taskId, TaskState.FAILED(), reason);
        return true;
      }
    }
    return false;
  }

  /** Returns false if Spark has to handle the failure itself. */
  private boolean intercept(TaskSetManager tasks, long taskId, ByteBuffer data) {
    try {
      Object reason = serializer().get().deserialize(data.duplicate(), Utils.getContextOrSparkClassLoader(), ClassTag$.MODULE$.AnyRef());
      return reason instanceof ExceptionFailure && intercept(tasks, taskId, (ExceptionFailure) reason);
    } catch (Throwable e) { // Deserialization runs the application's code, which can throw any error.
      LOG.warn("Cannot check why task {} has failed: {}", taskId, e.toString());
      return false;
    }
  }

  private boolean intercept(TaskSetManager tasks, long taskId, ExceptionFailure failure) {
    List<TaskError> errors = TaskError.of(failure);
    synchronized (scheduler) {
      TaskInfo task = tasks.taskInfos().apply(taskId);
      // If the executor's loss has arrived first, it has already ended the task.
      for (Handler handler : task.finished() ? List.<Handler>of() : handlers) {
        TaskFailedReason reason = handler.onFailed(tasks, task, failure, errors);
        if (reason != null) {
          scheduler.handleFailedTask(tasks, taskId, TaskState.FAILED(), reason);
          return true;
        }
      }
      return false;
    }
  }

  /** Returns the reason of a task whose executor was lost through no fault of the application. It counts as no failure. */
  static TaskFailedReason lostWithExecutor(TaskInfo task, String message) {
    return new ExecutorLostFailure(task.executorId(), false, Option.apply(message));
  }

  /**
   * Returns a reason that doesn't count toward spark.task.maxFailures, with the failure's metrics. Dynamic allocation requests no
   * executor for such a task, so the caller has to provide one.
   */
  static TaskFailedReason uncounted(ExceptionFailure failure, String message) {
    return Scala.construct(TaskKilled.class, message, failure.productElement(5), failure.productElement(6), failure.productElement(7));
  }

  /** Returns the failure with the message in front of its stack trace. */
  static TaskFailedReason explained(ExceptionFailure failure, String message) {
    Object[] fields = new Object[failure.productArity()];
    for (int i = 0; i < fields.length; i++) {
      fields[i] = failure.productElement(i);
    }
    fields[3] = message + ": " + failure.toErrorString();
    return Scala.construct(ExceptionFailure.class, fields);
  }

  /**
   * Returns whether a single task may run again. Applications forbid that if their tasks are not idempotent. Spark cannot repeat
   * the last stage of a barrier job, and from 4.3 it cannot repeat a part of a pipelined stage.
   */
  static boolean allowsRetry(TaskSetManager tasks) {
    return tasks.maxTaskFailures() > 1 && !(tasks.isBarrier() && hasResultTasks(tasks))
        && !Boolean.TRUE.equals(Scala.getIfPresent(tasks.taskSet(), "isPipelined"));
  }

  static boolean hasResultTasks(TaskSetManager tasks) {
    return tasks.tasks()[0] instanceof ResultTask;
  }
}
