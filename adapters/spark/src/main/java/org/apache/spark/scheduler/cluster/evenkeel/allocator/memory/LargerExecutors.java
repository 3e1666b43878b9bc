package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.ExecutorSizes.Executor;

/**
 * Decides how one resource profile gets enough large executors for the tasks that need them: by replacing small executors, or by
 * adding large ones beside them. An executor that holds data is removed only if the data can move.
 */
final class LargerExecutors {
  /** How many executors may be tried for one shortage. The first may be created before the profile grows. */
  private static final int ATTEMPTS_PER_SHORTAGE = 2;
  /** How long tasks wait while a quota refuses every large pod. A replaced executor may need that long to free its share. */
  private static final long QUOTA_WAIT_MS = 120_000;
  /** How long tasks wait for a queued executor before each small one that gives up its quota. */
  private static final long QUEUE_WAIT_MS = 30_000;

  /** The unfinished tasks of a profile that have run out of memory. */
  static final class Demand {
    /** A size that suffices for all of them. */
    MemorySize size = MemorySize.ANY;
    int tasks;
    int waiting;

    void add(MemorySize needed, boolean isWaiting) {
      size = size.max(needed);
      tasks++;
      waiting += isWaiting ? 1 : 0;
    }
  }

  /** What the driver knows about the profile. */
  static final class State {
    /** The executors that are not leaving. */
    List<Executor> executors = List.of();
    Demand demand = new Demand();
    /** The size of new executors. */
    MemorySize newSize;
    /** The number of executors that Spark has requested. */
    int requested;
    int tasksPerExecutor = 1;
    /** Whether an executor that leaves moves its data to the others first. */
    boolean canMoveData;
    /** Whether a quota refuses the profile's pods. */
    boolean isOverQuota;
    /** The number of the profile's pods that wait at a scheduling gate. */
    int queuedPods;
    long nowMs;
  }

  static final class Decision {
    /** The least number of executors, whatever Spark requests. */
    int floor;
    final List<Executor> removed = new ArrayList<>();
    /** Whether no executor is large enough for the demand, and none will be. */
    boolean isHopeless;

    /** Returns whether a larger executor takes the place of a removed one. Otherwise that one is no longer needed. */
    boolean isReplaced(Executor executor, State state) {
      return state.demand.tasks > 0
          || state.executors.stream().anyMatch(other -> !removed.contains(other) && !executor.size.isAtLeast(other.size));
    }
  }

  /** 0 without dynamic allocation. */
  private final int maxExecutors;
  /** How many more executors may be replaced or added. The limit prevents a loop if a webhook resets the size of new pods. */
  private int attempts;
  private int floor;
  /** Whether the previous decision had a demand. */
  private boolean isProviding;
  /** How many executors were added beyond a fixed number or beyond {@link #maxExecutors}, and are to be removed again. */
  private int surplus;
  /** Since when tasks have waited while a quota has refused every large pod, or null. */
  private Long refusedSinceMs;
  /** Since when tasks have waited for a queued executor, and no small one has made room, or null. */
  private Long queuedSinceMs;

  LargerExecutors(int maxExecutors) {
    this.maxExecutors = maxExecutors;
  }

  /** Records that this many tasks have run out of memory. */
  void onShortage(int tasks) {
    attempts += ATTEMPTS_PER_SHORTAGE * Math.max(1, tasks);
  }

  /** Records that an executor of the previous decision has not been removed after all. */
  void onKept() {
    if (isProviding) {
      attempts++;
    } else {
      surplus++;
    }
  }

  /** Returns whether {@link #next} has anything to do even without a demand. */
  boolean isActive() {
    return floor > 0 || surplus > 0;
  }

  /** Returns the next decision, and assumes that the caller executes it. */
  Decision next(State state) {
    Decision decision = new Decision();
    isProviding = state.demand.tasks > 0;
    if (isProviding) {
      provide(state, decision);
    } else {
      attempts = 0;
      queuedSinceMs = null;
      removeSurplus(state, decision);
    }
    decision.isHopeless |= isRefusedForLong(state);
    floor = decision.floor;
    return decision;
  }

  /** Evenkeel gives up a size only for a quota on memory, but one on pods or CPUs refuses an additional executor too. */
  private boolean isRefusedForLong(State state) {
    if (state.demand.waiting == 0 || !state.isOverQuota
        || state.executors.stream().anyMatch(executor -> executor.isObserved && executor.willSuit(state.demand.size))) {
      refusedSinceMs = null;
    } else if (refusedSinceMs == null) {
      refusedSinceMs = state.nowMs;
    }
    return refusedSinceMs != null && state.nowMs - refusedSinceMs >= QUOTA_WAIT_MS;
  }

  private void provide(State state, Decision decision) {
    MemorySize needed = state.demand.size;
    List<Executor> small = state.executors.stream().filter(executor -> !executor.willSuit(needed)).collect(Collectors.toList());
    int large = state.executors.size() - small.size();
    if (!state.newSize.isAtLeast(needed)) {
      decision.isHopeless = large == 0;
      return;
    }
    boolean isDynamic = maxExecutors > 0;
    int limit = isDynamic ? maxExecutors : Math.max(1, state.requested);
    int wanted = Math.min(limit, (state.demand.tasks + state.tasksPerExecutor - 1) / state.tasksPerExecutor);
    // The executors that don't exist yet will be large.
    int total = Math.max(state.executors.size(), Math.max(state.requested, floor));
    int missing = state.demand.waiting == 0 ? 0 : Math.max(0, wanted - (total - small.size()));
    // Without small executors, no attempt has failed.
    int allowed = small.isEmpty() ? missing : Math.min(missing, attempts);

    // Dynamic allocation removes idle executors itself, so it only needs replacements at its maximum.
    int added = isDynamic ? Math.min(allowed, Math.max(0, maxExecutors - total)) : 0;
    // The replacement may never get a node, so the last executor stays if there is room for another beside it.
    select(state, small, allowed - added, !isDynamic && total < 2 * limit, decision);
    if (!isDynamic) {
      added = Math.min(allowed - decision.removed.size(), Math.max(0, 2 * limit - total));
      surplus += added;
    } else if (allowed > 0 && total == 1 && added + decision.removed.size() == 0 && state.canMoveData && !small.get(0).isBusy
        && !small.get(0).isPinned) {
      // The only executor that the maximum allows has no peer for its data, so it is removed after its replacement has registered.
      added = 1;
      surplus = 1;
    }
    attempts = Math.max(0, attempts - added - decision.removed.size());
    long ready = state.executors.stream().filter(executor -> executor.isRegistered && executor.suits(needed)).count();
    if (isDynamic && surplus > 0 && ready >= wanted) {
      select(state, small, state.executors.size() - maxExecutors, true, decision);
    }
    int staying = small.size() - decision.removed.size();
    // Once the large executors run, a small one that dynamic allocation removes must not be replaced.
    decision.floor = ready >= wanted ? wanted : Math.min(total + added, staying + wanted);
    // Nothing was tried unless a task waits, and a busy executor may still become removable.
    decision.isHopeless = state.demand.waiting > 0 && total + added == staying
        && (attempts == 0 || small.stream().noneMatch(executor -> executor.isBusy));
    // This follows the floor, because a lower one would withdraw the large pod, which would lose its position in the queue.
    makeRoomInQueue(state, small, decision);
  }

  /**
   * Removes an idle small executor if the queue admits no large one, because the application itself may hold the quota. Small pods
   * that are still queued go too, or they would take that quota.
   */
  private void makeRoomInQueue(State state, List<Executor> small, Decision decision) {
    long unregistered = state.executors.stream().filter(executor -> executor.isObserved && !executor.isRegistered).count();
    boolean isStuck = state.demand.waiting > 0 && state.queuedPods > 0 && unregistered <= state.queuedPods && decision.removed.isEmpty()
        && state.executors.stream().noneMatch(executor -> executor.isRegistered && executor.willSuit(state.demand.size));
    if (!isStuck) {
      queuedSinceMs = null;
    } else if (queuedSinceMs == null) {
      queuedSinceMs = state.nowMs;
    } else if (state.nowMs - queuedSinceMs >= QUEUE_WAIT_MS) {
      select(state, small, (int) small.stream().filter(executor -> !executor.isRegistered).count() + 1, false, decision);
      queuedSinceMs = decision.removed.isEmpty() ? queuedSinceMs : null;
    }
  }

  /** Removes the executors of the surplus, as far as that loses nothing. */
  private void removeSurplus(State state, Decision decision) {
    surplus = Math.max(0, Math.min(surplus, state.executors.size() - Math.max(state.requested, maxExecutors)));
    select(state, state.executors, surplus, false, decision);
    surplus -= decision.removed.size();
  }

  /**
   * Selects up to {@code count} of the candidates for removal: those that cost least first, then the smallest and newest.
   * {@code hasRoom} says whether an executor can be added instead.
   */
  private static void select(State state, List<Executor> candidates, int count, boolean hasRoom, Decision decision) {
    List<Executor> ordered = new ArrayList<>(candidates);
    ordered.sort(Comparator.<Executor, Boolean>comparing(executor -> executor.isRegistered).thenComparing(executor -> executor.holdsData)
        .thenComparing(executor -> executor.size.limit).thenComparing(executor -> -Integer.parseInt(executor.id)));
    long peers = state.executors.stream().filter(executor -> executor.isRegistered).count();
    for (Executor executor : ordered) {
      boolean isLast = executor.isRegistered && peers <= 1;
      // Data needs a peer to move to. The replacement may never get a node, so it does not count as one.
      boolean isSafe = executor.holdsData ? state.canMoveData && !executor.isPinned && peers > 1 : !(isLast && hasRoom);
      // The blocks of a spared executor could move to the one that runs the retry.
      isSafe &= !(executor.isSpared && hasRoom);
      if (decision.removed.size() < count && !executor.isBusy && isSafe) {
        decision.removed.add(executor);
        peers -= executor.isRegistered ? 1 : 0;
      }
    }
  }
}
