package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.TaskNeeds.Candidates;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.PodList;

/** The memory of each executor, from Evenkeel's list of executors. A size may be outdated, but is never too large. Not thread-safe. */
public final class ExecutorSizes {
  /** How long a resize is waited for before another executor is provided. A node without free memory defers it. */
  private static final long RESIZE_PATIENCE_MS = 10_000;
  /** How long a task waits for another executor before it may run on a spared one. It covers the start of a node. */
  static final long SPARE_MS = 120_000;

  public static final class Executor {
    public final String id;
    public final int profile;
    MemorySize size;
    /** Whether the executor's pod has been seen, or the executor has registered. */
    boolean isObserved;
    /** Whether the executor counts toward its group's target, which means that it is not leaving. */
    boolean isCurrent;
    /** Whether Evenkeel has been asked to remove the executor. */
    boolean isRemoved;
    /** Whether a resize has begun recently. */
    boolean isResizing;
    boolean wasResized;
    /** Whether the pod has a larger heap or pool, but not the memory that was requested with it. */
    boolean lacksOverhead;
    /** Whether the executor existed when its profile returned to a smaller size. A later one can be larger only through a webhook. */
    boolean predatesUndo;
    boolean isRegistered;
    boolean isBusy;
    /** Whether the executor may have map outputs or cached blocks. */
    boolean holdsData;
    /** Whether it holds data that its replacement would lose for good, or could change. */
    boolean isPinned;
    /** Whether tasks that ran out of memory avoid the executor, because they could kill it, and Spark cannot recompute its blocks. */
    boolean isSpared;
    /** When a task has last succeeded on the executor. */
    long progressAtMs = Long.MIN_VALUE;
    /** The diagnosis of the last error that the executor cannot survive, or null. */
    public Shortage fatalError;
    /** How often a killed Python worker was reported to Evenkeel, and the memory limit at the latest report. */
    int oomKills;
    long limitAtOomKill;
    private Long resizingSinceMs;
    private long sparedAtMs;

    Executor(String id, int profile, MemorySize size) {
      this.id = id;
      this.profile = profile;
      this.size = size;
    }

    /** Returns whether the executor may run a task that needs this size. */
    boolean suits(MemorySize needed) {
      return !isSpared && size.isAtLeast(needed);
    }

    /** Like {@link #suits}, but includes a resize that has begun. A resize leaves the heap and the pool as they are. */
    boolean willSuit(MemorySize needed) {
      return suits(needed) || (!isSpared && isResizing && size.heap >= needed.heap && size.pool >= needed.pool);
    }
  }

  private final ProfileSizes memory;
  private final Map<String, Executor> executors = new HashMap<>();
  /** The results of {@link #suitable}, which many tasks share. */
  private final Map<List<Long>, Set<String>> cache = new HashMap<>();
  /** The size that each profile was last found unable to provide. */
  private final Map<Integer, MemorySize> hopeless = new HashMap<>();
  private int resized;

  ExecutorSizes(ProfileSizes memory) {
    this.memory = memory;
  }

  /** Returns null if the executor is unknown. */
  public Executor get(String id) {
    return executors.get(id);
  }

  Executor getOrAdd(String id, int profile) {
    return executors.computeIfAbsent(id, key -> new Executor(id, profile, memory.configured(profile)));
  }

  void remove(String id) {
    executors.remove(id);
    cache.clear();
  }

  /** Records that the executor is being removed, so that no task waits for it. */
  public void onRemoving(Executor executor) {
    executor.isRemoved = true;
    executor.isCurrent = false;
    cache.clear();
  }

  /** Undoes {@link #onRemoving}. */
  void onKept(Executor executor) {
    executor.isRemoved = false;
    executor.isCurrent = true;
    cache.clear();
  }

  /** Records that the profile has returned to a smaller size. */
  void onGrowthUndone(int profile) {
    current(profile).forEach(executor -> executor.predatesUndo = true);
  }

  /** Keeps tasks that ran out of memory away from these executors, until the time is over or the profile can provide no other. */
  void spare(int profile, Set<String> ids, long nowMs) {
    executors.values().stream().filter(executor -> executor.profile == profile && ids.contains(executor.id)).forEach(executor -> {
      executor.isSpared = true;
      executor.sparedAtMs = nowMs;
    });
    cache.clear();
  }

  /** Applies a list, without the executors that have been {@code lost} since it was requested. */
  void update(PodList pods, Set<String> lost, long nowMs) {
    executors.values().forEach(executor -> executor.isCurrent = false);
    for (PodList.Entry listed : pods.entries) {
      if (memory.canGrow(listed.profile) && !lost.contains(listed.executor)) {
        observe(getOrAdd(listed.executor, listed.profile), listed, nowMs);
      }
    }
    // A registered executor stays until its loss, which needs its size. One whose create was withdrawn has no loss.
    executors.values().removeIf(executor -> !executor.isCurrent && !executor.isObserved);
    cache.clear();
  }

  private void observe(Executor executor, PodList.Entry listed, long nowMs) {
    executor.isCurrent = !executor.isRemoved;
    executor.isSpared &= nowMs - executor.sparedAtMs < SPARE_MS;
    if (!listed.isResizing) {
      executor.resizingSinceMs = null;
    } else if (executor.resizingSinceMs == null) {
      executor.resizingSinceMs = nowMs;
    }
    executor.isResizing = executor.resizingSinceMs != null && nowMs - executor.resizingSinceMs < RESIZE_PATIENCE_MS;
    // Until its pod exists, an executor can return to a smaller size. Later, only a restarted Evenkeel omits the heap and the pool.
    MemorySize known = executor.isObserved ? executor.size : memory.configured(executor.profile);
    MemorySize size = new MemorySize(listed.heap == null ? known.heap : listed.heap, listed.limit == null ? known.limit : listed.limit,
        listed.pool == null ? known.pool : listed.pool);
    if (executor.isObserved && size.limit > known.limit && !executor.wasResized) {
      executor.wasResized = true;
      resized++;
    }
    executor.size = size;
    executor.isObserved |= listed.hasPod;
    executor.lacksOverhead = executor.isObserved && listed.limit != null && memory.lacksOverhead(executor.profile, size);
  }

  /** Returns the profile's executors that are not leaving, including those that have not registered yet. */
  List<Executor> current(int profile) {
    return executors.values().stream().filter(executor -> executor.isCurrent && executor.profile == profile).collect(Collectors.toList());
  }

  /** Returns whether one of the profile's current executors has at least this size, even if it is spared. */
  boolean hasAtLeast(int profile, MemorySize size) {
    return current(profile).stream().anyMatch(executor -> executor.size.isAtLeast(size));
  }

  /** Returns the ids of the profile's current executors that may run a task that needs this size. */
  public Set<String> suitable(int profile, MemorySize size) {
    return cache.computeIfAbsent(List.of((long) profile, size.heap, size.limit, size.pool), key -> current(profile).stream()
        .filter(executor -> executor.suits(size)).map(executor -> executor.id).collect(Collectors.toSet()));
  }

  /** Records a size that the profile cannot provide, or null if there is none. The spared executors are then tried first. */
  void setHopeless(int profile, MemorySize size) {
    if (size != null && current(profile).stream().anyMatch(executor -> executor.isSpared)) {
      current(profile).forEach(executor -> executor.isSpared = false);
      cache.clear();
      hopeless.remove(profile);
    } else {
      hopeless.put(profile, size);
    }
  }

  /** Describes the profile's executors that may run a task that needs this size. {@code isExcluded} applies to them all. */
  Candidates candidates(int profile, MemorySize size, Predicate<String> isBusy, boolean isExcluded) {
    Candidates candidates = new Candidates();
    Set<String> ids = suitable(profile, size);
    for (String id : ids) {
      candidates.isAnyBusy |= isBusy.test(id);
      candidates.progressAtMs = Math.max(candidates.progressAtMs, executors.get(id).progressAtMs);
    }
    // The demand combines all tasks, and the profile may still be able to provide for those that need less.
    boolean isUnavailable = hopeless.get(profile) != null && (size.isAtLeast(hopeless.get(profile)) || !memory.grown(profile).isAtLeast(size));
    boolean hasPod = ids.stream().anyMatch(id -> executors.get(id).isObserved);
    // An executor that is excluded for the task still counts as large enough, so no other is provided.
    candidates.isHopeless = hasPod ? isExcluded : isUnavailable;
    return candidates;
  }

  /** Returns how many executors have been resized in place. */
  int resized() {
    return resized;
  }
}
