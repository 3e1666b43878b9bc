package org.apache.spark.scheduler.cluster.evenkeel.allocator.reader;

import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.agent.ShuffleSupport;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;

/** Reads from Spark's settings and its shuffle manager which kinds of blocks can move. */
public final class BlockSettings {
  public static final String MIGRATION = "spark.storage.decommission.enabled";

  final ShuffleSupport shuffles;
  final boolean migratesOutputs;
  final boolean migratesCache;
  final boolean movesObjects;

  final boolean requiresRegistration;
  final long shuffleLimit;

  public BlockSettings(SparkConf conf, ShuffleSupport shuffles) {
    this.shuffles = shuffles;
    migratesOutputs = migrates(conf, "shuffleBlocks") && shuffles != ShuffleSupport.NONE;
    migratesCache = migrates(conf, "rddBlocks");
    movesObjects = new Policies(conf).movesObjects;
    requiresRegistration = requiresRegistration(conf);
    shuffleLimit = shuffleLimit(conf);
  }

  private static long shuffleLimit(SparkConf conf) {
    try {
      return conf.getSizeAsBytes(
          "spark.storage.decommission.shuffleBlocks.maxDiskSize", Holding.UNLIMITED);
    } catch (NumberFormatException e) {
      if (new Policies(conf).decommissions) {
        throw e;
      }
      return Holding.UNLIMITED; // Spark ignores an invalid limit unless it migrates blocks.
    }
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

  public boolean migratesAll() {
    return migratesOutputs && migratesCache && !requiresRegistration;
  }
}
