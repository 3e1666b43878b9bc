package org.apache.spark.scheduler.cluster.evenkeel;

import org.apache.spark.SparkConf;
import org.apache.spark.deploy.ExecutorFailureTracker;
import org.apache.spark.util.SparkExitCode;
import org.apache.spark.util.SystemClock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Enforces spark.executor.maxNumFailures. Spark's own check depends on its pod watch, which is turned off. */
final class FailureLimit {
  private static final Logger LOG = LoggerFactory.getLogger(FailureLimit.class);

  private final ExecutorFailureTracker failures;
  private final int limit;
  private boolean exceeded;

  FailureLimit(SparkConf conf) {
    this.failures = new ExecutorFailureTracker(conf, new SystemClock());
    this.limit = ExecutorFailureTracker.maxNumExecutorFailures(conf);
  }

  /** Counts a failure. Above the limit, exits the driver with the same message and status as Spark. */
  synchronized void onFailure(ExecutorLoss loss) {
    failures.registerExecutorFailure();
    if (failures.numFailedExecutors() > limit && !exceeded) {
      exceeded = true;
      LOG.error("Max number of executor failures ({}) reached; the last one: {}", limit, loss.description);
      // System.exit blocks until Spark's shutdown hook has stopped the fleet.
      new Thread(() -> System.exit(SparkExitCode.EXCEED_MAX_EXECUTOR_FAILURES()), "evenkeel-exit").start();
    }
  }
}
