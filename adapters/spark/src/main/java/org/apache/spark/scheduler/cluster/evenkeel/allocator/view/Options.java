package org.apache.spark.scheduler.cluster.evenkeel.allocator.view;

/** The settings that the planners use. They don't change while the application runs. */
public final class Options {
  public final long gracePeriodMs;

  /** Whether the executors' preStop hooks may send Spark's signal to decommission. */
  public final boolean hooksSignal;

  /**
   * Whether Spark's own decommissioning or the application's hook would keep the tasks of a
   * disrupted executor running.
   */
  public final boolean sparkKeepsTasks;

  /** Whether the application would migrate blocks under Spark's allocator too. */
  public final boolean migratesOnItsOwn;

  /** Whether an executor that leaves moves both kinds of blocks. */
  public final boolean migratesAll;

  /** Whether the application has asserted that its cached objects may move. */
  public final boolean movesObjects;

  public final boolean hasFallbackStorage;

  /** How many peers an executor sends map outputs to. Spark has a thread for each. */
  public final int maxReceivers;

  /** Spark's timeout for an executor without data. */
  public final long sparkIdleTimeoutMs;

  /** Whether the application has set that timeout, which then applies to scale-in too. */
  public final boolean hasOwnIdleTimeout;

  /** The application's own timeouts for executors with data, or 0. */
  public final long cacheTimeoutMs;

  public final long shuffleTimeoutMs;

  /** Whether Spark excludes executors on which tasks fail. */
  public final boolean excludesOnFailure;

  public final boolean speculates;
  public final CreationLimits creationLimits;

  /** 0 without dynamic allocation. */
  public final int maxExecutors;

  /** How long a new pod may wait for a preferred node before it tries the fallback nodes. */
  public final long fallbackDelayMs;

  /** Has the same fields. */
  public static final class Builder {
    public long gracePeriodMs = 120_000;
    public boolean hooksSignal;
    public boolean sparkKeepsTasks;
    public boolean migratesOnItsOwn;
    public boolean migratesAll;
    public boolean movesObjects;
    public boolean hasFallbackStorage;
    public int maxReceivers = 8;
    public long sparkIdleTimeoutMs = 60_000;
    public boolean hasOwnIdleTimeout;
    public long cacheTimeoutMs;
    public long shuffleTimeoutMs;
    public boolean excludesOnFailure;
    public boolean speculates;
    public CreationLimits creationLimits = CreationLimits.NONE;
    public int maxExecutors;
    public long fallbackDelayMs;

    public Options build() {
      return new Options(this);
    }
  }

  private Options(Builder builder) {
    gracePeriodMs = builder.gracePeriodMs;
    hooksSignal = builder.hooksSignal;
    sparkKeepsTasks = builder.sparkKeepsTasks;
    migratesOnItsOwn = builder.migratesOnItsOwn;
    migratesAll = builder.migratesAll;
    movesObjects = builder.movesObjects;
    hasFallbackStorage = builder.hasFallbackStorage;
    maxReceivers = builder.maxReceivers;
    sparkIdleTimeoutMs = builder.sparkIdleTimeoutMs;
    hasOwnIdleTimeout = builder.hasOwnIdleTimeout;
    cacheTimeoutMs = builder.cacheTimeoutMs;
    shuffleTimeoutMs = builder.shuffleTimeoutMs;
    excludesOnFailure = builder.excludesOnFailure;
    speculates = builder.speculates;
    creationLimits = builder.creationLimits;
    maxExecutors = builder.maxExecutors;
    fallbackDelayMs = builder.fallbackDelayMs;
  }
}
