package org.apache.spark.scheduler.cluster.evenkeel.allocator.report;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Locale;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Text;

/** Adds up the time that executors spend in each phase, from samples of how many are in it. */
final class ExecutorTime {
  /** One phase. A count that differs from the previous sample is assumed to have changed halfway between the two. */
  private static final class Phase {
    long executors;
    double seconds;

    void advance(double elapsedSeconds, long current) {
      seconds += elapsedSeconds * (executors + current) / 2;
      executors = current;
    }
  }

  private final Phase unscheduled = new Phase();
  private final Phase starting = new Phase();
  private final Phase registered = new Phase();
  private long sampledAtMs;
  private long peak;
  private long registrations;

  ExecutorTime(long nowMs) {
    sampledAtMs = nowMs;
  }

  /** Records the {@code groups} of the fleet's status, and the number of executors that are registered with Spark. */
  synchronized void sample(long nowMs, JsonNode groups, long registeredExecutors) {
    double elapsed = Math.max(0, nowMs - sampledAtMs) / 1000.0;
    sampledAtMs = Math.max(sampledAtMs, nowMs);
    long queued = 0;
    for (JsonNode group : groups) {
      queued += QueueWait.count(group);
    }
    unscheduled.advance(elapsed, Math.max(0, count(groups, "waiting_for_schedule") - queued));
    starting.advance(elapsed, count(groups, "starting") + count(groups, "waiting_for_registration"));
    registrations += Math.max(0, registeredExecutors - registered.executors);
    registered.advance(elapsed, registeredExecutors);
    peak = Math.max(peak, registeredExecutors);
  }

  synchronized long meanStartupMs() {
    // Executors that are still starting have contributed a part of their time.
    long executors = registrations + unscheduled.executors + starting.executors;
    return registrations == 0 ? 0 : Math.round(1000 * (unscheduled.seconds + starting.seconds) / executors);
  }

  private static long count(JsonNode groups, String reason) {
    long sum = 0;
    for (JsonNode group : groups) {
      sum += group.path("unmet").path(reason).path("executors").asLong();
    }
    return sum;
  }

  /** Returns the lines for the {@link Summary}. */
  synchronized List<String> lines() {
    return List.of(
        line("unscheduled", unscheduled, "waiting for a node"),
        line("starting", starting, "on a node, but not yet registered"),
        line("registered", registered, "with at most " + Text.count(peak, "executor") + " at once"));
  }

  private String line(String name, Phase phase, String explanation) {
    double total = unscheduled.seconds + starting.seconds + registered.seconds;
    return String.format(Locale.ROOT, "%s: %.0f executor-seconds (%.0f%%), %s", name, phase.seconds,
        total == 0 ? 0 : 100 * phase.seconds / total, explanation);
  }
}
