package org.apache.spark.scheduler.cluster.evenkeel.agent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.Collectors;
import org.apache.logging.log4j.core.Filter;
import org.apache.logging.log4j.core.impl.Log4jLogEvent;
import org.apache.logging.log4j.message.SimpleMessage;
import org.junit.jupiter.api.Test;

class MigrationWarningsTest {
  private static final String SPARK = "org.apache.spark.storage.BlockManagerDecommissioner";
  private static final String SHUFFLE =
      "No available peers to receive Shuffle blocks, stop migration.";
  private static final String CACHE = "No available peers to receive RDD blocks, stop migration.";
  private static final String EMPTY =
      "Asked to decommission RDD cache blocks, but no blocks to migrate";
  private static final String FAILURE = "Failed to migrate block rdd_1_0";
  private static final List<String> ALL = List.of(SHUFFLE, CACHE, EMPTY, FAILURE);

  private static List<String> kept(String logger, boolean hasMapOutputs, boolean hasCachedBlocks) {
    var filter = MigrationWarnings.ofExecutor(() -> hasMapOutputs, () -> hasCachedBlocks);
    var event = Log4jLogEvent.newBuilder().setLoggerName(logger);
    return ALL.stream()
        .filter(
            text ->
                filter.filter(event.setMessage(new SimpleMessage(text)).build())
                    != Filter.Result.DENY)
        .collect(Collectors.toList());
  }

  @Test
  void aMissingPeerIsReportedOnlyForTheBlocksThatRemain() {
    assertEquals(List.of(FAILURE), kept(SPARK, false, false));
    assertEquals(List.of(SHUFFLE, FAILURE), kept(SPARK, true, false));
    assertEquals(List.of(CACHE, FAILURE), kept(SPARK, false, true));
  }

  private static boolean driverDrops(boolean scalesIn, String logger, String text) {
    var event =
        Log4jLogEvent.newBuilder()
            .setLoggerName("org.apache.spark." + logger)
            .setMessage(new SimpleMessage(text));
    return MigrationWarnings.ofDriver(scalesIn).filter(event.build()) == Filter.Result.DENY;
  }

  @Test
  void theDriverStillReportsTheLossOfACachedBlock() {
    String master = "storage.BlockManagerMasterEndpoint";
    assertTrue(driverDrops(true, master, "No more replicas available for broadcast_2_piece0!"));
    assertFalse(driverDrops(true, master, "No more replicas available for rdd_2_0!"));
  }

  @Test
  void theWarningAboutShuffleTrackingHoldsWithoutScaleIn() {
    String text = "You are enabling both shuffle tracking and other DA supported mechanism";
    assertTrue(driverDrops(true, "ExecutorAllocationManager", text));
    assertFalse(driverDrops(false, "ExecutorAllocationManager", text));
  }

  @Test
  void otherLoggersKeepTheirMessages() {
    assertEquals(ALL, kept("application", false, false));
  }
}
