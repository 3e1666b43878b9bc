package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.Properties;
import java.util.Set;
import java.util.function.BiConsumer;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.TaskNeeds.Candidates;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.TaskNeeds.Need;
import org.apache.spark.scheduler.cluster.evenkeel.common.Jobs;
import org.junit.jupiter.api.Test;

/** Tests how long a task waits for a larger executor. */
final class TaskNeedsTest {
  private static final MemorySize LARGE = new MemorySize(2, 2);

  private final TaskNeeds needs = new TaskNeeds(Duration.ofMinutes(6));

  @Test
  void everyWaitEndsUnlessTheLargerExecutorsKeepFinishingTasks() {
    assertEquals(7, minutesWaited((minute, candidates) -> {}));
    assertEquals(2, minutesWaited((minute, candidates) -> candidates.isHopeless = minute == 2));
    assertEquals(27, minutesWaited((minute, candidates) -> candidates.isAnyBusy = minute <= 20));
    assertEquals(61, minutesWaited((minute, candidates) -> candidates.isAnyBusy = true));
    assertEquals(261, minutesWaited((minute, candidates) -> {
      candidates.isAnyBusy = true;
      candidates.progressAtMs = Math.min(minute, 200) * 60_000L;
    }));
  }

  @Test
  void anotherFailureLiftsTheNeedUntilTheNextShortage() {
    TaskNeeds.Need need = needs.require(0, 0, 0, LARGE);
    needs.onOtherFailure(0, 0);
    assertTrue(MemorySize.ANY.isAtLeast(need.size));
    assertTrue(needs.require(0, 0, 0, LARGE).size.isAtLeast(LARGE));
    assertFalse(need.hasGivenUp);
  }

  @Test
  void aRunningStageIsNeverForgotten() {
    for (int stage = 0; stage < TaskNeeds.MAX_STAGES + 2; stage++) {
      needs.require(stage, 0, 0, LARGE);
    }
    needs.forgetOldStages(Set.of(0));
    assertFalse(needs.of(0).isEmpty());
    assertTrue(needs.of(1).isEmpty() && needs.of(2).isEmpty());
    assertFalse(needs.of(3).isEmpty());
  }

  @Test
  void aTaskOfABroadcastStopsWaitingLongBeforeItsTimeout() {
    Properties job = new Properties();
    assertEquals(Long.MAX_VALUE, Jobs.maxWaitMs(job, new SparkConf(false)));
    job.setProperty("spark.job.tags", "spark-session-1,broadcast exchange (runId 7)");
    assertEquals(100_000, Jobs.maxWaitMs(job, new SparkConf(false)));
    assertEquals(Long.MAX_VALUE, Jobs.maxWaitMs(job, new SparkConf(false).set("spark.sql.broadcastTimeout", "-1")));
    job.setProperty("spark.sql.broadcastTimeout", "1min");
    Need need = needs.require(0, 0, 0, LARGE);
    for (long nowMs : new long[] {0, 20_000, 20_001}) {
      needs.onPending(need, "1", new Candidates(), Jobs.maxWaitMs(job, new SparkConf(false)), nowMs);
      assertEquals(nowMs > 20_000, need.hasGivenUp);
    }
  }

  @Test
  void aTaskIsRescuedOnce() {
    needs.require(0, 0, 0, LARGE);
    needs.onSucceeded(0, 0);
    needs.onSucceeded(0, 0);
    assertEquals(1, needs.rescued());
  }

  private static int minutesWaited(BiConsumer<Integer, Candidates> states) {
    TaskNeeds needs = new TaskNeeds(Duration.ofMinutes(6));
    Need need = needs.require(0, 0, 0, LARGE);
    for (int minute = 0; minute < 1000; minute++) {
      Candidates candidates = new Candidates();
      states.accept(minute, candidates);
      needs.onPending(need, "1", candidates, Long.MAX_VALUE, minute * 60_000L);
      if (need.hasGivenUp) {
        return minute;
      }
    }
    return -1;
  }
}
