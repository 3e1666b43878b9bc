package org.apache.spark.scheduler.cluster.evenkeel.common;

import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkConf;
import org.apache.spark.util.Utils;

/** Recognizes kinds of jobs by their properties, which may be null. */
public final class Jobs {
  private static final String BROADCAST_TIMEOUT = "spark.sql.broadcastTimeout";

  private Jobs() {}

  public static boolean isBroadcast(Properties job) {
    return job != null && job.getProperty("spark.job.tags", "").contains("broadcast exchange");
  }

  /** Returns whether the job runs a DStream's receiver. */
  public static boolean isReceiver(Properties job) {
    return job != null
        && job.getProperty("spark.job.description", "")
            .startsWith("Streaming job running receiver");
  }

  public static boolean isStreamingBatch(Properties job) {
    return job != null
        && (job.getProperty("sql.streaming.queryId") != null
            || job.getProperty("spark.streaming.internal.batchTime") != null);
  }

  /**
   * Returns how long the tasks of a job may wait for an executor. Spark fails a query whose
   * broadcast takes too long.
   */
  public static long maxWaitMs(Properties job, SparkConf conf) {
    if (!isBroadcast(job)) {
      return Long.MAX_VALUE;
    }
    String timeout = job.getProperty(BROADCAST_TIMEOUT, conf.get(BROADCAST_TIMEOUT, "300"));
    return timeout.strip().startsWith("-")
        ? Long.MAX_VALUE
        : TimeUnit.SECONDS.toMillis(Utils.timeStringAsSeconds(timeout)) / 3;
  }
}
