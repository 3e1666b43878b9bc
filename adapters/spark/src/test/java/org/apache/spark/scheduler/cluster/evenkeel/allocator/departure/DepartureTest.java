package org.apache.spark.scheduler.cluster.evenkeel.allocator.departure;

import static org.apache.spark.scheduler.cluster.evenkeel.allocator.departure.Departure.Kind.DISRUPTION;
import static org.apache.spark.scheduler.cluster.evenkeel.allocator.departure.Departure.Kind.OPTIONAL;
import static org.apache.spark.scheduler.cluster.evenkeel.allocator.departure.Departure.Kind.SCALE_IN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/** Tests the steps by which an executor leaves without losing data. */
final class DepartureTest {
  @Test
  void anEvictedExecutorGetsNoNewTaskAndServesUntilItsReadersEnd() {
    assertEquals(List.of("0 STOP_SCHEDULING", "26 MIGRATE", "31 REDIRECT_READERS", "50 STOP"), depart(DISRUPTION, (second, state) -> {
      state.hasPeer = true;
      state.isReplaced = second >= 20;
      state.isBusy = second <= 25;
      state.outputs = second < 30 ? 9 : 0;
      state.hasReaders = second < 50;
    }));
  }

  @Test
  void anEvictedExecutorDoesNotWaitLongForItsReplacementOrItsTasks() {
    // The task ends after the migration, and its output has to be migrated and redirected too.
    assertEquals(List.of("0 STOP_SCHEDULING", "60 MIGRATE", "71 REDIRECT_READERS", "93 REDIRECT_READERS", "94 STOP"),
        depart(DISRUPTION, (second, state) -> {
          state.hasPeer = true;
          state.isBusy = second < 90;
          state.outputs = second < 70 || second == 90 || second == 91 ? 1 : 0;
        }));
  }

  @Test
  void anExecutorStaysWhileAnEarlierMigrationMaySendItABlock() {
    BiConsumer<Integer, Departure.State> uploading = (second, state) -> state.uploadsSinceMs = second < 40 ? -1 : Long.MAX_VALUE;
    assertEquals(List.of("1 REDIRECT_READERS", "40 STOP"), depart(OPTIONAL, uploading));
    assertEquals(List.of("1 REDIRECT_READERS", "3 STOP"), depart(OPTIONAL, (second, state) -> state.uploadsSinceMs = 1000));
    assertTrue(depart(DISRUPTION, uploading).contains("3 STOP"));
  }

  @Test
  void anIdleExecutorThatIsEvictedAfterALongWaitGetsAPeerAndItsWholeNotice() {
    Departure departure = new Departure(0, Duration.ofMinutes(2), OPTIONAL);
    Departure.State state = new Departure.State();
    state.outputs = 1;
    departure.next(0, state);
    assertEquals(List.of(false, true, false), List.of(departure.checksPod(1000), departure.checksPod(600_000), departure.checksPod(601_000)));
    assertTrue(departure.disrupt(601_000, Duration.ofSeconds(30)));
    assertTrue(departure.needsPeer(state));
    assertEquals(Departure.Step.WAIT, departure.next(602_000, state));
    state.hasPeer = true;
    assertEquals(Departure.Step.MIGRATE, departure.next(615_000, state));
  }

  @Test
  void blocksMigrateOnlyOnceTheyHaveADestination() {
    assertEquals(List.of("0 STOP_SCHEDULING", "100 MIGRATE", "106 REDIRECT_READERS", "107 STOP"), depart(DISRUPTION, (second, state) -> {
      state.hasPeer = second >= 100;
      state.outputs = second < 105 ? 1 : 0;
    }));
    assertEquals(List.of("0 STOP_SCHEDULING", "30 MIGRATE", "150 STOP"), depart(DISRUPTION, (second, state) -> {
      state.hasFallbackStorage = true;
      state.outputs = 1;
    }));
  }

  @Test
  void anExecutorWithoutAPeerFreesItsQuotaOnceItsTasksHaveEnded() {
    BiConsumer<Integer, Departure.State> overQuota = (second, state) -> {
      state.outputs = 1;
      state.overQuotaMs = (second + 100) * 1000L;
    };
    assertEquals(List.of("0 STOP_SCHEDULING", "15 STOP"), depart(DISRUPTION, overQuota));
    assertEquals(List.of("0 STOP_SCHEDULING", "41 STOP"), depart(DISRUPTION, overQuota.andThen((second, state) -> state.isBusy = second <= 40)));
    assertEquals(List.of(), depart(OPTIONAL, overQuota));
    assertEquals(List.of("0 STOP_SCHEDULING", "30 MIGRATE", "45 STOP"),
        depart(DISRUPTION, overQuota.andThen((second, state) -> state.hasFallbackStorage = true)));
  }

  @Test
  void anExecutorThatSparkRemovesWaitsOnlyForAPeerThatIsStarting() {
    BiConsumer<Integer, Departure.State> last = (second, state) -> {
      state.outputs = 1;
      state.isReplaced = second >= 10;
    };
    assertEquals(List.of("10 STOP"), depart(SCALE_IN, last));
    assertEquals(List.of(), depart(OPTIONAL, last));
  }

  @Test
  void aCheckpointIsNotCompletedWhereItCouldBeLost() {
    BiConsumer<Integer, Departure.State> checkpointing = (second, state) -> {
      state.isCheckpointing = second <= 1;
      state.isBusy = second <= 1;
    };
    assertTrue(depart(DISRUPTION, checkpointing).contains("1 ABORT_CHECKPOINTS"));
    assertFalse(depart(DISRUPTION, checkpointing.andThen((second, state) -> state.hasPeer = true)).contains("1 ABORT_CHECKPOINTS"));
    assertTrue(depart(DISRUPTION, checkpointing.andThen((second, state) -> state.hasPeer = state.isCheckpointImmovable = true))
        .contains("1 ABORT_CHECKPOINTS"));
    assertFalse(depart(SCALE_IN, checkpointing).contains("1 ABORT_CHECKPOINTS"));
  }

  @Test
  void sparksOwnMigrationToFallbackStorageDoesNotWaitForAPeer() {
    assertEquals("1 MIGRATE", depart(DISRUPTION, (second, state) -> {
      state.migratesOnItsOwn = true;
      state.hasFallbackStorage = true;
      state.outputs = 1;
      state.cachedBlocks = 1;
    }).get(1));
  }

  @Test
  void aSlowBroadcastDoesNotUseUpTheNotice() {
    assertEquals(List.of("0 STOP_SCHEDULING", "1 REDIRECT_READERS", "10 ABORT_BROADCASTS", "11 STOP"), depart(DISRUPTION, (second, state) -> {
      state.isBroadcasting = second <= 10;
      state.isBusy = second <= 10;
    }));
  }

  @Test
  void aLongerGracePeriodOfThePodDoesNotExtendTheWaitForAPeer() {
    assertEquals(List.of("0 STOP_SCHEDULING", "40 STOP"), depart(DISRUPTION, (second, state) -> {
      state.outputs = 1;
      state.peerTimeoutMs = 40_000;
    }));
  }

  @Test
  void aScaleInHasNoDeadlineButGivesUpOnBlocksThatDoNotMove() {
    assertEquals(List.of("1 REDIRECT_READERS", "3 STOP"), depart(SCALE_IN, (second, state) -> {}));
    assertEquals(List.of("120 STOP"), depart(SCALE_IN, (second, state) -> state.outputs = 1));
    assertEquals(List.of("1 REDIRECT_READERS", "300 MIGRATE", "900 STOP"), depart(SCALE_IN, (second, state) -> {
      state.hasPeer = true;
      state.isBusy = second < 300;
      state.cachedBlocks = Math.min(300, Math.max(0, 600 - second));
      state.hasReaders = second < 900;
    }));
  }

  @Test
  void blocksThatStayDoNotKeepReadersFromThoseThatHaveMoved() {
    assertEquals(List.of("0 STOP_SCHEDULING", "1 MIGRATE", "11 REDIRECT_READERS", "130 STOP"), depart(DISRUPTION, (second, state) -> {
      state.hasPeer = state.isReplaced = true;
      state.outputs = second < 10 ? 100 : 0;
      state.cachedBlocks = 1;
    }));
    assertEquals(List.of("0 STOP_SCHEDULING", "1 MIGRATE", "10 REDIRECT_READERS", "11 REDIRECT_READERS", "130 STOP"),
        depart(DISRUPTION, (second, state) -> {
          state.hasPeer = state.isReplaced = true;
          state.outputs = second < 10 ? 100 : 1;
        }));
  }

  @Test
  void cachedBlocksWaitForAPeerEvenWithFallbackStorage() {
    for (int peerAt : List.of(70, 1000)) {
      assertEquals(Math.min(peerAt, 90) + " MIGRATE", depart(DISRUPTION, (second, state) -> {
        state.hasFallbackStorage = true;
        state.hasPeer = second >= peerAt;
        state.outputs = state.cachedBlocks = 1;
      }).get(1));
    }
  }

  @Test
  void onlyAnEvictedExecutorWithBlocksAndWithoutAPeerAsksForOne() {
    for (Departure.Kind kind : Departure.Kind.values()) {
      Departure departure = new Departure(0, Duration.ofSeconds(120), kind);
      Departure.State state = new Departure.State();
      assertFalse(departure.needsPeer(state));
      state.cachedBlocks = 1;
      assertEquals(kind == DISRUPTION, departure.needsPeer(state));
      state.hasPeer = true;
      assertFalse(departure.needsPeer(state));
    }
  }

  @Test
  void aTaskThatCachesGetsMoreTime() {
    for (int endsAt : List.of(80, 1000)) {
      assertEquals(Math.min(endsAt, 90) + " MIGRATE", depart(DISRUPTION, (second, state) -> {
        state.hasPeer = true;
        state.isBusy = state.isCaching = second < endsAt;
        state.outputs = 1;
      }).get(1));
    }
  }

  @Test
  void largeDataWaitsForTasksAndTheReplacementOnlyWhileItCanStillMove() {
    for (int gigabytes : new int[] {4, 11}) {
      assertEquals((117 - 10 * gigabytes) + " MIGRATE", depart(DISRUPTION, (second, state) -> {
        state.hasPeer = state.isBusy = state.isCaching = true;
        state.outputs = 1;
        state.bytes = gigabytes * 1_000_000_000L;
      }).get(1));
    }
  }

  @Test
  void aTaskThatMustNotFailGetsTheWholeNotice() {
    assertEquals("110 MIGRATE", depart(DISRUPTION, (second, state) -> {
      state.hasPeer = true;
      state.isBusy = state.forbidsRetry = state.mustNotFail = second < 110;
      state.outputs = 1;
    }).get(1));
  }

  @Test
  void aTaskWithoutRetriesThatOutlastsTheNoticeDoesNotCostTheOutputsOfOthers() {
    assertEquals("90 MIGRATE", depart(DISRUPTION, (second, state) -> {
      state.hasPeer = state.isBusy = state.forbidsRetry = true;
      state.outputs = 1;
    }).get(1));
  }

  @Test
  void blocksThatSparkWouldMigrateAtOnceDoNotWait() {
    assertEquals("1 MIGRATE", depart(DISRUPTION, (second, state) -> {
      state.hasPeer = state.isBusy = state.mustNotFail = state.migratesOnItsOwn = true;
      state.cachedBlocks = 1;
    }).get(1));
  }

  @Test
  void anExecutorThatSparkWouldKeepStaysWithBlocksThatCannotMove() {
    assertEquals(List.of("1 MIGRATE"), depart(OPTIONAL, (second, state) -> {
      state.hasPeer = true;
      state.outputs = 1;
    }));
  }

  @Test
  void randomHistoriesLoseNothingThatCouldBeKept() {
    for (int seed = 0; seed < 2000; seed++) {
      try {
        play(new Random(seed));
      } catch (AssertionError e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
  }

  /** Runs a departure whose peer, tasks and readers come and go at random times, and some of whose blocks may be unable to move. */
  private static void play(Random random) {
    Departure.Kind kind = Departure.Kind.values()[random.nextInt(3)];
    Departure departure = new Departure(0, Duration.ofSeconds(120), kind);
    int peerAt = random.nextInt(150);
    int busyUntil = random.nextInt(150);
    int readersUntil = random.nextInt(300);
    int stuckOutputs = random.nextInt(4) / 3;
    int stuckCached = random.nextInt(4) / 3;
    Departure.State state = new Departure.State();
    state.outputs = stuckOutputs + random.nextInt(30);
    state.cachedBlocks = stuckCached + random.nextInt(30);
    state.hasFallbackStorage = random.nextInt(4) == 0;
    boolean isCaching = random.nextBoolean();
    boolean forbidsRetry = random.nextBoolean();
    boolean mustNotFail = forbidsRetry && random.nextBoolean();
    boolean isMigrating = false;
    int staleSince = -1;
    for (int second = 0; second < 1000; second++) {
      state.hasPeer = state.isReplaced = second >= peerAt;
      state.isBusy = second < busyUntil;
      state.isCaching = state.isBusy && isCaching;
      state.forbidsRetry = state.isBusy && forbidsRetry;
      state.mustNotFail = state.isBusy && mustNotFail;
      state.hasReaders = second < readersUntil;
      if (isMigrating && state.outputs > stuckOutputs && random.nextBoolean()) {
        state.outputs--;
        staleSince = staleSince < 0 ? second : staleSince;
      }
      state.cachedBlocks -= isMigrating && state.hasPeer && state.cachedBlocks > stuckCached ? 1 : 0;
      Departure.Step step = departure.next(second * 1000L, state);
      if (step == Departure.Step.MIGRATE) {
        assertTrue(!isMigrating && (state.hasPeer || state.hasFallbackStorage), "Spark would give up the migration");
        assertTrue(!state.isBusy || kind == DISRUPTION, "a task may fail although there is no deadline");
        assertTrue(!state.mustNotFail, "a task may fail that Spark's allocator would finish");
        isMigrating = true;
      } else if (step == Departure.Step.REDIRECT_READERS) {
        staleSince = -1;
      } else if (step == Departure.Step.STOP) {
        assertTrue(!state.isBusy && !state.hasReaders && staleSince < 0, "a task may fail");
        assertTrue(state.blocks() == 0 || (kind != OPTIONAL && second >= 120), "blocks were lost");
        return;
      }
      boolean isLate = kind == DISRUPTION && second > 90 && second > peerAt && !mustNotFail;
      assertTrue(!isLate || isMigrating || state.blocks() == 0, "the notice ends before any block has moved");
      assertTrue(staleSince < 0 || second - staleSince <= 5, "readers look for map outputs that have moved");
    }
    assertTrue(kind == OPTIONAL && stuckOutputs + stuckCached > 0, "the executor stays for ever");
  }

  /** Runs a departure with a grace period of 120 s, given the state at each second. Returns its steps with their seconds. */
  private static List<String> depart(Departure.Kind kind, BiConsumer<Integer, Departure.State> states) {
    Departure departure = new Departure(0, Duration.ofSeconds(120), kind);
    List<String> steps = new ArrayList<>();
    Departure.Step step = null;
    for (int second = 0; second < 1000 && step != Departure.Step.STOP; second++) {
      Departure.State state = new Departure.State();
      states.accept(second, state);
      step = departure.next(second * 1000L, state);
      if (step != Departure.Step.WAIT) {
        steps.add(second + " " + step);
      }
    }
    return steps;
  }
}
