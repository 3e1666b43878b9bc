package org.apache.spark.scheduler.cluster.evenkeel.allocator.report;

import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import org.junit.jupiter.api.Test;

/** Tests what the log and the summary report about executors at a scheduling gate. */
final class QueueWaitTest {
  private static final String QUEUED =
      "'queued': 5, 'reasons': [{'reason': 'gate_window', 'executors': 15},"
          + "{'reason': 'pending_cap', 'executors': 7}]";

  private final QueueWait wait = new QueueWait();

  private String sample(long seconds, String status, String queue) {
    return wait.sample(1000 * seconds, json(status), queue).orElse(null);
  }

  @Test
  void aWaitIsLoggedEveryMinuteAndSummarized() {
    assertNull(sample(100, QUEUED, "team"));
    assertEquals(
        "20 executors wait in the queue team; the wait began 5 s ago", sample(105, QUEUED, "team"));
    assertNull(sample(160, "'queued': 1", "team"));
    assertEquals(
        "1 executor waits in the queue team; the wait began 65 s ago",
        sample(165, "'queued': 1", "team"));
    assertEquals("The wait in the queue team has ended after 80 s", sample(180, "", "team"));
    assertNull(sample(190, "", "team"));
    assertEquals(
        "queued: 1220 executor-seconds in the queue team during 80 s, with at most 20 executors at once",
        wait.line().orElseThrow());
  }

  @Test
  void shortWaitsAreOnlySummarized() {
    assertNull(sample(0, "", null));
    assertNull(wait.line().orElse(null));
    for (long start : new long[] {10, 20}) {
      assertNull(sample(start, "'queued': 2", null));
      assertNull(sample(start + 4, "'queued': 2", null));
      assertNull(sample(start + 6, "", null));
    }
    assertEquals(
        "queued: 24 executor-seconds at a scheduling gate during 12 s, with at most 2 executors at once",
        wait.line().orElseThrow());
  }
}
