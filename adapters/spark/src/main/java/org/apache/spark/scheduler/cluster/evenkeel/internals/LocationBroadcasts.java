package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
 * Delays the destruction of the broadcasts in which Spark sends the locations of a large shuffle.
 * Spark destroys such a broadcast whenever a block moves, and a task that is reading it then gets a
 * fetch failure.
 */
public final class LocationBroadcasts extends BroadcastManager {
  private static final Logger LOG = Loggers.of(LocationBroadcasts.class);

  /** An executor reads the broadcast as soon as it has asked for it. */
  private static final Duration DELAY = Duration.ofSeconds(30);

  private final BroadcastManager spark;
  private final Timer timer;
  private final Set<Broadcast<?>> retained = ConcurrentHashMap.newKeySet();

  LocationBroadcasts(SparkConf conf, BroadcastManager spark, Timer timer) {
    super(true, conf);
    this.spark = spark;
    this.timer = timer;
  }

  /** Replaces the manager of the map output tracker, which uses it only for these broadcasts. */
  public static void install(SparkContext sc, Timer timer) {
    try {
      Scala.setField(
          sc.env().mapOutputTracker(),
          "broadcastManager",
          new LocationBroadcasts(sc.conf(), sc.env().broadcastManager(), timer));
    } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
      LOG.warn(
          "A task of a large shuffle may get a fetch failure while blocks move, because this build of Spark differs from Apache's: {}",
          e.toString());
    }
  }

  @Override
  public <T> Broadcast<T> newBroadcast(
      T value, boolean isLocal, boolean isSerializedOnly, ClassTag<T> type) {
    return new Delayed<>(spark.newBroadcast(value, isLocal, isSerializedOnly, type), type);
  }

  /** Call this after a rollback: the old locations may name outputs that no task must read. */
  void destroyRetained() {
    retained.forEach(this::destroy);
  }

  /** Logs an error, as Spark does. It must not reach the scheduler, which would stop. */
  private void destroy(Broadcast<?> broadcast) {
    try {
      if (retained.remove(broadcast)) {
        broadcast.destroy();
      }
    } catch (Exception e) {
      LOG.warn("Failed to destroy {}", broadcast, e);
    }
  }

  private final class Delayed<T> extends Broadcast<T> {
    private static final long serialVersionUID = 1;

    private final Broadcast<T> broadcast;

    Delayed(Broadcast<T> broadcast, ClassTag<T> type) {
      super(broadcast.id(), type);
      this.broadcast = broadcast;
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
      retained.add(broadcast);
      timer.after(DELAY, () -> LocationBroadcasts.this.destroy(broadcast));
    }

    /** Executors receive Spark's own object. */
    private Object writeReplace() {
      return broadcast;
    }
  }
}
