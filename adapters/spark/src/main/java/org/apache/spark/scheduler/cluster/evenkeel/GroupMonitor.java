package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.evenkeel.Groups.Group;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;

/** Logs why a group is below its target. If its executors cannot start, aborts the jobs that need them, with the reason. */
final class GroupMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(GroupMonitor.class);
  /** Reasons for a difference from the target that resolve without intervention. */
  private static final Set<String> TRANSIENT_REASONS =
      Set.of("excess", "ramp", "starting", "waiting_for_answer", "waiting_for_registration", "waiting_for_schedule");

  private final TaskSchedulerImpl scheduler;
  private final Groups groups;
  private final Fleet fleet;

  GroupMonitor(TaskSchedulerImpl scheduler, Groups groups, Fleet fleet) {
    this.scheduler = scheduler;
    this.groups = groups;
    this.fleet = fleet;
  }

  /** Reads the status of all groups, and reports what keeps them below their targets. */
  void poll() {
    withStatus(status -> {
      abortIfStartsFail(status);
      reportShortfalls(status);
    });
  }

  /** Like {@link #poll}, but checks only for groups whose executors cannot start. */
  void checkStarts() {
    withStatus(this::abortIfStartsFail);
  }

  private void withStatus(Consumer<JsonNode> consumer) {
    try {
      consumer.accept(fleet.call("GET", "/v1/fleet", null).path("groups"));
    } catch (IOException e) {
      LOG.debug("Failed to read the fleet status", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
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
    for (Group group : groups.all()) {
      String reason = group.failure;
      if (reason != null) {
        abortTaskSets(group, reason);
      }
    }
  }

  private void abortTaskSets(Group group, String reason) {
    synchronized (scheduler) {
      for (TaskSetManager tasks : Scala.toList(scheduler.rootPool().getSortedTaskSetQueue())) {
        // Tasks with a task-only profile may run on the default executors.
        if (!tasks.isZombie() && scheduler.sc().resourceProfileManager().canBeScheduled(tasks.taskSet().resourceProfileId(), group.profile.id())) {
          tasks.abort(reason, Option.empty());
        }
      }
    }
  }

  /**
   * Aborts the jobs of groups that are in backoff and have no running or pending executor. These jobs would otherwise
   * wait forever.
   */
  private void abortIfStartsFail(JsonNode status) {
    for (Group group : groups.active()) {
      if (group.inBackoff && group.target > 0 && status.path(group.name()).path("counting").asInt() == 0) {
        abort(group, "Executors can't start: " + (group.lastStartError == null ? "too many executors have failed" : group.lastStartError));
      }
    }
  }

  /** Logs why a group is below its target, once two consecutive polls have shown the same reason. */
  private void reportShortfalls(JsonNode status) {
    for (Group group : groups.active()) {
      JsonNode unmet = status.path(group.name()).path("unmet");
      List<String> reasons = new ArrayList<>();
      unmet.fields().forEachRemaining(entry -> {
        // The status does not include the error of a failed list.
        String fallback = entry.getKey().equals("not_synced") ? fleet.lastDiagnostic() : "";
        String message = entry.getValue().path("says").path(0).path("says").asText(fallback);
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
        group.failure = group.poolFailure;
      }
    }
  }
}
