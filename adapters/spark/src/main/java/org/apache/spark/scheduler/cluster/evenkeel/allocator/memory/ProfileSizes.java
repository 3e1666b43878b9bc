package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.PodList;

/**
 * The size of each resource profile's new executors. Evenkeel knows nothing about heaps, so it gets
 * each size as a step: a memory limit and the heap that goes with it. If the cluster has no place
 * for a size, Evenkeel returns to an earlier one (MORE). Any thread may use this class.
 */
public final class ProfileSizes {
  public static final String SETTING = "spark.evenkeel.executor.maxMemory";
  public static final double FACTOR = 1.5;

  private static final class Profile {
    /** The size of the pod that Spark builds. */
    MemorySize configured;

    /** The heap for each larger memory limit. */
    final NavigableMap<Long, Long> steps = new TreeMap<>();

    /**
     * The largest limit that the cluster is known to accept, while Evenkeel tries no larger one.
     */
    long ceiling = Long.MAX_VALUE;

    /** The limit to which a webhook has lowered a larger pod. */
    long admitted = Long.MAX_VALUE;

    /** Why the cluster has last refused a size, or null. */
    String refusal;

    /** Returns whether a step was above the limit. */
    boolean lowerTo(long limit) {
      return steps.keySet().removeIf(step -> step > limit);
    }

    MemorySize grown() {
      return steps.isEmpty()
          ? configured
          : configured.max(new MemorySize(steps.lastEntry().getValue(), steps.lastKey()));
    }
  }

  /** The setting in bytes, or 0 if it is absent. */
  public final long max;

  /** The profiles that can grow, by id. */
  private final Map<Integer, Profile> profiles = new TreeMap<>();

  public ProfileSizes(long max) {
    this.max = max;
  }

  /** Lets the profile grow from this size. */
  public synchronized void setConfigured(int profileId, MemorySize size) {
    profiles.computeIfAbsent(profileId, id -> new Profile()).configured = size;
  }

  /** Returns whether the setting applies to the profile's executors. */
  public synchronized boolean canGrow(int profileId) {
    return profiles.containsKey(profileId);
  }

  public synchronized MemorySize configured(int profileId) {
    return profiles.get(profileId).configured;
  }

  /** Returns the size of new executors. */
  public synchronized MemorySize grown(int profileId) {
    return profiles.get(profileId).grown();
  }

  /** Returns the sizes to which the profile has grown, smallest first. */
  public synchronized List<MemorySize> steps(int profileId) {
    Profile profile = profiles.get(profileId);
    List<MemorySize> steps = new ArrayList<>();
    profile.steps.forEach(
        (limit, heap) -> steps.add(new MemorySize(Math.max(heap, profile.configured.heap), limit)));
    return steps;
  }

  /**
   * Raises the profile's size after an executor of size {@code failed} ran out of memory. Returns
   * whether the size has changed. Several executors that fail at the same size cause only one
   * increase.
   */
  public synchronized boolean grow(int profileId, MemorySize failed, Shortage shortage) {
    Profile profile = profiles.get(profileId);
    MemorySize grown = profile.grown();
    long maxLimit = Math.max(grown.limit, Math.min(max, profile.ceiling));
    MemorySize next;
    if (shortage == Shortage.CONTAINER) {
      next = grown.max(new MemorySize(0, Math.min(maxLimit, (long) (failed.limit * FACTOR))));
    } else {
      // The memory outside the heap stays the same. At the maximum, the heap may take what was
      // added to that memory earlier.
      long maxHeap = maxLimit - (profile.configured.limit - profile.configured.heap);
      long wanted = Math.min((long) (failed.heap * FACTOR), maxHeap);
      long heap = Math.max(grown.heap, wanted / MemorySize.MIB * MemorySize.MIB);
      next = new MemorySize(heap, Math.min(maxLimit, grown.limit + heap - grown.heap));
    }
    if (grown.isAtLeast(next)) {
      return false;
    }
    profile.steps.put(next.limit, next.heap);
    return true;
  }

  /** Applies a refusal, or null for none. Returns whether that has lowered the profile's size. */
  public synchronized boolean setRefusal(int profileId, PodList.Refusal refusal) {
    Profile profile = profiles.get(profileId);
    profile.ceiling = profile.admitted;
    if (refusal == null) {
      return false;
    }
    long accepted = refusal.instead == null ? profile.configured.limit : refusal.instead;
    if (!refusal.canRetry) {
      profile.ceiling = Math.min(accepted, profile.admitted);
    }
    profile.refusal = refusal.message;
    return profile.lowerTo(accepted);
  }

  /**
   * Returns whether a pod has got a larger heap without the memory for it, as it does if a webhook
   * sets its limit.
   */
  public synchronized boolean lacksOverhead(int profileId, MemorySize size) {
    MemorySize configured = configured(profileId);
    return size.heap > configured.heap
        && size.limit - size.heap < configured.limit - configured.heap;
  }

  /**
   * Gives up the sizes above the limit that the cluster has given a larger pod. Returns whether
   * that has lowered the profile's size.
   */
  public synchronized boolean setAdmitted(int profileId, long limit) {
    Profile profile = profiles.get(profileId);
    profile.admitted = Math.min(profile.admitted, limit);
    profile.ceiling = Math.min(profile.ceiling, limit);
    profile.refusal =
        "the cluster has lowered the memory limit of a larger pod to " + MemorySize.quantity(limit);
    return profile.lowerTo(limit);
  }

  /** Returns why the cluster has refused sizes, for each profile the latest reason. */
  public synchronized List<String> refusals() {
    return profiles.values().stream()
        .map(profile -> profile.refusal)
        .filter(Objects::nonNull)
        .collect(Collectors.toList());
  }

  /** Says what keeps the profile from growing, for messages. */
  public synchronized String describeLimit(int profileId) {
    Profile profile = profiles.get(profileId);
    return profile.ceiling < max
        ? profile.refusal
        : SETTING + " (" + MemorySize.format(max) + ") allows no larger executor";
  }
}
