package org.apache.spark.scheduler.cluster.evenkeel.allocator.actions;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.MemoryPlanner;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.TaskNeeds.Need;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.Exclusions;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Retry;
import org.apache.spark.scheduler.cluster.evenkeel.common.Jobs;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.RunningTasks;
import org.apache.spark.scheduler.cluster.evenkeel.internals.PendingTasks;
import org.slf4j.Logger;

/**
 * Keeps a task that ran out of memory away from executors that are too small, also in later
 * attempts of its stage. Otherwise it would end one small executor after another, and the loss of
 * their shuffle data would use up the stage's attempts.
 *
 * <p>Before each of Spark's offers, this class withholds the tasks that have become pending. Each
 * tick then lists them for the executors that the planner has chosen. All methods require the
 * scheduler lock.
 */
final class TaskPlacement {
  private static final Logger LOG = Loggers.of(TaskPlacement.class);

  /** A task with a need, in one stage attempt. */
  private static final class Entry {
    final int partition;
    final int index;
    final Need need;

    /** Spark's immutable list of the task's attempts when it was last withheld, or null. */
    Object withheldAt;

    Entry(int partition, int index, Need need) {
      this.partition = partition;
      this.index = index;
      this.need = need;
    }
  }

  /** The tasks with a need in one stage attempt. */
  private static final class Attempt {
    final List<Entry> entries = new ArrayList<>();

    /** How many of the stage's needs have been looked at. */
    int needs;
  }

  private final TaskSchedulerImpl scheduler;
  private final MemoryPlanner planner;
  private final Map<TaskSetManager, Attempt> attempts = new IdentityHashMap<>();
  private boolean isInstalled;
  private boolean hasFailed;

  TaskPlacement(TaskSchedulerImpl scheduler, MemoryPlanner planner) {
    this.scheduler = scheduler;
    this.planner = planner;
  }

  void install() {
    if (!isInstalled) {
      isInstalled = true;
      PendingTasks.beforeOffers(scheduler, () -> guarded(this::withholdPending));
    }
  }

  /** Returns the unfinished tasks with a need. */
  List<Retry> read() {
    List<Retry> retries = new ArrayList<>();
    guarded(
        () -> {
          List<TaskSetManager> all = RunningTasks.taskSets(scheduler);
          planner.needs.forgetOldStages(
              all.stream().map(TaskSetManager::stageId).collect(Collectors.toSet()));
          attempts.keySet().removeIf(tasks -> tasks.isZombie() || !all.contains(tasks));
          withholdPending();
          attempts.forEach((tasks, attempt) -> addRetries(tasks, attempt, retries));
        });
    return hasFailed ? List.of() : retries;
  }

  /** Replaces the previous offers. Returns whether a task is waiting, or has just stopped to. */
  boolean offer(Map<String, List<Retry>> offers) {
    AtomicBoolean isAnyPending = new AtomicBoolean();
    guarded(
        () -> {
          Map<Integer, TaskSetManager> stages = new HashMap<>();
          attempts.forEach(
              (tasks, attempt) -> {
                if (!tasks.isZombie() && withdrawOffers(tasks, attempt)) {
                  stages.put(tasks.stageId(), tasks);
                }
              });
          offers.forEach((executor, retries) -> retries.forEach(it -> offer(it, executor, stages)));
          isAnyPending.set(!stages.isEmpty());
        });
    return isAnyPending.get() || hasFailed;
  }

  private static void offer(Retry retry, String executor, Map<Integer, TaskSetManager> stages) {
    TaskSetManager tasks = stages.get(retry.stage);
    var index = tasks == null ? null : tasks.partitionToIndex().get(retry.partition);
    if (index != null && index.isDefined() && isPending(tasks, (Integer) index.get())) {
      PendingTasks.offer(tasks, (Integer) index.get(), executor);
    }
  }

  /** Runs before every offer, so it only compares references unless a task has become pending. */
  private void withholdPending() {
    for (TaskSetManager tasks : RunningTasks.taskSets(scheduler)) {
      // The tasks of a barrier stage start together, so one cannot wait for a particular executor.
      if (!planner.needs.of(tasks.stageId()).isEmpty() && !tasks.isZombie() && !tasks.isBarrier()) {
        withholdPending(tasks, attemptOf(tasks));
      }
    }
  }

  private void withholdPending(TaskSetManager tasks, Attempt attempt) {
    BitSet restricted = new BitSet();
    BitSet added = new BitSet();
    int waiting = -1;
    for (Entry entry : attempt.entries) {
      if (entry.need.hasGivenUp) {
        continue;
      }
      restricted.set(entry.index);
      if (isPending(tasks, entry.index)) {
        waiting = entry.index;
        // Spark adds the task to its lists again for each attempt.
        if (entry.withheldAt != tasks.taskAttempts()[entry.index]) {
          entry.withheldAt = tasks.taskAttempts()[entry.index];
          added.set(entry.index);
        }
      }
    }
    PendingTasks.withhold(tasks, added);
    // A speculative copy could start on a small executor.
    PendingTasks.withholdCopies(tasks, restricted);
    if (waiting >= 0) {
      PendingTasks.keepSchedulable(tasks, waiting);
    }
  }

  private Attempt attemptOf(TaskSetManager tasks) {
    Attempt attempt = attempts.computeIfAbsent(tasks, key -> new Attempt());
    Map<Integer, Need> needs = planner.needs.of(tasks.stageId());
    if (attempt.needs < needs.size()) {
      // New needs come last.
      needs.entrySet().stream()
          .skip(attempt.needs)
          .forEach(
              need -> {
                var index = tasks.partitionToIndex().get(need.getKey());
                if (index.isDefined()) {
                  attempt.entries.add(
                      new Entry(need.getKey(), (Integer) index.get(), need.getValue()));
                }
              });
      attempt.needs = needs.size();
    }
    return attempt;
  }

  private void addRetries(TaskSetManager tasks, Attempt attempt, List<Retry> retries) {
    long maxWaitMs = Jobs.maxWaitMs(tasks.taskSet().properties(), scheduler.sc().conf());
    boolean mayExclude = Exclusions.areEnabled(scheduler, tasks);
    for (Entry entry : attempt.entries) {
      if (!tasks.successful()[entry.index]) {
        boolean isPending = isPending(tasks, entry.index);
        retries.add(
            new Retry(
                tasks.stageId(),
                entry.partition,
                tasks.name() + "." + tasks.taskAttempts()[entry.index].size(),
                isPending,
                maxWaitMs,
                mayExclude && isPending && isExcluded(tasks, entry)));
      }
    }
  }

  private boolean isExcluded(TaskSetManager tasks, Entry entry) {
    Set<String> suitable = planner.sizes.suitable(entry.need.profile, entry.need.size);
    return !suitable.isEmpty()
        && suitable.stream()
            .allMatch(id -> Exclusions.isExcluded(scheduler, tasks, entry.index, id));
  }

  /** Also releases the tasks that have given up. Returns whether any task was withheld. */
  private boolean withdrawOffers(TaskSetManager tasks, Attempt attempt) {
    BitSet waiting = new BitSet();
    boolean hasReleased = false;
    for (Entry entry : attempt.entries) {
      if (!isPending(tasks, entry.index)) {
        continue;
      }
      if (!entry.need.hasGivenUp) {
        waiting.set(entry.index);
      } else if (entry.withheldAt != null) {
        LOG.warn(
            "Task {} in stage {} gets no larger executor, and may now run on any executor",
            entry.index,
            tasks.taskSet().id());
        PendingTasks.release(tasks, entry.index);
        entry.withheldAt = null;
        hasReleased = true;
      }
    }
    PendingTasks.withhold(tasks, waiting);
    return hasReleased || !waiting.isEmpty();
  }

  private static boolean isPending(TaskSetManager tasks, int index) {
    return !tasks.successful()[index] && tasks.copiesRunning()[index] == 0;
  }

  /** An error turns the placement off, so that no task waits for ever. */
  private void guarded(Runnable work) {
    if (hasFailed) {
      return;
    }
    try {
      work.run();
    } catch (RuntimeException | LinkageError e) {
      hasFailed = true;
      planner.stopWaiting();
      LOG.warn(
          "Cannot keep tasks away from executors that are too small, so their failures count from now on",
          e);
      attempts.forEach(
          (tasks, attempt) -> attempt.entries.forEach(it -> PendingTasks.release(tasks, it.index)));
      attempts.clear();
    }
  }
}
