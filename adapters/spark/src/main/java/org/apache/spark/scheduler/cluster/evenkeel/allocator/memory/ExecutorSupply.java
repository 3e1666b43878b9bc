package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.ExecutorSizes.Executor;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.LargerExecutors.Decision;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.LargerExecutors.Demand;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.LargerExecutors.State;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ProfileView;

/**
 * Adds and removes executors for their size, as {@link LargerExecutors} and {@link BarrierRoom}
 * decide for each profile.
 */
final class ExecutorSupply {
  /** Spark registers a map output on another thread, after its task has ended. */
  private static final long OUTPUT_DELAY_MS = 30_000;

  private final Options options;
  private final ProfileSizes memory;
  private final ExecutorSizes sizes;
  private final Map<Integer, LargerExecutors> profiles = new TreeMap<>();
  private final Map<Integer, Integer> floors = new HashMap<>();

  /** Has entries only while a barrier stage waits. */
  private final Map<Integer, BarrierRoom> barrierRooms = new HashMap<>();

  /** When a map task has last succeeded on each executor. */
  private final Map<String, Long> outputAtMs = new HashMap<>();

  /** The registered executors that the previous plan has removed. */
  private final List<Executor> planned = new ArrayList<>();

  /** The IDs of the registered executors that have been replaced for their size. */
  private final Set<String> replaced = new HashSet<>();

  ExecutorSupply(Options options, ProfileSizes memory, ExecutorSizes sizes) {
    this.options = options;
    this.memory = memory;
    this.sizes = sizes;
  }

  void onShortage(int profile, int tasks) {
    profiles
        .computeIfAbsent(profile, id -> new LargerExecutors(options.maxExecutors))
        .onShortage(tasks);
  }

  void onMapTaskSucceeded(String executor, long nowMs) {
    outputAtMs.put(executor, nowMs);
  }

  void forget(String executor) {
    outputAtMs.remove(executor);
  }

  /** Returns how many registered executors have been replaced for their size. */
  int replaced() {
    return replaced.size();
  }

  /** Takes back the removals of the previous plan that the caller has skipped. */
  void confirmRemovals(AppView view) {
    for (Executor executor : planned) {
      ExecutorView current = view.executors.get(executor.id);
      if (current != null && current.isActive) {
        replaced.remove(executor.id);
        sizes.onKept(executor);
        if (profiles.containsKey(executor.profile)) {
          profiles.get(executor.profile).onKept();
        }
      }
    }
    planned.clear();
  }

  /** Returns whether the next call of {@link #update} depends on the executors' data. */
  boolean isActive(AppView view, Map<Integer, Demand> demands) {
    return view.isBarrierWaiting
        || !demands.isEmpty()
        || profiles.values().stream().anyMatch(LargerExecutors::isActive)
        || view.profiles.keySet().stream().anyMatch(profile -> !unsafe(profile).isEmpty());
  }

  /** Acts on a list of pods that is newer than every change. Returns whether it has made one. */
  boolean update(AppView view, Map<Integer, Demand> demands, MemoryPlan plan) {
    if (applyRefusals(view, plan)) {
      return true;
    }
    if (!view.isBarrierWaiting) {
      barrierRooms.clear();
    }
    profiles.forEach(
        (profile, larger) -> {
          if (demands.containsKey(profile) || larger.isActive() || view.isBarrierWaiting) {
            State state = observe(view, profile, demands.getOrDefault(profile, new Demand()));
            Decision decision = larger.next(state);
            record(profile, state, decision, plan);
            if (view.isBarrierWaiting && decision.removed.isEmpty()) {
              makeRoom(view, profile, state, plan);
            }
          }
        });
    return plan.reloadsSizes || plan.removesExecutors() || !plan.floors.isEmpty();
  }

  /** Returns whether that has replaced an executor, which outdates the list. */
  private boolean applyRefusals(AppView view, MemoryPlan plan) {
    for (int profile : view.profiles.keySet()) {
      boolean isLowered =
          memory.canGrow(profile) && memory.setRefusal(profile, view.pods.refusals.get(profile));
      List<Executor> unsafe = unsafe(profile);
      for (Executor executor : unsafe) {
        isLowered |= memory.setAdmitted(profile, executor.size.limit);
      }
      if (isLowered) {
        sizes.onGrowthUndone(profile);
        plan.reloadsSizes = true;
      }
      observeWork(view, unsafe);
      // Such an executor has normally not registered yet. Otherwise it stays for as long as its
      // removal would lose tasks or data.
      unsafe.removeIf(
          executor -> executor.isPinned || (executor.holdsData && !options.migratesAll));
      for (Executor executor : unsafe) {
        plan.warn(
            "Replacing executor "
                + executor.id
                + ", because the cluster has given it only "
                + executor.size);
        replace(
            executor, "Evenkeel: its pod is too small for its heap or off-heap pool", true, plan);
      }
    }
    return plan.removesExecutors();
  }

  /** Returns the executors that the kernel would kill once they have filled their heaps. */
  private List<Executor> unsafe(int profile) {
    List<Executor> unsafe = sizes.current(profile);
    unsafe.removeIf(executor -> !executor.lacksOverhead);
    return unsafe;
  }

  private void makeRoom(AppView view, int profile, State state, MemoryPlan plan) {
    Supplier<Set<String>> checkpointHolders =
        () ->
            view.executors.keySet().stream()
                .filter(id -> view.blocks.of(id).hasCheckpoint)
                .collect(Collectors.toSet());
    BarrierRoom room = barrierRooms.computeIfAbsent(profile, id -> new BarrierRoom());
    for (Executor executor : room.next(state, checkpointHolders, view.nowMs)) {
      plan.warn(
          "Replacing executor "
              + executor.id
              + " with a smaller one, because a barrier stage needs more executors than fit at its size");
      replace(executor, "Evenkeel: smaller executors replace it for a barrier stage", false, plan);
    }
  }

  private State observe(AppView view, int profile, Demand demand) {
    ProfileView current = view.profiles.get(profile);
    State state = new State();
    state.executors = sizes.current(profile);
    state.demand = demand;
    state.newSize = memory.grown(profile);
    state.requested = current.requested;
    state.tasksPerExecutor = current.tasksPerExecutor;
    state.canMoveData = options.migratesAll;
    state.nowMs = view.nowMs;
    state.isOverQuota = current.overQuotaSinceMs != null;
    state.queuedPods = current.queuedPods;
    observeWork(view, state.executors);
    return state;
  }

  /** Updates whether each executor has registered, runs tasks and holds data. */
  private void observeWork(AppView view, List<Executor> executors) {
    outputAtMs.values().removeIf(atMs -> view.nowMs - atMs > OUTPUT_DELAY_MS);
    for (Executor executor : executors) {
      ExecutorView current = view.executors.get(executor.id);
      executor.isRegistered = current != null;
      // The scan may lack the blocks of a task that ended after it began.
      executor.isBusy =
          current != null && (current.isBusy || current.workedAtMs > view.blocks.startedAtMs);
      executor.isPinned = view.blocks.of(executor.id).isPinned;
      executor.holdsData =
          executor.isBusy
              || !view.blocks.of(executor.id).data().isEmpty()
              || outputAtMs.containsKey(executor.id);
    }
  }

  private void record(int profile, State state, Decision decision, MemoryPlan plan) {
    sizes.setHopeless(profile, decision.isHopeless ? state.demand.size : null);
    if (floors.getOrDefault(profile, 0) != decision.floor) {
      floors.put(profile, decision.floor);
      plan.floors.put(profile, decision.floor);
    }
    for (Executor executor : decision.removed) {
      if (decision.isReplaced(executor, state)) {
        plan.info("Replacing executor " + executor.id + " with a larger one");
        replace(executor, "Evenkeel: a larger executor replaces it", true, plan);
      } else {
        plan.info("Removing executor " + executor.id + ", which is no longer needed");
        remove(executor, "Evenkeel: it is no longer needed", true, plan);
      }
    }
  }

  private void replace(Executor executor, String reason, boolean keepsBlocks, MemoryPlan plan) {
    if (executor.isRegistered) {
      replaced.add(executor.id);
    }
    remove(executor, reason, keepsBlocks, plan);
  }

  private void remove(Executor executor, String reason, boolean keepsBlocks, MemoryPlan plan) {
    sizes.onRemoving(executor);
    if (executor.isRegistered) {
      planned.add(executor);
      plan.removed.add(new MemoryPlan.Removal(executor.id, reason, keepsBlocks, !executor.isBusy));
    } else {
      plan.killed.add(executor.id);
    }
  }
}
