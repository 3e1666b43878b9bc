package org.apache.spark.scheduler.cluster.evenkeel.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.SparkConf;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.broadcast.BroadcastManager;
import org.apache.spark.scheduler.MapStatus;
import org.apache.spark.scheduler.cluster.evenkeel.common.Lineage;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.storage.BlockManagerId;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import scala.Option;
import scala.reflect.ClassTag;
import scala.reflect.ClassTag$;

/** Tests the guard in Spark's own map output tracker. */
final class RollbackGuardTest {
  private static final int SHUFFLE = 0;
  private static final BlockManagerId SOURCE = executor("1");
  private static final BlockManagerId PEER = executor("2");

  private final SparkConf conf =
      new SparkConf(false).set("spark.shuffle.mapOutput.dispatcher.numThreads", "1");
  private final LocationBroadcasts broadcasts =
      new LocationBroadcasts(conf, new CountingBroadcasts(), new Timer("test", () -> false), true);
  private final MapOutputTrackerMaster tracker = new MapOutputTrackerMaster(conf, broadcasts, true);
  private final Lineage lineage = new Lineage();
  private final BlockingQueue<Thread> destroyers = new LinkedBlockingQueue<>();

  @BeforeEach
  void install() {
    RollbackGuard.install(tracker, lineage);
    assertTrue(tracker.shuffleStatuses().isEmpty());
    tracker.registerShuffle(SHUFFLE, 1, 1);
  }

  @Test
  void aDiscardedOutputDoesNotReturn() throws Exception {
    MapStatus output = register(7);
    rollBack();
    assertFalse(migrate(7));
    // Spark needs the output's checksum.
    assertSame(output, tracker.shuffleStatuses().apply(SHUFFLE).mapStatusesDeleted()[0]);
  }

  @Test
  void aRollbackDiscardsAnOutputThatWasAlreadyLost() throws Exception {
    register(7);
    tracker.removeOutputsOnExecutor("1");
    rollBack();
    tracker.removeOutputsOnHost(SOURCE.host());
    assertFalse(migrate(7));
  }

  @Test
  void anOutputThatIsOnlyLateReturns() throws Exception {
    register(7);
    tracker.removeOutputsOnExecutor("1");
    assertTrue(migrate(7));
    register(8);
    tracker.removeOutputsOnHost(SOURCE.host());
    assertTrue(migrate(8));
    register(9);
    tracker.unregisterMapOutput(SHUFFLE, 0, SOURCE);
    assertTrue(migrate(9));
  }

  @Test
  void aLostOutputDoesNotReturnOnceTheWholeShuffleIsComputedAgain() throws Exception {
    register(7);
    status().forgetIfEmpty();
    tracker.removeOutputsOnExecutor("1");
    assertTrue(migrate(7));
    tracker.removeOutputsOnExecutor("2");
    status().forgetIfEmpty();
    assertFalse(migrate(7));
    assertEquals(0, status().rollbacks());
  }

  @Test
  void aChangeCountsAfterAMove() throws Exception {
    register(7);
    Lineage.Data reader = new Lineage.Data();
    lineage.add(reader, Set.of(lineage.read(status().data)));
    status().onChanged(0);
    assertTrue(lineage.findConflict(reader, Set.of(lineage.read(status().data))).isEmpty());
    migrate(7);
    status().onChanged(0);
    assertTrue(lineage.findConflict(reader, Set.of(lineage.read(status().data))).isPresent());
  }

  private GuardedShuffleStatus status() {
    return (GuardedShuffleStatus) tracker.shuffleStatuses().apply(SHUFFLE);
  }

  @Test
  void anOutputThatHasReturnedCanMoveAgain() throws Exception {
    register(7);
    tracker.removeOutputsOnExecutor("1");
    tracker.updateMapOutput(SHUFFLE, 7, executor("3"));
    assertEquals(executor("3"), tracker.getMapOutputLocation(SHUFFLE, 7).get());
    assertTrue(migrate(7));
  }

  @Test
  void onlyTheLatestAttemptMigrates() throws Exception {
    register(7);
    rollBack();
    register(8);
    rollBack();
    register(9);
    register(10); // A speculative copy has succeeded too.
    assertFalse(migrate(7) || migrate(8) || migrate(9));
    tracker.removeOutputsOnExecutor("1");
    assertFalse(migrate(7) || migrate(8) || migrate(9));
    assertTrue(migrate(10));
  }

  @Test
  void aConcurrentMigrationLeavesNoOutput() throws Exception {
    for (int round = 0; round < 200; round++) {
      long mapId = register(round).mapId();
      CompletableFuture<Void> rollback = CompletableFuture.runAsync(this::rollBack);
      for (int attempt = 0; attempt < 20; attempt++) {
        migrate(mapId);
      }
      rollback.join();
      assertEquals(0, tracker.getNumAvailableOutputs(SHUFFLE));
    }
  }

  @Test
  void aRollbackDestroysTheRetainedLocations() throws Exception {
    register(7);
    broadcasts.newBroadcast("locations", true, false, ClassTag$.MODULE$.AnyRef()).destroy();
    assertTrue(migrate(7));
    tracker.removeOutputsOnExecutor("1");
    assertEquals(0, destroyers.size());
    rollBack();
    // The retention alone would last longer.
    Thread destroyer = destroyers.poll(25, TimeUnit.SECONDS);
    assertTrue(destroyer != null && destroyer != Thread.currentThread());
  }

  @Test
  void aboveTheLimitTheOldestLocationsAreDestroyedOnceNoTaskHasJustAskedForThem() {
    byte[][] locations = {new byte[(int) (LocationBroadcasts.MAX_RETAINED_BYTES / 5)]};
    for (int count = 0; count < 5; count++) {
      broadcasts.newBroadcast(locations, true, false, ClassTag$.MODULE$.AnyRef()).destroy();
    }
    assertEquals(0, destroyers.size());
    broadcasts.trim(Timer.nowMs() + 10_000);
    assertEquals(3, destroyers.size());
  }

  @Test
  void movesReachTheLookupsWhenTheyArePublishedOrTheirSourceIsLost() throws Exception {
    List<Runnable> causes =
        List.of(
            () -> LocationBroadcasts.publishMoves(tracker),
            () -> tracker.removeOutputsOnExecutor("1"),
            () -> tracker.removeOutputsOnHost(SOURCE.host()));
    for (Runnable cause : causes) {
      register(7);
      cacheLocations();
      assertTrue(migrate(7));
      assertTrue(areLocationsCached());
      cause.run();
      assertFalse(areLocationsCached());
    }
  }

  @Test
  void theExitOfAnExecutorWhoseMovesArePublishedKeepsTheLocations() throws Exception {
    register(7);
    assertTrue(migrate(7));
    LocationBroadcasts.publishMoves(tracker);
    cacheLocations();
    tracker.updateMapOutput(SHUFFLE, 7, executor("3"));
    tracker.removeOutputsOnExecutor("1");
    assertTrue(areLocationsCached());
    tracker.removeOutputsOnExecutor("2");
    assertFalse(areLocationsCached());
  }

  @Test
  void aLostOutputThatReturnsIsPublishedAtOnce() throws Exception {
    register(7);
    tracker.removeOutputsOnExecutor("1");
    cacheLocations();
    assertTrue(migrate(7));
    assertFalse(areLocationsCached());
  }

  private void cacheLocations() throws ReflectiveOperationException {
    Fields.set(tracker.shuffleStatuses().apply(SHUFFLE), "cachedSerializedMapStatus", new byte[1]);
  }

  private boolean areLocationsCached() throws ReflectiveOperationException {
    return Fields.get(tracker.shuffleStatuses().apply(SHUFFLE), "cachedSerializedMapStatus")
        != null;
  }

  /** A version of Spark on which this test fails no longer needs the guard. */
  @Test
  void theProbeDetectsATrackerWithoutTheGuard() {
    MapOutputTrackerMaster unguarded = new MapOutputTrackerMaster(conf, broadcasts, true);
    assertThrows(IllegalStateException.class, () -> RollbackGuard.probe(unguarded));
  }

  private void rollBack() {
    tracker.unregisterAllMapAndMergeOutput(SHUFFLE);
  }

  /** Returns whether readers would now fetch an output from the peer. */
  private boolean migrate(long mapId) {
    tracker.updateMapOutput(SHUFFLE, mapId, PEER);
    MapStatus current = tracker.shuffleStatuses().apply(SHUFFLE).mapStatuses()[0];
    return current != null && current.location().equals(PEER);
  }

  /** Uses reflection, because the signatures depend on Spark's version. */
  private MapStatus register(long mapId) throws ReflectiveOperationException {
    AtomicReference<Object> location = new AtomicReference<>(SOURCE);
    Object output =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {MapStatus.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("updateLocation")) {
                location.set(arguments[0]);
              }
              return method.getReturnType() == long.class ? mapId : location.get();
            });
    MapOutputTrackerMaster.class
        .getMethod("registerMapOutput", int.class, int.class, MapStatus.class)
        .invoke(tracker, SHUFFLE, 0, output);
    return (MapStatus) output;
  }

  private static BlockManagerId executor(String id) {
    return BlockManagerId.apply(id, "host-" + id, 1, Option.empty());
  }

  private final class CountingBroadcasts extends BroadcastManager {
    CountingBroadcasts() {
      super(true, conf);
    }

    @Override
    public <T> Broadcast<T> newBroadcast(
        T value, boolean isLocal, boolean isSerializedOnly, ClassTag<T> type) {
      return new Broadcast<>(0, type) {
        private static final long serialVersionUID = 1;

        @Override
        public T getValue() {
          return value;
        }

        @Override
        public void doUnpersist(boolean isBlocking) {}

        @Override
        public void doDestroy(boolean isBlocking) {
          destroyers.add(Thread.currentThread());
        }
      };
    }
  }
}
