package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.CreationLimits;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Text;

/**
 * Limits how much scale-in delays an application. Each time that the application needs removed
 * executors again, it waits for one startup. These waits may take a fifth of its running time, and
 * a short application waits only once.
 */
final class DelayBudget {
  /** The removals that the budget allows at one time. */
  static final class Allowance {
    /** How many more executors may leave, so that all can return in the time that is left. */
    final long removals;

    private final long leftMs;
    private final long startupMs;

    private Allowance(long removals, long leftMs, long startupMs) {
      this.removals = removals;
      this.leftMs = leftMs;
      this.startupMs = startupMs;
    }

    String describe() {
      return "a start takes "
          + Text.seconds(startupMs)
          + ", and the application may wait for "
          + Text.seconds(Math.max(0, leftMs));
    }
  }

  /** The running time that allows one wait, in startup times. */
  private static final int STARTUPS_PER_WAIT = 5;

  /**
   * The waits that are withheld once an application has needed its executors again. Two waits then
   * take at most a tenth of its time. In a short application, a second removal saves little, and
   * mostly hits a replacement that has arrived just too late for one stage.
   */
  private static final int RESERVE = 2;

  private final long startedAtMs;
  private final CreationLimits limits;
  private int waits;

  /** Whether an executor has been removed since the last one was added. */
  private boolean hasRemoved;

  /** The removed executors that have not been replaced. */
  private int absent;

  private long lastWaitEndedAtMs;

  DelayBudget(long nowMs, CreationLimits limits) {
    this.limits = limits;
    this.startedAtMs = nowMs;
  }

  void onRemoved() {
    hasRemoved = true;
    absent++;
  }

  /** Replacements count as one wait if they were requested before the first of them registered. */
  void onAdded(long nowMs, long startupMs) {
    if (absent == 0) {
      return;
    }
    if (hasRemoved || nowMs - startupMs >= lastWaitEndedAtMs) {
      waits++;
      lastWaitEndedAtMs = nowMs;
    }
    absent--;
    hasRemoved = false;
  }

  /**
   * If nothing suggests more work, the first wait is always allowed, because the tail of an
   * application's last job delays nothing.
   */
  Allowance allowance(long nowMs, long startupMs, boolean expectsWork) {
    int spent = waits == 0 ? 0 : waits + RESERVE;
    long leftMs = (nowMs - startedAtMs) / STARTUPS_PER_WAIT - spent * startupMs;
    if (waits == 0 && !expectsWork) {
      leftMs = Math.max(leftMs, startupMs);
    }
    long removals = Math.max(0, limits.startsWithin(leftMs, startupMs) - absent);
    return new Allowance(removals, leftMs, startupMs);
  }
}
