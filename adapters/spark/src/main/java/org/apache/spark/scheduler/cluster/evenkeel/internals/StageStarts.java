package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Field;
import java.util.function.Consumer;
import org.apache.spark.TaskEndReason;
import org.apache.spark.scheduler.DAGScheduler;
import org.apache.spark.scheduler.OutputCommitCoordinator;
import org.apache.spark.scheduler.Stage;

/**
 * Reports each attempt of a stage before Spark creates its tasks. The callback runs on the thread
 * of the DAG scheduler and without the task scheduler's lock, so it may wait for the block manager.
 * A listener would learn of the attempt only after its tasks have started.
 */
@Patch(neededBy = Patch.Feature.ALLOCATOR, isOptional = true)
final class StageStarts extends OutputCommitCoordinator {
  private static final Field COORDINATOR =
      Members.field(DAGScheduler.class, "outputCommitCoordinator");

  private DAGScheduler scheduler;
  private OutputCommitCoordinator original;
  private Consumer<Stage> callback;

  /** This constructor never runs, because the parameters of Spark's depend on its version. */
  private StageStarts() {
    super(null, true);
  }

  /** Replaces only the DAG scheduler's reference to the coordinator. */
  static void install(DAGScheduler scheduler, Consumer<Stage> callback) {
    OutputCommitCoordinator original = scheduler.outputCommitCoordinator();
    StageStarts starts = Members.copyAs(StageStarts.class, original);
    starts.scheduler = scheduler;
    starts.original = original;
    starts.callback = callback;
    Members.set(COORDINATOR, scheduler, starts);
  }

  @Override
  public void stageStart(int stage, int maxPartition) {
    original.stageStart(stage, maxPartition);
    callback.accept(scheduler.stageIdToStage().apply(stage));
  }

  @Override
  public void stageEnd(int stage) {
    original.stageEnd(stage);
  }

  @Override
  public void taskCompleted(
      int stage, int stageAttempt, int partition, int attempt, TaskEndReason reason) {
    original.taskCompleted(stage, stageAttempt, partition, attempt, reason);
  }
}
