package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import java.util.Random;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.OptionsReader;
import org.junit.jupiter.api.Test;

/** Tests the limit on the delays that scale-in causes. */
final class DelayBudgetTest {
  private static final long STARTUP_MS = 20_000;

  private static DelayBudget budget(Map<String, String> settings) {
    SparkConf conf = new SparkConf(false);
    settings.forEach((key, value) -> conf.set("spark.kubernetes.allocation." + key, value));
    return new DelayBudget(0, OptionsReader.creationLimits(conf));
  }

  @Test
  void aLimitOnPendingPodsAllowsThatManyRemovalsForEachWait() {
    for (String setting : new String[] {"maxPendingPods", "maxPendingPodsPerRp"}) {
      DelayBudget budget = budget(Map.of(setting, "2"));
      assertEquals(2, budget.allowedRemovals(30_000, STARTUP_MS, false));
      budget.onRemoved();
      budget.onRemoved();
      assertEquals(0, budget.allowedRemovals(399_000, STARTUP_MS, false));
      assertEquals(2, budget.allowedRemovals(400_000, STARTUP_MS, false));
    }
  }

  @Test
  void eachFurtherBatchUsesItsDelay() {
    DelayBudget budget = budget(Map.of("batch.size", "5", "batch.delay", "10s"));
    assertEquals(5, budget.allowedRemovals(299_000, STARTUP_MS, true));
    assertEquals(10, budget.allowedRemovals(300_000, STARTUP_MS, true));
  }

  @Test
  void aShortApplicationKeepsTheExecutorsThatItWillNeed() {
    DelayBudget budget = budget(Map.of());
    budget.onAdded(STARTUP_MS, STARTUP_MS);
    assertTrue(budget.allowedRemovals(30_000, STARTUP_MS, false) > 0);
    assertFalse(budget.allowedRemovals(199_000, STARTUP_MS, true) > 0);
    assertTrue(budget.allowedRemovals(200_000, STARTUP_MS, true) > 0);
  }

  @Test
  void aRoundOfReplacementsCountsOnce() {
    DelayBudget budget = budget(Map.of());
    budget.onRemoved();
    assertTrue(budget.allowedRemovals(30_000, STARTUP_MS, false) > 0);
    budget.onRemoved();
    budget.onAdded(60_000, STARTUP_MS);
    budget.onAdded(65_000, STARTUP_MS);
    assertFalse(budget.allowedRemovals(399_000, STARTUP_MS, false) > 0);
    assertTrue(budget.allowedRemovals(400_000, STARTUP_MS, false) > 0);
  }

  @Test
  void replacementsCountOnceForEachStep() {
    DelayBudget budget = budget(Map.of());
    budget.onRemoved();
    budget.onRemoved();
    budget.onAdded(60_000, STARTUP_MS);
    budget.onAdded(100_000, STARTUP_MS);
    // The application would have waited for a third executor without scale-in, too.
    budget.onAdded(140_000, STARTUP_MS);
    assertFalse(budget.allowedRemovals(599_000, STARTUP_MS, false) > 0);
    assertTrue(budget.allowedRemovals(600_000, STARTUP_MS, false) > 0);
  }

  @Test
  void cachedBlocksStayDuringAShortPause() {
    assertFalse(DelayBudget.allowsMovingCache(120_000, STARTUP_MS));
    assertTrue(DelayBudget.allowsMovingCache(200_000, STARTUP_MS));
  }

  @Test
  void randomApplicationsWaitForOneStartupOrATenthOfTheirTime() {
    for (int seed = 0; seed < 1000; seed++) {
      Random random = new Random(seed);
      DelayBudget budget = budget(Map.of());
      long startupMs = 5000 + random.nextInt(120_000);
      long nowMs = 0;
      long waitedMs = 0;
      for (int stage = 0; stage < 100; stage++) {
        nowMs += random.nextInt(200_000);
        if (budget.allowedRemovals(nowMs, startupMs, random.nextBoolean()) > 0) {
          budget.onRemoved();
          nowMs += startupMs;
          budget.onAdded(nowMs, startupMs);
          waitedMs += startupMs;
        }
        assertTrue(waitedMs <= Math.max(startupMs, nowMs / 10), "seed " + seed);
      }
      assertTrue(waitedMs > startupMs, "scale-in has stopped with seed " + seed);
    }
  }
}
