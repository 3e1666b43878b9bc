package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Field;
import org.apache.spark.Success$;
import org.apache.spark.TaskEndReason;
import org.apache.spark.scheduler.DAGScheduler;
import org.apache.spark.scheduler.OutputCommitCoordinator;
import org.apache.spark.scheduler.Stage;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.slf4j.Logger;
import scala.Option;

/**
 * Reports the progress of stages before the DAG scheduler acts on it. A {@code SparkListener} could
 * learn of a stage only after its job has succeeded.
 */
@Patch(neededBy = Patch.Feature.DECOMMISSION)
final class StageEvents extends OutputCommitCoordinator {
  private static final Logger LOG = Loggers.of(StageEvents.class);
  private static final Field COORDINATOR =
      Members.field(DAGScheduler.class, "outputCommitCoordinator");

  /** Runs on the DAG scheduler's only thread, so it must not block. */
  interface Listener {
    /** Spark creates the attempt's tasks after this returns. */
    void onStart(Stage stage, int attempt);

    /** Spark accepts the task's result after this returns, unless the stage is then gone. */
    void onSuccess(Stage stage, int attempt, int partition);
  }

  private DAGScheduler scheduler;
  private OutputCommitCoordinator original;
  private Listener listener;
  private boolean hasWarned;

  /**
   * @deprecated The parameters of Spark's constructor depend on its version. Use {@link #install}.
   */
  @Deprecated
  private StageEvents() {
    super(null, true);
  }

  /** Replaces only the DAG scheduler's reference to the coordinator. */
  static void install(DAGScheduler scheduler, Listener listener) {
    OutputCommitCoordinator original = scheduler.outputCommitCoordinator();
    StageEvents events = Members.copyAs(StageEvents.class, original);
    events.scheduler = scheduler;
    events.original = original;
    events.listener = listener;
    Members.set(COORDINATOR, scheduler, events);
  }

  @Override
  public void stageStart(int id, int maxPartition) {
    original.stageStart(id, maxPartition);
    Stage stage = scheduler.stageIdToStage().apply(id);
    report(() -> listener.onStart(stage, stage.getNextAttemptId()));
  }

  @Override
  public void stageEnd(int id) {
    original.stageEnd(id);
  }

  @Override
  public void taskCompleted(
      int id, int stageAttempt, int partition, int attempt, TaskEndReason reason) {
    original.taskCompleted(id, stageAttempt, partition, attempt, reason);
    Option<Stage> stage = scheduler.stageIdToStage().get(id);
    if (reason == Success$.MODULE$ && stage.isDefined()) {
      report(() -> listener.onSuccess(stage.get(), stageAttempt, partition));
    }
  }

  /** An error on this thread would stop the application. */
  private void report(Runnable event) {
    try {
      event.run();
    } catch (RuntimeException | LinkageError | StackOverflowError e) {
      if (!hasWarned) {
        hasWarned = true;
        LOG.warn("Failed to check whether a stage combines two versions of a shuffle", e);
      }
    }
  }
}
