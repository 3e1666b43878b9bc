package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Plan;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Retry;

/** The actions of the {@link MemoryPlanner} for one tick, in the order of their execution. */
public final class MemoryPlan extends Plan {
  /** The removal of a registered executor. */
  public static final class Removal {
    public final String executor;

    /** The loss reason for Spark. */
    public final String reason;

    /** Whether the executor stays until its blocks have moved. */
    public final boolean keepsBlocks;

    /** Whether the caller skips the removal if the executor has got a task in the meantime. */
    public final boolean requiresIdle;

    Removal(String executor, String reason, boolean keepsBlocks, boolean requiresIdle) {
      this.executor = executor;
      this.reason = reason;
      this.keepsBlocks = keepsBlocks;
      this.requiresIdle = requiresIdle;
    }
  }

  /**
   * The waiting tasks that each executor may start until the next plan. It is null if the previous
   * offers stay in effect.
   */
  public Map<String, List<Retry>> offers;

  /** Whether the size of new executors has changed. */
  public boolean reloadsSizes;

  public final List<Removal> removed = new ArrayList<>();

  /** The executors to delete that have not registered. */
  public final List<String> killed = new ArrayList<>();

  /** Whether the planner waits for a new {@link PodList}. */
  public boolean needsPods;

  /** Returns whether an executor leaves because of this plan. */
  public boolean removesExecutors() {
    return !removed.isEmpty() || !killed.isEmpty();
  }
}
