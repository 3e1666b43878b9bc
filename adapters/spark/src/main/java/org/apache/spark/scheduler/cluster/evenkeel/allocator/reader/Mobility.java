package org.apache.spark.scheduler.cluster.evenkeel.allocator.reader;

import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.spark.rdd.RDD;
import org.apache.spark.scheduler.cluster.evenkeel.agent.BlockChecks;
import org.apache.spark.scheduler.cluster.evenkeel.agent.ShuffleSupport;
import org.apache.spark.scheduler.cluster.evenkeel.agent.Verdict;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Obstacle;
import org.apache.spark.scheduler.cluster.evenkeel.common.CachedObjects;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.storage.BlockId;
import org.apache.spark.storage.BlockStatus;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.ShuffleBlockId;

/**
 * Decides during one scan whether each block can move. Where the driver can't tell, it marks the
 * block for a check by the executor's agent, and later uses the agent's {@link Verdict}.
 */
final class Mobility {
  private static final String TURN_ON =
      "Set spark.storage.decommission.enabled and spark.storage.decommission.%s.enabled to true";
  private static final Obstacle CACHE_OFF =
      new Obstacle("the migration of cached blocks is off", String.format(TURN_ON, "rddBlocks"));
  private static final Obstacle OUTPUTS_OFF =
      new Obstacle("the migration of map outputs is off", String.format(TURN_ON, "shuffleBlocks"));
  private static final Obstacle NO_RESOLVER =
      new Obstacle(
          "it holds map outputs that its spark.shuffle.manager can't migrate",
          "Use a manager that supports Spark's decommissioning");

  private final BlockSettings settings;
  private final BlockChecks checks;

  /**
   * Whether the shuffle service claims that outputs outlive their executor. It may still write a
   * shuffle to local files, as Celeborn does if it lacks workers.
   */
  private final boolean isStorageReliable;

  /** Whether the application has enabled Spark's migration, which takes objects along. */
  private final boolean migratesOnItsOwn;

  /** The blocks whose verdicts are still needed. */
  private final Set<String> checked = new HashSet<>();

  /** The result for the first output of the current shuffle on each executor. */
  private final Map<Holding.Builder, Boolean> isStored = new IdentityHashMap<>();

  private int shuffle = -1;

  Mobility(
      BlockSettings settings,
      boolean isStorageReliable,
      boolean migratesOnItsOwn,
      BlockChecks checks) {
    this.settings = settings;
    this.isStorageReliable = isStorageReliable;
    this.migratesOnItsOwn = migratesOnItsOwn;
    this.checks = checks;
  }

  /**
   * Returns false for a block of objects that is left behind and computed again. {@code rdd} is
   * null if the application no longer refers to it.
   */
  boolean addCached(RDDBlockId block, BlockStatus status, RDD<?> rdd, Holding.Builder holding) {
    boolean isCheckpoint = rdd != null && rdd.isLocallyCheckpointed();
    boolean hasObjects = CachedObjects.areIn(status, rdd);
    boolean stays = hasObjects && !settings.movesObjects;
    boolean isWithheld = stays && !migratesOnItsOwn;
    holding.objectBlocks += isWithheld ? 1 : 0;
    holding.isPinned |= stays && (isCheckpoint || !isWithheld);
    if (isCheckpoint) {
      // A task that misses a block while it moves computes the block again, which a local
      // checkpoint doesn't allow.
      holding.hasCheckpoint = true;
      add(
          holding,
          () ->
              new Obstacle(
                  "it holds a localCheckpoint of RDD "
                      + block.rddId()
                      + ", which Spark can't compute again",
                  "Use checkpoint instead, or unpersist the data"));
    } else if (!settings.migratesCache) {
      add(holding, () -> CACHE_OFF);
    } else if (rdd != null && rdd.getStorageLevel().replication() > 1) {
      // The remaining executors may be too few for all copies.
      add(
          holding,
          () ->
              new Obstacle(
                  "it holds one of the "
                      + rdd.getStorageLevel().replication()
                      + " copies of RDD "
                      + block.rddId(),
                  "Use a storage level without replication"));
    } else if (stays) {
      add(
          holding,
          () ->
              new Obstacle(
                  "it caches JVM objects of RDD " + block.rddId() + ", which a move could change",
                  "Use a serialized storage level, or set "
                      + Policies.MOVE_OBJECTS
                      + " if serialization preserves the objects"));
    } else if (settings.requiresRegistration || hasObjects) {
      check(block, holding, () -> "a block of RDD " + block.rddId());
    }
    return !isWithheld || isCheckpoint;
  }

  /** Returns whether a migration would try to move this output. Add one shuffle after another. */
  boolean addOutput(int shuffle, long map, Holding.Builder holding) {
    if (!settings.migratesOutputs) {
      if (!isStorageReliable) {
        holding.shuffles.add(shuffle);
        add(holding, () -> settings.shuffles == ShuffleSupport.NONE ? NO_RESOLVER : OUTPUTS_OFF);
      }
      return false;
    }
    boolean isLocal = isLocal(shuffle, map, holding);
    if (isLocal || !isStorageReliable) {
      holding.shuffles.add(shuffle);
    }
    return isLocal;
  }

  private boolean isLocal(int shuffle, long map, Holding.Builder holding) {
    if (settings.shuffles == ShuffleSupport.LOCAL
        && !settings.requiresRegistration
        && !isStorageReliable) {
      return true;
    }
    if (shuffle != this.shuffle) {
      this.shuffle = shuffle;
      isStored.clear();
    }
    return isStored.computeIfAbsent(
        holding, key -> checkOutput(new ShuffleBlockId(shuffle, map, 0), holding));
  }

  private boolean checkOutput(ShuffleBlockId output, Holding.Builder holding) {
    Verdict verdict = check(output, holding, () -> "an output of shuffle " + output.shuffleId());
    if (verdict == null || !verdict.isAbsent()) {
      return true;
    }
    if (isStorageReliable) {
      return false;
    }
    add(
        holding,
        () ->
            new Obstacle(
                "Spark would compute its outputs of shuffle "
                    + output.shuffleId()
                    + " again, although they are stored elsewhere",
                "Set spark.shuffle.sort.io.plugin.class as the shuffle service documents it for dynamic allocation"));
    return false;
  }

  private Verdict check(BlockId block, Holding.Builder holding, Supplier<String> subject) {
    String name = block.name();
    checked.add(name);
    Verdict verdict = checks.of(name);
    if (verdict == null) {
      holding.unchecked.add(name);
    } else if (verdict.error() != null) {
      add(
          holding,
          () ->
              new Obstacle(
                  subject.get() + " can't move: " + verdict.error(),
                  settings.requiresRegistration
                      ? "Register that class with Kryo, or unset spark.kryo.registrationRequired"
                      : block.isShuffle()
                          ? "Check the executor's log"
                          : "Cache objects that can be serialized, or unpersist the RDD"));
    }
    return verdict;
  }

  private static void add(Holding.Builder holding, Supplier<Obstacle> obstacle) {
    if (holding.obstacle == null) {
      holding.obstacle = obstacle.get();
    }
  }

  /** Call this at the end of the scan. */
  void forgetOtherBlocks() {
    checks.retain(checked);
  }
}
