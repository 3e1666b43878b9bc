package org.apache.spark.scheduler.cluster.evenkeel.allocator.report;

import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.EVICTION;
import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.crash;
import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.json;
import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.loss;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.junit.jupiter.api.Test;

/** Tests the sections of the summary. */
final class SummaryTest {
  @Test
  void theLoggerHasItsDocumentedName() {
    String prefix = "org.apache.spark.scheduler.cluster.evenkeel.";
    assertEquals(prefix + "Summary", Loggers.of(Summary.class).getName());
  }

  @Test
  void executorTimeIsSummedOverProfiles() {
    String groups =
        "'a': {'unmet': {'waiting_for_schedule': {'executors': %d}, 'quota': {'executors': 9}}},"
            + "'b': {'unmet': {'starting': {'executors': %d}, 'waiting_for_registration': {'executors': %d}}}";
    ExecutorTime time = new ExecutorTime(5_000);
    time.sample(5_000, json(String.format(groups, 3, 0, 0)), 0);
    time.sample(14_000, json(String.format(groups, 3, 0, 0)), 0);
    time.sample(16_000, json(String.format(groups, 0, 1, 2)), 0);
    time.sample(35_000, json(String.format(groups, 0, 1, 2)), 0);
    time.sample(35_000, json(""), 3);
    time.sample(105_000, json(""), 3);
    assertEquals(
        List.of(
            "unscheduled: 30 executor-seconds (10%), waiting for a node",
            "starting: 60 executor-seconds (20%), on a node, but not yet registered",
            "registered: 210 executor-seconds (70%), with at most 3 executors at once"),
        time.lines());
  }

  @Test
  void queuedExecutorsDoNotWaitForANode() {
    String groups =
        "'a': {'queued': 5, 'reasons': [{'reason': 'gate_window', 'executors': 15}],"
            + "'unmet': {'waiting_for_schedule': {'executors': 21}}}";
    ExecutorTime time = new ExecutorTime(0);
    time.sample(0, json(groups), 0);
    time.sample(10_000, json(groups), 0);
    assertEquals(
        "unscheduled: 10 executor-seconds (100%), waiting for a node", time.lines().get(0));
  }

  @Test
  void lossesAreSummarizedByCause() {
    Summary.Losses losses = new Summary.Losses();
    assertEquals(List.of("executors lost: none"), losses.lines());
    List.of(crash(1, ""), EVICTION, EVICTION, "'cause': 'released'")
        .forEach(notice -> losses.add(loss(notice)));
    assertEquals(
        List.of("executors lost: 2 evicted, 1 app_failed", "executors removed on purpose: 1"),
        losses.lines());
  }
}
