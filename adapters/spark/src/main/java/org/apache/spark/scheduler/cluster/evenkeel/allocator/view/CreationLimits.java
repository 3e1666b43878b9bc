package org.apache.spark.scheduler.cluster.evenkeel.allocator.view;

/** The settings that keep executors from starting all at once. */
public final class CreationLimits {
  public static final int UNLIMITED = Integer.MAX_VALUE;
  public static final CreationLimits NONE = new CreationLimits(UNLIMITED, UNLIMITED, 1000);

  private final int maxPending;
  public final int batchSize;
  public final long batchDelayMs;

  public CreationLimits(int maxPending, int batchSize, long batchDelayMs) {
    this.maxPending = maxPending;
    this.batchSize = batchSize;
    this.batchDelayMs = batchDelayMs;
  }

  /** Returns how many executors can be created and register within {@code timeMs}. */
  public long startsWithin(long timeMs, long startupMs) {
    if (timeMs < startupMs) {
      return 0;
    }
    long batches = 1 + (timeMs - startupMs) / Math.max(1, batchDelayMs);
    return Math.min(maxPending * (timeMs / startupMs), batchSize * Math.min(batches, UNLIMITED));
  }
}
