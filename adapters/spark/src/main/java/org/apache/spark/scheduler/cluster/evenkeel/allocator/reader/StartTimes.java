package org.apache.spark.scheduler.cluster.evenkeel.allocator.reader;

import java.util.ArrayDeque;
import java.util.Deque;

/** The times from creation to registration of one profile's latest executors. */
final class StartTimes {
  private static final int SAMPLES = 15;

  private final Deque<Long> latest = new ArrayDeque<>();

  void add(long startupMs) {
    latest.add(startupMs);
    if (latest.size() > SAMPLES) {
      latest.remove();
    }
  }

  /** Returns the median, or the higher of the two middle values. */
  long median() {
    return latest.stream().sorted().skip(latest.size() / 2).findFirst().orElseThrow();
  }
}
