package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.BlockScan;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ProfileView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.StageView;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the rules of scale-in that the simulation does not vary. Executor 0 runs a tail. */
final class ScaleInPlannerTest {
  private static final long STARTUP_MS = 10_000;

  private final Options.Builder options = new Options.Builder();
  private final List<ExecutorView.Builder> executors = new ArrayList<>();
  private final Map<String, Holding.Builder> holdings = new HashMap<>();
  private final List<String> log = new ArrayList<>();
  private int target = 1;
  private int widestStage = 4;
  private long removedAtMs;

  @BeforeEach
  void startFourExecutors() {
    for (int id = 0; id < 4; id++) {
      ExecutorView.Builder executor = new ExecutorView.Builder();
      executor.id = String.valueOf(id);
      executor.isBusy = id == 0;
      executors.add(executor);
      holdings.put(executor.id, new Holding.Builder());
    }
  }

  @Test
  void theTimeoutFollowsTheStartupTimeUnlessTheApplicationSetsOne() {
    assertEquals(Set.of("1", "2", "3"), firstRemovals());
    assertEquals(STARTUP_MS, removedAtMs);
    options.hasOwnIdleTimeout = true;
    firstRemovals();
    assertEquals(options.sparkIdleTimeoutMs, removedAtMs);
    assertEquals(
        List.of(5000L, 15_000L, 30_000L, 600_000L),
        Stream.of(1000, 40_000, 120_000, 9_000_000)
            .map(IdleTimeout::forStartup)
            .collect(Collectors.toList()));
  }

  @Test
  void amongSimilarAmountsOfDataTheExecutorThatEmptiesANodeLeaves() {
    target = 3;
    executors.get(2).node = "own";
    holdings.values().forEach(holding -> holding.diskBytes = 1 << 20);
    holdings.get("2").diskBytes = 2 << 20;
    assertEquals(Set.of("2"), firstRemovals());
    holdings.get("3").diskBytes = 0;
    assertEquals(Set.of("3"), firstRemovals());
  }

  @Test
  void aSpeculativeCopyKeepsASecondExecutor() {
    options.speculates = true;
    assertEquals(Set.of("1", "2"), firstRemovals());
    assertContains("3 is idle, but stays while a speculative copy may need it (BUDGET", "" + log);
  }

  @Test
  void anOutputOfUnknownSizeKeepsItsExecutor() {
    holdings.get("1").hasUnknownSize = true;
    assertEquals(Set.of("2", "3"), firstRemovals());
    assertContains("1 is idle, but stays while the size of one of its map outputs is", "" + log);
  }

  @Test
  void anApplicationThatHasNeverBeenWiderKeepsItsExecutorsAtFirst() {
    widestStage = 1;
    firstRemovals();
    assertEquals(11 * STARTUP_MS, removedAtMs);
  }

  /** Returns the executors of the first plan that removes any. Each tick has a new scan. */
  private Set<String> firstRemovals() {
    ScaleInPlanner planner = new ScaleInPlanner(options.build(), 0);
    for (removedAtMs = 0; removedAtMs < 600_000; removedAtMs += 1000) {
      ScaleInPlan plan = planner.plan(view(removedAtMs));
      plan.messages.forEach(message -> log.add(message.text));
      if (!plan.removed.isEmpty()) {
        return plan.removed.stream().map(it -> it.executor).collect(Collectors.toSet());
      }
    }
    return Set.of();
  }

  private AppView view(long nowMs) {
    AppView.Builder view = new AppView.Builder();
    view.nowMs = nowMs;
    view.startupMs = STARTUP_MS;
    view.widestStage = widestStage;
    Map<String, Holding> scanned = new HashMap<>();
    holdings.forEach((id, holding) -> scanned.put(id, holding.build()));
    view.blocks = new BlockScan(nowMs, scanned, Set.of());
    executors.forEach(executor -> view.executors.put(executor.id, executor.build()));
    ProfileView.Builder profile = new ProfileView.Builder();
    profile.target = target;
    profile.medianStartupMs = STARTUP_MS;
    view.profiles.put(0, profile.build());
    view.stages.add(new StageView.Builder().build());
    return view.build();
  }
}
