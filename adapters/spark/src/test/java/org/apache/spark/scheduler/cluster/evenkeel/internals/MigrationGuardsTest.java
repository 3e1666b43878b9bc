package org.apache.spark.scheduler.cluster.evenkeel.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.concurrent.atomic.AtomicInteger;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.Test;

/** Tests that blocks migrate only with the guards. */
final class MigrationGuardsTest {
  private static final String MIGRATION = "spark.storage.decommission.enabled";

  private final SparkConf conf = new SparkConf(false).set(MIGRATION, "true");

  @Test
  void theGuardsAreInstalledOnlyIfBlocksMayMigrate() {
    AtomicInteger installed = new AtomicInteger();
    MigrationGuards.install(conf.clone().set(MIGRATION, "false"), installed::incrementAndGet);
    assertEquals(0, installed.get());
    MigrationGuards.install(conf, installed::incrementAndGet);
    assertEquals(1, installed.get());
  }

  @Test
  void nothingMigratesWithoutTheGuards() {
    MigrationGuards.install(
        conf,
        () -> {
          throw new NoSuchFieldException("shuffleStatuses");
        });
    assertFalse(conf.getBoolean(MIGRATION, true));
  }

  @Test
  void mapOutputsDoNotMigrateIfAttemptsShareTheirIds() {
    MigrationGuards.install(conf.set("spark.shuffle.useOldFetchProtocol", "true"), () -> {});
    assertFalse(conf.getBoolean("spark.storage.decommission.shuffleBlocks.enabled", true));
  }
}
