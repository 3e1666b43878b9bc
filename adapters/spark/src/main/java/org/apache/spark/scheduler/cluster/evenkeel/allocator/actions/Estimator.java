package org.apache.spark.scheduler.cluster.evenkeel.allocator.actions;

import java.util.List;
import java.util.function.Supplier;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.ScaleInInputs;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.report.Activity;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein.ScaleInEstimate;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Text;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.slf4j.Logger;

/**
 * Runs the {@link ScaleInEstimate} for the summary of an application without scale-in. It changes
 * nothing in Spark, and reads a view only while an executor is idle.
 */
public final class Estimator {
  private static final Logger LOG = Loggers.of(Estimator.class);
  private static final long MIN_INTERVAL_MS = 1000;

  /** Smaller amounts fit on any disk. */
  private static final long NOTABLE_DISK_BYTES = 1L << 30;

  private final Supplier<Context> contexts;
  private final Activity activity;
  private final long startedAtMs = Timer.nowMs();
  private Context context;
  private ScaleInEstimate estimate;
  private long dueAtMs = AppView.NEVER;

  private volatile boolean hasFailed;
  private volatile String caveats = "";

  /** The context is created once an executor has registered, so that it delays no pod. */
  public Estimator(Supplier<Context> contexts, Activity activity) {
    this.contexts = contexts;
    this.activity = activity;
  }

  public void tick() {
    try {
      boolean hasStarted = context != null || activity.bill.hasExecutors();
      if (hasStarted && !hasFailed && Timer.nowMs() >= dueAtMs) {
        advance();
        hasFailed = context.scanner.hasFailed();
      }
    } catch (Exception | LinkageError e) { // No startup check covers code without an option.
      hasFailed = true;
      LOG.info("The summary will not estimate the saving of scale-in: {}", e.toString());
    }
  }

  private void advance() {
    if (context == null) {
      context = contexts.get();
      context.reader.add(new ScaleInInputs(context.scheduler.sc(), activity));
      estimate = new ScaleInEstimate(context.options, activity.minExecutors, startedAtMs);
    }
    dueAtMs = Timer.nowMs() + MIN_INTERVAL_MS;
    if (!activity.bill.hasIdleExecutor(Timer.nowMs())) {
      return;
    }
    AppView view = context.read();
    dueAtMs = view.nowMs + Math.max(MIN_INTERVAL_MS, view.intervalMs() / 2);
    ScaleInEstimate.Step step =
        estimate.next(view, activity.bill::workedAtMs, activity.bill.peakBusy());
    step.exits.forEach(activity.bill::onRemovalEstimated);
    if (step.needsScan) {
      context.scanner.request(view.leaving(), false);
    }
    long diskBytes = estimate.assumedDiskBytes();
    caveats =
        (diskBytes < NOTABLE_DISK_BYTES
                ? ""
                : ", if an executor's disk has ample room for " + Text.bytes(diskBytes))
            + (estimate.hasUncheckedBlocks()
                ? "; it may save more, because only the setting finds out whether some blocks can move"
                : "");
  }

  /** Returns the lines for the application's summary. */
  public List<String> lines() {
    return hasFailed
        ? List.of()
        : activity.bill.estimateLines(
            (activity.isDynamic ? "" : " together with dynamic allocation") + caveats);
  }
}
