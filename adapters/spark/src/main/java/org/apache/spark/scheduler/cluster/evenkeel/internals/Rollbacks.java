package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.ref.Cleaner;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.ShuffleDependency;
import org.apache.spark.ShuffleStatus;
import org.apache.spark.SparkContext;
import org.apache.spark.rdd.DeterministicLevel;
import org.apache.spark.rdd.RDD;
import org.apache.spark.scheduler.ActiveJob;
import org.apache.spark.scheduler.DAGScheduler;
import org.apache.spark.scheduler.ResultStage;
import org.apache.spark.scheduler.ShuffleMapStage;
import org.apache.spark.scheduler.Stage;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.evenkeel.common.Lineage;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.slf4j.Logger;
import scala.Option;

/**
 * Discards all data that was computed from a shuffle when the shuffle's rows change. A job would
 * otherwise combine the results of two attempts, and succeed with wrong rows.
 *
 * <p>The rows change if a repeated task has another checksum, or if a stage without checksums is
 * indeterminate and runs again. Spark rolls back at most the stages that have had an attempt in an
 * active job. It keeps the outputs of skipped stages and of earlier jobs, and all cached blocks. It
 * also ignores a change in a stage's first attempt, although each job gets new stages.
 *
 * <p>Only the thread of the DAG scheduler runs this code.
 */
@Patch(neededBy = Patch.Feature.ALLOCATOR, isOptional = true)
public final class Rollbacks {
  private static final Logger LOG = Loggers.of(Rollbacks.class);
  private static final String UNSUPPORTED =
      "A query with random partitions may return wrong rows after an executor's loss, because this build of Spark differs from Apache's";
  private static final Cleaner CLEANER = Cleaner.create();

  private final SparkContext sc;
  private final DAGScheduler scheduler;
  private final MapOutputTrackerMaster tracker;
  private final Lineage lineage = new Lineage();

  // Tasks that were running during a rollback may still add to these shuffles and RDDs, so each
  // is discarded again before its next use.
  private final Set<Integer> unsettledShuffles = new HashSet<>();
  private final Set<Integer> unsettledRdds = new HashSet<>();

  private boolean hasWarned;

  private Rollbacks(SparkContext sc, DAGScheduler scheduler) {
    this.sc = sc;
    this.scheduler = scheduler;
    tracker = (MapOutputTrackerMaster) sc.env().mapOutputTracker();
  }

  /** Call this before the first job. */
  public static void install(CoarseGrainedSchedulerBackend backend) {
    try {
      var tasks = Backends.scheduler(backend);
      Rollbacks rollbacks = new Rollbacks(tasks.sc(), tasks.dagScheduler());
      StageStarts.install(tasks.dagScheduler(), rollbacks::onStart);
    } catch (RuntimeException | LinkageError e) {
      LOG.warn(UNSUPPORTED, e);
    }
  }

  private void onStart(Stage stage) {
    try {
      Set<Integer> inputs = inputsOf(stage);
      Set<RDD<?>> cached = cachedRddsOf(stage);
      failOnError(stage, () -> settle(stage, inputs, cached));
      lineage.addReader(inputs);
      cached.forEach(this::addCached);
      if (stage instanceof ShuffleMapStage) {
        addShuffle((ShuffleMapStage) stage, inputs);
      }
    } catch (RuntimeException | LinkageError e) { // An error on this thread stops the application.
      if (!hasWarned) {
        hasWarned = true;
        LOG.warn(UNSUPPORTED, e);
      }
    }
  }

  private void addCached(RDD<?> rdd) {
    int id = rdd.id();
    Set<Integer> inputs =
        Scala.toList(scheduler.getShuffleDependenciesAndResourceProfiles(rdd)._1()).stream()
            .map(ShuffleDependency::shuffleId)
            .collect(Collectors.toUnmodifiableSet());
    if (!inputs.isEmpty() && lineage.addRdd(id, inputs)) {
      CLEANER.register(rdd, () -> lineage.removeRdd(id));
    }
  }

  private void addShuffle(ShuffleMapStage stage, Set<Integer> inputs) {
    // The callbacks must not refer to the stage, or Spark would never clean up its shuffle.
    int shuffle = shuffleOf(stage);
    if (lineage.addShuffle(shuffle, inputs)) {
      CLEANER.register(stage.shuffleDep(), () -> lineage.removeShuffle(shuffle));
    }
    if (Checksums.areUsed(stage.shuffleDep())) {
      Option<ShuffleStatus> status = tracker.shuffleStatuses().get(shuffle);
      if (status.isDefined()) {
        Checksums.onMismatch(status.get(), () -> onMismatch(shuffle));
      }
    } else if (!stage.isAvailable()
        && stage.rdd().outputDeterministicLevel().equals(DeterministicLevel.INDETERMINATE())) {
      failOnError(stage, () -> rollBack(shuffle));
    }
  }

  private void onMismatch(int shuffle) {
    Stage stage = scheduler.shuffleIdToMapStage().apply(shuffle);
    failOnError(
        stage,
        () -> {
          if (rollBack(shuffle)) {
            Checksums.requireRollback(stage);
            // A late task replaces an output that is not lost, whose location readers have cached.
            tracker.shuffleStatuses().apply(shuffle).invalidateSerializedMapOutputStatusCache();
            tracker.incrementEpoch();
          }
        });
  }

  /** Returns whether any stage has read the shuffle's earlier rows. */
  private boolean rollBack(int shuffle) {
    Lineage.Derived derived = lineage.onChanged(shuffle);
    if (derived == null) {
      return false;
    }
    Set<Integer> changed = new HashSet<>(derived.shuffles);
    changed.add(shuffle);
    for (ActiveJob job : Scala.toList(scheduler.activeJobs())) {
      Stage last = job.finalStage();
      boolean hasBegun = job.numFinished() > 0 || scheduler.runningStages().contains(last);
      if (last instanceof ResultStage
          && hasBegun
          && !Collections.disjoint(changed, inputsOf(last))) {
        fail(last, "its last stage has read shuffle " + shuffle + ", whose rows have changed");
      }
    }
    for (Stage running : Scala.toList(scheduler.runningStages())) {
      if (running instanceof ShuffleMapStage && derived.shuffles.contains(shuffleOf(running))) {
        unsettledShuffles.add(shuffleOf(running));
      }
    }
    derived.shuffles.forEach(this::discardOutputs);
    // A checkpoint no longer depends on the shuffle, and can't be computed again.
    derived.rdds.removeIf(id -> persisted(id) == null || persisted(id).isCheckpointed());
    unsettledRdds.removeIf(id -> persisted(id) == null);
    unsettledRdds.addAll(derived.rdds);
    derived.rdds.forEach(id -> sc.env().blockManager().master().removeRdd(id, false));
    if (!derived.shuffles.isEmpty() || !derived.rdds.isEmpty()) {
      LOG.info(
          "Rolling back the shuffles {} and the cached RDDs {}, because shuffle {} gets other rows",
          derived.shuffles,
          derived.rdds,
          shuffle);
    }
    return true;
  }

  /** If this discards outputs that the stage reads, a fetch failure makes Spark compute them. */
  private void settle(Stage stage, Set<Integer> inputs, Set<RDD<?>> cached) {
    Set<Integer> used = new HashSet<>(inputs);
    if (stage instanceof ShuffleMapStage) {
      used.add(shuffleOf(stage));
    }
    for (int shuffle : used) {
      if (unsettledShuffles.remove(shuffle)) {
        discardOutputs(shuffle);
      }
    }
    for (RDD<?> rdd : cached) {
      if (unsettledRdds.contains(rdd.id()) && !rdd.isCheckpointed()) {
        sc.env().blockManager().master().removeRdd(rdd.id(), true);
      }
      unsettledRdds.remove(rdd.id());
    }
  }

  private void discardOutputs(int shuffle) {
    if (tracker.containsShuffle(shuffle)) {
      tracker.unregisterAllMapAndMergeOutput(shuffle);
    }
  }

  private void failOnError(Stage stage, Runnable action) {
    try {
      action.run();
    } catch (Exception
        | LinkageError e) { // Scala throws checked exceptions without declaring them.
      LOG.warn("Failed to discard outdated data for {}", stage, e);
      fail(stage, "outdated data could not be discarded: " + e);
    }
  }

  /** Spark handles this before the result of any task that starts later. */
  private void fail(Stage stage, String cause) {
    scheduler.cancelStage(
        stage.id(), Option.apply("to prevent a wrong result: " + cause + ". Run it again"));
  }

  private Set<RDD<?>> cachedRddsOf(Stage stage) {
    Set<RDD<?>> cached = new HashSet<>();
    Stages.rdds(stage).forEach(info -> cached.add(persisted(info.id())));
    cached.remove(null);
    return cached;
  }

  private RDD<?> persisted(int id) {
    Option<RDD<?>> rdd = sc.persistentRdds().get(id);
    return rdd.isDefined() ? rdd.get() : null;
  }

  private static Set<Integer> inputsOf(Stage stage) {
    return Scala.toList(stage.parents()).stream()
        .map(Rollbacks::shuffleOf)
        .collect(Collectors.toUnmodifiableSet());
  }

  private static int shuffleOf(Stage stage) {
    return ((ShuffleMapStage) stage).shuffleDep().shuffleId();
  }
}
