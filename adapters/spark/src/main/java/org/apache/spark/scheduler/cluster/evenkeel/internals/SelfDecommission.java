package org.apache.spark.scheduler.cluster.evenkeel.internals;

import org.apache.spark.SparkContext;

/**
 * Keeps executors from decommissioning themselves. Such an executor exits as soon as its blocks are
 * copied, while tasks still read from it. Dynamic allocation kills executors unless the setting is
 * true when it starts, so the setting changes between that moment and the first executor.
 */
@Patch(neededBy = Patch.Feature.DECOMMISSION, sparkIssue = "SPARK-44635")
public final class SelfDecommission {
  public static final String SETTING = "spark.decommission.enabled";

  private SelfDecommission() {}

  /** Blocks until dynamic allocation has read the setting. */
  public static void disable(SparkContext sc) throws InterruptedException {
    boolean isDynamic = sc.conf().getBoolean("spark.dynamicAllocation.enabled", false);
    while (isDynamic && sc.executorAllocationManager().isEmpty() && !sc.isStopped()) {
      Thread.sleep(5);
    }
    sc.conf().set(SETTING, "false");
  }
}
