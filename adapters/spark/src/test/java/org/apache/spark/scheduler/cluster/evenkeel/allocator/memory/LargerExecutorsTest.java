package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.ExecutorSizes.Executor;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.LargerExecutors.Decision;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.LargerExecutors.Demand;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.LargerExecutors.State;
import org.junit.jupiter.api.Test;

/** Tests which executors are added and removed for tasks that need more memory, on a model of Evenkeel and of Spark's scheduler. */
final class LargerExecutorsTest {
  private static final MemorySize SMALL = new MemorySize(1, 1);
  private static final MemorySize LARGE = new MemorySize(2, 2);

  /** One profile, whose executors register one round after their creation. */
  private static final class Model {
    final State state = new State();
    final LargerExecutors larger;
    final int maxExecutors;
    /** Whether a webhook makes new executors small again. */
    boolean resetsSize;
    int created;
    int removed;
    Decision decision;

    Model(int executors, int maxExecutors, boolean holdData) {
      this.larger = new LargerExecutors(maxExecutors);
      this.maxExecutors = maxExecutors;
      state.executors = new ArrayList<>();
      state.newSize = LARGE;
      state.requested = executors;
      for (int i = 0; i < executors; i++) {
        Executor executor = create(SMALL);
        executor.isRegistered = true;
        executor.holdsData = holdData;
      }
    }

    Executor create(MemorySize size) {
      Executor executor = new Executor(String.valueOf(++created), 0, size);
      state.executors.add(executor);
      return executor;
    }

    Model fail(int tasks) {
      larger.onShortage(tasks);
      setWaiting(tasks);
      // Dynamic allocation does not count the killed attempts.
      state.requested = maxExecutors > 0 ? 0 : state.requested;
      return this;
    }

    void setWaiting(int tasks) {
      state.demand = new Demand();
      for (int i = 0; i < tasks; i++) {
        state.demand.add(LARGE, true);
      }
    }

    Model run(int rounds) {
      for (int round = 0; round < rounds; round++) {
        decision = larger.next(state);
        state.executors.removeAll(decision.removed);
        removed += decision.removed.size();
        boolean hasPeer = state.executors.stream().anyMatch(executor -> executor.isRegistered);
        for (Executor executor : decision.removed) {
          assertFalse(executor.isBusy, "a busy executor was removed");
          assertTrue(!executor.holdsData || (state.canMoveData && hasPeer), "data was lost");
        }
        for (Executor executor : state.executors) {
          executor.size = resetsSize ? SMALL : executor.size;
          executor.isRegistered = true;
        }
        while (state.executors.size() < Math.max(state.requested, decision.floor)) {
          create(LARGE);
        }
        // Data needs a second executor to move to.
        int dynamicLimit = Math.max(maxExecutors, state.canMoveData ? 2 : 1);
        assertTrue(state.executors.size() <= (maxExecutors > 0 ? dynamicLimit : 2 * state.requested), "too many executors");
      }
      return this;
    }

    long large() {
      return state.executors.stream().filter(executor -> executor.size.isAtLeast(LARGE)).count();
    }
  }

  @Test
  void tasksStopWaitingForAnExecutorThatAQuotaKeepsRefusing() {
    Model model = new Model(2, 0, true);
    model.state.isOverQuota = true;
    model.state.nowMs = 1_000_000;
    model.fail(1);
    assertFalse(model.run(2).decision.isHopeless);
    model.state.nowMs += 120_000;
    assertTrue(model.run(1).decision.isHopeless);
    model.state.executors.forEach(executor -> executor.isObserved = true);
    assertFalse(model.run(1).decision.isHopeless);
  }

  /** Returns a profile whose two executors fill the quota, with a small and a large queued pod. */
  private static Model queued() {
    Model model = new Model(2, 10, true);
    model.state.canMoveData = true;
    model.create(SMALL);
    model.create(LARGE);
    model.state.executors.forEach(executor -> executor.isObserved = true);
    model.state.queuedPods = 2;
    model.fail(1);
    assertEquals(List.of(), removedAt(model, 0));
    return model;
  }

  private static List<String> removedAt(Model model, long nowMs) {
    model.state.nowMs = nowMs;
    model.decision = model.larger.next(model.state);
    List<Executor> removed = model.decision.removed;
    model.state.executors.removeAll(removed);
    return removed.stream().map(executor -> executor.id).collect(Collectors.toList());
  }

  @Test
  void smallExecutorsGiveTheirQuotaToAQueuedLargeOne() {
    Model model = queued();
    assertEquals(List.of(), removedAt(model, 29_000));
    assertEquals(List.of("3", "2"), removedAt(model, 30_000));
    assertEquals(4, model.decision.floor, "a lower floor would withdraw the large pod");
    model.state.queuedPods = 1;
    assertEquals(List.of(), removedAt(model, 31_000));
    assertEquals(List.of(), removedAt(model, 90_000), "the last executor's data has no peer");
  }

  @Test
  void smallExecutorsStayWhileAnAdmittedOneStarts() {
    Model model = queued();
    model.state.queuedPods = 1;
    assertEquals(List.of(), removedAt(model, 30_000));
  }

  @Test
  void manyTasksGetManyExecutors() {
    Model dynamic = new Model(50, 1000, false);
    dynamic.state.tasksPerExecutor = 4;
    assertEquals(50, dynamic.fail(200).run(3).large());
    Model fixed = new Model(50, 0, false).fail(200).run(3);
    assertEquals(List.of(50L, 51), List.of(fixed.large(), fixed.state.executors.size()));
    assertEquals(1, new Model(50, 0, false).fail(1).run(3).large());
  }

  @Test
  void anExecutorWithDataStaysAndTheExtraOneGoesAfterward() {
    Model model = new Model(1, 0, true).fail(1).run(3);
    assertEquals(List.of(1L, 0), List.of(model.large(), model.removed));
    model.setWaiting(0);
    assertEquals(List.of(0L, 1), List.of(model.run(3).large(), model.state.executors.size()));
    assertFalse(model.larger.isActive());
  }

  @Test
  void aLargeExecutorThatIsNoLongerNeededDoesNotCountAsReplaced() {
    Model model = new Model(1, 0, false);
    Executor small = model.state.executors.get(0);
    Executor large = model.create(LARGE);
    Decision removesLarge = new Decision();
    removesLarge.removed.add(large);
    assertFalse(removesLarge.isReplaced(large, model.state));
    Decision removesSmall = new Decision();
    removesSmall.removed.add(small);
    assertTrue(removesSmall.isReplaced(small, model.state));
  }

  @Test
  void aSparedExecutorGetsAnotherBesideItAlthoughItIsLargeEnough() {
    for (int maxExecutors : List.of(0, 2, 3)) {
      Model model = new Model(2, maxExecutors, true).fail(1);
      model.state.canMoveData = true;
      for (Executor executor : model.state.executors) {
        executor.size = LARGE;
        executor.isSpared = true;
      }
      assertEquals(1, model.run(3).state.executors.stream().filter(executor -> executor.suits(LARGE)).count());
      assertEquals(maxExecutors == 2 ? 1 : 0, model.removed);
    }
  }

  @Test
  void anExecutorWithACheckpointThatCannotMoveIsNotReplaced() {
    for (int executors : List.of(1, 2)) {
      Model model = new Model(executors, executors, true).fail(1);
      model.state.canMoveData = true;
      model.state.executors.forEach(executor -> executor.isPinned = true);
      assertEquals(List.of(executors, 0), List.of(model.run(3).state.executors.size(), model.removed));
    }
  }

  @Test
  void theLastExecutorStaysUntilALargerOneRuns() {
    Model model = new Model(1, 0, false).fail(1).run(1);
    assertEquals(List.of(1L, 0), List.of(model.large(), model.removed));
    model.run(2).setWaiting(0);
    assertEquals(List.of(1L, 1), List.of(model.run(3).large(), model.state.executors.size()));
  }

  @Test
  void atMaxExecutorsDataHasToMoveOrTheTaskStopsWaiting() {
    assertTrue(new Model(3, 3, true).fail(1).run(1).decision.isHopeless);
    Model model = new Model(3, 3, true).fail(1);
    model.state.canMoveData = true;
    assertEquals(1, model.run(3).large());
    assertTrue(new Model(1, 1, true).fail(1).run(1).decision.isHopeless);
  }

  @Test
  void aRetryThatLosesItsEvictedExecutorGetsAnother() {
    Model model = new Model(1, 3, true).fail(1);
    model.state.demand = new Demand();
    model.state.demand.add(LARGE, false);
    assertFalse(model.run(1).decision.isHopeless);
    model.setWaiting(1);
    assertEquals(1, model.run(2).large());
  }

  @Test
  void theOnlyExecutorThatIsAllowedKeepsItsCheckpointUntilTheRetryHasEnded() {
    Model model = new Model(1, 1, true).fail(1);
    model.state.canMoveData = true;
    model.state.executors.get(0).isSpared = true;
    assertEquals(List.of(1L, 0), List.of(model.run(4).large(), model.removed));
    model.setWaiting(0);
    assertEquals(1, model.run(3).state.executors.size());
  }

  @Test
  void theOnlyExecutorThatIsAllowedLeavesOnceItsReplacementHasRegistered() {
    Model model = new Model(1, 1, true).fail(1);
    model.state.canMoveData = true;
    assertFalse(model.run(2).decision.isHopeless);
    assertEquals(List.of(1L, 0), List.of(model.large(), model.removed));
    assertEquals(List.of(1L, 1), List.of(model.run(1).large(), model.state.executors.size()));
    model.setWaiting(0);
    assertEquals(1, model.run(3).large());
    assertFalse(model.larger.isActive());
  }

  @Test
  void nothingIsReplacedForASizeThatNewExecutorsDoNotGet() {
    Model model = new Model(3, 0, false).fail(1);
    model.state.newSize = SMALL;
    assertTrue(model.run(3).decision.isHopeless);
    assertEquals(3, model.created);
  }

  @Test
  void randomHistoriesLoseNoDataAndLeaveNoTaskWithoutAVerdict() {
    for (int seed = 0; seed < 2000; seed++) {
      try {
        play(new Random(seed));
      } catch (AssertionError e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
  }

  private static void play(Random random) {
    int executors = 1 + random.nextInt(6);
    Model model = new Model(executors, random.nextBoolean() ? 0 : executors + random.nextInt(4), false);
    model.state.canMoveData = random.nextBoolean();
    model.state.tasksPerExecutor = 1 + random.nextInt(4);
    model.resetsSize = random.nextInt(5) == 0;
    int failures = 0;
    int losses = 0;
    for (int round = 0; round < 30; round++) {
      if (round == 0 || random.nextInt(10) == 0) {
        int tasks = 1 + random.nextInt(8);
        model.fail(tasks);
        failures += tasks;
      }
      for (Executor executor : model.state.executors) {
        executor.isBusy = executor.isRegistered && random.nextInt(3) == 0;
        executor.holdsData = executor.isBusy || (executor.holdsData && random.nextInt(10) > 0);
        executor.isSpared = executor.holdsData && random.nextInt(8) == 0;
      }
      if (!model.state.executors.isEmpty() && random.nextInt(10) == 0) {
        model.state.executors.remove(random.nextInt(model.state.executors.size()));
        losses++;
      }
      model.run(1);
    }
    model.state.executors.forEach(executor -> executor.isBusy = false);
    model.state.executors.forEach(executor -> executor.isSpared = false);
    model.run(4 * failures + 3);
    assertTrue(model.large() > 0 != model.decision.isHopeless, "the tasks neither have an executor nor stop waiting");
    assertTrue(model.created <= executors + losses + 3 * failures, "executors were created in a loop");

    model.setWaiting(0);
    model.state.executors.forEach(executor -> executor.holdsData = false);
    assertEquals(0, model.run(3).decision.floor);
    int left = model.state.executors.size();
    assertTrue(model.maxExecutors > 0 ? left <= model.maxExecutors : left == executors, "an extra executor remains");
  }
}
