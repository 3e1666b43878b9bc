package org.apache.spark.scheduler.cluster.evenkeel.allocator.actions;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodCondition;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorTracker;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.scheduler.cluster.evenkeel.common.Redactor;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.util.ThreadUtils;
import org.slf4j.Logger;

/**
 * Drains the executors whose pods the cluster is removing. Spark replaces the loss reason of a drained executor with the
 * drain's message, so this class first reads the cause from the pod.
 *
 * <p>With spark.decommission.enabled, the pod's preStop script signals the executor to decommission itself. If the driver does
 * the same at that moment, it refuses the executor's request, the signal counts as unhandled, and the executor exits at once.
 * This class then only supplies the cause, and drains the executor only if its pod is not deleted after all.
 *
 * <p>With spark.evenkeel.decommission.enabled, there is no such script, and the {@link Decommissioner} drains the executor.
 */
public final class PodDisruptions {
  private static final Logger LOG = Loggers.of(PodDisruptions.class);
  private static final Set<String> CONDITIONS = Set.of("DisruptionTarget", "TerminationTarget");
  /** Disruptions that fail the pod. Spark never charges a drained executor's tasks, so a drain would evade the bound on free retries. */
  private static final Set<String> NODE_LOSSES = Set.of("TerminationByKubelet", "DeletionByPodGC");
  /** How long after the announcement of a disruption the pod's deletion is expected. */
  private static final Duration DELETION_TIMEOUT = Duration.ofSeconds(10);

  /** Its threads end when they are idle. */
  private final ExecutorService threads = ThreadUtils.newDaemonCachedThreadPool("evenkeel-disruptions", 8, 10);
  private final ExecutorTracker executors;
  /** Null unless spark.evenkeel.decommission.enabled is set. */
  private final Decommissioner decommissioner;
  private final Function<String, Pod> pods;
  private final Timer timer;
  private final boolean isEnabled;
  private final boolean hasPreStopScript;
  private final Redactor redactor;

  /** {@code pods} reads an executor's pod, and returns null if it does not exist. */
  public PodDisruptions(SparkConf conf, ExecutorTracker executors, Decommissioner decommissioner, Timer timer, Function<String, Pod> pods) {
    this.executors = executors;
    this.decommissioner = decommissioner;
    this.pods = pods;
    this.isEnabled = new Policies(conf).drainsDisrupted;
    this.timer = timer;
    this.hasPreStopScript = decommissioner == null && conf.getBoolean("spark.decommission.enabled", false);
    this.redactor = new Redactor(conf);
  }

  public void onDisrupted(String id) {
    if (isEnabled) {
      threads.execute(() -> handle(id, false));
    }
  }

  private void handle(String id, boolean isOverdue) {
    Pod pod;
    try {
      pod = pods.apply(id);
    } catch (RuntimeException e) {
      LOG.debug("Failed to read the pod of executor {}", id, e);
      drain(id, "Evenkeel: the cluster is removing its pod", null, false);
      return;
    }
    if (pod == null) {
      return; // The lost notice will give the cause.
    }
    boolean isDeleted = pod.getMetadata().getDeletionTimestamp() != null;
    String message = isDeleted ? "Evenkeel: another client deleted its pod" : "Evenkeel: its disruption was announced";
    boolean isNodeLoss = false;
    for (PodCondition condition : pod.getStatus().getConditions()) {
      if (CONDITIONS.contains(condition.getType()) && "True".equals(condition.getStatus())) {
        message = "Evenkeel: its pod is disrupted (" + condition.getReason() + ")"
            + (condition.getMessage() == null ? "" : ": " + redactor.message(condition.getMessage()));
        isNodeLoss = NODE_LOSSES.contains(String.valueOf(condition.getReason()));
        break;
      }
    }
    if (isNodeLoss || (isDeleted && hasPreStopScript)) {
      executors.explainDecommission(id, message);
    } else {
      drain(id, message, pod.getMetadata().getDeletionGracePeriodSeconds(), isOverdue);
    }
  }

  /** Drains the executor, unless its preStop script may be about to run. In that case, checks the pod again later. */
  private void drain(String id, String message, Long deletionSeconds, boolean isOverdue) {
    if (decommissioner != null) {
      decommissioner.onDisrupted(id, message, deletionSeconds);
    } else if (isOverdue || !hasPreStopScript) {
      executors.drain(id, message);
    } else if (!executors.isLost(id)) {
      executors.explainDecommission(id, message);
      timer.after(DELETION_TIMEOUT, () -> threads.execute(() -> handle(id, true)));
    }
  }
}
