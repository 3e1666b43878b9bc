package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Constructor;
import java.util.Arrays;
import org.apache.spark.ExceptionFailure;
import org.apache.spark.ExecutorLostFailure;
import org.apache.spark.TaskFailedReason;
import org.apache.spark.TaskKilled;
import org.apache.spark.scheduler.TaskInfo;
import scala.Option;
import scala.collection.immutable.Nil$;

/**
 * Builds the reasons that {@link TaskResults} reports in place of a task's own. The constructors
 * take Scala sequences, whose type differs between Scala 2.12 and 2.13.
 */
@Patch(neededBy = {Patch.Feature.DECOMMISSION, Patch.Feature.MAX_MEMORY})
public final class FailureReasons {
  private static final ExceptionFailure SAMPLE =
      (ExceptionFailure)
          Members.create(
              Members.constructor(ExceptionFailure.class, 2), new Exception(), Nil$.MODULE$);
  private static final Constructor<?> FAILURE =
      Members.constructor(ExceptionFailure.class, SAMPLE.productArity());
  private static final Constructor<?> KILLED = Members.constructor(TaskKilled.class, 4);

  static {
    // The positions of the fields must match too.
    uncounted(SAMPLE, "");
    explained(SAMPLE, "");
  }

  private FailureReasons() {}

  /**
   * Returns the reason of a task whose executor was lost through no fault of the application. It
   * counts as no failure.
   */
  public static TaskFailedReason lostWithExecutor(TaskInfo task, String message) {
    return new ExecutorLostFailure(task.executorId(), false, Option.apply(message));
  }

  /**
   * Returns a reason that doesn't count toward spark.task.maxFailures, with the failure's metrics.
   * Dynamic allocation requests no executor for such a task, so the caller has to provide one.
   */
  public static TaskFailedReason uncounted(ExceptionFailure failure, String message) {
    return (TaskFailedReason)
        Members.create(
            KILLED,
            message,
            failure.productElement(5),
            failure.productElement(6),
            failure.productElement(7));
  }

  /** Returns the failure with the message in front of its stack trace. */
  public static TaskFailedReason explained(ExceptionFailure failure, String message) {
    Object[] fields = new Object[failure.productArity()];
    Arrays.setAll(fields, failure::productElement);
    fields[3] = message + ": " + failure.toErrorString();
    return (TaskFailedReason) Members.create(FAILURE, fields);
  }
}
