package org.apache.spark.scheduler.cluster.evenkeel.allocator.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.KueueLabels;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.slf4j.Logger;

/** Samples the executors' phases for {@link ExecutorTime} and {@link QueueWait}. It reads the fleet's status only while that can change. */
public final class PhaseSampler {
  private static final Logger LOG = Loggers.of(PhaseSampler.class);
  private static final Duration INTERVAL = Duration.ofMillis(200);
  /** How long after a notice the status may begin to show a replacement. */
  private static final long NOTICE_LAG_MS = 1000;

  private final FleetManager manager;
  private final CoarseGrainedSchedulerBackend backend;
  private final ExecutorTime time = new ExecutorTime(Timer.nowMs());
  /** By profile. */
  private final Map<Integer, QueueWait> queueWaits = new ConcurrentSkipListMap<>();
  /** The groups in the latest status. While Evenkeel is unavailable, they are assumed not to change. */
  private volatile JsonNode groups = MissingNode.getInstance();
  private volatile long noticedAtMs = Timer.nowMs();

  public PhaseSampler(FleetManager manager, CoarseGrainedSchedulerBackend backend) {
    this.manager = manager;
    this.backend = backend;
    manager.addNoticeListener(notice -> noticedAtMs = Timer.nowMs());
    // A slow response must not delay the checks on the manager's own timer.
    manager.newTimer("evenkeel-phases").every(INTERVAL, this::poll);
  }

  /** Returns the lines for the {@link Summary}. */
  public List<String> lines() {
    sample();
    return time.lines();
  }

  /** Returns a line for the {@link Summary} for each profile whose executors have waited at a scheduling gate. */
  public List<String> queueLines() {
    return queueWaits.entrySet().stream().flatMap(entry -> entry.getValue().line().map(line -> line + suffix(entry.getKey())).stream())
        .collect(Collectors.toList());
  }

  private static String suffix(int profile) {
    return profile == Groups.DEFAULT_PROFILE ? "" : " (ResourceProfile Id " + profile + ")";
  }

  /** Returns the mean time from the creation or admission of a pod until its executor registers, or 0 if none has. */
  public long meanStartupMs() {
    return time.meanStartupMs();
  }

  private void poll() {
    if (Timer.nowMs() - noticedAtMs < NOTICE_LAG_MS || !manager.groups.active().stream().allMatch(this::isAtTarget)) {
      manager.fleet.withStatus(status -> groups = status.path("groups"));
    }
    sample();
  }

  /** Executors above the target don't matter once they have registered: Spark may keep them for as long as it likes. */
  private boolean isAtTarget(Groups.Group group) {
    JsonNode status = groups.path(group.name());
    long ready = status.path("ready").asLong();
    return status.path("desired").asLong() == group.target && ready >= group.target && ready == status.path("current").asLong();
  }

  private void sample() {
    time.sample(Timer.nowMs(), groups, backend.totalRegisteredExecutors().get());
    for (Groups.Group group : manager.groups.active()) {
      JsonNode status = groups.path(group.name());
      group.queuedPods = status.path("queued").asInt();
      queueWaits.computeIfAbsent(group.profile.id(), id -> new QueueWait()).sample(Timer.nowMs(), status, KueueLabels.queueOf(group.spec))
          .ifPresent(message -> LOG.info("{}{}", message, suffix(group.profile.id())));
    }
  }
}
