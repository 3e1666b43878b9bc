package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Pod;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorTracker;
import org.apache.spark.scheduler.cluster.evenkeel.common.Fleet;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.slf4j.Logger;

/**
 * Replaces executors that have a fallback node but don't register, and suspends the fallback. Such
 * a node may lack a volume or a route that the preferred nodes have. Other pods have no start
 * timeout by default, as under Spark's allocator.
 */
public final class FallbackStarts {
  private static final Logger LOG = Loggers.of(Fallback.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(30);
  private static final Duration MIN_TIMEOUT = Duration.ofMinutes(5);

  private final Fallback fallback;
  private final FleetManager manager;
  private final ExecutorTracker executors;
  private final Supplier<List<Pod>> pods;
  private final long timeoutMs;

  /** When each unregistered executor was first seen on a fallback node. */
  private Map<String, Long> scheduledAtMs = Map.of();

  /** {@code pods} lists the executors' pods. */
  public FallbackStarts(
      Fallback fallback,
      FleetManager manager,
      ExecutorTracker executors,
      Supplier<List<Pod>> pods) {
    this.fallback = fallback;
    this.manager = manager;
    this.executors = executors;
    this.pods = pods;
    this.timeoutMs = Math.max(MIN_TIMEOUT.toMillis(), fallback.delay().toMillis());
  }

  public void start() {
    manager
        .newTimer("evenkeel-fallback")
        .every(
            POLL_INTERVAL,
            () -> {
              try {
                if (fallback.wasUsed()) {
                  check(manager.call("GET", "/v1/executors", null));
                }
              } catch (IOException e) {
                LOG.debug("Failed to list the executors", e);
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            });
  }

  private void check(JsonNode response) {
    Set<String> unregistered = new HashSet<>();
    for (JsonNode listed : response.path("executors")) {
      if (listed.path("counting").asBoolean() && !listed.path("registered").asBoolean()) {
        unregistered.add(listed.path("number").asText());
      }
    }
    Map<String, Long> starting = new HashMap<>();
    for (Pod pod : unregistered.isEmpty() ? List.<Pod>of() : pods.get()) {
      String id = pod.getMetadata().getLabels().get("spark-exec-id");
      if (unregistered.contains(id) && hasFallbackNode(pod)) {
        starting.put(id, scheduledAtMs.getOrDefault(id, Timer.nowMs()));
      }
    }
    scheduledAtMs = starting;
    starting.forEach(
        (id, sinceMs) -> {
          if (Timer.nowMs() - sinceMs >= timeoutMs && !executors.isRegistered(id)) {
            fallback.suspend(
                manager,
                "executor "
                    + id
                    + " has not registered within "
                    + timeoutMs / 1000
                    + " s on its node");
            executors.kill(List.of(id));
          }
        });
  }

  private boolean hasFallbackNode(Pod pod) {
    return pod.getSpec().getNodeName() != null
        && !fallback.differsFrom(Fleet.JSON.valueToTree(pod));
  }
}
