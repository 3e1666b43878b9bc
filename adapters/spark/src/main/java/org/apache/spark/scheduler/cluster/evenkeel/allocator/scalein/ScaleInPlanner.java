package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.BlockScan;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;

/**
 * Removes the idle executors whose data fits on their peers (spark.evenkeel.scaleIn.enabled), and
 * brings them back when tasks wait. An executor leaves once no {@link StayRule} has applied to it
 * for the {@link IdleTimeout}, and a new scan confirms that.
 *
 * <p>Spark's own idle timeouts stay in effect. They remove the last executor once it holds no data,
 * and cover a hand-over.
 */
public final class ScaleInPlanner {
  /** A shorter gap between two tasks needs no explanation. */
  private static final long EXPLAIN_AFTER_MS = 5000;

  private final Options options;
  private final ScaleOut scaleOut;

  /** Since when each executor has been free to leave. */
  private final Map<String, Long> freeSinceMs = new HashMap<>();

  /** The causes for staying that the log has given for each executor. */
  private final Map<String, Set<String>> explained = new HashMap<>();

  /** The latest scan that has been seen, and the executors whose data was last checked. */
  private BlockScan scan = BlockScan.NONE;

  private Set<String> checked = Set.of();
  private List<Vacancies.Vacancy> removed = List.of();
  private int peakBusy;

  public ScaleInPlanner(Options options, long nowMs) {
    this.options = options;
    this.scaleOut = new ScaleOut(nowMs, options.creationLimits);
  }

  public ScaleInPlan plan(AppView view) {
    ScaleInPlan plan = new ScaleInPlan();
    scaleOut.plan(view, removed, plan);
    explained.keySet().retainAll(view.executors.keySet());
    boolean isScanNew = view.blocks != scan;
    scan = view.blocks;

    Candidates candidates =
        new Candidates(
            view, options, (executor, rule, cause) -> explain(view, executor, rule, cause, plan));
    long allowed = allowedRemovals(view);
    candidates.checkWork(allowed);
    Set<String> idle = Set.copyOf(candidates.idle.keySet());
    freeSinceMs
        .entrySet()
        .removeIf(
            entry ->
                !idle.contains(entry.getKey())
                    || view.executors.get(entry.getKey()).workedAtMs > entry.getValue());
    // The room is judged only right after a scan. An older one may have missed blocks that moved.
    if (isScanNew && !idle.isEmpty()) {
      checked = new HashSet<>(idle);
      checked.removeIf(id -> view.executors.get(id).workedAtMs > scan.startedAtMs);
      candidates.checkData(allowed);
      freeSinceMs.keySet().retainAll(candidates.idle.keySet());
      candidates.idle.keySet().forEach(id -> freeSinceMs.putIfAbsent(id, view.nowMs));
      removeDue(view, candidates, plan);
    }
    removed = plan.removed;
    plan.needsScan =
        !idle.isEmpty()
            && (!checked.containsAll(idle)
                || !due(view).isEmpty()
                || view.nowMs - scan.startedAtMs >= 2 * view.intervalMs());
    return plan;
  }

  private long allowedRemovals(AppView view) {
    int busy = (int) view.executors.values().stream().filter(executor -> executor.isBusy).count();
    peakBusy = Math.max(peakBusy, Math.max(busy, view.widestStage));
    // An application that has not used its idle executors yet is probably preparing wider jobs.
    boolean expectsWork =
        peakBusy <= Math.max(1, busy)
            || view.stages.stream().noneMatch(stage -> stage.isActive)
            || view.stages.stream().anyMatch(stage -> stage.isActive && stage.precedesWiderStage);
    // Under a full quota, a replacement also waits for the sidecar of the old pod.
    return scaleOut.budget.allowedRemovals(
        view.nowMs, view.startupMs + view.sidecarGraceMs, expectsWork);
  }

  private List<ExecutorView> due(AppView view) {
    List<ExecutorView> due = new ArrayList<>();
    freeSinceMs.forEach(
        (id, sinceMs) -> {
          ExecutorView executor = view.executors.get(id);
          if (view.nowMs - sinceMs
              >= IdleTimeout.of(view.profiles.get(executor.profile), options)) {
            due.add(executor);
          }
        });
    return due;
  }

  private void removeDue(AppView view, Candidates candidates, ScaleInPlan plan) {
    List<ExecutorView> due = due(view);
    RemovalOrder.sort(due, view);
    Map<Integer, Integer> counts = new HashMap<>();
    for (ExecutorView executor : due) {
      int profile = executor.profile;
      // The floor of this plan is not in the view's target yet.
      boolean isAwaited = plan.floors.getOrDefault(profile, 0) > 0;
      if (!isAwaited && counts.merge(profile, 1, Integer::sum) <= candidates.surplus(profile)) {
        long timeoutAtMs = executor.workedAtMs + options.sparkIdleTimeoutMs;
        plan.removed.add(
            new Vacancies.Vacancy(executor.id, timeoutAtMs, scan.of(executor.id).data()));
      }
    }
  }

  private void explain(
      AppView view, ExecutorView executor, StayRule rule, String cause, ScaleInPlan plan) {
    if (view.nowMs - executor.workedAtMs >= EXPLAIN_AFTER_MS
        && explained.computeIfAbsent(executor.id, id -> new HashSet<>()).add(cause)) {
      plan.info(
          "Executor "
              + executor.id
              + " is idle, but stays while "
              + cause
              + " ("
              + rule
              + "; Spark's own timeouts still apply)");
    }
  }
}
