package org.apache.spark.scheduler.cluster.evenkeel.agent;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.Logger;
import org.apache.logging.log4j.core.config.LoggerConfig;
import org.apache.logging.log4j.core.filter.AbstractFilter;

/**
 * Drops the warnings that Spark logs during a successful removal, because they suggest a failure or
 * a loss of data. This class needs Log4j 2.
 */
public final class MigrationWarnings extends AbstractFilter {
  /** Which messages are harmless, by the name of their logger. */
  private final Map<String, Predicate<String>> harmless = new HashMap<>();

  private MigrationWarnings() {}

  static MigrationWarnings ofExecutor(
      BooleanSupplier hasMapOutputs, BooleanSupplier hasCachedBlocks) {
    var warnings = new MigrationWarnings();
    // Spark's loops continue until the exit, and find no peers once the executor is unregistered.
    String loops = "storage.BlockManagerDecommissioner";
    warnings.dropIf(
        loops, "No available peers to receive Shuffle blocks", () -> !hasMapOutputs.getAsBoolean());
    warnings.dropIf(
        loops, "No available peers to receive RDD blocks", () -> !hasCachedBlocks.getAsBoolean());
    warnings.drop(loops, "but no blocks to migrate");
    // The driver decommissions the executor instead.
    warnings.drop("executor.CoarseGrainedExecutorBackend", "decommission feature is disabled");
    // The shuffle has been cleaned up. The driver reports any output that it still needs.
    warnings.drop("shuffle.IndexShuffleBlockResolver", "Failed to resolve shuffle block migrate_");
    return warnings;
  }

  public static MigrationWarnings ofDriver(boolean scalesIn) {
    var warnings = new MigrationWarnings();
    // The shuffle has been cleaned up during the upload.
    warnings.drop("MapOutputTrackerMaster", "Asked to update map output for unknown shuffle");
    // The driver keeps a copy of each broadcast until that broadcast is destroyed.
    String master = "storage.BlockManagerMasterEndpoint";
    warnings.drop(master, "No more replicas available for broadcast_");
    warnings.drop(master, "No more replicas available for test_evenkeel-leaving");
    // Scale-in removes the executors that shuffle tracking would keep.
    warnings.dropIf("ExecutorAllocationManager", "enabling both shuffle tracking", () -> scalesIn);
    return warnings;
  }

  private void drop(String logger, String text) {
    dropIf(logger, text, () -> true);
  }

  private void dropIf(String logger, String text, BooleanSupplier condition) {
    harmless.merge(
        "org.apache.spark." + logger,
        message -> message.contains(text) && condition.getAsBoolean(),
        Predicate::or);
  }

  /**
   * Uses the loggers' inherited configs, because configs of their own would ignore setLogLevel.
   * Returns a function that removes the filter.
   */
  public Runnable install() {
    List<LoggerConfig> configs =
        harmless.keySet().stream()
            .map(name -> ((Logger) LogManager.getLogger(name)).get())
            .distinct()
            .collect(Collectors.toList());
    configs.forEach(config -> config.addFilter(this));
    return () -> configs.forEach(config -> config.removeFilter(this));
  }

  @Override
  public Result filter(LogEvent event) {
    Predicate<String> isHarmless = harmless.get(event.getLoggerName());
    return isHarmless != null && isHarmless.test(event.getMessage().getFormattedMessage())
        ? Result.DENY
        : Result.NEUTRAL;
  }
}
