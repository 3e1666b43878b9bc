package org.apache.spark.scheduler.cluster.evenkeel.allocator.report;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Text;

/**
 * Adds up how long the executors' cores were idle, and estimates what scale-in saves. This class
 * does no I/O.
 */
public final class Bill {
  /** A shorter gap between two tasks is of no interest to scale-in. */
  private static final long MIN_IDLE_MS = 2000;

  private static final class Executor {
    final int cores;
    double busyCores;
    int tasks;
    long workedAtMs;

    /** When the executor would exit if scale-in were on, or null if it would stay. */
    Long estimatedExitMs;

    /** Whether scale-in is removing the executor. */
    boolean isReleased;

    /** Spark would have kept the released executor until this time, and while its data exists. */
    long timeoutAtMs;

    BooleanSupplier hasData;
    long podEndsAtMs = Long.MAX_VALUE;

    /** How much of its replacement's startup has been subtracted from the saving. */
    long chargedMs;

    Executor(int cores, long nowMs) {
      this.cores = cores;
      this.workedAtMs = nowMs;
    }
  }

  private final boolean scalesIn;
  private final Map<String, Executor> executors = new HashMap<>();

  /**
   * The executors that scale-in has removed, until others take their place or Spark would have
   * removed them.
   */
  private final Deque<Executor> absent = new ArrayDeque<>();

  /** The executors that scale-in has removed, until their pods have ended. */
  private final List<Executor> terminating = new ArrayList<>();

  private long sampledAtMs;
  private long startupMs;
  private long replacementMs;
  private int released;
  private int awaited;
  private int busy;
  private int peakBusy;

  /** All in core-seconds. */
  private double total;

  private double idle;
  private double withoutTasks;
  private double saved;
  private double possible;

  Bill(boolean scalesIn, long nowMs) {
    this.scalesIn = scalesIn;
    this.sampledAtMs = nowMs;
  }

  synchronized void onAdded(String id, int cores, long nowMs) {
    executors.put(id, new Executor(cores, nowMs));
    if (!absent.isEmpty()) {
      chargeStartup(absent.pop(), startupMs);
    }
  }

  /** Subtracts this time from the saving, up to one startup for each replaced executor. */
  private void chargeStartup(Executor replaced, long elapsedMs) {
    long chargeMs = Math.min(elapsedMs, startupMs - replaced.chargedMs);
    replaced.chargedMs += chargeMs;
    saved -= replaced.cores * chargeMs / 1000.0;
  }

  synchronized void onReleased(String id, long timeoutAtMs, BooleanSupplier hasData) {
    Executor executor = executors.get(id);
    if (executor != null) {
      executor.isReleased = true;
      executor.timeoutAtMs = timeoutAtMs;
      executor.hasData = hasData;
      absent.push(executor);
      // A pod that Spark would remove too takes as long to end under Spark.
      if (hasData.getAsBoolean()) {
        terminating.add(executor);
      }
    }
  }

  /** Sets for how many absent executors tasks wait. Those only postpone work, and save nothing. */
  synchronized void setAwaited(int executors) {
    awaited = executors;
  }

  /** Records the exit of an executor whose pod may use its resources until {@code podEndsAtMs}. */
  synchronized void onRemoved(String id, long podEndsAtMs) {
    Executor executor = executors.remove(id);
    busy -= executor != null && executor.tasks > 0 ? 1 : 0;
    if (executor != null && executor.isReleased) {
      released++;
      executor.podEndsAtMs = podEndsAtMs;
    }
  }

  /** Records that a task has started, or has ended if {@code change} is -1. */
  synchronized void onTask(String id, int change, double cores, long nowMs) {
    Executor executor = executors.get(id);
    if (executor == null) {
      return;
    }
    busy -= executor.tasks > 0 ? 1 : 0;
    executor.tasks = Math.max(0, executor.tasks + change);
    busy += executor.tasks > 0 ? 1 : 0;
    peakBusy = Math.max(peakBusy, busy);
    executor.busyCores = executor.tasks == 0 ? 0 : executor.busyCores + change * cores;
    executor.workedAtMs = nowMs;
    if (executor.estimatedExitMs != null) {
      executor.estimatedExitMs = null;
      possible -= executor.cores * replacementMs / 1000.0; // It would have been replaced.
    }
  }

  /** Records that scale-in would remove an executor now. */
  public synchronized void onRemovalEstimated(String id, long exitsAtMs) {
    Executor executor = executors.get(id);
    if (executor != null && executor.tasks == 0) {
      executor.estimatedExitMs = exitsAtMs;
    }
  }

  public synchronized boolean hasExecutors() {
    return !executors.isEmpty();
  }

  public synchronized boolean hasIdleExecutor(long nowMs) {
    return executors.values().stream()
        .anyMatch(it -> it.tasks == 0 && nowMs - it.workedAtMs >= MIN_IDLE_MS);
  }

  /** Returns when a task has last started or ended on the executor. */
  public synchronized long workedAtMs(String id) {
    return executors.containsKey(id) ? executors.get(id).workedAtMs : sampledAtMs;
  }

  /** Returns the most executors that have run tasks at once. */
  public synchronized int peakBusy() {
    return peakBusy;
  }

  /** Attributes the time since the last call to the current state. */
  synchronized void sample(long nowMs, long startupMs, long replacementMs) {
    long elapsedMs = Math.max(0, nowMs - sampledAtMs);
    double seconds = elapsedMs / 1000.0;
    this.sampledAtMs = Math.max(sampledAtMs, nowMs);
    this.startupMs = startupMs;
    this.replacementMs = replacementMs;
    for (Executor executor : executors.values()) {
      total += seconds * executor.cores;
      idle += seconds * Math.max(0, executor.cores - executor.busyCores);
      withoutTasks += executor.tasks == 0 ? seconds * executor.cores : 0;
      if (executor.estimatedExitMs != null) {
        long absentMs = Math.min(elapsedMs, nowMs - executor.estimatedExitMs);
        possible += executor.cores * Math.max(0, absentMs) / 1000.0;
      }
    }
    absent.removeIf(executor -> nowMs > executor.timeoutAtMs && !executor.hasData.getAsBoolean());
    absent.stream().limit(awaited).forEach(executor -> chargeStartup(executor, elapsedMs));
    saved += seconds * absent.stream().skip(awaited).mapToLong(executor -> executor.cores).sum();
    terminating.removeIf(executor -> nowMs > executor.podEndsAtMs);
    saved -= seconds * terminating.stream().mapToLong(executor -> executor.cores).sum();
  }

  /** Returns the lines for the {@link Summary}. */
  synchronized List<String> lines() {
    List<String> lines = new ArrayList<>();
    if (total == 0) {
      return lines;
    }
    lines.add(
        format(
            "idle: %.0f of %.0f core-seconds (%.0f%%), %.0f of them on executors without a task",
            idle, total, 100 * idle / total, withoutTasks));
    if (!scalesIn) {
      return lines;
    }
    if (saved < 0) {
      lines.add(
          format(
              "scale-in: removed %s, and cost about %.0f core-seconds for new starts",
              Text.count(released, "executor"), -saved));
    } else {
      lines.add(
          format(
              "scale-in: removed %s, and saved about %.0f core-seconds (%.0f%%)",
              Text.count(released, "executor"), saved, 100 * saved / (total + saved)));
    }
    return lines;
  }

  /** Returns the line about the removals that were only estimated. */
  public synchronized List<String> estimateLines(String caveats) {
    double saving = Math.max(0, possible);
    return total == 0
        ? List.of()
        : List.of(
            format(
                "scale-in: could have saved about %.0f core-seconds (%.0f%%)%s",
                saving, 100 * saving / total, caveats));
  }

  private static String format(String template, Object... values) {
    return String.format(Locale.ROOT, template, values);
  }
}
