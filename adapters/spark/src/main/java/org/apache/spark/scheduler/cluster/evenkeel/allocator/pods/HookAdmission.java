package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongPredicate;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorLoss;
import org.apache.spark.scheduler.cluster.evenkeel.common.Fleet;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.slf4j.Logger;

/**
 * Takes back the grace period and the preStop hook of {@link DecommissionSetup} as far as the
 * cluster's policies require. Dry runs show whether the cluster accepts them, at the start and
 * after a pod has been rejected.
 */
public final class HookAdmission {
  private static final Logger LOG = Loggers.of(HookAdmission.class);

  /**
   * How long after a check the next one may start, and pods from before a change may be rejected.
   */
  private static final long SETTLE_MS = 10_000;

  private final SparkConf conf;
  private final KubernetesClient client;
  private final AllocatorPods pods;
  private final FleetManager manager;
  private final Timer timer;
  private boolean isChecking;
  private long nextCheckMs = Long.MIN_VALUE;
  private long excusedUntilMs = Long.MIN_VALUE;

  public HookAdmission(
      SparkConf conf, KubernetesClient client, AllocatorPods pods, FleetManager manager) {
    this.conf = conf;
    this.client = client;
    this.pods = pods;
    this.manager = manager;
    this.timer = manager.newTimer("evenkeel-admission");
  }

  /** Starts a dry run while Spark initializes. The first pods don't wait for its result. */
  public void start() {
    timer.after(
        Duration.ZERO,
        () -> {
          try {
            if (!acceptsHook(new Policies(conf).decommissionGracePeriod.toSeconds())) {
              scheduleCheck();
            }
          } catch (KubernetesClientException e) {
            LOG.debug("A dry run has not shown whether the cluster accepts the executor's pod", e);
          }
        });
  }

  /**
   * Returns whether the hook or the grace period may have caused this loss, which then counts as no
   * failure.
   */
  public synchronized boolean excuses(ExecutorLoss loss) {
    if (!loss.isRejection) {
      return false;
    }
    scheduleCheck();
    return Timer.nowMs() < excusedUntilMs;
  }

  private synchronized void scheduleCheck() {
    if (!isChecking && pods.addsHook() && Timer.nowMs() >= nextCheckMs) {
      // Only the first check excuses failures. Otherwise, rare rejections for another cause would
      // never count.
      excusedUntilMs = nextCheckMs == Long.MIN_VALUE ? Long.MAX_VALUE : excusedUntilMs;
      isChecking = true;
      timer.after(Duration.ZERO, this::check);
    }
  }

  private void check() {
    boolean hasChanged = false;
    try {
      hasChanged = adjust();
    } catch (KubernetesClientException e) {
      LOG.debug("A dry run has not shown why the executor's pod was rejected", e);
    } finally {
      synchronized (this) {
        isChecking = false;
        nextCheckMs = Timer.nowMs() + SETTLE_MS;
        excusedUntilMs = hasChanged ? nextCheckMs : Long.MIN_VALUE;
      }
    }
  }

  /** Returns whether new executors get a different pod. */
  private boolean adjust() {
    long wanted = new Policies(conf).decommissionGracePeriod.toSeconds();
    // Spark's pod comes first, so that a rejection which ends between the two is not blamed on the
    // hook.
    if (!accepts(pods.sparksPod()) || acceptsHook(wanted)) {
      return false;
    }
    long own = Math.max(1, DecommissionSetup.graceSeconds(pods.sparksPod()));
    OptionalLong seconds = longestPeriod(own, wanted, this::acceptsHook);
    if (seconds.isPresent()) {
      LOG.warn(
          "The cluster rejects a grace period of {} s, so {} is now {}s",
          wanted,
          Policies.GRACE_PERIOD,
          seconds.getAsLong());
      conf.set(Policies.GRACE_PERIOD, seconds.getAsLong() + "s");
    } else {
      LOG.warn(
          "The cluster rejects the preStop hook of {}, so new executors get no time to move their data when they are evicted",
          Policies.DECOMMISSION);
      pods.omitHook();
    }
    manager.reloadGroups();
    return true;
  }

  /**
   * Returns the longest accepted period from Spark's {@code own} up to the {@code rejected} one.
   */
  static OptionalLong longestPeriod(long own, long rejected, LongPredicate isAccepted) {
    if (!isAccepted.test(own)) {
      return OptionalLong.empty();
    }
    long low = own;
    long high = rejected;
    while (high - low > 1) {
      long middle = low + (high - low) / 2;
      if (isAccepted.test(middle)) {
        low = middle;
      } else {
        high = middle;
      }
    }
    return OptionalLong.of(low);
  }

  private boolean acceptsHook(long seconds) {
    ObjectNode pod = pods.sparksPod();
    DecommissionSetup.configurePod(
        conf.clone().set(Policies.GRACE_PERIOD, seconds + "s"),
        pod,
        (ObjectNode) PodTemplate.sparkContainer(pod.path("spec")));
    return accepts(pod);
  }

  /** Throws if the API server gives no verdict. It checks quotas after all policies. */
  private boolean accepts(ObjectNode json) {
    Pod pod = Fleet.JSON.convertValue(json, Pod.class);
    try {
      client
          .pods()
          .inNamespace(conf.get("spark.kubernetes.namespace", "default"))
          .resource(pod)
          .dryRun()
          .create();
      return true;
    } catch (KubernetesClientException e) {
      if (e.getCode() / 100 != 4 || e.getCode() == 429) {
        throw e;
      }
      return String.valueOf(e.getMessage()).contains("exceeded quota");
    }
  }
}
