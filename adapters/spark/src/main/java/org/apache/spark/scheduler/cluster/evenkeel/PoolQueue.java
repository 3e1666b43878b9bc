package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntSupplier;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.Groups.Group;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs why executors wait for their pool, and aborts the jobs of a group that has waited too long for its first one. */
final class PoolQueue {
  private static final Logger LOG = LoggerFactory.getLogger(PoolQueue.class);
  static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final String TIMEOUT_SETTING = "spark.evenkeel.pool.timeout";
  /** How {@code evenkeel hire} starts the line that gives the reason for its wait. It prints another when the wait ends. */
  private static final String WAITING = "waiting for an executor: ";
  /** How that reason starts while the pool does not respond. */
  private static final String UNREACHABLE = "cannot reach the pool";
  /** How long a pool may be unreachable if it has never responded, which suggests a wrong URL. */
  private static final Duration FIRST_CONTACT_TIMEOUT = Duration.ofSeconds(10);
  /** How long a pool may be unreachable otherwise. */
  private static final Duration RECONNECT_TIMEOUT = Duration.ofMinutes(2);

  /** The wait of one group. The times are those of {@link System#nanoTime}. */
  private static final class Wait {
    String reason = "";
    long waitingSince = System.nanoTime();
    long unreachableSince = waitingSince;
  }

  private final FleetManager manager;
  private final IntSupplier registered;
  /** Null if there is no limit. */
  private final Duration timeout;
  private final Map<Group, Wait> waits = new HashMap<>();
  private boolean hasResponded;

  /** {@code registered} returns the number of executors that Spark has. */
  PoolQueue(SparkConf conf, FleetManager manager, IntSupplier registered) {
    this.manager = manager;
    this.registered = registered;
    this.timeout = conf.contains(TIMEOUT_SETTING) ? Duration.ofSeconds(conf.getTimeAsSeconds(TIMEOUT_SETTING)) : null;
  }

  void poll() {
    int count = registered.getAsInt();
    hasResponded |= count > 0;
    if (waits.isEmpty() && count >= manager.groups.active().stream().mapToInt(group -> group.target).sum()) {
      return;
    }
    try {
      JsonNode executors = manager.call("GET", "/v1/executors", null).path("executors");
      for (Group group : manager.groups.active()) {
        String reason = null;
        boolean hasExecutors = false;
        for (JsonNode executor : executors) {
          if (!executor.path("group").asText().equals(group.name()) || !executor.path("class").asText().equals("running")) {
            continue;
          }
          if (executor.path("registered").asBoolean()) {
            hasExecutors = true;
          } else if (reason == null) {
            reason = waitingReason(executor.path("id").asText());
          }
        }
        update(group, reason, hasExecutors);
      }
    } catch (IOException e) {
      LOG.debug("Failed to read the executors' state", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns why this {@code evenkeel hire} process is waiting, or null if it is not. */
  private String waitingReason(String executor) throws IOException, InterruptedException {
    String log = manager.call("GET", "/v1/executors/" + executor, null).path("log").asText("").strip();
    String lastLine = log.substring(log.lastIndexOf('\n') + 1);
    return lastLine.startsWith(WAITING) ? lastLine.substring(WAITING.length()) : null;
  }

  private void update(Group group, String reason, boolean hasExecutors) {
    String failure = null;
    if (reason == null) {
      waits.remove(group);
    } else {
      Wait wait = waits.computeIfAbsent(group, key -> new Wait());
      if (!reason.equals(wait.reason)) {
        wait.reason = reason;
        LOG.warn("Executors are waiting for the pool: {}", reason);
      }
      failure = checkLimits(wait, hasExecutors);
    }
    if (failure != null) {
      // Keep the first message, so that a changing place in the queue does not log another error.
      group.poolFailure = group.poolFailure == null ? failure : group.poolFailure;
      manager.abort(group, group.poolFailure);
    } else if (group.poolFailure != null) {
      group.poolFailure = null;
      group.failure = null;
    }
  }

  /** Advances the wait's clocks, and returns an error message if it has lasted too long. */
  private String checkLimits(Wait wait, boolean hasExecutors) {
    long now = System.nanoTime();
    boolean isUnreachable = wait.reason.startsWith(UNREACHABLE);
    hasResponded |= !isUnreachable;
    if (!isUnreachable) {
      wait.unreachableSince = now;
    }
    if (hasExecutors) {
      wait.waitingSince = now;
      return null;
    }
    if (timeout != null && now - wait.waitingSince >= timeout.toNanos()) {
      return "The pool provided no executor within " + timeout.toSeconds() + " s: " + wait.reason;
    }
    Duration limit = hasResponded ? RECONNECT_TIMEOUT : FIRST_CONTACT_TIMEOUT;
    return now - wait.unreachableSince >= limit.toNanos() ? "Executors can't start: " + wait.reason : null;
  }
}
