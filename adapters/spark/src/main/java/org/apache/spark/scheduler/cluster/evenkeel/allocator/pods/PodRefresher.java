package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.util.ThreadUtils;

/**
 * Passes an edited pod template, or a feature step's new output, on to new executors. Spark's allocator builds each pod
 * separately, whereas Evenkeel creates pods from one template per profile.
 */
public final class PodRefresher {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(10);
  /** Longer, because each build reads the template file again, and may have to download it. */
  private static final Duration DEFAULT_INTERVAL_WITH_FILE = Duration.ofMinutes(1);

  /** Feature steps may block, so they get their own thread. It ends when it is idle. */
  private final ExecutorService thread = ThreadUtils.newDaemonCachedThreadPool("evenkeel-refresh", 1, 10);
  private final AtomicBoolean isRunning = new AtomicBoolean();
  private final AllocatorPods pods;
  private final FleetManager manager;
  /** Null unless the template is a local file, whose changes are detected without a build. */
  private final Path file;
  /** Null if the pod can change only with that file. */
  private final Duration interval;
  private byte[] content;
  private long builtAt = System.nanoTime();

  private PodRefresher(AllocatorPods pods, FleetManager manager, Path file, Duration interval) {
    this.pods = pods;
    this.manager = manager;
    this.file = file;
    this.interval = interval;
  }

  /** Does nothing if the pod cannot change. */
  public static void start(SparkConf conf, AllocatorPods pods, FleetManager manager) {
    String template = conf.get(PodTemplate.TEMPLATE_FILE, "");
    Path file = localPath(template);
    boolean needsBuilds = !conf.get(PodTemplate.FEATURE_STEPS, "").isBlank() || (!template.isEmpty() && file == null);
    Duration interval = new Policies(conf).podRefreshInterval;
    if (interval == null) {
      interval = template.isEmpty() ? DEFAULT_INTERVAL : DEFAULT_INTERVAL_WITH_FILE;
    }
    if (!interval.isZero() && (needsBuilds || file != null)) {
      manager.timer.every(POLL_INTERVAL, new PodRefresher(pods, manager, file, needsBuilds ? interval : null)::poll);
    }
  }

  private static Path localPath(String location) {
    String path = location.replaceFirst("^(file|local):(//)?", "");
    return !path.isEmpty() && Files.isRegularFile(Path.of(path)) ? Path.of(path) : null;
  }

  private void poll() {
    if (isRunning.compareAndSet(false, true)) {
      thread.execute(() -> {
        try {
          refresh();
        } finally {
          isRunning.set(false);
        }
      });
    }
  }

  private void refresh() {
    byte[] previous = content;
    content = read();
    if (!Arrays.equals(previous, content) || (interval != null && System.nanoTime() - builtAt >= interval.toNanos())) {
      builtAt = System.nanoTime();
      if (pods.rebuild()) {
        manager.reloadGroups();
      }
    }
  }

  /** Returns null if there is no readable file. The build then reports the error. */
  private byte[] read() {
    try {
      return file == null ? null : Files.readAllBytes(file);
    } catch (IOException e) {
      return null;
    }
  }
}
