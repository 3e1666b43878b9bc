package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ProfileView;

/**
 * The {@link Price} of a new start, which is the shortest idle time before a removal. An idle
 * executor costs as much per second as a starting one, so it is not worth keeping for longer than a
 * start takes. If starts are slow, a fraction of that time is enough, because most pauses of a job
 * are short.
 */
public final class IdleTimeout {
  private static final long MIN_MS = 5000;

  /**
   * A removal that comes too early costs more than a start, because Spark requests further
   * executors for as long as tasks wait. A start therefore counts in full up to this time.
   */
  private static final long COMMON_PAUSE_MS = 30_000;

  /** A longer start points to an outage instead of the next start's duration. */
  private static final long MAX_MS = 600_000;

  private IdleTimeout() {}

  public static long forStartup(long startupMs) {
    long timeoutMs = Math.max(startupMs / 4, Math.min(startupMs, COMMON_PAUSE_MS));
    return Math.min(MAX_MS, Math.max(MIN_MS, timeoutMs));
  }

  /** The application's own timeout takes precedence. */
  static long of(ProfileView profile, Options options) {
    return options.hasOwnIdleTimeout || profile.medianStartupMs == null
        ? options.sparkIdleTimeoutMs
        : forStartup(profile.medianStartupMs);
  }
}
