package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.stream.Collectors;
import org.apache.spark.ShuffleStatus;
import org.apache.spark.scheduler.MapStatus;
import org.apache.spark.scheduler.cluster.evenkeel.common.Lineage;
import org.apache.spark.storage.BlockManagerId;
import scala.Function1;
import scala.Option;

/**
 * The driver's record of one shuffle, which distinguishes lost map outputs from discarded ones.
 *
 * <p>Spark keeps both kinds in one array, and registers any of them again when its file arrives on
 * another executor. That is right only for an output that was lost with its executor. The discarded
 * ones must stay in the array, because Spark compares their checksums with those of the next
 * attempt.
 *
 * <p>This class also reports the shuffle's moves, changes and rollbacks to the {@link Lineage}.
 */
@Patch(neededBy = Patch.Feature.DECOMMISSION)
final class GuardedShuffleStatus extends ShuffleStatus {
  private static final Field LOCK = Members.field(ShuffleStatus.class, "writeLock");

  /** Early versions of Spark 3.5 search the outputs instead. */
  private static final Optional<Field> INDEXES =
      Members.optionalField(ShuffleStatus.class, "mapIdToMapIndex");

  /** The methods are called with the shuffle's lock. */
  interface Listener {
    /** Returns whether lookups may show a move only after {@link #publishMoves}. */
    boolean collectsMoves();

    void onDiscarded();

    void onIgnored(int shuffle, long mapId);
  }

  Lineage.Data data;

  private int shuffle;
  private Listener listener;
  private Lineage lineage;
  private volatile int rollbacks;

  /** Spark's own lock, so that no migration comes between a removal and its record. */
  private Lock lock;

  private Set<Long> discardedIds;
  private boolean isRemovingLostOutputs;
  private boolean isCollectingMove;
  private volatile boolean hasUnpublishedMoves;

  /** The executors that outputs have left since the last publication. */
  private Set<BlockManagerId> unpublishedSources;

  /**
   * @deprecated The parameters of Spark's constructor depend on its version. Use {@link #replace}.
   */
  @Deprecated
  private GuardedShuffleStatus() {
    super(0, 0);
  }

  /** Takes over the state of {@code original}, which must not be used afterward. */
  static ShuffleStatus replace(
      int shuffle, ShuffleStatus original, Listener listener, Lineage lineage) {
    GuardedShuffleStatus guarded = Members.copyAs(GuardedShuffleStatus.class, original);
    guarded.lock = (Lock) Members.get(LOCK, original);
    guarded.shuffle = shuffle;
    guarded.listener = listener;
    guarded.discardedIds = Set.of();
    guarded.unpublishedSources = new HashSet<>();
    guarded.lineage = lineage;
    guarded.data = new Lineage.Data(shuffle);
    Checksums.onMismatch(guarded, guarded::onChanged);
    return guarded;
  }

  /** Returns how often Spark has discarded all outputs. */
  int rollbacks() {
    return rollbacks;
  }

  /** Call this before Spark registers an output of the partition that has other rows. */
  void onChanged(int partition) {
    MapStatus[] outputs = mapStatuses();
    lineage.onChanged(
        data, outputs[partition] != null && numAvailableMapOutputs() == outputs.length);
  }

  /**
   * Call this when Spark starts to compute the missing outputs. If all are missing, the new ones
   * don't depend on the earlier inputs, provided that no lost output returns.
   */
  void forgetIfEmpty() {
    lock.lock();
    try {
      if (numAvailableMapOutputs() == 0) {
        forgetRemovedOutputs();
      }
    } finally {
      lock.unlock();
    }
  }

  private void forgetRemovedOutputs() {
    discardedIds =
        Arrays.stream(mapStatusesDeleted())
            .filter(Objects::nonNull)
            .map(MapStatus::mapId)
            .collect(Collectors.toSet());
    lineage.clear(data);
  }

  @Override
  public void removeOutputsOnExecutor(String executor) {
    removeLostOutputs(() -> super.removeOutputsOnExecutor(executor));
  }

  @Override
  public void removeOutputsOnHost(String host) {
    removeLostOutputs(() -> super.removeOutputsOnHost(host));
  }

  private void removeLostOutputs(Runnable removal) {
    lock.lock();
    try {
      isRemovingLostOutputs = true;
      removal.run();
    } finally {
      isRemovingLostOutputs = false;
      lock.unlock();
    }
  }

  /** A removal for any reason but a loss also discards the outputs that were lost before it. */
  @Override
  public void removeOutputsByFilter(Function1<BlockManagerId, Object> filter) {
    lock.lock();
    try {
      super.removeOutputsByFilter(filter);
      // A lost executor no longer serves the outputs that have left it. The exits of other
      // executors publish nothing, because hundreds of them may follow each other.
      if (unpublishedSources.stream().anyMatch(source -> (Boolean) filter.apply(source))) {
        publishMoves();
      }
      if (!isRemovingLostOutputs) {
        rollbacks++;
        forgetRemovedOutputs();
        if (!discardedIds.isEmpty()) {
          listener.onDiscarded();
        }
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void updateMapOutput(long mapId, BlockManagerId location) {
    lock.lock();
    try {
      if (discardedIds.contains(mapId)) {
        listener.onIgnored(shuffle, mapId);
      } else {
        lineage.onMoved(data);
        int available = numAvailableMapOutputs();
        Option<MapStatus> output = getMapStatus(mapId);
        if (output.isDefined()) {
          unpublishedSources.add(output.get().location());
        }
        isCollectingMove = listener.collectsMoves();
        super.updateMapOutput(mapId, location);
        isCollectingMove = false;
        if (numAvailableMapOutputs() != available) {
          index(mapId); // A lost output has returned.
          publishMoves();
        }
      }
    } finally {
      isCollectingMove = false;
      lock.unlock();
    }
  }

  /** Spark omits this for an output that it recovers, and then ignores the output's next move. */
  @SuppressWarnings("unchecked")
  private void index(long mapId) {
    MapStatus[] outputs = mapStatuses();
    for (int index = 0; index < outputs.length && INDEXES.isPresent(); index++) {
      if (outputs[index] != null && outputs[index].mapId() == mapId) {
        ((scala.collection.mutable.Map<Object, Object>) Members.get(INDEXES.get(), this))
            .put(mapId, index);
      }
    }
  }

  @Override
  public void invalidateSerializedMapOutputStatusCache() {
    lock.lock();
    try {
      hasUnpublishedMoves = isCollectingMove;
      if (!isCollectingMove) {
        unpublishedSources.clear();
        super.invalidateSerializedMapOutputStatusCache();
      }
    } finally {
      lock.unlock();
    }
  }

  void publishMoves() {
    if (hasUnpublishedMoves) {
      invalidateSerializedMapOutputStatusCache();
    }
  }
}
