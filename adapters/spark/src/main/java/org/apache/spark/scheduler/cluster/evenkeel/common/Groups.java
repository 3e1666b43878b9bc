package org.apache.spark.scheduler.cluster.evenkeel.common;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.spark.resource.ResourceProfile;

/** Tracks one executor group per resource profile. */
public final class Groups {
  public static final int DEFAULT_PROFILE = 0;

  /** The executors of a resource profile. */
  public static final class Group {
    public final ResourceProfile profile;
    /** The group's definition in the fleet file; null unless the group is part of the fleet. */
    public volatile ObjectNode spec;
    public volatile int target;
    /** The error of the most recent executor that failed to start. */
    volatile String lastStartError;
    /** Whether repeated start failures have put the group into backoff, where Evenkeel tries one executor at a time. */
    volatile boolean inBackoff;
    /** The reason why the group cannot get any executors, or null. */
    public volatile String failure;
    /** The failure that {@code PoolQueue} has set and will clear, or null. */
    public String poolFailure;
    /** Since when, on {@link Timer}'s clock, a quota has refused the group's pods, or null. A queue or a fixed number of claims acts as a quota. */
    public volatile Long overQuotaSinceMs;
    /** The number of pods that wait at a scheduling gate. */
    public volatile int queuedPods;
    final Shortfall shortfall = new Shortfall();
    /** Whether the latest status showed the group as blocked for a reason that waiting cannot resolve. */
    boolean isBlockedPermanently;
    /** The time, on Evenkeel's clock, of the latest failed probe for which jobs were aborted. */
    long failedProbeAt = -1;

    private Group(ResourceProfile profile) {
      this.profile = profile;
    }

    public String name() {
      return profile.id() == DEFAULT_PROFILE ? "executors" : "profile-" + profile.id();
    }

    /** Clears the recorded errors, because an executor has started. */
    void onExecutorStarted() {
      lastStartError = null;
      failure = null;
    }
  }

  private final Map<Integer, Group> groups = new ConcurrentHashMap<>();

  Group getOrCreate(ResourceProfile profile) {
    return groups.computeIfAbsent(profile.id(), id -> new Group(profile));
  }

  /** Returns the group of this profile, or null. */
  public Group get(int profile) {
    return groups.get(profile);
  }

  Collection<Group> all() {
    return groups.values();
  }

  /** Returns the group with this name, or all groups if the name is missing. */
  public List<Group> named(JsonNode name) {
    return groups.values().stream().filter(group -> name.isMissingNode() || group.name().equals(name.asText())).collect(Collectors.toList());
  }

  /** Returns the groups that have been added to the fleet. */
  public List<Group> active() {
    return groups.values().stream().filter(group -> group.spec != null).collect(Collectors.toList());
  }
}
