package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Method;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import org.apache.spark.Dependency;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.ShuffleDependency;
import org.apache.spark.ShuffleStatus;
import org.apache.spark.SparkContext;
import org.apache.spark.rdd.RDD;
import org.apache.spark.scheduler.Stage;
import org.apache.spark.scheduler.cluster.evenkeel.common.Lineage;
import org.apache.spark.scheduler.cluster.evenkeel.common.Lineage.Content;
import org.apache.spark.scheduler.cluster.evenkeel.common.Lineage.Data;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import scala.Option;

/** Finds the shuffles, cached RDDs and checkpoints that a stage reads, in the {@link Lineage}. */
@Patch(neededBy = Patch.Feature.DECOMMISSION)
final class StageInputs {
  /** The result's type differs between Scala 2.12 and 2.13. */
  private static final Method DEPENDENCIES = Members.method(RDD.class, "dependencies");

  private final SparkContext sc;
  private final MapOutputTrackerMaster tracker;
  private final Lineage lineage;
  private final Map<RDD<?>, Data> stored = Collections.synchronizedMap(new WeakHashMap<>());

  StageInputs(SparkContext sc, Lineage lineage) {
    this.sc = sc;
    this.tracker = (MapOutputTrackerMaster) sc.env().mapOutputTracker();
    this.lineage = lineage;
  }

  /**
   * Returns what the stage's tasks can read now. A task computes each cached block that it misses,
   * so this also adds the current inputs of the stage's cached RDDs to those.
   */
  Set<Content> read(Stage stage) {
    return read(stage.rdd(), new HashMap<>());
  }

  /** Spark serializes the same RDDs on the same thread, with a deeper recursion. */
  private Set<Content> read(RDD<?> rdd, Map<RDD<?>, Set<Content>> visited) {
    Set<Content> inputs = visited.get(rdd);
    if (inputs != null) {
      return inputs;
    }
    if (rdd.isCheckpointed()) {
      lineage.truncate(dataOf(rdd), tracker::containsShuffle);
      return Set.of(lineage.read(dataOf(rdd)));
    }
    inputs = new HashSet<>();
    var dependencies = (scala.collection.Iterable<?>) Members.call(DEPENDENCIES, rdd);
    for (Object dependency : Scala.toList(dependencies)) {
      if (dependency instanceof ShuffleDependency) {
        statusOf((ShuffleDependency<?, ?, ?>) dependency)
            .map(status -> lineage.read(status.data))
            .ifPresent(inputs::add);
      } else {
        inputs.addAll(read(((Dependency<?>) dependency).rdd(), visited));
      }
    }
    boolean isCached = sc.persistentRdds().contains(rdd.id());
    if (isCached || rdd.checkpointData().isDefined()) {
      Data data = dataOf(rdd);
      if (!isCached) {
        lineage.clear(data); // Only the last job, which writes the checkpoint, stores anything.
      }
      lineage.add(data, inputs);
      inputs = Set.of(lineage.read(data));
    }
    visited.put(rdd, inputs);
    return inputs;
  }

  /** A pipelined shuffle has no map outputs. */
  Optional<GuardedShuffleStatus> statusOf(ShuffleDependency<?, ?, ?> shuffle) {
    Option<ShuffleStatus> status = tracker.shuffleStatuses().get(shuffle.shuffleId());
    return status.isDefined() ? Optional.of((GuardedShuffleStatus) status.get()) : Optional.empty();
  }

  /** Any thread may call this. */
  void onMoved(int rdd) {
    cached(rdd).map(this::dataOf).ifPresent(lineage::onMoved);
  }

  /** Any thread may call this, before Spark forgets the RDD. A reliable checkpoint stays. */
  void onUnpersisted(int id) {
    cached(id)
        .filter(rdd -> rdd.isLocallyCheckpointed() || !rdd.isCheckpointed())
        .map(this::dataOf)
        .ifPresent(lineage::clear);
  }

  private Optional<RDD<?>> cached(int id) {
    Option<RDD<?>> rdd = sc.persistentRdds().get(id);
    return rdd.isDefined() ? Optional.of(rdd.get()) : Optional.empty();
  }

  private Data dataOf(RDD<?> rdd) {
    return stored.computeIfAbsent(rdd, key -> new Data());
  }
}
