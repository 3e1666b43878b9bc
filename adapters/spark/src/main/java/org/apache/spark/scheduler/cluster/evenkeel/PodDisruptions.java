package org.apache.spark.scheduler.cluster.evenkeel;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodCondition;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import org.apache.spark.SparkConf;
import org.apache.spark.util.ThreadUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drains the executors whose pods the cluster is removing. Spark replaces the loss reason of a drained executor with the
 * drain's message, so this class first reads the cause from the pod.
 */
final class PodDisruptions {
  private static final Logger LOG = LoggerFactory.getLogger(PodDisruptions.class);
  private static final Set<String> CONDITIONS = Set.of("DisruptionTarget", "TerminationTarget");
  /** Disruptions that fail the pod. Spark never charges a drained executor's tasks, so a drain would evade the bound on free retries. */
  private static final Set<String> NODE_LOSSES = Set.of("TerminationByKubelet", "DeletionByPodGC");

  /** Its threads end when they are idle. */
  private final ExecutorService threads = ThreadUtils.newDaemonCachedThreadPool("evenkeel-disruptions", 4, 10);
  private final ExecutorTracker executors;
  private final Function<String, Pod> pods;
  private final boolean isEnabled;
  private final Redactor redactor;

  /** {@code pods} reads an executor's pod, and returns null if it does not exist. */
  PodDisruptions(SparkConf conf, ExecutorTracker executors, Function<String, Pod> pods) {
    this.executors = executors;
    this.pods = pods;
    this.isEnabled = new Policies(conf).drainsDisrupted;
    this.redactor = new Redactor(conf);
  }

  void onDisrupted(String id) {
    if (isEnabled) {
      threads.execute(() -> drain(id));
    }
  }

  private void drain(String id) {
    Pod pod;
    try {
      pod = pods.apply(id);
    } catch (RuntimeException e) {
      LOG.debug("Failed to read the pod of executor {}", id, e);
      executors.drain(id, "Evenkeel: the cluster is removing its pod");
      return;
    }
    if (pod == null) {
      return; // The lost notice will give the cause.
    }
    for (PodCondition condition : pod.getStatus().getConditions()) {
      if (CONDITIONS.contains(condition.getType()) && "True".equals(condition.getStatus())) {
        String message = "Evenkeel: its pod is disrupted (" + condition.getReason() + ")"
            + (condition.getMessage() == null ? "" : ": " + redactor.message(condition.getMessage()));
        if (NODE_LOSSES.contains(String.valueOf(condition.getReason()))) {
          executors.explainDecommission(id, message);
        } else {
          executors.drain(id, message);
        }
        return;
      }
    }
    executors.drain(id, pod.getMetadata().getDeletionTimestamp() == null
        ? "Evenkeel: its disruption was announced"
        : "Evenkeel: another client deleted its pod");
  }
}
