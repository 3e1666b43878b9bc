package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import java.time.Duration;

/**
 * Decides when the fallback is suspended, because its pods may be the only ones that the cluster rejects or that fail to start.
 * Spark's allocator would never have created such a pod, so it must not end the application. This class does no I/O.
 */
final class FallbackSuspension {
  static final Duration LENGTH = Duration.ofMinutes(5);
  /** How long after the start of a suspension the pods that were created before it may still fail. */
  static final Duration LAG = Duration.ofMinutes(1);
  /** A single failed start may have any cause. */
  private static final int FAILED_STARTS = 2;

  enum Verdict {
    /** The pod had the preferred template, so the failure counts as it would under Spark's allocator. */
    COUNT,
    IGNORE,
    /** Ignore the failure, and remove the fallback from the groups until {@link #end}. */
    SUSPEND
  }

  private boolean wasUsed;
  private int failedStarts;
  /** When the current suspension began, or null. */
  private Long sinceMs;

  synchronized void onFallbackUsed() {
    wasUsed = true;
  }

  synchronized void onRegistered() {
    failedStarts = 0;
  }

  /** Handles a pod that was rejected or has failed to start. A loss notice does not say which template the pod had. */
  synchronized Verdict onFailure(boolean isRejection, long nowMs) {
    if (sinceMs != null) {
      return nowMs - sinceMs < LAG.toMillis() ? Verdict.IGNORE : Verdict.COUNT;
    }
    if (!wasUsed) {
      return Verdict.COUNT;
    }
    if (!isRejection && ++failedStarts < FAILED_STARTS) {
      return Verdict.IGNORE;
    }
    sinceMs = nowMs;
    return Verdict.SUSPEND;
  }

  synchronized boolean wasUsed() {
    return wasUsed;
  }

  /** Begins a suspension, and returns false if one is already in effect. */
  synchronized boolean begin(long nowMs) {
    boolean isNew = sinceMs == null;
    sinceMs = isNew ? nowMs : sinceMs;
    return isNew;
  }

  synchronized boolean isActive() {
    return sinceMs != null;
  }

  synchronized void end() {
    sinceMs = null;
    failedStarts = 0;
  }
}
