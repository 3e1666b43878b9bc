package org.apache.spark.scheduler.cluster.evenkeel;

import java.util.stream.Stream;
import org.apache.spark.SparkConf;
import org.apache.spark.deploy.ExecutorFailureTracker;
import org.apache.spark.deploy.k8s.Config;
import org.apache.spark.scheduler.cluster.k8s.ExecutorPodsAllocator;
import org.apache.spark.util.Clock;
import org.apache.spark.util.SparkExitCode;
import org.apache.spark.util.SystemClock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces spark.executor.maxNumFailures. Spark's own check depends on its pod watch, which is turned off.
 *
 * <p>Evenkeel creates pods faster than Spark's allocator, so a brief fault fails more of them. To survive every fault that
 * Spark survives, this class counts failed starts and rejected pods no faster than Spark's allocator could produce them.
 */
final class FailureLimit {
  private static final Logger LOG = LoggerFactory.getLogger(FailureLimit.class);
  /** Bounds how long the failed starts so far can exempt later ones. */
  private static final long MAX_LEAD_MS = 60_000;

  private final ExecutorFailureTracker failures;
  private final Clock clock;
  private final int limit;
  private final boolean countsRejections;
  private final boolean countsNodeLosses;
  private final int batchSize;
  private final long batchDelayMs;
  /** The earliest time at which Spark's allocator could have seen another failed start, and another rejection. */
  private double nextFailedStartMs = Double.NEGATIVE_INFINITY;
  private long nextRejectionMs = Long.MIN_VALUE;
  private boolean exceeded;

  FailureLimit(SparkConf conf) {
    this(conf, new SystemClock(), sparkCountsRejections());
  }

  FailureLimit(SparkConf conf, Clock clock, boolean countsRejections) {
    this.failures = new ExecutorFailureTracker(conf, clock);
    this.clock = clock;
    this.limit = ExecutorFailureTracker.maxNumExecutorFailures(conf);
    this.countsRejections = countsRejections;
    this.countsNodeLosses = !new Policies(conf).ignoresNodeLosses;
    this.batchSize = (Integer) conf.get(Config.KUBERNETES_ALLOCATION_BATCH_SIZE());
    this.batchDelayMs = (Long) conf.get(Config.KUBERNETES_ALLOCATION_BATCH_DELAY());
  }

  /** Spark counts rejected pods from 4.2. */
  private static boolean sparkCountsRejections() {
    return Stream.of(ExecutorPodsAllocator.class.getDeclaredMethods()).anyMatch(method -> method.getName().equals("registerPodCreationFailure"));
  }

  /** Counts the loss if it is a failure. Above the limit, exits the driver with the same message and status as Spark. */
  synchronized void onLoss(ExecutorLoss loss, int target) {
    if (!exceeded && isExceededBy(loss, target)) {
      exceeded = true;
      LOG.error("Max number of executor failures ({}) reached; the last one: {}", limit, loss.description);
      // System.exit blocks until Spark's shutdown hook has stopped the fleet.
      new Thread(() -> System.exit(SparkExitCode.EXCEED_MAX_EXECUTOR_FAILURES()), "evenkeel-exit").start();
    }
  }

  /** Counts the loss if it is a failure, and returns whether the limit is exceeded. {@code target} covers all profiles. */
  boolean isExceededBy(ExecutorLoss loss, int target) {
    // The tracker keeps a timestamp for each failure, which would only leak memory without a limit.
    if (limit == Integer.MAX_VALUE || !counts(loss, target)) {
      return false;
    }
    failures.registerExecutorFailure();
    return failures.numFailedExecutors() > limit;
  }

  private boolean counts(ExecutorLoss loss, int target) {
    if (loss.isRejection) {
      return countsRejections && admitRejection();
    }
    boolean hasFailed = loss.isFailure || (loss.isNodeLoss && countsNodeLosses);
    return hasFailed && (loss.hadRegistered || admitFailedStart(loss.runTime.toMillis(), target));
  }

  /** Spark's allocator ends a round at the first rejection. */
  private boolean admitRejection() {
    long now = clock.nanoTime() / 1_000_000;
    if (now < nextRejectionMs) {
      return false;
    }
    nextRejectionMs = now + batchDelayMs;
    return true;
  }

  /**
   * Spark's allocator creates one batch per round, and replaces a failed pod only in the next round. Each of its
   * {@code target} pods can therefore fail once per cycle, which is the pod's run time plus a round.
   */
  private boolean admitFailedStart(long runTimeMs, int target) {
    long now = clock.nanoTime() / 1_000_000;
    if (now < nextFailedStartMs) {
      return false;
    }
    double cycleMs = runTimeMs + batchDelayMs;
    double intervalMs = Math.max(cycleMs / Math.max(1, target), (double) batchDelayMs / batchSize);
    nextFailedStartMs = Math.min(Math.max(nextFailedStartMs, now - cycleMs) + intervalMs, now + MAX_LEAD_MS);
    return true;
  }
}
