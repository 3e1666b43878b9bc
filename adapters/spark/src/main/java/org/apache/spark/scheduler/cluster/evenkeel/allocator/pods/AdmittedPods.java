package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.dsl.PodResource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerExecutorAdded;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.util.ThreadUtils;
import org.slf4j.Logger;

/** Makes the requests to the API server that lossless decommissioning needs, because the pods may differ from their template. */
public final class AdmittedPods extends SparkListener {
  private static final Logger LOG = Loggers.of(AdmittedPods.class);
  /** Evenkeel deletes the pod of an executor that has exited well within this time. */
  private static final Duration DELETION_TIMEOUT = Duration.ofSeconds(30);

  /** Its threads end when they are idle. */
  private final ExecutorService threads = ThreadUtils.newDaemonCachedThreadPool("evenkeel-pods", 16, 10);
  private final Function<String, PodResource> pods;
  private final Consumer<String> dismiss;
  private final Timer timer;
  private final SparkConf conf;
  private final long sparkGraceSeconds;
  /** Ends well before Spark and Evenkeel delete the pod of a removed executor. */
  private final Duration exitTimeout;
  private final Map<Integer, Long> storageLimits = new ConcurrentHashMap<>();
  private volatile boolean haveSidecars;
  private final Set<String> undeleted = ConcurrentHashMap.newKeySet();

  /** {@code pods} returns the pod of an executor. {@code dismiss} marks the end of an executor as intended. */
  public AdmittedPods(SparkConf conf, Timer timer, Function<String, PodResource> pods, Consumer<String> dismiss) {
    this.dismiss = dismiss;
    this.pods = pods;
    this.timer = timer;
    this.conf = conf;
    this.sparkGraceSeconds = DecommissionSetup.sparkGraceSeconds(conf);
    this.exitTimeout = AllocatorPods.deleteDelay(conf).dividedBy(2);
  }

  /** {@link HookAdmission} may change the setting. */
  private long graceSeconds() {
    return new Policies(conf).decommissionGracePeriod.toSeconds();
  }

  /** Returns the ephemeral storage that a pod of the profile may use. A LimitRange or a webhook may have set that limit. */
  public long storageLimit(int profile) {
    return storageLimits.getOrDefault(profile, Holding.UNLIMITED);
  }

  public boolean haveSidecars() {
    return haveSidecars;
  }

  /** Returns whether a sidecar keeps the pod of a removed executor running, because its deletion keeps failing. */
  public boolean isDeletionOverdue() {
    return !undeleted.isEmpty();
  }

  private void checkDeletion(String id) {
    timer.after(DELETION_TIMEOUT, () -> request(id, () -> {
      boolean remains = true;
      try {
        Pod pod = pods.apply(id).get();
        remains = pod != null && !pod.isMarkedForDeletion() && "Running".equals(pod.getStatus().getPhase());
        if (!remains) {
          undeleted.remove(id);
        } else if (undeleted.add(id)) {
          LOG.warn("Executor {} has exited, but its pod has not been deleted, and a sidecar keeps it running", id);
        }
      } finally {
        if (remains) {
          checkDeletion(id);
        }
      }
    }));
  }

  @Override
  public void onExecutorAdded(SparkListenerExecutorAdded added) {
    int profile = added.executorInfo().resourceProfileId();
    request(added.executorId(), () -> {
      Pod pod = storageLimits.containsKey(profile) ? null : pods.apply(added.executorId()).get();
      if (pod != null) {
        storageLimits.put(profile, storageLimit(pod));
        if (hasSidecar(pod)) {
          haveSidecars = true;
        }
      }
    });
  }

  /** The kubelet compares a pod's volumes with the sum of its containers' limits. */
  public static long storageLimit(Pod pod) {
    return pod.getSpec().getContainers().stream().filter(container -> container.getResources() != null)
        .map(container -> container.getResources().getLimits()).filter(Objects::nonNull)
        .map(limits -> limits.get("ephemeral-storage")).filter(Objects::nonNull)
        .map(limit -> Quantity.getAmountInBytes(limit).longValue()).reduce(Long::sum).orElse(Holding.UNLIMITED);
  }

  /**
   * An executor that hangs does not exit when Spark removes it, and its preStop hook would keep the pod's node and quota for the
   * whole grace period. This deletes such a pod with the period that it would have under Spark's allocator. It must be the first
   * deletion, because a kubelet that is running the hook ignores a shorter period.
   */
  @Override
  public void onExecutorRemoved(SparkListenerExecutorRemoved removed) {
    String id = removed.executorId();
    limitTermination(id);
    if (haveSidecars && new Policies(conf).scalesIn) {
      checkDeletion(id);
    }
    // A decommissioned executor has been responding, and may only be slow to exit.
    if (String.valueOf(removed.reason()).contains("decommission") || sparkGraceSeconds >= graceSeconds()) {
      return;
    }
    timer.after(exitTimeout, () -> request(id, () -> {
      Pod pod = pods.apply(id).get();
      if (pod != null && runsExecutor(pod) && pod.getMetadata().getDeletionTimestamp() == null
          && pod.getSpec().getTerminationGracePeriodSeconds() == graceSeconds()) {
        LOG.info("Executor {} has not exited, so its pod is deleted with a grace period of {} s", id, sparkGraceSeconds);
        dismiss.accept(id);
        pods.apply(id).withGracePeriod(sparkGraceSeconds).delete();
      }
    }));
  }

  /**
   * A sidecar that ignores SIGTERM would keep the quota of an ended executor's pod for the whole grace period. This removes such a
   * pod when the kubelet would have killed the sidecar under Spark's allocator. The kubelet ignores a shorter period once it is
   * stopping the pod, so only a forced deletion frees the quota.
   */
  public void limitTermination(String id) {
    if (sparkGraceSeconds >= graceSeconds()) {
      return;
    }
    timer.after(exitTimeout.plusSeconds(sparkGraceSeconds), () -> request(id, () -> forceIfHeld(id, pods.apply(id).get())));
  }

  /** Does the work of {@link #limitTermination} at the end of the application, after which no timer runs. */
  public CompletableFuture<Void> limitTerminations(Supplier<List<Pod>> list) {
    if (!haveSidecars || sparkGraceSeconds >= graceSeconds()) {
      return CompletableFuture.completedFuture(null);
    }
    return CompletableFuture.supplyAsync(list, threads).thenCompose(all -> CompletableFuture.allOf(all.stream().map(pod -> {
      String id = pod.getMetadata().getLabels().get("spark-exec-id");
      return request(id, () -> forceIfHeld(id, pod));
    }).toArray(CompletableFuture<?>[]::new)));
  }

  private void forceIfHeld(String id, Pod pod) {
    if (pod != null && isHeldBySidecar(pod, graceSeconds())) {
      LOG.info("Executor {} has ended, and a sidecar keeps its pod, so the pod is deleted by force", id);
      pods.apply(id).withGracePeriod(0).delete();
    }
  }

  /**
   * Deletes the pods of the executors that have not registered. No driver asks them to exit, so their hook would outlast the
   * application. This has to be the first deletion of those pods. {@code executors} is Evenkeel's list.
   */
  public CompletableFuture<Void> deleteStarting(JsonNode executors) {
    List<CompletableFuture<Void>> deletions = new ArrayList<>();
    for (JsonNode executor : executors.findParents("number")) {
      String id = executor.path("number").asText();
      // A pod that appears to be pending may already run.
      if (!executor.path("registered").asBoolean() && executor.path("counting").asBoolean()) {
        deletions.add(request(id, () -> pods.apply(id).withGracePeriod(1).delete()));
      }
    }
    return CompletableFuture.allOf(deletions.toArray(CompletableFuture<?>[]::new));
  }

  /** Calls the listener with the deletion's grace period in seconds, if the executor's pod is being deleted. */
  public void ifDeleted(String id, Consumer<Long> listener) {
    request(id, () -> {
      Pod pod = pods.apply(id).get();
      if (pod != null && pod.getMetadata().getDeletionTimestamp() != null) {
        listener.accept(pod.getMetadata().getDeletionGracePeriodSeconds());
      }
    });
  }

  /** Returns whether a pod with a sidecar is terminating with the grace period that Evenkeel has given it. */
  static boolean isHeldBySidecar(Pod pod, long graceSeconds) {
    return hasSidecar(pod) && Long.valueOf(graceSeconds).equals(pod.getMetadata().getDeletionGracePeriodSeconds());
  }

  /** An init container that has completed is not a sidecar. Older clients don't know its restartPolicy. */
  private static boolean hasSidecar(Pod pod) {
    return pod.getSpec().getContainers().size() > 1
        || pod.getStatus().getInitContainerStatuses().stream().anyMatch(status -> status.getState().getRunning() != null);
  }

  private static boolean runsExecutor(Pod pod) {
    return pod.getSpec().getContainers().stream()
        .filter(container -> container.getEnv().stream().anyMatch(variable -> variable.getName().equals("SPARK_EXECUTOR_ID")))
        .anyMatch(container -> pod.getStatus().getContainerStatuses().stream()
            .anyMatch(status -> status.getName().equals(container.getName()) && status.getState().getRunning() != null));
  }

  private CompletableFuture<Void> request(String id, Runnable request) {
    return CompletableFuture.runAsync(() -> {
      try {
        request.run();
      } catch (RuntimeException | LinkageError e) {
        LOG.debug("A request for the pod of executor {} failed", id, e);
      }
    }, threads);
  }
}
