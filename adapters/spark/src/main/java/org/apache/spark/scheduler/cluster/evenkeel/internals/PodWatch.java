package org.apache.spark.scheduler.cluster.evenkeel.internals;

import org.apache.spark.SparkConf;

/**
 * Keeps Spark from watching and polling pods. Without pod snapshots, Spark's lifecycle manager
 * neither deletes pods nor reports losses, which Evenkeel does instead.
 */
@Patch(neededBy = Patch.Feature.ALLOCATOR)
public final class PodWatch {
  public static final String WATCHER = "spark.kubernetes.executor.enableApiWatcher";
  private static final String POLLING = "spark.kubernetes.executor.enableApiPolling";

  private PodWatch() {}

  /** Spark reads the settings right after it has constructed the allocator. */
  public static void disable(SparkConf conf) {
    conf.set(WATCHER, "false").set(POLLING, "false");
  }

  /** An application may reuse its settings for another SparkContext. */
  public static void restoreSettings(SparkConf conf) {
    conf.remove(WATCHER).remove(POLLING);
  }
}
