package org.apache.spark.scheduler.cluster.evenkeel.allocator.departure;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;

/** The record of the {@link DeparturePlanner} for one executor that is leaving. */
final class Leaving {
  final String id;
  final Departure departure;

  /** The loss reason for Spark, or null if Spark already has one. */
  final String reason;

  /** Whether the executor leaves only because it is idle. */
  boolean isIdle;

  /** The shuffles of all map outputs that have been seen on the executor. */
  final Set<Integer> shuffles = new HashSet<>();

  /** The executor's data in the latest scan of this departure. */
  Holding holding = Holding.EMPTY;

  int peakCachedBlocks;

  /** When the latest move of a map output was published, or null if it has not been. */
  Long publishedAtMs = AppView.NEVER;

  /** Null until the executor has been seen registered. */
  Departure.State state;

  private Map<Long, Integer> writers = new HashMap<>();
  private final Set<Integer> written = new HashSet<>();
  private Long wroteAtMs;

  boolean isStalled;
  boolean isStopped;

  Leaving(String id, Departure departure, String reason) {
    this.id = id;
    this.departure = departure;
    this.reason = reason;
  }

  void observe(Holding latest) {
    if (latest.movedOutputs > holding.movedOutputs) {
      publishedAtMs = null;
    }
    holding = latest;
    // The readers of an output that can't move lose it in any case.
    if (latest.outputs > 0) {
      shuffles.addAll(latest.shuffles);
    }
    peakCachedBlocks = Math.max(peakCachedBlocks, latest.cachedBlocks);
  }

  /**
   * Follows the executor's running map tasks, each with its shuffle. During a migration, an output
   * can appear and move between two scans, and a task may have looked it up by then.
   */
  void observeWriters(Map<Long, Integer> running, long workedAtMs) {
    writers.keySet().removeAll(running.keySet());
    if (!writers.isEmpty()) {
      written.addAll(writers.values());
      wroteAtMs = workedAtMs;
    }
    writers = new HashMap<>(running);
  }

  /** Returns true once, for the first scan that is late enough to cover such an output. */
  boolean takeNewOutput(long scannedAtMs) {
    if (wroteAtMs == null || scannedAtMs - wroteAtMs < Departure.SETTLE_MS) {
      return false;
    }
    wroteAtMs = null;
    if (departure.isMigrating()) {
      shuffles.addAll(written);
      publishedAtMs = null;
    }
    return departure.isMigrating();
  }

  /** Returns whether the executor makes room for a larger one, which has no deadline. */
  boolean isReplacedForSize() {
    return departure.isOptional() && !isIdle;
  }

  int movedCachedBlocks() {
    return peakCachedBlocks - holding.cachedBlocks;
  }
}
