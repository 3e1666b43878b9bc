package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.ShuffleStatus;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.broadcast.BroadcastManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.slf4j.Logger;
import scala.reflect.ClassTag;

/**
 * Controls how the locations of map outputs reach the executors while blocks move.
 *
 * <p>Spark serializes a shuffle's locations again after each move, and destroys the broadcast of
 * the previous ones. A task that is reading that broadcast gets a fetch failure. This class delays
 * the destruction. It can also collect the moves until {@link #publishMoves}, which is safe for as
 * long as the executors that the blocks have left stay alive.
 */
@Patch(neededBy = Patch.Feature.DECOMMISSION, sparkIssue = "SPARK-38101", isOptional = true)
public final class LocationBroadcasts extends BroadcastManager {
  private static final Logger LOG = Loggers.of(LocationBroadcasts.class);

  /** An executor reads the broadcast as soon as it has asked for it. */
  private static final Duration DELAY = Duration.ofSeconds(30);

  /** Above this total, the oldest broadcasts are destroyed early. The newest one always stays. */
  static final long MAX_RETAINED_BYTES = 64_000_000;

  /** So does any that an executor may have asked for just before it was replaced. */
  private static final long MIN_AGE_MS = 3000;

  private final BroadcastManager spark;
  private final Timer timer;
  final boolean collectsMoves;

  /** The broadcasts that Spark has destroyed, oldest first. The list is its own lock. */
  private final List<Delayed<?>> retained = new ArrayList<>();

  /** A class of its own, so that {@link #install} can catch the error of a missing field. */
  private static final class Tracker {
    static final Field MANAGER = Members.field(MapOutputTrackerMaster.class, "broadcastManager");
  }

  LocationBroadcasts(SparkConf conf, BroadcastManager spark, Timer timer, boolean collectsMoves) {
    super(true, conf);
    this.spark = spark;
    this.timer = timer;
    this.collectsMoves = collectsMoves;
  }

  /** Replaces the manager of the map output tracker, which uses it only for these broadcasts. */
  public static void install(SparkContext sc, Timer timer, boolean collectsMoves) {
    try {
      Members.set(
          Tracker.MANAGER,
          sc.env().mapOutputTracker(),
          new LocationBroadcasts(sc.conf(), sc.env().broadcastManager(), timer, collectsMoves));
    } catch (RuntimeException | LinkageError e) {
      LOG.warn(
          "A task of a large shuffle may get a fetch failure while blocks move, because this build of Spark differs from Apache's: {}",
          e.toString());
    }
  }

  /** Makes later lookups return the current locations. */
  public static void publishMoves(MapOutputTrackerMaster tracker) {
    for (var shuffle : Scala.toList(tracker.shuffleStatuses())) {
      ShuffleStatus status = shuffle._2();
      if (status instanceof GuardedShuffleStatus) {
        ((GuardedShuffleStatus) status).publishMoves();
      }
    }
  }

  @Override
  public <T> Broadcast<T> newBroadcast(
      T value, boolean isLocal, boolean isSerializedOnly, ClassTag<T> type) {
    long bytes =
        value instanceof byte[][]
            ? Stream.of((byte[][]) value).mapToLong(chunk -> chunk.length).sum()
            : 0;
    // The driver stores the value, and a copy of it in pieces.
    return new Delayed<>(
        spark.newBroadcast(value, isLocal, isSerializedOnly, type), type, 2 * bytes);
  }

  /**
   * Call this after a rollback: the old locations may name outputs that no task must read. Each
   * destruction waits for the block manager master, so it runs on the timer.
   */
  void destroyRetained() {
    List<Delayed<?>> all;
    synchronized (retained) {
      all = List.copyOf(retained);
    }
    timer.after(Duration.ZERO, () -> all.forEach(this::destroy));
  }

  private void retain(Delayed<?> replaced) {
    synchronized (retained) {
      replaced.replacedAtMs = Timer.nowMs();
      retained.add(replaced);
    }
    trim(Timer.nowMs());
    timer.after(Duration.ofMillis(MIN_AGE_MS), () -> trim(Timer.nowMs()));
    timer.after(DELAY, () -> destroy(replaced));
  }

  void trim(long nowMs) {
    List<Delayed<?>> excess = new ArrayList<>();
    synchronized (retained) {
      long total = retained.stream().mapToLong(older -> older.bytes).sum();
      for (Delayed<?> older : retained.subList(0, Math.max(0, retained.size() - 1))) {
        if (total > MAX_RETAINED_BYTES && nowMs - older.replacedAtMs >= MIN_AGE_MS) {
          total -= older.bytes;
          excess.add(older);
        }
      }
    }
    excess.forEach(this::destroy);
  }

  /** Logs an error, as Spark does. It must not reach the scheduler, which would stop. */
  private void destroy(Delayed<?> replaced) {
    synchronized (retained) {
      if (!retained.remove(replaced)) {
        return;
      }
    }
    try {
      replaced.broadcast.destroy();
    } catch (Exception e) {
      LOG.warn("Failed to destroy {}", replaced.broadcast, e);
    }
  }

  private final class Delayed<T> extends Broadcast<T> {
    private static final long serialVersionUID = 1;

    private final Broadcast<T> broadcast;
    private final long bytes;
    private long replacedAtMs;

    Delayed(Broadcast<T> broadcast, ClassTag<T> type, long bytes) {
      super(broadcast.id(), type);
      this.broadcast = broadcast;
      this.bytes = bytes;
    }

    @Override
    public T getValue() {
      return broadcast.value();
    }

    @Override
    public void doUnpersist(boolean isBlocking) {
      broadcast.unpersist(isBlocking);
    }

    @Override
    public void doDestroy(boolean isBlocking) {
      retain(this);
    }

    /** Executors receive Spark's own object. */
    private Object writeReplace() {
      return broadcast;
    }
  }
}
