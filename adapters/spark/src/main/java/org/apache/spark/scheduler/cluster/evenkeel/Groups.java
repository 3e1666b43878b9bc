package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.SparkContext;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Tracks one executor group per resource profile. If a group's executors cannot start, aborts the jobs that need them
 * and reports the reason.
 */
final class Groups {
  static final int DEFAULT_PROFILE = 0;
  private static final Logger LOG = LoggerFactory.getLogger(Groups.class);
  /** Reasons for a difference from the target that resolve without intervention. */
  private static final Set<String> TRANSIENT_REASONS =
      Set.of("excess", "ramp", "starting", "waiting_for_answer", "waiting_for_registration", "waiting_for_schedule");

  /** The executors of a resource profile. */
  static final class Group {
    final ResourceProfile profile;
    /** The group's definition in the fleet file; null until Evenkeel has accepted it. */
    volatile ObjectNode spec;
    volatile int target;
    /** The error of the most recent executor that failed to start. */
    volatile String lastStartError;
    /** Whether repeated start failures have put the group into backoff, where Evenkeel tries one executor at a time. */
    volatile boolean inBackoff;
    /** The reason why the group cannot get any executors, or null. */
    volatile String failure;
    /** The reason why the group is below its target, as last observed and as last logged. */
    private String lastPendingReason = "";
    private String loggedPendingReason = "";

    private Group(ResourceProfile profile) {
      this.profile = profile;
    }

    String name() {
      return profile.id() == DEFAULT_PROFILE ? "executors" : "profile-" + profile.id();
    }

    /** Clears the recorded errors, because an executor has started. */
    void onExecutorStarted() {
      lastStartError = null;
      failure = null;
    }
  }

  private final TaskSchedulerImpl scheduler;
  private final SparkContext sc;
  private final Map<Integer, Group> groups = new ConcurrentHashMap<>();

  Groups(TaskSchedulerImpl scheduler, SparkContext sc) {
    this.scheduler = scheduler;
    this.sc = sc;
  }

  Group getOrCreate(ResourceProfile profile) {
    return groups.computeIfAbsent(profile.id(), id -> new Group(profile));
  }

  /** Returns the group of this profile, or null. */
  Group get(int profile) {
    return groups.get(profile);
  }

  Collection<Group> all() {
    return groups.values();
  }

  /** Returns the group with this name, or all groups if the name is missing. */
  List<Group> named(JsonNode name) {
    return groups.values().stream().filter(group -> name.isMissingNode() || group.name().equals(name.asText())).toList();
  }

  /** Returns the groups that have been added to the fleet. */
  List<Group> active() {
    return groups.values().stream().filter(group -> group.spec != null).toList();
  }

  /** Aborts the jobs that need this group's executors. Later jobs are aborted too, until the failure is cleared. */
  void abort(Group group, String reason) {
    if (!reason.equals(group.failure)) {
      LOG.error("{}", reason);
    }
    group.failure = reason;
    abortTaskSets(group, reason);
  }

  /** Aborts the jobs that need executors of a failed group. */
  void abortUnschedulableJobs() {
    for (Group group : groups.values()) {
      String reason = group.failure;
      if (reason != null) {
        abortTaskSets(group, reason);
      }
    }
  }

  private void abortTaskSets(Group group, String reason) {
    synchronized (scheduler) {
      for (TaskSetManager tasks : CollectionConverters.asJava(scheduler.rootPool().getSortedTaskSetQueue())) {
        // Tasks with a task-only profile may run on the default executors.
        if (!tasks.isZombie() && sc.resourceProfileManager().canBeScheduled(tasks.taskSet().resourceProfileId(), group.profile.id())) {
          tasks.abort(reason, Option.empty());
        }
      }
    }
  }

  /**
   * Aborts the jobs of groups that are in backoff and have no running or pending executor. These jobs would otherwise
   * wait forever.
   */
  void abortIfStartsFail(JsonNode status) {
    for (Group group : active()) {
      if (group.inBackoff && group.target > 0 && status.path(group.name()).path("counting").asInt() == 0) {
        abort(group, "Executors can't start: " + (group.lastStartError == null ? "too many executors have failed" : group.lastStartError));
      }
    }
  }

  /** Logs why a group is below its target, once two consecutive polls have shown the same reason. */
  void reportShortfalls(JsonNode status) {
    for (Group group : active()) {
      JsonNode unmet = status.path(group.name()).path("unmet");
      List<String> reasons = new ArrayList<>();
      unmet.fields().forEachRemaining(entry -> {
        String message = entry.getValue().path("says").path(0).path("says").asText();
        if (!message.isEmpty() || !TRANSIENT_REASONS.contains(entry.getKey())) {
          reasons.add(entry.getKey().replace('_', ' ') + (message.isEmpty() ? "" : ": " + message));
        }
      });
      String reason = String.join("; ", reasons);
      if (reason.equals(group.lastPendingReason) && !reason.equals(group.loggedPendingReason) && !reason.isEmpty()) {
        group.loggedPendingReason = reason;
        LOG.warn("There are fewer executors than requested ({})", reason);
        JsonNode counts = status.path(group.name());
        boolean noPods = counts.path("counting").asInt() == counts.path("by_class").path("requested").asInt();
        // Missing RBAC permissions are permanent, whereas an unavailable webhook or API server recovers.
        if (noPods && unmet.has("not_permitted") && reason.contains("cannot create resource")) {
          abort(group, "Executors can't start: " + reason);
        }
      }
      group.lastPendingReason = reason;
      if (reason.isEmpty()) {
        // Nothing blocks executors any longer, or none are requested, so let the next job try again.
        group.loggedPendingReason = "";
        group.failure = null;
      }
    }
  }
}
