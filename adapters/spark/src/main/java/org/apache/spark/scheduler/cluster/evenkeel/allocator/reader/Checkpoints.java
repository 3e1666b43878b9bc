package org.apache.spark.scheduler.cluster.evenkeel.allocator.reader;

import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.SparkContext;
import org.apache.spark.rdd.RDD;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.StorageStatus;

/** Finds the local checkpoints, which Spark cannot compute again. */
public final class Checkpoints {
  /** A lookup copies the status of every block, and many tasks may fail at once. */
  private static final long LOOKUP_INTERVAL_MS = 1000;

  private final SparkContext sc;
  private volatile Set<String> holders = Set.of();
  private long lookedUpAtMs = AppView.NEVER;

  public Checkpoints(SparkContext sc) {
    this.sc = sc;
  }

  public boolean exist() {
    return rdds().findAny().isPresent();
  }

  /** Returns the executors that had a block of a complete checkpoint at the last refresh. */
  public Set<String> holders() {
    return holders;
  }

  /**
   * Waits for the block manager master if there is a checkpoint. The caller must not hold the
   * scheduler lock, because the master may be waiting for a thread that needs it.
   */
  public synchronized void refresh() {
    if (Timer.nowMs() - lookedUpAtMs >= LOOKUP_INTERVAL_MS) {
      holders = lookUp(rdds().filter(RDD::isCheckpointed).map(RDD::id).collect(Collectors.toSet()));
      lookedUpAtMs = Timer.nowMs();
    }
  }

  private Set<String> lookUp(Set<Integer> rdds) {
    Set<String> found = new HashSet<>();
    if (!rdds.isEmpty()) {
      for (StorageStatus storage : sc.env().blockManager().master().getStorageStatus()) {
        for (var blocks = storage.rddBlocks().keysIterator(); blocks.hasNext(); ) {
          if (rdds.contains(((RDDBlockId) blocks.next()).rddId())) {
            found.add(storage.blockManagerId().executorId());
            break;
          }
        }
      }
    }
    return found;
  }

  private Stream<RDD<?>> rdds() {
    return Scala.toMap(sc.getPersistentRDDs()).values().stream().filter(RDD::isLocallyCheckpointed);
  }
}
