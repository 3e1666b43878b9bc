package org.apache.spark.scheduler.cluster.evenkeel.allocator.view;

/** One resource profile in an {@link AppView}. */
public final class ProfileView {
  public final int id;

  /** The number of executors that Spark has requested. */
  public final int requested;

  /** The requested number, or a higher one that a planner has set. */
  public final int target;

  public final int tasksPerExecutor;

  /** Since when a quota has refused the profile's pods, or null. */
  public final Long overQuotaSinceMs;

  /** The number of pods that wait at a scheduling gate. */
  public final int queuedPods;

  /** The median startup time of the latest executors, or null if none has been measured. */
  public final Long medianStartupMs;

  /** Has the same fields. */
  public static final class Builder {
    public int id;
    public int requested;
    public int target;
    public int tasksPerExecutor = 1;
    public Long overQuotaSinceMs;
    public int queuedPods;
    public Long medianStartupMs;

    public ProfileView build() {
      return new ProfileView(this);
    }
  }

  private ProfileView(Builder builder) {
    id = builder.id;
    requested = builder.requested;
    target = builder.target;
    tasksPerExecutor = builder.tasksPerExecutor;
    overQuotaSinceMs = builder.overQuotaSinceMs;
    queuedPods = builder.queuedPods;
    medianStartupMs = builder.medianStartupMs;
  }
}
