package org.apache.spark.scheduler.cluster.evenkeel.allocator.view;

/** An unfinished task that has run out of memory. */
public final class Retry {
  public final int stage;
  public final int partition;

  /** Identifies the attempt that is to start next. */
  public final String attempt;

  public final boolean isPending;

  /** How long the task's job allows it to wait. */
  public final long maxWaitMs;

  /** Whether Spark refuses to run the task on any of the executors that are large enough. */
  public final boolean isExcluded;

  public Retry(
      int stage,
      int partition,
      String attempt,
      boolean isPending,
      long maxWaitMs,
      boolean isExcluded) {
    this.stage = stage;
    this.partition = partition;
    this.attempt = attempt;
    this.isPending = isPending;
    this.maxWaitMs = maxWaitMs;
    this.isExcluded = isExcluded;
  }
}
