package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Method;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.spark.scheduler.ResultTask;
import org.apache.spark.scheduler.Stage;
import org.apache.spark.scheduler.StageInfo;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSet;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.storage.RDDInfo;
import scala.Option;

/**
 * Describes the stage of a task set. Some of the methods that this needs have different types in
 * Scala 2.12 and 2.13, or exist only in newer versions of Spark.
 */
@Patch(neededBy = {Patch.Feature.ALLOCATOR, Patch.Feature.DECOMMISSION, Patch.Feature.MAX_MEMORY})
public final class Stages {
  private static final Method RDDS = Members.method(StageInfo.class, "rddInfos");
  private static final Optional<Method> IS_PIPELINED =
      Members.optionalMethod(TaskSet.class, "isPipelined");

  private Stages() {}

  /** Another thread changes the scheduler's map, so the lookup may miss. */
  public static Optional<Stage> of(TaskSchedulerImpl scheduler, TaskSetManager tasks) {
    Option<Stage> stage = scheduler.dagScheduler().stageIdToStage().get(tasks.stageId());
    return stage.isDefined() ? Optional.of(stage.get()) : Optional.empty();
  }

  /** Returns the RDDs that the stage computes or reads. */
  public static Stream<RDDInfo> rdds(Stage stage) {
    var rdds = (scala.collection.Iterable<?>) Members.call(RDDS, stage.latestInfo());
    return Scala.toList(rdds).stream().map(RDDInfo.class::cast);
  }

  /**
   * Returns whether a single task may run again. Applications forbid that if their tasks are not
   * idempotent. Spark cannot repeat the last stage of a barrier job, and from 4.3 it cannot repeat
   * a part of a pipelined stage.
   */
  public static boolean allowsRetry(TaskSetManager tasks) {
    return tasks.maxTaskFailures() > 1
        && !(tasks.isBarrier() && hasResultTasks(tasks))
        && !IS_PIPELINED.map(is -> (Boolean) Members.call(is, tasks.taskSet())).orElse(false);
  }

  public static boolean hasResultTasks(TaskSetManager tasks) {
    return tasks.tasks()[0] instanceof ResultTask;
  }
}
