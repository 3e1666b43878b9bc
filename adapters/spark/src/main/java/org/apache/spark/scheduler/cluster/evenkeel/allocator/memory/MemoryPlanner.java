package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.ExecutorSizes.Executor;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.LargerExecutors.Demand;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.MemoryErrors.Obstacle;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.TaskNeeds.Need;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.PodList;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Retry;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Text;

/**
 * Implements spark.evenkeel.executor.maxMemory: when an executor runs out of memory, its profile
 * grows, and its tasks are retried on larger executors without using an attempt.
 *
 * <p>Spark needs the verdict on a failure before it counts that failure, so this planner also gets
 * events between two ticks. The caller makes one call at a time.
 */
public final class MemoryPlanner {
  /** The response to one shortage of memory. */
  public static final class Verdict {
    public boolean isRetryFree;
    public String message;

    /** Why the retry is not free, or null if it is. */
    public Obstacle obstacle;

    /** Whether the message differs from the previous one. */
    public boolean isNew;

    /** Whether the size of new executors has changed. */
    public boolean hasGrown;

    /** Whether the caller has to name the holders of local checkpoints to {@link #spare}. */
    public boolean sparesCheckpoints;
  }

  /** A task that has run out of memory. */
  public static final class Victim {
    final int stage;
    final int partition;
    final boolean allowsRetry;

    public Victim(int stage, int partition, boolean allowsRetry) {
      this.stage = stage;
      this.partition = partition;
      this.allowsRetry = allowsRetry;
    }
  }

  /**
   * A minute longer than Evenkeel waits for a larger pod's node, so that its verdict normally ends
   * the wait.
   */
  private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(6);

  /** How often the pods are listed while a task is waiting, and at other times. */
  private static final long LIST_INTERVAL_MS = 400;

  private static final long IDLE_LIST_INTERVAL_MS = 3000;

  public final ExecutorSizes sizes;
  public final TaskNeeds needs;

  private final ProfileSizes memory;
  private final ExecutorSupply supply;
  private final Offers offers = new Offers();

  private long shortages;

  /** How many tasks have succeeded on an executor that was larger than configured. */
  private long successesOnLarger;

  private boolean hadOomKill;
  private boolean canWait = true;
  private String lastMessage;

  /** Describes the latest shortage for which no larger executor was possible, or is null. */
  private String lastUncured;

  /** When Evenkeel was last asked for other sizes, or for more or fewer executors. */
  private long changedAtMs = AppView.NEVER;

  private PodList pods = PodList.NONE;
  private long listedAtMs = AppView.NEVER;
  private boolean isListOpen;
  private boolean isListUnused;
  private boolean isListDue;

  /** The executors that the open list may still show. */
  private final Set<String> lost = new HashSet<>();

  public MemoryPlanner(Options options, ProfileSizes memory) {
    this.memory = memory;
    this.sizes = new ExecutorSizes(memory);
    this.needs = new TaskNeeds(WAIT_TIMEOUT.plusMillis(options.fallbackDelayMs));
    this.supply = new ExecutorSupply(options, memory, sizes);
  }

  public long shortages() {
    return shortages;
  }

  /** Returns the record of a registered executor, or null if its profile cannot grow. */
  public Executor track(String id, int profile) {
    if (!memory.canGrow(profile)) {
      return null;
    }
    Executor executor = sizes.getOrAdd(id, profile);
    // Evenkeel may already be resizing the executors, so their original size is noted.
    executor.isObserved |= shortages == 0;
    return executor;
  }

  public Verdict onShortage(Executor executor, Shortage shortage, List<Victim> tasks, long nowMs) {
    shortages++;
    isListDue = true;
    hadOomKill |= shortage == Shortage.CONTAINER;
    int profile = executor.profile;
    MemorySize failed = executor.size;
    Verdict verdict = new Verdict();
    verdict.hasGrown = memory.grow(profile, failed, shortage);
    if (verdict.hasGrown) {
      changedAtMs = nowMs;
    }
    MemorySize same = MemorySize.with(shortage, failed.amountOf(shortage));
    MemorySize larger = MemorySize.with(shortage, failed.amountOf(shortage) + 1);
    boolean canGrow = memory.grown(profile).isAtLeast(larger);
    // After growth was undone, some larger executors may still run.
    boolean hasLarger = canGrow || sizes.hasAtLeast(profile, larger);
    sizes.setHopeless(profile, null);
    boolean waits = canWait;
    for (Victim task : tasks) {
      // Without a larger executor, the retry still needs one of this size.
      waits &=
          !needs.require(task.stage, task.partition, profile, hasLarger ? larger : same).hasGivenUp;
    }
    supply.onShortage(profile, tasks.size());

    verdict.sparesCheckpoints = canGrow && !tasks.isEmpty();
    verdict.isRetryFree = hasLarger && waits && tasks.stream().allMatch(task -> task.allowsRetry);
    verdict.obstacle = verdict.isRetryFree ? null : Obstacle.NO_RETRY;
    String remedy;
    if (!hasLarger) {
      verdict.obstacle = memory.isLimitedByCluster(profile) ? Obstacle.REFUSED : Obstacle.MAXIMUM;
      remedy = ", and " + memory.describeLimit(profile);
    } else if (!waits) {
      verdict.obstacle = Obstacle.NO_EXECUTOR;
      remedy = ", and no larger executor has become available";
    } else if (canGrow) {
      remedy = "; executors grow to " + memory.grown(profile);
    } else {
      remedy = "; its tasks wait for one of the larger executors";
    }
    verdict.message =
        "executor "
            + executor.id
            + " ran out of "
            + nameOf(shortage)
            + " at "
            + MemorySize.format(failed.amountOf(shortage))
            + remedy;
    verdict.isNew = !verdict.message.equals(lastMessage);
    lastMessage = verdict.message;
    lastUncured = hasLarger ? lastUncured : verdict.message;
    return verdict;
  }

  private static String nameOf(Shortage shortage) {
    if (shortage == Shortage.HEAP) {
      return "heap space";
    }
    return shortage == Shortage.OFF_HEAP ? "off-heap memory" : "memory";
  }

  /**
   * Counts a Python worker that the kernel has killed, which Evenkeel cannot see. Returns the total
   * to report, which resizes all executors. Each size is reported once, so the result may be 0.
   */
  public int countWorkerKill(Executor executor, long nowMs) {
    if (executor.limitAtOomKill >= executor.size.limit) {
      return 0;
    }
    executor.limitAtOomKill = executor.size.limit;
    changedAtMs = nowMs;
    return ++executor.oomKills;
  }

  /**
   * Keeps the retries away from local checkpoints. With more memory, a task gets further than under
   * Spark's allocator, and may then kill an executor that its earlier attempts left alive.
   */
  public void spare(int profile, Set<String> checkpointHolders, long nowMs) {
    if (!checkpointHolders.isEmpty()) {
      sizes.spare(profile, checkpointHolders, nowMs);
    }
  }

  public void onSucceeded(String id, int stage, int partition, boolean isMapTask, long nowMs) {
    needs.onSucceeded(stage, partition);
    if (isMapTask) {
      supply.onMapTaskSucceeded(id, nowMs);
    }
    Executor executor = sizes.get(id);
    if (executor != null) {
      executor.progressAtMs = nowMs;
      successesOnLarger += memory.configured(executor.profile).isAtLeast(executor.size) ? 0 : 1;
    }
  }

  public void onLost(String id) {
    sizes.remove(id);
    supply.forget(id);
    if (isListOpen) {
      lost.add(id);
    }
  }

  /** Records that tasks can't be kept away from small executors, so that their failures count. */
  public void stopWaiting() {
    canWait = false;
  }

  public MemoryPlan plan(AppView view) {
    MemoryPlan plan = new MemoryPlan();
    supply.confirmRemovals(view);
    // A view that lacks the latest shortage would understate the demand.
    if (shortages == 0 || view.shortages != shortages) {
      return plan;
    }
    Map<Integer, Demand> demands = updateWaits(view);
    if (view.pods != pods) {
      pods = view.pods;
      isListOpen = false;
      isListUnused = !pods.hasFailed;
      if (isListUnused) {
        sizes.update(pods, lost, view.nowMs);
      }
      lost.clear();
    }
    isListUnused &= pods.requestedAtMs > changedAtMs;
    boolean needsData = supply.isActive(view, demands);
    if (isListUnused && (!needsData || view.blocks.startedAtMs >= listedAtMs)) {
      isListUnused = false;
      if (supply.update(view, demands, plan)) {
        changedAtMs = view.nowMs;
      }
    }
    requestList(view, demands, plan);
    plan.needsScan = needsData && view.blocks.startedAtMs < listedAtMs;
    plan.isScanUrgent = true;
    plan.offers = offers.next(view, needs, sizes);
    return plan;
  }

  /** Ends the waits that have become hopeless or too long. Returns the demand of each profile. */
  private Map<Integer, Demand> updateWaits(AppView view) {
    Map<Integer, Demand> demands = new HashMap<>();
    Map<List<Object>, TaskNeeds.Candidates> known = new HashMap<>();
    Predicate<String> isBusy =
        id -> view.executors.containsKey(id) && view.executors.get(id).isBusy;
    for (Retry retry : view.retries) {
      Need need = needs.of(retry.stage).get(retry.partition);
      if (retry.isPending && !need.hasGivenUp) {
        TaskNeeds.Candidates candidates =
            known.computeIfAbsent(
                List.of(need.profile, need.size, retry.isExcluded),
                key -> sizes.candidates(need.profile, need.size, isBusy, retry.isExcluded));
        needs.onPending(need, retry.attempt, candidates, retry.maxWaitMs, view.nowMs);
      }
      // Dynamic allocation requests no executor for a task whose attempt was killed, so every task
      // here is a demand.
      demands
          .computeIfAbsent(need.profile, profile -> new Demand())
          .add(need.hasGivenUp ? MemorySize.ANY : need.size, retry.isPending);
    }
    return demands;
  }

  private void requestList(AppView view, Map<Integer, Demand> demands, MemoryPlan plan) {
    boolean isAnyWaiting = demands.values().stream().anyMatch(demand -> demand.waiting > 0);
    long intervalMs =
        isListDue || isAnyWaiting
            ? Math.max(isListDue ? 0 : LIST_INTERVAL_MS, view.intervalMs() / 2)
            : Math.max(IDLE_LIST_INTERVAL_MS, 2 * view.intervalMs());
    if (!isListOpen && !isListUnused && view.nowMs - listedAtMs >= intervalMs) {
      plan.needsPods = true;
      isListOpen = true;
      isListDue = false;
      listedAtMs = view.nowMs;
    }
  }

  /** Returns the lines for the application's summary. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    if (shortages == 0) {
      return lines;
    }
    // A library may answer the failure with a new job, whose tasks are not retries.
    String tasks =
        needs.rescued() == 0 && successesOnLarger > 0
            ? Text.count(successesOnLarger, "later task") + " succeeded on larger executors"
            : Text.count(needs.rescued(), "task") + " rescued";
    String outcome =
        "out of memory: "
            + tasks
            + ", "
            + Text.count(sizes.resized(), "executor")
            + " resized in place";
    if (hadOomKill && sizes.resized() == 0) {
      outcome +=
          " (resizing needs permission to patch pods/resize, admission policies that allow it, and a running executor"
              + " with free memory on its node and without local checkpoints)";
    }
    lines.add(outcome);
    if (supply.replaced() > 0) {
      lines.add("replaced for their size: " + Text.count(supply.replaced(), "executor"));
    }
    if (lastUncured != null) {
      lines.add("the largest size was too small: " + lastUncured);
    }
    memory.refusals().forEach(refusal -> lines.add("growth was undone: " + refusal));
    return lines;
  }
}
