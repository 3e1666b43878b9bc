package org.apache.spark.scheduler.cluster.evenkeel.internals;

import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkContext$;
import org.apache.spark.SparkEnv;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.storage.BlockManagerMaster;
import org.slf4j.Logger;
import scala.Option;

/**
 * Ensures that no block migration changes data, or brings back data that Spark has discarded. This
 * applies to the allocator, also after a hand-over, and to the masters.
 */
@Patch(neededBy = Patch.Feature.MIGRATION)
public final class MigrationGuards {
  private static final Logger LOG = Loggers.of(MigrationGuards.class);
  private static final String MIGRATION = "spark.storage.decommission.enabled";
  private static final String SHUFFLE_MIGRATION =
      "spark.storage.decommission.shuffleBlocks.enabled";
  private static final String OLD_PROTOCOL = "spark.shuffle.useOldFetchProtocol";

  /** Throws if the running Spark does not allow the guards. */
  interface Installer {
    void install() throws ReflectiveOperationException;
  }

  private MigrationGuards() {}

  /**
   * Installs the guards if blocks may migrate, and turns off each migration that they can't make
   * safe. Call this before any other code acts on the settings for decommissioning.
   */
  public static void install(SparkConf conf) {
    install(
        conf,
        () -> {
          SparkEnv env = SparkEnv.get();
          RollbackGuard.install((MapOutputTrackerMaster) env.mapOutputTracker());
          if (!new Policies(conf).movesObjects) {
            ObjectGuard.install(env.rpcEnv());
          }
          BlockManagerMaster master = env.blockManager().master();
          master.driverEndpoint_$eq(
              new UnpersistGuard(conf, master.driverEndpoint(), MigrationGuards::isAnyLeaving));
        });
  }

  static void install(SparkConf conf, Installer installer) {
    boolean decommissions = new Policies(conf).decommissions;
    if (!conf.getBoolean(MIGRATION, decommissions)) {
      return;
    }
    try {
      installer.install();
    } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
      conf.set(MIGRATION, "false");
      LOG.warn(
          "{} is turned off, because a migration could cause wrong results, and this build of Spark does not allow the guard against that: {}",
          MIGRATION,
          e.toString());
      return;
    }
    // All attempts of a task then use one file name, so an old file can overwrite the current one.
    if (conf.getBoolean(OLD_PROTOCOL, false) && conf.getBoolean(SHUFFLE_MIGRATION, true)) {
      conf.set(SHUFFLE_MIGRATION, "false");
      LOG.warn(
          "{} is turned off, because a migration could cause wrong results with {}",
          SHUFFLE_MIGRATION,
          OLD_PROTOCOL);
    }
  }

  private static boolean isAnyLeaving() {
    Option<SparkContext> sc = SparkContext$.MODULE$.getActive();
    if (sc.isEmpty()) {
      return false;
    }
    var backend = (CoarseGrainedSchedulerBackend) sc.get().schedulerBackend();
    synchronized (backend) {
      return !backend.executorsPendingDecommission().isEmpty();
    }
  }
}
