package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Obstacle;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;
import org.junit.jupiter.api.Test;

/** Tests the price of a removal, and the rules that the simulation does not vary. */
final class ScaleInPlannerTest {
  private static final long GB = 1_000_000_000;

  private final Options.Builder options = new Options.Builder();
  private final Tail tail = new Tail();
  private final List<String> log = new ArrayList<>();
  private final Set<String> checked = new HashSet<>();
  private ScaleInPlanner planner;
  private long nowMs;

  @Test
  void theTimeoutFollowsTheStartupTimeUnlessTheApplicationSetsOne() {
    assertEquals(Set.of("1", "2", "3"), firstRemovals());
    assertEquals(Tail.STARTUP_MS, nowMs);
    options.hasOwnIdleTimeout = true;
    firstRemovals();
    assertEquals(options.sparkIdleTimeoutMs, nowMs);
    assertEquals(
        List.of(5000L, 22_000L, 30_000L, 50_000L, 600_000L),
        Stream.of(1000, 22_000, 40_000, 200_000, 9_000_000)
            .map(IdleTimeout::forStartup)
            .collect(Collectors.toList()));
  }

  @Test
  void aFewCachedKilobytesDelayNoRemoval() {
    tail.holdings.values().forEach(holding -> holding.cacheBytes = 1301);
    tail.holdings.values().forEach(holding -> holding.rdds.add(1));
    assertEquals(Set.of("1", "2", "3"), firstRemovals());
    assertEquals(Tail.STARTUP_MS, nowMs);
  }

  @Test
  void aLargeMoveWaitsForAsLongAsItTakesAtTheMeasuredSpeed() {
    tail.holdings.values().forEach(holding -> holding.diskBytes = 20 * GB);
    assertEquals(Set.of("1"), firstRemovals());
    assertEquals(20_000, nowMs);
    tail.executors.get(1).isActive = false;
    tail.executors.get(1).isMigrating = true;
    Holding.Builder source = tail.holdings.get("1");
    Set<String> next =
        nextRemovals(() -> source.diskBytes = Math.max(0, source.diskBytes - GB / 5));
    // The second move starts shortly before the first has ended.
    assertEquals(Set.of("2"), next);
    assertEquals(115_000, nowMs, 1000);
    assertContains(
        "2 is idle, but stays while a move would cost more: its 19 GiB would take 20 s at an assumed",
        "" + log);
    assertContains(
        "2 is idle, but stays while the other executors are busy receiving data", "" + log);
  }

  @Test
  void aSlowMigrationPostponesLaterOnes() {
    tail.holdings.get("1").diskBytes = GB;
    tail.holdings.get("2").diskBytes = 15 * GB;
    tail.holdings.get("3").diskBytes = 16 * GB;
    assertEquals(Set.of("1"), firstRemovals());
    tail.executors.get(1).isActive = false;
    tail.executors.get(1).isMigrating = true;
    Holding.Builder source = tail.holdings.get("1");
    nextRemovals(() -> source.diskBytes = Math.max(0, source.diskBytes - GB / 20));
    assertEquals(300_000, nowMs, 1000);
  }

  @Test
  void amongSimilarAmountsOfDataTheExecutorThatEmptiesANodeLeaves() {
    tail.target = 3;
    tail.executors.get(2).node = "own";
    tail.holdings.values().forEach(holding -> holding.diskBytes = 1 << 20);
    tail.holdings.get("2").diskBytes = 2 << 20;
    assertEquals(Set.of("2"), firstRemovals());
    tail.holdings.get("3").diskBytes = 0;
    assertEquals(Set.of("3"), firstRemovals());
  }

  @Test
  void aWarmExecutorStaysEvenIfItHasBeenIdleForALittleLonger() {
    tail.target = 3;
    tail.executors.forEach(executor -> executor.endedTasks = 100);
    tail.executors.get(3).endedTasks = 2;
    tail.executors.get(3).workedAtMs = 3000;
    assertEquals(Set.of("3"), firstRemovals());
  }

  @Test
  void aSpeculativeCopyKeepsASecondExecutor() {
    options.speculates = true;
    assertEquals(Set.of("1", "2"), firstRemovals());
    assertContains("3 is idle, but stays while a speculative copy may need it (WORK_AT", "" + log);
  }

  @Test
  void onlyExecutorsWhoseDataIsKnownToMoveLeave() {
    tail.holdings.get("1").hasUnknownSize = true;
    tail.holdings.get("2").obstacle = new Obstacle("it holds a socket", "Close it");
    tail.holdings.get("3").unchecked.add("rdd_1_0");
    assertEquals(Set.of(), firstRemovals());
    assertEquals(Set.of("3"), checked);
    assertContains("1 is idle, but stays while the size of one of its map outputs is", "" + log);
    assertContains(
        "2 is idle, but stays while it holds a socket (DATA_IMMOVABLE). Close it", "" + log);
    assertEquals(3, log.size());
    tail.holdings.get("3").unchecked.clear();
    assertEquals(Set.of("3"), firstRemovals());
  }

  @Test
  void aRunningStreamKeepsTheExecutors() {
    tail.streamedAtMs = 0;
    assertEquals(Set.of(), firstRemovals());
    assertContains("1 is idle, but stays while a stream is running", "" + log);
  }

  @Test
  void anApplicationThatHasNeverBeenWiderKeepsItsExecutorsAtFirst() {
    tail.widestStage = 1;
    firstRemovals();
    assertEquals(5 * Tail.STARTUP_MS, nowMs);
    assertContains(
        "a start takes 10 s, and the application may wait for 1 s (DELAY_BUDGET)", "" + log);
  }

  private Set<String> firstRemovals() {
    planner = new ScaleInPlanner(options.build(), 0);
    nowMs = -1000;
    return nextRemovals(() -> {});
  }

  /** Returns the executors of the next plan that removes any. The action precedes each second. */
  private Set<String> nextRemovals(Runnable eachSecond) {
    while (nowMs < 600_000) {
      nowMs += 1000;
      eachSecond.run();
      ScaleInPlan plan = planner.plan(tail.view(nowMs));
      plan.messages.forEach(message -> log.add(message.text));
      checked.addAll(plan.blockChecks);
      if (!plan.removed.isEmpty()) {
        return plan.removed.stream().map(it -> it.executor).collect(Collectors.toSet());
      }
    }
    return Set.of();
  }
}
