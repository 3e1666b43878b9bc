package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.apache.spark.ExceptionFailure;
import org.apache.spark.TaskFailedReason;
import org.apache.spark.TaskState;
import org.apache.spark.scheduler.TaskInfo;
import org.apache.spark.scheduler.TaskResultGetter;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.util.Utils;
import org.slf4j.Logger;
import scala.Enumeration;
import scala.reflect.ClassTag$;

/**
 * Shows the results of tasks to Evenkeel before Spark acts on them. A listener would learn of a failure only after Spark has
 * counted it and has started the next attempt. Spark gets every result, whatever the handlers throw, or the job would hang.
 */
@Patch(neededBy = {Patch.Feature.DECOMMISSION, Patch.Feature.MAX_MEMORY})
public final class TaskResults extends TaskResultGetter {
  /** All methods but the first are called with the scheduler lock. */
  public interface Handler {
    /** Called before {@link #onFailed}. It may block. */
    default void beforeFailed(List<TaskError> errors) {}

    /** Returns the reason to report to Spark for a running task, or null to leave the failure as it is. */
    default TaskFailedReason onFailed(TaskSetManager tasks, TaskInfo task, ExceptionFailure failure, List<TaskError> errors) {
      return null;
    }

    /** Called first, when the task has ended on its executor. The driver may still have to fetch its result. */
    default void onEnded(TaskSetManager tasks, TaskInfo task) {}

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
  public static void install(TaskSchedulerImpl scheduler, List<Handler> handlers) {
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
    TaskInfo task = tasks.taskInfos().apply(taskId);
    for (Handler handler : handlers) {
      handler.onEnded(tasks, task);
    }
    for (Handler handler : handlers) {
      TaskFailedReason reason = handler.replaceResult(task);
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
    handlers.forEach(handler -> handler.beforeFailed(errors));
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
}
