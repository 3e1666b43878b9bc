package org.apache.spark.scheduler.cluster.evenkeel.common;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;

/**
 * Logs the requests for new executors in batches, with the words of Spark's allocator, and
 * remembers their times.
 */
final class CreationLog {
  private static final Logger LOG = Loggers.of(CreationLog.class);
  private static final Duration BATCH_INTERVAL = Duration.ofMillis(200);

  /** A pod that never starts leaves its time behind. */
  private static final int MAX_TIMES = 10_000;

  private final Map<String, Long> requestedAtMs = new LinkedHashMap<>();
  private final Groups groups;
  private final Timer timer;

  /** The number of requests that have not been logged yet, by the name of their group. */
  private final Map<String, Integer> requests = new ConcurrentHashMap<>();

  CreationLog(Groups groups, Timer timer) {
    this.groups = groups;
    this.timer = timer;
  }

  /** Returns when the executor with this id in Evenkeel was requested, or null. It works once. */
  synchronized Long takeTime(String executor) {
    return requestedAtMs.remove(executor);
  }

  private synchronized void putTime(String executor) {
    requestedAtMs.put(executor, Timer.nowMs());
    if (requestedAtMs.size() > MAX_TIMES) {
      requestedAtMs.remove(requestedAtMs.keySet().iterator().next());
    }
  }

  void onCreate(String group, String executor) {
    putTime(executor);
    if (requests.merge(group, 1, Integer::sum) == 1) {
      timer.after(BATCH_INTERVAL, () -> log(group, requests.remove(group)));
    }
  }

  private void log(String name, int count) {
    for (Groups.Group group : groups.all()) {
      if (group.name().equals(name)) {
        LOG.info(
            "Going to request {} executors for ResourceProfile Id: {}, target: {}",
            count,
            group.profile.id(),
            group.target);
      }
    }
  }
}
