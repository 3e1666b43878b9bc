package org.apache.spark.scheduler.cluster.evenkeel.common;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashSet;
import java.util.Set;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups.Group;
import org.slf4j.Logger;
import scala.Option;

/**
 * Reads the fleet's status, and logs why a group is below its target. With spark.evenkeel.abortJobs, which is the default
 * for a master, it also aborts the jobs of a group that Evenkeel reports as blocked.
 */
final class GroupMonitor {
  private static final Logger LOG = Loggers.of(GroupMonitor.class);
  private static final String CANNOT_START = "Executors can't start: ";
  private static final Set<String> BACKOFF_REASONS = Set.of("backoff", "probe_failed");
  /** {@code PoolQueue} handles these. */
  private static final Set<String> POOL_REASONS = Set.of("pool_wait", "pool_unreachable");

  private final TaskSchedulerImpl scheduler;
  private final Groups groups;
  private final Fleet fleet;
  private final FleetSource metrics;
  private final Policies policies;
  private final Redactor redactor;
  private Set<String> avoidedNodes = Set.of();

  GroupMonitor(TaskSchedulerImpl scheduler, Groups groups, Fleet fleet, FleetSource metrics) {
    this.scheduler = scheduler;
    this.groups = groups;
    this.fleet = fleet;
    this.metrics = metrics;
    this.policies = new Policies(scheduler.sc().conf());
    this.redactor = new Redactor(scheduler.sc().conf());
  }

  /** Reads the status of all groups, and reports what keeps them below their targets. */
  void poll() {
    fleet.withStatus(status -> {
      metrics.update(status.path("groups"));
      logAvoidedNodes(status.path("nodes_left_out"));
      for (Group group : groups.active()) {
        JsonNode groupStatus = status.path("groups").path(group.name());
        for (String explanation : group.shortfall.update(groupStatus, Timer.nowMs())) {
          long ready = groupStatus.path("ready").asLong();
          long desired = groupStatus.path("desired").asLong();
          // A pod may still be starting after the target has fallen.
          if (ready < desired) {
            LOG.warn("There are fewer executors than requested ({}); ResourceProfile Id {} has {} of {}", redactor.message(explanation),
                group.profile.id(), ready, desired);
          }
        }
        if (!isOverQuota(groupStatus)) {
          group.overQuotaSinceMs = null;
        } else if (group.overQuotaSinceMs == null) {
          group.overQuotaSinceMs = Timer.nowMs();
        }
        abortIfStartsFail(group, groupStatus.path("blocked"));
        abortIfPermanent(group, groupStatus.path("blocked"));
      }
    });
  }

  private static boolean isOverQuota(JsonNode group) {
    return group.path("unmet").has("quota") || group.path("unmet").has("waiting_for_claim") || group.path("queued").asLong() > 0;
  }

  /** Like {@link #poll}, but checks only for groups whose executors cannot start. */
  void checkStarts() {
    if (policies.abortsJobs) {
      fleet.withStatus(status -> groups.active()
          .forEach(group -> abortIfStartsFail(group, status.path("groups").path(group.name()).path("blocked"))));
    }
  }

  private void logAvoidedNodes(JsonNode nodes) {
    Set<String> current = new HashSet<>();
    nodes.fieldNames().forEachRemaining(current::add);
    for (String node : current) {
      if (!avoidedNodes.contains(node)) {
        LOG.warn("New executors avoid node {} for a while, because executors fail there but not on other nodes{}", node,
            policies.isAllocator ? " (" + Policies.AVOID_FAILING_NODES + ")" : "");
      }
    }
    avoidedNodes = current;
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
   * Aborts the jobs of a group that is in backoff and has no executor. A master does so at once. The allocator does so
   * once per failed probe, so that a job that is submitted after a fault waits for the next probe.
   */
  private void abortIfStartsFail(Group group, JsonNode blocked) {
    if (!policies.abortsJobs || !BACKOFF_REASONS.contains(blocked.path("reason").asText())) {
      return;
    }
    String error = group.lastStartError;
    String reason = CANNOT_START + (error == null ? redactor.message(blocked.path("message").asText()) : error);
    if (!policies.isAllocator) {
      abort(group, reason);
    } else if (blocked.path("failed_probes").asInt() > 0 && blocked.path("since").asLong() != group.failedProbeAt) {
      group.failedProbeAt = blocked.path("since").asLong();
      abortTaskSets(group, reason);
    }
  }

  /** Waits for a second poll, because an API server that has just started can deny requests for a moment. */
  private void abortIfPermanent(Group group, JsonNode blocked) {
    String reason = blocked.path("reason").asText();
    boolean wasPermanent = group.isBlockedPermanently;
    group.isBlockedPermanently = blocked.path("permanent").asBoolean() && !POOL_REASONS.contains(reason);
    if (group.isBlockedPermanently) {
      if (wasPermanent && policies.abortsJobs) {
        abort(group, CANNOT_START + redactor.message(blocked.path("message").asText()));
      }
    } else if (!BACKOFF_REASONS.contains(reason)) {
      // Executors may start again, or none are requested, so let the next job try.
      group.failure = group.poolFailure;
    }
  }
}
