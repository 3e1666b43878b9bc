package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import org.apache.spark.rdd.DeterministicLevel;
import org.apache.spark.scheduler.DAGScheduler;
import org.apache.spark.scheduler.ResultStage;
import org.apache.spark.scheduler.ShuffleMapStage;
import org.apache.spark.scheduler.Stage;
import org.apache.spark.scheduler.cluster.evenkeel.common.Lineage;
import org.apache.spark.scheduler.cluster.evenkeel.common.Lineage.Content;
import org.apache.spark.scheduler.cluster.evenkeel.common.Lineage.Data;
import org.apache.spark.storage.RDDInfo;
import scala.Option;

/**
 * Fails a job whose result a move could make wrong. The guard discards nothing, and fails no job
 * that Spark's own rollback has made consistent.
 *
 * <p>If moved data is lost, Spark repeats tasks, which can change the rows of a shuffle. Spark then
 * keeps cached blocks, the outputs of skipped stages and of earlier jobs, and on some versions the
 * late results of a last stage. Only the job's author knows whether it is safe to combine those
 * with the new rows, or to compute them again.
 */
@Patch(neededBy = Patch.Feature.DECOMMISSION)
final class ResultGuard implements StageEvents.Listener {
  private final DAGScheduler scheduler;
  private final Lineage lineage;
  private final StageInputs inputs;
  private final IntPredicate isBeingRemoved;

  /** The stages of the active jobs by id. Unlike a hash table, a tree returns its memory. */
  private final Map<Integer, Progress> stages = new TreeMap<>();

  private static final class Progress {
    /** Empty for a job's last stage. */
    final Optional<GuardedShuffleStatus> shuffle;

    final Data output;
    final Map<Integer, Attempt> attempts = new HashMap<>();

    Progress(Optional<GuardedShuffleStatus> shuffle) {
      this.shuffle = shuffle;
      this.output = shuffle.map(status -> status.data).orElseGet(Data::new);
    }

    int rollbacks() {
      return shuffle.map(GuardedShuffleStatus::rollbacks).orElse(0);
    }
  }

  private static final class Attempt {
    /** Everything that the tasks can have read up to the lineage's {@link #revision}. */
    final Set<Content> inputs = new HashSet<>();

    long revision;

    /** Spark ignores the attempt's outputs after a further rollback. */
    int rollbacks;
  }

  /** {@code isBeingRemoved} takes the id of an RDD. */
  ResultGuard(
      DAGScheduler scheduler, Lineage lineage, StageInputs inputs, IntPredicate isBeingRemoved) {
    this.scheduler = scheduler;
    this.lineage = lineage;
    this.inputs = inputs;
    this.isBeingRemoved = isBeingRemoved;
  }

  @Override
  public void onStart(Stage stage, int number) {
    stages.keySet().removeIf(id -> !scheduler.stageIdToStage().contains(id));
    Progress progress = stages.computeIfAbsent(stage.id(), id -> new Progress(shuffleOf(stage)));
    progress.shuffle.ifPresent(GuardedShuffleStatus::forgetIfEmpty);
    Attempt attempt = new Attempt();
    attempt.rollbacks = progress.rollbacks();
    read(stage, attempt);
    progress.attempts.put(number, attempt);
    // Spark handles the request before the result of any task of this attempt.
    findConflict(progress, attempt)
        .or(() -> findRemoval(stage))
        .ifPresent(cause -> scheduler.cancelStage(stage.id(), reason(cause)));
  }

  @Override
  public void onSuccess(Stage stage, int number, int partition) {
    Progress progress = stages.get(stage.id());
    Attempt attempt = progress == null ? null : progress.attempts.get(number);
    if (attempt == null || attempt.rollbacks != progress.rollbacks()) {
      return;
    }
    if (attempt.revision != lineage.revision()) {
      read(stage, attempt);
    }
    boolean hasNewInputs = lineage.add(progress.output, attempt.inputs);
    // Spark may still roll a map stage back, so the next stage that starts checks its outputs.
    if (stage instanceof ResultStage && hasNewInputs) {
      // This result may be the job's last, so a request would come too late.
      findConflict(progress, attempt)
          .ifPresent(cause -> scheduler.handleStageCancellation(stage.id(), reason(cause)));
    } else if (progress.shuffle.isPresent() && changesWithEachRun((ShuffleMapStage) stage)) {
      progress.shuffle.get().onChanged(partition);
    }
  }

  private void read(Stage stage, Attempt attempt) {
    attempt.inputs.addAll(inputs.read(stage));
    attempt.revision = lineage.revision();
  }

  private Optional<String> findConflict(Progress progress, Attempt attempt) {
    return lineage.findConflict(progress.output, attempt.inputs).stream()
        .mapToObj(
            shuffle ->
                "the rows of shuffle "
                    + shuffle
                    + " have changed after data had moved between executors, and Spark does not"
                    + " roll back everything that was computed from the earlier rows. Unpersist"
                    + " what the query has cached, and create the query again")
        .findAny();
  }

  private Optional<String> findRemoval(Stage stage) {
    return Stages.rdds(stage)
        .filter(rdd -> rdd.storageLevel().isValid() && isBeingRemoved.test(rdd.id()))
        .map(RDDInfo::id)
        .map(
            id ->
                "RDD "
                    + id
                    + " was unpersisted while its blocks were moving, and an old block may still"
                    + " arrive. Run the job again, or unpersist with blocking=true")
        .findAny();
  }

  private static Option<String> reason(String cause) {
    return Option.apply("Evenkeel can't rule out a wrong result: " + cause);
  }

  private Optional<GuardedShuffleStatus> shuffleOf(Stage stage) {
    return stage instanceof ShuffleMapStage
        ? inputs.statusOf(((ShuffleMapStage) stage).shuffleDep())
        : Optional.empty();
  }

  /** Spark assumes this of an indeterminate stage, unless it compares checksums. */
  private static boolean changesWithEachRun(ShuffleMapStage stage) {
    return stage.rdd().outputDeterministicLevel().equals(DeterministicLevel.INDETERMINATE())
        && !Checksums.areUsed(stage.shuffleDep());
  }
}
