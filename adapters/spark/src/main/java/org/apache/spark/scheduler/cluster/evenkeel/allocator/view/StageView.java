package org.apache.spark.scheduler.cluster.evenkeel.allocator.view;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** One stage attempt in an {@link AppView}. */
public final class StageView {
  public static final class RunningTask {
    public final long id;
    public final String executor;

    public RunningTask(long id, String executor) {
      this.id = id;
      this.executor = executor;
    }
  }

  /** Identifies the attempt. */
  public final String name;

  public final int profile;

  /** False for an attempt that starts no more tasks. */
  public final boolean isActive;

  /** The number of tasks that are running or waiting. */
  public final int unfinishedTasks;

  /** Whether the stage prepares one that has more tasks than it is running now. */
  public final boolean precedesWiderStage;

  /** The shuffles that the stage reads. */
  public final Set<Integer> shuffles;

  /** The shuffle that the stage writes, or null. */
  public final Integer output;

  /** Whether the shuffles that the stage reads are unknown. */
  public final boolean mayReadAnyShuffle;

  /** Empty unless an executor is leaving. */
  public final List<RunningTask> runningTasks;

  /** Has the same fields. */
  public static final class Builder {
    public String name;
    public int profile;
    public boolean isActive = true;
    public int unfinishedTasks;
    public boolean precedesWiderStage;
    public Set<Integer> shuffles = Set.of();
    public Integer output;
    public boolean mayReadAnyShuffle;
    public List<RunningTask> runningTasks = new ArrayList<>();

    public StageView build() {
      return new StageView(this);
    }
  }

  private StageView(Builder builder) {
    name = builder.name;
    profile = builder.profile;
    isActive = builder.isActive;
    unfinishedTasks = builder.unfinishedTasks;
    precedesWiderStage = builder.precedesWiderStage;
    shuffles = Set.copyOf(builder.shuffles);
    output = builder.output;
    mayReadAnyShuffle = builder.mayReadAnyShuffle;
    runningTasks = List.copyOf(builder.runningTasks);
  }

  public boolean readsAnyOf(Set<Integer> others) {
    return mayReadAnyShuffle ? !others.isEmpty() : shuffles.stream().anyMatch(others::contains);
  }
}
