package org.apache.spark.scheduler.cluster.evenkeel.allocator.report;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Optional;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Text;

/** Tracks how many of a group's executors wait at a scheduling gate, and for how long. */
final class QueueWait {
  /** A queue with free quota admits a pod sooner, so a shorter wait is not logged. */
  private static final long DELAY_MS = 5_000;

  private static final long REPEAT_MS = 60_000;

  private String location;
  private long waiting;
  private long sampledAtMs;

  /** When the current wait began, and when it was last logged, or null. */
  private long sinceMs;

  private Long loggedAtMs;
  private long totalMs;
  private long executorMs;
  private long peak;

  /** Returns the number of executors that wait at the gate, with or without a pod. */
  static long count(JsonNode group) {
    long executors = group.path("queued").asLong();
    for (JsonNode reason : group.path("reasons")) {
      if (reason.path("reason").asText().equals("gate_window")) {
        executors += reason.path("executors").asLong();
      }
    }
    return executors;
  }

  /**
   * Records the group's status, and returns the message that is due. {@code queue} is the name of
   * the pods' queue in Kueue, or null.
   */
  synchronized Optional<String> sample(long nowMs, JsonNode group, String queue) {
    long elapsedMs = Math.max(0, nowMs - sampledAtMs);
    if (waiting > 0) {
      totalMs += elapsedMs;
      executorMs += waiting * elapsedMs;
    } else {
      sinceMs = nowMs;
    }
    sampledAtMs = nowMs;
    waiting = count(group);
    peak = Math.max(peak, waiting);
    location = queue == null ? "at a scheduling gate" : "in the queue " + queue;

    long waitedMs = nowMs - sinceMs;
    if (waiting == 0 && loggedAtMs != null) {
      loggedAtMs = null;
      return Optional.of("The wait " + location + " has ended after " + waitedMs / 1000 + " s");
    }
    boolean isDue = loggedAtMs == null ? waitedMs >= DELAY_MS : nowMs - loggedAtMs >= REPEAT_MS;
    if (waiting == 0 || !isDue) {
      return Optional.empty();
    }
    loggedAtMs = nowMs;
    String executors = Text.count(waiting, "executor") + (waiting == 1 ? " waits " : " wait ");
    return Optional.of(executors + location + "; the wait began " + waitedMs / 1000 + " s ago");
  }

  /** Returns the line for the {@link Summary}, unless no executor has waited. */
  synchronized Optional<String> line() {
    if (totalMs == 0) {
      return Optional.empty();
    }
    return Optional.of(
        "queued: "
            + Math.round(executorMs / 1000.0)
            + " executor-seconds "
            + location
            + " during "
            + Math.round(totalMs / 1000.0)
            + " s, with at most "
            + Text.count(peak, "executor")
            + " at once");
  }
}
