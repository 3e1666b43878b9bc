package org.apache.spark.scheduler.cluster.evenkeel.common;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;

/** Logs the requests for new executors in batches, with the words of Spark's allocator. */
final class CreationLog {
  private static final Logger LOG = Loggers.of(CreationLog.class);
  private static final Duration BATCH_INTERVAL = Duration.ofMillis(200);

  private final Groups groups;
  private final Timer timer;

  /** The number of requests that have not been logged yet, by the name of their group. */
  private final Map<String, Integer> requests = new ConcurrentHashMap<>();

  CreationLog(Groups groups, Timer timer) {
    this.groups = groups;
    this.timer = timer;
  }

  void onCreate(String group) {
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
