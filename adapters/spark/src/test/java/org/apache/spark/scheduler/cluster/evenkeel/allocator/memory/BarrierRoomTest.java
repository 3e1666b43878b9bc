package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.ExecutorSizes.Executor;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.LargerExecutors.State;
import org.junit.jupiter.api.Test;

/** Tests which executors make room for a barrier stage. In each test, one larger executor runs, and Spark has requested two. */
final class BarrierRoomTest {
  private static final MemorySize SMALL = new MemorySize(1, 1);
  private static final MemorySize LARGE = new MemorySize(2, 2);

  private static final class Model {
    final BarrierRoom room = new BarrierRoom();
    final State state = new State();
    final Executor executor = new Executor("1", 0, LARGE);
    final Set<String> checkpointHolders = new HashSet<>();

    Model() {
      executor.isRegistered = true;
      executor.predatesUndo = true;
      executor.holdsData = true;
      state.executors = List.of(executor);
      state.newSize = SMALL;
      state.requested = 2;
    }

    int removedAt(long nowMs) {
      return room.next(state, () -> checkpointHolders, nowMs).size();
    }
  }

  @Test
  void theLargerExecutorGoesAfterAWaitThatDependsOnTheCause() {
    Map.of(true, BarrierRoom.QUOTA_WAIT_MS, false, BarrierRoom.NODE_WAIT_MS).forEach((isOverQuota, waitMs) -> {
      Model model = new Model();
      model.state.isOverQuota = isOverQuota;
      assertEquals(List.of(0, 0, 1), List.of(model.removedAt(0), model.removedAt(waitMs - 1), model.removedAt(waitMs)));
    });
  }

  @Test
  void anExecutorStaysIfItIsNeededOrNotTheCause() {
    Map<String, Consumer<Model>> cases = Map.of(
        "it is busy", model -> model.executor.isBusy = true,
        "it holds a checkpoint", model -> model.checkpointHolders.add("1"),
        "a task needs its size", model -> model.state.demand.add(LARGE, true),
        "no executor is missing", model -> model.state.requested = 1,
        "its replacement would be as large", model -> model.state.newSize = LARGE,
        "a webhook has made it larger", model -> model.executor.predatesUndo = false);
    cases.forEach((name, change) -> {
      Model model = new Model();
      change.accept(model);
      assertEquals(List.of(0, 0), List.of(model.removedAt(0), model.removedAt(BarrierRoom.NODE_WAIT_MS)), name);
    });
  }
}
