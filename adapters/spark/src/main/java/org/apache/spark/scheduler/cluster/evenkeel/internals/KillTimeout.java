package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.util.function.BooleanSupplier;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.TaskSchedulerImpl;

/**
 * The timeout after which Spark kills a decommissioned executor, whether or not its blocks have
 * moved. It must not apply to a removal that Spark itself would not have made.
 */
@Patch(neededBy = {Patch.Feature.SCALE_IN, Patch.Feature.MAX_MEMORY})
public final class KillTimeout {
  private static final String SETTING = "spark.executor.decommission.forceKillTimeout";

  private KillTimeout() {}

  /** Calls {@code decommission} while the setting is hidden, and returns its result. */
  public static boolean without(TaskSchedulerImpl scheduler, BooleanSupplier decommission) {
    SparkConf conf = scheduler.sc().conf();
    // Spark reads the setting under this lock, so its own removals keep their timeout.
    synchronized (scheduler) {
      String timeout = conf.get(SETTING, null);
      conf.remove(SETTING);
      try {
        return decommission.getAsBoolean();
      } finally {
        if (timeout != null) {
          conf.set(SETTING, timeout);
        }
      }
    }
  }
}
