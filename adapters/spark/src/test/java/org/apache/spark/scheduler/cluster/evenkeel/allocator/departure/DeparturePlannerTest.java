package org.apache.spark.scheduler.cluster.evenkeel.allocator.departure;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.BlockScan;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Disruption;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ProfileView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.StageView;
import org.junit.jupiter.api.Test;

/**
 * Tests which executors receive blocks, and situations that the simulation rarely has. Ids that
 * start with "s" are sources.
 */
final class DeparturePlannerTest {
  private static final long MIB = 1 << 20;

  private final DeparturePlanner planner = new DeparturePlanner(new Options.Builder().build());
  private final Map<String, ExecutorView.Builder> executors = new LinkedHashMap<>();
  private final Map<String, Holding.Builder> holdings = new HashMap<>();
  private final Map<String, Disruption> disruptions = new HashMap<>();
  private final Set<String> excluded = new HashSet<>();
  private final List<String> migrating = new ArrayList<>();
  private final List<String> stopped = new ArrayList<>();
  private StageView.Builder stage = new StageView.Builder();
  private long diskLimit = 100_000 * MIB;
  private int target = 1;
  private long nowMs;

  private ExecutorView.Builder add(String id, long mebibytes) {
    ExecutorView.Builder executor = new ExecutorView.Builder();
    executor.id = id;
    executors.put(id, executor);
    holdings.put(id, new Holding.Builder());
    holdings.get(id).diskLimit = diskLimit;
    store(id, mebibytes);
    return executor;
  }

  private void store(String id, long mebibytes) {
    holdings.get(id).diskBytes = mebibytes * MIB;
    holdings.get(id).outputs = mebibytes == 0 ? 0 : 3;
  }

  private void removeIdle(String id, long mebibytes) {
    ExecutorView.Builder executor = add(id, mebibytes);
    executor.isActive = false;
    executor.isDecommissioned = true;
    executor.removal = ExecutorView.Removal.IDLE;
  }

  private void evict(String id, long mebibytes, long noticeMs) {
    add(id, mebibytes).isActive = false;
    disruptions.put(id, new Disruption(nowMs, noticeMs, "evicted"));
  }

  /** Runs the planner for two seconds, and returns the peers that Spark would then list. */
  private Set<String> advance() {
    for (int tick = 0; tick < 4; tick++) {
      nowMs += 500;
      DeparturePlan plan = planner.plan(view());
      excluded.removeAll(plan.readmitted);
      excluded.addAll(plan.excluded);
      migrating.addAll(plan.migrating);
      stopped.addAll(plan.stopped);
    }
    return executors.keySet().stream()
        .filter(id -> executors.get(id).isActive && !excluded.contains(id))
        .collect(Collectors.toSet());
  }

  private AppView view() {
    AppView.Builder view = new AppView.Builder();
    view.nowMs = nowMs;
    view.disruptions = disruptions;
    view.excludedPeers = excluded;
    view.stages.add(stage.build());
    executors.forEach((id, executor) -> view.executors.put(id, executor.build()));
    ProfileView.Builder profile = new ProfileView.Builder();
    profile.target = target;
    view.profiles.put(0, profile.build());
    Map<String, Holding> scanned = new HashMap<>();
    holdings.forEach((id, holding) -> scanned.put(id, holding.build()));
    view.blocks = new BlockScan(nowMs, scanned, view.build().leaving());
    return view.build();
  }

  @Test
  void onlyTheExecutorsThatStayReceiveTheBlocksOfAnIdleOne() {
    add("busy", 100).isBusy = true;
    add("small", 100);
    add("large", 900);
    target = 2;
    removeIdle("s1", 100);
    assertEquals(Set.of("busy", "large"), advance());
    assertEquals(List.of("s1"), migrating);
  }

  @Test
  void anEmptyExecutorWaitsOnlyForTheMigrationsThatHadItAsAPeer() {
    add("busy", 100).isBusy = true;
    add("receiver", 0).isBusy = true;
    add("next", 0);
    removeIdle("s1", 100);
    assertEquals(Set.of("busy", "receiver"), advance());
    removeIdle("receiver", 0);
    removeIdle("next", 0);
    advance();
    advance();
    assertEquals(List.of("next"), stopped);
    store("s1", 0);
    advance();
    assertEquals(Set.of("next", "receiver", "s1"), Set.copyOf(stopped));
  }

  @Test
  void anExecutorThatWasReadmittedWaitsForTheRunningMigrations() {
    add("busy", 100).isBusy = true;
    add("next", 0);
    removeIdle("s1", 100);
    assertEquals(Set.of("busy"), advance());
    evict("s2", 100, 120_000);
    assertEquals(Set.of("busy", "next"), advance());
    store("s2", 0);
    removeIdle("next", 0);
    advance();
    advance();
    assertEquals(List.of("s2"), stopped);
  }

  @Test
  void aMigrationWaitsUntilItsOnlyPeerHasFinishedItsStart() {
    add("new", 0).isStarting = true;
    evict("s1", 100, 120_000);
    advance();
    assertEquals(List.of(), migrating);
    executors.get("new").isStarting = false;
    advance();
    assertEquals(List.of("s1"), migrating);
  }

  @Test
  void aStartingExecutorGetsNoBlocksUntilAMigrationNeedsIt() {
    add("old", 100).isBusy = true;
    add("new", 0).isStarting = true;
    evict("s1", 100, 120_000);
    while (migrating.isEmpty() && nowMs < 60_000) {
      advance();
    }
    assertEquals(Set.of("old"), advance());
    executors.get("new").isStarting = false;
    executors.remove("old");
    assertEquals(Set.of("new"), advance());
  }

  @Test
  void aRescueAlsoUsesTheExecutorsThatMayLeaveNext() {
    add("busy", 100).isBusy = true;
    add("idle", 100);
    removeIdle("s1", 100);
    assertEquals(Set.of("busy"), advance());
    evict("s2", 100, 120_000);
    assertEquals(Set.of("busy", "idle"), advance());
  }

  @Test
  void aMigrationThatHasLostItsPeersGetsOthers() {
    add("busy", 100).isBusy = true;
    add("idle", 100);
    removeIdle("s1", 100);
    assertEquals(Set.of("busy"), advance());
    executors.remove("busy");
    assertEquals(Set.of("idle"), advance());
  }

  @Test
  void anOutputThatMovesBeforeAScanHasShownItKeepsItsExecutorForTheReaders() {
    add("peer", 0);
    evict("s1", 10, 30_000);
    executors.get("s1").isBusy = true;
    stage.output = 5;
    stage.runningTasks.add(new StageView.RunningTask(1, "s1"));
    while (migrating.isEmpty()) {
      advance();
    }
    store("s1", 0);
    advance();
    executors.get("s1").isBusy = false;
    executors.get("s1").workedAtMs = nowMs;
    stage = new StageView.Builder();
    stage.shuffles = Set.of(5);
    stage.runningTasks.add(new StageView.RunningTask(2, "peer"));
    advance();
    advance();
    assertEquals(List.of(), stopped);
    stage.runningTasks.clear();
    advance();
    assertEquals(List.of("s1"), stopped);
  }

  @Test
  void eachEvictedExecutorKeepsOnePeerFromTheIdleTimeoutUntilItHasLeft() {
    add("full", 900);
    add("small", 100);
    removeIdle("s0", 100);
    assertEquals(Set.of(), planner.plan(view()).kept);
    evict("s1", 100, 120_000);
    assertEquals(Set.of("small"), planner.plan(view()).kept);
    add("new", 0);
    assertEquals(Set.of("small"), planner.plan(view()).kept);
    evict("s2", 100, 120_000);
    assertEquals(Set.of("small", "new"), planner.plan(view()).kept);
    executors.keySet().removeAll(Set.of("s1", "s2"));
    assertEquals(Set.of(), planner.plan(view()).kept);
  }

  private void evictTwoFullExecutors(long noticeMs) {
    diskLimit = 200 * MIB;
    add("a", 0);
    add("b", 0);
    evict("s1", 150, noticeMs);
    evict("s2", 150, noticeMs);
  }

  @Test
  void fullExecutorsTakeTurnsSoThatEachFillsAnEmptyPeerOfItsOwn() {
    evictTwoFullExecutors(120_000);
    assertEquals(Set.of("a"), advance());
    assertEquals(List.of("s1"), migrating);
    store("s1", 0);
    store("a", 150);
    assertEquals(Set.of("b"), advance());
    assertEquals(List.of("s1", "s2"), migrating);
  }

  private void replaceFourExecutors(long blockMebibytes) {
    diskLimit = 200 * MIB;
    for (int index = 0; index < 9; index++) {
      add("peer" + index, 55);
    }
    for (int index = 0; index < 4; index++) {
      removeIdle("s" + index, 55);
      executors.get("s" + index).removal = ExecutorView.Removal.SIZE;
      holdings.get("s" + index).largestBlock = blockMebibytes * MIB;
    }
    advance();
  }

  @Test
  void replacedExecutorsTakeTurnsIfTheirLargeBlocksCouldMeetOnOnePeer() {
    replaceFourExecutors(55);
    assertEquals(List.of("s0"), migrating);
    store("s0", 0);
    advance();
    assertEquals(List.of("s0", "s1"), migrating);
  }

  @Test
  void replacedExecutorsWithSmallBlocksStartTogether() {
    replaceFourExecutors(1);
    assertEquals(4, migrating.size());
  }

  private void evictTenFullExecutors(int sourceNodes, int peerNodes) {
    diskLimit = 400 * MIB;
    for (int index = 0; index < 10; index++) {
      add("peer" + index, 0).node = "new " + index % peerNodes;
      evict("s" + index, 300, 60_000);
      executors.get("s" + index).node = "old " + index % sourceNodes;
    }
    advance();
  }

  @Test
  void manyFullExecutorsTakeTurnsWhileTheyCouldStillMoveTogether() {
    evictTenFullExecutors(5, 5);
    assertEquals(1, migrating.size());
  }

  @Test
  void executorsThatShareOneNodeHaveNoTimeForTurns() {
    evictTenFullExecutors(1, 5);
    assertEquals(10, migrating.size());
  }

  @Test
  void peersThatShareOneNodeLeaveNoTimeForTurns() {
    evictTenFullExecutors(5, 1);
    assertEquals(10, migrating.size());
  }

  @Test
  void aTurnThatDoesNotEndLeavesTheOthersEnoughOfTheirNotice() {
    evictTwoFullExecutors(60_000);
    advance();
    store("s1", 1);
    store("a", 149);
    while (migrating.size() < 2 && nowMs < 60_000) {
      advance();
    }
    assertEquals(46_000, nowMs, 2000);
    assertEquals(Set.of("b"), advance());
  }

  @Test
  void anIdleExecutorThatIsEvictedDuringItsMigrationGetsMorePeers() {
    add("busy", 100).isBusy = true;
    add("idle", 100);
    removeIdle("s1", 100);
    assertEquals(Set.of("busy"), advance());
    disruptions.put("s1", new Disruption(nowMs, 30_000, "evicted"));
    assertEquals(Set.of("busy", "idle"), advance());
  }

  @Test
  void underAShortNoticeTheyStartTogetherAndAPeerIsExcludedOnceItHasItsShare() {
    evictTwoFullExecutors(9000);
    assertEquals(Set.of("a", "b"), advance());
    assertEquals(List.of("s1", "s2"), migrating);
    store("s1", 70);
    store("s2", 70);
    store("a", 160);
    assertEquals(Set.of("b"), advance());
  }
}
