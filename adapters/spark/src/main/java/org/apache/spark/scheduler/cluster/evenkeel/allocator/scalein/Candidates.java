package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.departure.Holdings;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;

/** The idle executors of one view that no {@link StayRule} has kept so far. */
final class Candidates {
  /** Gets each executor that stays, with the rule and the cause. */
  interface Explainer {
    void explain(ExecutorView executor, StayRule rule, String cause);
  }

  /** How long after a micro-batch the application counts as a stream. */
  private static final long STREAMING_MS = 15 * 60_000;

  /**
   * How many executors a profile keeps under speculation. A speculative copy needs a second one.
   */
  private static final int SPECULATION_RESERVE = 2;

  private static final String TOO_MUCH_DELAY = "a new start would delay the application too much";

  private final AppView view;
  private final Options options;
  private final Explainer explainer;

  /** The executors that are not leaving, and their number in each profile. */
  private final Set<String> peers = new HashSet<>();

  final Map<Integer, Integer> peersByProfile = new HashMap<>();
  final Map<String, ExecutorView> idle = new LinkedHashMap<>();

  /** Starts with the idle executors of the profiles that have more executors than Spark wants. */
  Candidates(AppView view, Options options, Explainer explainer) {
    this.view = view;
    this.options = options;
    this.explainer = explainer;
    for (ExecutorView executor : view.executors.values()) {
      if (view.stays(executor)) {
        peers.add(executor.id);
        peersByProfile.merge(executor.profile, 1, Integer::sum);
      }
    }
    for (ExecutorView executor : view.executors.values()) {
      if (!executor.isBusy && peers.contains(executor.id) && surplus(executor.profile) > 0) {
        idle.put(executor.id, executor);
      }
    }
  }

  int surplus(int profile) {
    return peersByProfile.get(profile) - view.profiles.get(profile).target;
  }

  /** Applies the rules that need no scan. {@code allowed} more executors may be absent. */
  void checkWork(long allowed) {
    // The next batch needs the executors' state.
    keep(
        StayRule.WORK_AT_RISK,
        "the application has run a streaming batch in the last 15 minutes",
        executor -> view.nowMs - view.streamedAtMs < STREAMING_MS);
    // Fewer executors would each get more of the failures, and Spark kills one with its data if a
    // task is excluded from all of them.
    keep(
        StayRule.WORK_AT_RISK,
        "spark.excludeOnFailure is enabled",
        executor -> options.excludesOnFailure);
    keep(StayRule.BUDGET, "it is the last one", executor -> peers.size() == 1);
    keep(StayRule.BUDGET, TOO_MUCH_DELAY, executor -> allowed == 0);
    keep(
        StayRule.REMOVAL_OVERDUE,
        "an earlier removal has not finished",
        executor -> view.isRemovalOverdue);
    keep(
        StayRule.WORK_AT_RISK,
        "Spark would repeat its finished tasks",
        executor -> executor.hasRepeatableTasks);
    // Spark would report the heartbeat timeout of a leaving executor as a graceful removal.
    keep(StayRule.WORK_AT_RISK, "it does not respond", executor -> executor.isUnresponsive);
  }

  /** Applies the other rules. The scan must be recent. */
  void checkData(long allowed) {
    idle.values().removeIf(executor -> executor.workedAtMs > view.blocks.startedAtMs);
    keep(StayRule.DATA_IMMOVABLE, "it holds a localCheckpoint", it -> of(it).hasCheckpoint);
    keep(StayRule.DATA_IMMOVABLE, "it holds a block that can't move", it -> of(it).isPinned);
    keep(
        StayRule.DATA_IMMOVABLE,
        "the size of one of its map outputs is unknown, because Spark has dropped an event",
        it -> of(it).hasUnknownSize);
    keep(
        StayRule.TOO_SOON,
        "spark.dynamicAllocation.cachedExecutorIdleTimeout has not passed",
        it -> !of(it).rdds.isEmpty() && idleMs(it) < options.cacheTimeoutMs);
    keep(
        StayRule.TOO_SOON,
        "spark.dynamicAllocation.shuffleTracking.timeout has not passed",
        it -> !of(it).shuffles.isEmpty() && idleMs(it) < options.shuffleTimeoutMs);
    keep(
        StayRule.TOO_SOON,
        "its cached blocks may soon be read again",
        it -> !of(it).rdds.isEmpty() && !DelayBudget.allowsMovingCache(idleMs(it), view.startupMs));
    if (!idle.isEmpty()) {
      checkRoom(allowed);
    }
  }

  private void checkRoom(long allowed) {
    Set<String> leaving = new HashSet<>(view.executors.keySet());
    leaving.removeIf(
        id -> !view.executors.get(id).isDecommissioned && !view.disruptions.containsKey(id));
    Set<String> scanned = new HashSet<>(peers);
    scanned.retainAll(view.blocks.holdings.keySet());
    List<String> fitting = new Holdings(view, options).removable(idle.keySet(), scanned, leaving);

    Map<Integer, Integer> remaining = new HashMap<>(peersByProfile);
    Set<String> reserved = new HashSet<>();
    Set<String> chosen = new HashSet<>();
    for (String id : fitting) {
      int left = remaining.merge(idle.get(id).profile, -1, Integer::sum);
      if (options.speculates && left < SPECULATION_RESERVE) {
        reserved.add(id);
      } else if (chosen.size() < allowed) {
        chosen.add(id);
      }
    }
    Set<String> fits = Set.copyOf(fitting);
    keep(StayRule.BUDGET, "a speculative copy may need it", it -> reserved.contains(it.id));
    keep(StayRule.BUDGET, TOO_MUCH_DELAY, it -> fits.contains(it.id) && !chosen.contains(it.id));
    keep(
        StayRule.BUDGET,
        "one executor must remain, and the others may leave",
        it -> !chosen.contains(it.id) && chosen.size() == peers.size() - 1);
    keep(
        StayRule.NO_ROOM,
        "no other executor can take its data",
        it -> !chosen.contains(it.id) && of(it).bytes() > 0);
    idle.keySet().retainAll(chosen);
  }

  private Holding of(ExecutorView executor) {
    return view.blocks.of(executor.id);
  }

  private long idleMs(ExecutorView executor) {
    return view.nowMs - executor.workedAtMs;
  }

  private void keep(StayRule rule, String cause, Predicate<ExecutorView> stays) {
    for (var executors = idle.values().iterator(); executors.hasNext(); ) {
      ExecutorView executor = executors.next();
      if (stays.test(executor)) {
        executors.remove();
        explainer.explain(executor, rule, cause);
      }
    }
  }
}
