package org.apache.spark.scheduler.cluster.evenkeel.common;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.spark.util.ThreadUtils;
import org.slf4j.Logger;

/** Runs periodic and delayed checks on one thread, and any work that takes the scheduler lock. */
public final class Timer {
  private static final Logger LOG = Loggers.of(Timer.class);

  private final ScheduledExecutorService thread;

  public Timer(String name) {
    thread = ThreadUtils.newDaemonSingleThreadScheduledExecutor(name);
  }

  /** Returns the time on a clock that never jumps. */
  public static long nowMs() {
    return System.nanoTime() / 1_000_000;
  }

  public void after(Duration delay, Runnable task) {
    try {
      thread.schedule(logErrors(task), delay.toMillis(), TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("Discarded a task because the fleet has stopped", e);
    }
  }

  public void every(Duration period, Runnable task) {
    thread.scheduleWithFixedDelay(logErrors(task), period.toMillis(), period.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Without this, an error would silently cancel a periodic task. */
  private static Runnable logErrors(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (Exception | LinkageError e) {
        LOG.warn("A background task failed", e);
      }
    };
  }

  /** Discards the scheduled tasks, and all later ones. */
  void close() {
    thread.shutdownNow();
  }
}
