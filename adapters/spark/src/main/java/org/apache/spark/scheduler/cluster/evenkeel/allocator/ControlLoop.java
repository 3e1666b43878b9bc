package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.actions.Context;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.actions.Decommissioner;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.actions.MemoryGrowth;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.actions.ScaleIn;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;

/**
 * The allocator's only loop. Each tick reads one view of the application, and lets each planner act
 * on it. Requests to the API server and scans of the blocks run on other threads.
 */
final class ControlLoop {
  /** How often the chores run. A tick follows every other time, unless an event has caused one. */
  private static final Duration PERIOD = Duration.ofMillis(200);

  private static final long TICK_INTERVAL_MS = 400;

  /** Events that arrive together share a tick. A larger application collects them for longer. */
  private static final long MIN_DELAY_MS = 20;

  private static final int EXECUTORS_PER_MS = 5;

  private final Timer timer;
  private final AtomicBoolean isWoken = new AtomicBoolean();
  private final BooleanSupplier isStopped;

  /** Null without options. Each of the other three is null unless its option is on. */
  private Context context;

  private MemoryGrowth memory;
  private Decommissioner departures;
  private ScaleIn scaleIn;

  private volatile long tickedAtMs = AppView.NEVER;
  private volatile int executors;

  ControlLoop(Timer timer, BooleanSupplier isStopped) {
    this.timer = timer;
    this.isStopped = isStopped;
  }

  /** {@code chores} is the work that needs no view, and that the allocator does in any case. */
  void start(
      Runnable chores,
      Context context,
      MemoryGrowth memory,
      Decommissioner departures,
      ScaleIn scaleIn) {
    timer.after(
        Duration.ZERO,
        () -> {
          this.context = context;
          this.memory = memory;
          this.departures = departures;
          this.scaleIn = scaleIn;
        });
    timer.every(
        PERIOD,
        () -> {
          chores.run();
          if (Timer.nowMs() - tickedAtMs >= Math.max(TICK_INTERVAL_MS, Math.min(1000, executors))) {
            tick();
          }
        });
  }

  /** Requests a tick soon. Any thread may call this. */
  void wake() {
    if (isWoken.compareAndSet(false, true)) {
      long pauseMs = tickedAtMs + executors / EXECUTORS_PER_MS - Timer.nowMs();
      timer.after(
          Duration.ofMillis(Math.max(MIN_DELAY_MS, pauseMs)),
          () -> {
            isWoken.set(false);
            tick();
          });
    }
  }

  private void tick() {
    if (context == null || isStopped.getAsBoolean()) {
      return;
    }
    AppView view = context.read();
    tickedAtMs = view.nowMs;
    executors = view.executors.size();
    if (memory != null && memory.tick(view)) {
      view = context.read(); // The other planners must not count on the executors that it removed.
    }
    if (departures != null) {
      departures.tick(view);
    }
    if (scaleIn != null) {
      scaleIn.tick(view);
    }
  }
}
