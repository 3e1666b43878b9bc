package org.apache.spark.scheduler.cluster.evenkeel.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.junit.jupiter.api.Test;

/** Tests that blocks migrate only with the guards. */
final class MigrationGuardsTest {
  private static final String MIGRATION = "spark.storage.decommission.enabled";

  private final List<SparkConf> migrating =
      List.of(
          allocator().set(Policies.DECOMMISSION, "true"),
          allocator().set(Policies.SCALE_IN, "true").set("spark.dynamicAllocation.enabled", "true"),
          allocator().set(MIGRATION, "true"),
          new SparkConf(false).setMaster("spark+evenkeel://process").set(MIGRATION, "true"));

  private static SparkConf allocator() {
    return new SparkConf(false).setMaster("k8s://https://localhost");
  }

  @Test
  void theGuardsAreInstalledOnlyIfBlocksMayMigrate() {
    AtomicInteger installed = new AtomicInteger();
    MigrationGuards.install(allocator(), installed::incrementAndGet);
    assertEquals(0, installed.get());
    migrating.forEach(conf -> MigrationGuards.install(conf, installed::incrementAndGet));
    assertEquals(migrating.size(), installed.get());
  }

  @Test
  void nothingMigratesWithoutTheGuards() {
    for (SparkConf conf : migrating) {
      MigrationGuards.install(
          conf,
          () -> {
            throw new NoSuchFieldException("shuffleStatuses");
          });
      assertFalse(conf.getBoolean(MIGRATION, true));
    }
  }

  @Test
  void mapOutputsDoNotMigrateIfAttemptsShareTheirIds() {
    for (SparkConf conf : migrating) {
      MigrationGuards.install(conf.set("spark.shuffle.useOldFetchProtocol", "true"), () -> {});
      assertFalse(conf.getBoolean("spark.storage.decommission.shuffleBlocks.enabled", true));
    }
  }
}
