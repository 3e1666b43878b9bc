package org.apache.spark.scheduler.cluster.evenkeel.allocator.reader;

import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.agent.AgentSetup;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;

/** Reads from Spark's settings which kinds of blocks can move. */
public final class BlockSettings {
  public static final String MIGRATION = "spark.storage.decommission.enabled";

  /** Celeborn gives the executor as the location of an output, although the data is not there. */
  final boolean storesOutputsRemotely;

  final boolean migratesOutputs;
  final boolean migratesCache;

  /** Another shuffle manager may keep its files where Spark's migration doesn't find them. */
  final boolean usesSortShuffle;

  final boolean requiresRegistration;
  final long shuffleLimit;

  public BlockSettings(SparkConf conf) {
    storesOutputsRemotely = conf.get("spark.shuffle.manager", "").contains(".celeborn.");
    migratesOutputs = migrates(conf, "shuffleBlocks") && !storesOutputsRemotely;
    migratesCache = migrates(conf, "rddBlocks");
    usesSortShuffle = AgentSetup.usesSortShuffle(conf);
    requiresRegistration = requiresRegistration(conf);
    // Spark ignores an invalid limit unless it migrates blocks.
    shuffleLimit =
        !new Policies(conf).decommissions
            ? Holding.UNLIMITED
            : conf.getSizeAsBytes(
                "spark.storage.decommission.shuffleBlocks.maxDiskSize", Holding.UNLIMITED);
  }

  private static boolean migrates(SparkConf conf, String kind) {
    return conf.getBoolean(MIGRATION, true)
        && conf.getBoolean("spark.storage.decommission." + kind + ".enabled", true);
  }

  /**
   * An upload serializes Spark's own metadata and the block's types, which the application has had
   * no reason to register.
   */
  public static boolean requiresRegistration(SparkConf conf) {
    return conf.get("spark.serializer", "").contains("Kryo")
        && conf.getBoolean("spark.kryo.registrationRequired", false);
  }

  boolean migratesAll() {
    return migratesOutputs && migratesCache && !requiresRegistration;
  }
}
