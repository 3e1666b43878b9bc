package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.ExecutorSizes.Executor;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.LargerExecutors.State;

/**
 * Decides when one profile's larger executors make room for a barrier stage, which needs all its executors at once. After growth
 * was undone, they can hold the quota or the nodes that executors of the configured size would fit into.
 */
final class BarrierRoom {
  /** How long the stage waits first. Without a quota as the known cause, the time covers the start of a node. */
  static final long QUOTA_WAIT_MS = 15_000;
  static final long NODE_WAIT_MS = 120_000;

  /** Since when the profile has lacked executors. An instance lasts for as long as a barrier stage waits. */
  private Long waitingSinceMs;

  /**
   * Returns the executors to replace with smaller ones, and assumes that the caller does so. Their data may be lost, because the
   * job would otherwise fail, so the holders of a local checkpoint stay.
   */
  List<Executor> next(State state, Supplier<Set<String>> checkpointHolders, long nowMs) {
    long registered = state.executors.stream().filter(executor -> executor.isRegistered).count();
    if (state.demand.tasks > 0 || registered >= state.requested) {
      waitingSinceMs = null;
      return List.of();
    }
    if (waitingSinceMs == null) {
      waitingSinceMs = nowMs;
    }
    if (nowMs - waitingSinceMs < (state.isOverQuota ? QUOTA_WAIT_MS : NODE_WAIT_MS)) {
      return List.of();
    }
    waitingSinceMs = nowMs;
    Set<String> holders = checkpointHolders.get();
    return state.executors.stream().filter(executor -> executor.predatesUndo && executor.size.limit > state.newSize.limit)
        .filter(executor -> !executor.isBusy && !holders.contains(executor.id)).collect(Collectors.toList());
  }
}
