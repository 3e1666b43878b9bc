package org.apache.spark.scheduler.cluster.evenkeel.common;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.spark.util.ThreadUtils;
import org.slf4j.Logger;

/** Runs periodic and delayed checks on one thread, and any work that takes the scheduler lock. */
public final class Timer {
  private static final Logger LOG = Loggers.of(Timer.class);

  private final ScheduledExecutorService thread;
  private final BooleanSupplier isStopping;

  /** Errors are expected once the application {@code isStopping}, because Spark closes its endpoints before the fleet stops. */
  public Timer(String name, BooleanSupplier isStopping) {
    this.isStopping = isStopping;
    thread = ThreadUtils.newDaemonSingleThreadScheduledExecutor(name);
  }

  /** Returns the time on a clock that never jumps. */
  public static long nowMs() {
    return System.nanoTime() / 1_000_000;
  }

  public void after(Duration delay, Runnable task) {
    try {
      thread.schedule(() -> attempt(task), delay.toMillis(), TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("Discarded a task because the fleet has stopped", e);
    }
  }

  public void every(Duration period, Runnable task) {
    thread.scheduleWithFixedDelay(() -> attempt(task), period.toMillis(), period.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Runs the task on the caller's thread, and logs its error, which would otherwise silently cancel a periodic task. */
  public void attempt(Runnable task) {
    try {
      task.run();
    } catch (Exception | LinkageError e) {
      if (isStopping.getAsBoolean()) {
        LOG.debug("A task has raced with the application's shutdown", e);
      } else {
        LOG.warn("A background task failed", e);
      }
    }
  }

  /** Discards the scheduled tasks, and all later ones. */
  void close() {
    thread.shutdownNow();
  }
}
