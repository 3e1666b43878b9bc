package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.deploy.ExecutorFailureTracker;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorLoss;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.scheduler.cluster.evenkeel.internals.FailureCounting;
import org.apache.spark.util.Clock;
import org.apache.spark.util.SparkExitCode;
import org.apache.spark.util.SystemClock;
import org.slf4j.Logger;

/**
 * Enforces spark.executor.maxNumFailures. Spark's own check depends on its pod watch, which is turned off.
 *
 * <p>Spark 3.5 counts only the failed pods that still exist at the allocator's next round, while another thread deletes them.
 * Depending on the timing of the two, it counts anything from none to all. On such versions, this class ends only an
 * application that keeps losing executors without completing any task.
 */
final class FailureLimit {
  private static final Logger LOG = Loggers.of(FailureLimit.class);
  /** Where Spark overlooks failures: the multiple of the limit that is tolerated, and for how long the limit may be exceeded. */
  private static final long OVERLOOKED_FACTOR = 2;
  private static final long OVERLOOKED_GRACE_MS = 60_000;

  private final SparkConf conf;
  private final Clock clock;
  private final int limit;
  /** Evaluated only when needed, because the inspection of Spark's class would slow down the startup. */
  private final BooleanSupplier countsRejections;
  private final boolean overlooksFailures;
  private final boolean countsNodeLosses;
  /** Null if all failures count. */
  private final FailureDiscount discount;
  private ExecutorFailureTracker failures;
  private volatile boolean hasTaskSucceeded;
  /** Since when the count has been above the limit, or null. */
  private Long aboveLimitSinceMs;
  private boolean exceeded;

  FailureLimit(SparkConf conf) {
    this(conf, new SystemClock(), FailureCounting::countsRejections, FailureCounting.overlooksFailures());
  }

  FailureLimit(SparkConf conf, Clock clock, BooleanSupplier countsRejections, boolean overlooksFailures) {
    Policies policies = new Policies(conf);
    this.conf = conf;
    this.failures = new ExecutorFailureTracker(conf, clock);
    this.clock = clock;
    this.limit = ExecutorFailureTracker.maxNumExecutorFailures(conf);
    this.countsRejections = countsRejections;
    this.overlooksFailures = overlooksFailures && policies.discountsFailures;
    this.countsNodeLosses = !policies.ignoresNodeLosses;
    this.discount = policies.discountsFailures ? new FailureDiscount(conf, clock) : null;
  }

  /** Follows the application's tasks, if the limit depends on them. */
  void attach(SparkContext sc) {
    if (overlooksFailures) {
      sc.listenerBus().addToManagementQueue(new SparkListener() {
        @Override
        public void onTaskEnd(SparkListenerTaskEnd end) {
          if (end.taskInfo().successful()) {
            onTaskSucceeded();
          }
        }
      });
    }
  }

  void onTaskSucceeded() {
    hasTaskSucceeded = true;
  }

  synchronized void onRegistered() {
    if (discount != null) {
      discount.onRegistered();
    }
  }

  /** Counts the loss if it is a failure. Above the limit, exits the driver with the same message and status as Spark. */
  synchronized void onLoss(ExecutorLoss loss, IntSupplier missing) {
    if (!exceeded && isExceededBy(loss, missing)) {
      exceeded = true;
      LOG.error("Max number of executor failures ({}) reached; the last one: {}", limit, loss.description);
      // System.exit blocks until Spark's shutdown hook has stopped the fleet.
      new Thread(() -> System.exit(SparkExitCode.EXCEED_MAX_EXECUTOR_FAILURES()), "evenkeel-exit").start();
    }
  }

  /**
   * Counts the loss if it is a failure, and returns whether the limit is exceeded. {@code missing} gives the number of
   * executors that Spark's allocator would be creating.
   */
  boolean isExceededBy(ExecutorLoss loss, IntSupplier missing) {
    // The tracker keeps a timestamp for each failure, which would only leak memory without a limit.
    if (limit == Integer.MAX_VALUE || !counts(loss, missing)) {
      return false;
    }
    if (overlooksFailures && hasTaskSucceeded) {
      hasTaskSucceeded = false;
      failures = new ExecutorFailureTracker(conf, clock);
      aboveLimitSinceMs = null;
    }
    failures.registerExecutorFailure();
    int count = failures.numFailedExecutors();
    return overlooksFailures ? isFarAboveLimit(count) : count > limit;
  }

  private boolean isFarAboveLimit(int count) {
    long now = clock.nanoTime() / 1_000_000;
    if (count <= limit) {
      aboveLimitSinceMs = null;
      return false;
    }
    if (aboveLimitSinceMs == null) {
      aboveLimitSinceMs = now;
    }
    return count > OVERLOOKED_FACTOR * limit && now - aboveLimitSinceMs >= OVERLOOKED_GRACE_MS;
  }

  private boolean counts(ExecutorLoss loss, IntSupplier missing) {
    boolean hasFailed = loss.isRejection ? countsRejections.getAsBoolean() : loss.isFailure || (loss.isNodeLoss && countsNodeLosses);
    boolean isDiscounted = discount != null && (loss.isRejection || !loss.hadRegistered);
    return hasFailed && (!isDiscounted || discount.counts(loss, missing.getAsInt()));
  }
}
