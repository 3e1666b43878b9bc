package org.apache.spark.scheduler.cluster.evenkeel.allocator.departure;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Disruption;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ProfileView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.StageView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Text;

/**
 * Removes executors without losing their tasks or data (spark.evenkeel.decommission.enabled). It
 * takes over each executor whose pod is disrupted or that is decommissioned, and advances all their
 * {@link Departure}s together, so that they share one choice of peers and one redirect.
 */
public final class DeparturePlanner {
  public final Outcomes outcomes = new Outcomes();

  private final Options options;
  private final Map<String, Leaving> leaving = new LinkedHashMap<>();
  private final Set<String> knownDisruptions = new HashSet<>();

  /** Since when each excluded peer has been excluded. A later migration sends it nothing. */
  private final Map<String, Long> excludedAtMs = new HashMap<>();

  /** The peers that the previous plan has kept. */
  private Set<String> kept = Set.of();

  /** Each of these makes the driver serialize the locations, or every executor download them. */
  private long publishedAtMs = AppView.NEVER;

  private long redirectedAtMs = AppView.NEVER;

  public DeparturePlanner(Options options) {
    this.options = options;
  }

  public DeparturePlan plan(AppView view) {
    DeparturePlan plan = new DeparturePlan();
    beginDepartures(view, plan);
    forgetEnded(view, plan);
    excludedAtMs.keySet().retainAll(view.excludedPeers);
    view.profiles.keySet().forEach(profile -> plan.floors.put(profile, 0));
    if (leaving.isEmpty()) {
      plan.readmitted.addAll(view.excludedPeers);
    } else {
      new Tick(view, plan).advanceAll();
    }
    plan.excluded.forEach(id -> excludedAtMs.put(id, view.nowMs));
    kept = plan.kept;
    return plan;
  }

  private void beginDepartures(AppView view, DeparturePlan plan) {
    knownDisruptions.retainAll(view.disruptions.keySet());
    view.disruptions.forEach(
        (id, disruption) -> {
          if (knownDisruptions.add(id)) {
            disrupt(id, disruption, plan);
          }
        });
    for (ExecutorView executor : view.executors.values()) {
      if (executor.isDecommissioned && !leaving.containsKey(executor.id)) {
        Departure.Kind kind =
            executor.removal == ExecutorView.Removal.NONE
                ? Departure.Kind.SCALE_IN
                : Departure.Kind.OPTIONAL;
        Departure departure =
            new Departure(view.nowMs, Duration.ofMillis(options.gracePeriodMs), kind);
        Leaving begun = new Leaving(executor.id, departure, null);
        begun.isIdle = executor.removal == ExecutorView.Removal.IDLE;
        leaving.put(executor.id, begun);
      }
    }
  }

  private void disrupt(String id, Disruption disruption, DeparturePlan plan) {
    Duration notice = Duration.ofMillis(disruption.noticeMs);
    Leaving earlier = leaving.get(id);
    if (earlier == null) {
      Departure departure =
          new Departure(disruption.noticedAtMs, notice, Departure.Kind.DISRUPTION);
      leaving.put(id, new Leaving(id, departure, disruption.reason));
    } else if (earlier.departure.disrupt(disruption.noticedAtMs, notice)) {
      earlier.isIdle = false;
    } else {
      return;
    }
    plan.info(
        "Executor "
            + id
            + " has "
            + notice.toSeconds()
            + " s to leave ("
            + disruption.reason
            + ")");
    plan.disrupted.add(id);
  }

  private void forgetEnded(AppView view, DeparturePlan plan) {
    for (Leaving executor : List.copyOf(leaving.values())) {
      // A disrupted executor may not have registered yet.
      boolean mayRegister = executor.state == null && view.disruptions.containsKey(executor.id);
      if (!view.executors.containsKey(executor.id) && !mayRegister) {
        leaving.remove(executor.id);
        if (executor.state != null && !executor.isStopped) {
          outcomes.add(executor, plan);
        }
      }
    }
  }

  /** The state that all departures share during one call of {@link #plan}. */
  private final class Tick {
    private final AppView view;
    private final DeparturePlan plan;
    private final PeerChoice choice;
    private final Readers readers;
    private final Map<Integer, Integer> peersByProfile = new HashMap<>();

    /** The profiles in which an executor exits now, which frees some of their quota. */
    private final Set<Integer> relieved = new HashSet<>();

    private final long uploadsSinceMs;

    Tick(AppView view, DeparturePlan plan) {
      this.view = view;
      this.plan = plan;
      choice = new PeerChoice(view, options, leaving);
      readers = new Readers(view);
      choice
          .peers()
          .forEach(id -> peersByProfile.merge(view.executors.get(id).profile, 1, Integer::sum));
      uploadsSinceMs =
          select(it -> !it.isStopped).stream()
              .mapToLong(it -> it.departure.uploadsSinceMs(view.nowMs))
              .min()
              .orElse(Long.MAX_VALUE);
    }

    private List<Leaving> select(Predicate<Leaving> test) {
      return leaving.values().stream().filter(test).collect(Collectors.toList());
    }

    void advanceAll() {
      // An executor that is no longer registered may appear to have moved its blocks.
      List<Leaving> active = select(it -> !it.isStopped && view.executors.containsKey(it.id));
      observe(active);
      publish(active);
      active.forEach(this::advance);
      choice.restrict(plan);
      // Each disrupted executor needs a peer, which may be idle until its last task has ended.
      long disrupted =
          active.stream().filter(it -> !it.isStopped && it.departure.isDisrupted()).count();
      plan.kept.addAll(choice.keep(disrupted, kept));
      if (!plan.redirected.isEmpty()) {
        plan.publishesMoves = true;
        redirectedAtMs = view.nowMs;
      }
      plan.unrerouted.addAll(readers.unrerouted);
      plan.needsScan = !active.isEmpty();
      plan.isScanUrgent = !select(it -> !it.departure.isOptional()).isEmpty();
    }

    private void observe(List<Leaving> active) {
      Map<String, Map<Long, Integer>> writers = new HashMap<>();
      for (StageView stage : view.stages) {
        for (StageView.RunningTask task : stage.runningTasks) {
          if (stage.output != null && leaving.containsKey(task.executor)) {
            writers
                .computeIfAbsent(task.executor, id -> new HashMap<>())
                .put(task.id, stage.output);
          }
        }
      }
      for (Leaving executor : active) {
        executor.observeWriters(
            writers.getOrDefault(executor.id, Map.of()),
            view.executors.get(executor.id).workedAtMs);
        if (view.blocks.leaving.contains(executor.id)) {
          executor.observe(view.blocks.of(executor.id));
        }
        if (!executor.holding.unchecked.isEmpty()) {
          plan.blockChecks.add(executor.id);
        }
        if (executor.takeNewOutput(view.blocks.startedAtMs)) {
          executor.departure.onUnseenOutput(view.nowMs);
        }
      }
    }

    private void publish(List<Leaving> active) {
      // An executor that is about to be killed won't serve the outputs that have left it.
      plan.publishesMoves =
          active.stream()
              .anyMatch(it -> it.departure.isMigrating() && it.departure.isEnding(view.nowMs));
      if (view.nowMs - publishedAtMs < view.intervalMs()) {
        return;
      }
      for (Leaving executor : active) {
        if (executor.publishedAtMs == null) {
          executor.publishedAtMs = view.nowMs;
          publishedAtMs = view.nowMs;
          plan.publishesMoves = true;
        }
      }
    }

    private void advance(Leaving executor) {
      ExecutorView current = view.executors.get(executor.id);
      executor.state = stateOf(executor, current);
      if (executor.departure.needsPeer(executor.state)) {
        plan.floors.merge(current.profile, 1, Integer::sum);
      }
      if (options.hooksSignal && !current.isMarked) {
        plan.marked.add(executor.id);
        return;
      }
      if (current.maySignal) {
        return;
      }
      record(executor, current, executor.departure.next(view.nowMs, executor.state));
      if (executor.departure.checksPod(view.nowMs)) {
        plan.podChecks.add(executor.id);
      }
      if (executor.departure.isOptional()
          && executor.departure.isStalled(view.nowMs)
          && !executor.isStalled) {
        executor.isStalled = true;
        plan.stalled.add(executor.id);
        plan.warn(describeStall(executor));
      }
    }

    private Departure.State stateOf(Leaving executor, ExecutorView current) {
      ProfileView profile = view.profiles.get(current.profile);
      Departure.State state = new Departure.State();
      state.isUnscanned = !view.blocks.leaving.contains(executor.id);
      state.scanAgeMs = view.nowMs - view.blocks.startedAtMs;
      state.outputs = executor.holding.outputs;
      state.cachedBlocks = executor.holding.cachedBlocks;
      state.bytes = executor.holding.bytes();
      state.publishedForMs =
          executor.publishedAtMs == null ? 0 : view.nowMs - executor.publishedAtMs;
      state.mayRedirect = view.nowMs - redirectedAtMs >= view.intervalMs();
      state.isReplaced = peersByProfile.getOrDefault(profile.id, 0) >= profile.target;
      state.uploadsSinceMs = uploadsSinceMs;
      state.excludedAtMs = excludedAtMs.getOrDefault(executor.id, Long.MAX_VALUE);
      state.hasPeer = choice.hasPeer(executor);
      state.isAnothersTurn = choice.isAnothersTurn(executor, plan);
      // Spark would send the map outputs to the peers too, whether or not they have room.
      state.hasFallbackStorage = options.hasFallbackStorage && !executor.isIdle;
      if (profile.overQuotaSinceMs != null && !relieved.contains(profile.id)) {
        state.overQuotaMs = view.nowMs - profile.overQuotaSinceMs;
      }
      state.peerTimeoutMs = options.gracePeriodMs;
      state.isBusy = current.isBusy;
      state.workedAtMs = current.workedAtMs;
      state.isCaching = current.isCaching;
      // Spark's own decommissioning lets all tasks continue.
      state.isCheckpointing = !options.hooksSignal && current.isCheckpointing;
      state.isCheckpointImmovable = current.isCheckpointImmovable;
      state.isBroadcasting = !options.hooksSignal && current.isBroadcasting;
      state.forbidsRetry = current.forbidsRetry;
      state.mustNotFail = current.isReceiving || (current.forbidsRetry && options.sparkKeepsTasks);
      state.migratesOnItsOwn = options.migratesOnItsOwn;
      state.hasReaders =
          0
              < (executor.departure.isRedirected()
                  ? readers.countUnaware(current, executor.shuffles)
                  : readers.countAll(executor.shuffles));
      return state;
    }

    private void record(Leaving executor, ExecutorView current, Departure.Step step) {
      String id = executor.id;
      switch (step) {
        case STOP_SCHEDULING:
          plan.info("Executor " + id + " gets no more tasks");
          plan.unscheduled.put(id, executor.reason);
          break;
        case ABORT_CHECKPOINTS:
          plan.abortedCheckpoints.add(id);
          break;
        case ABORT_BROADCASTS:
          plan.abortedBroadcasts.add(id);
          break;
        case MIGRATE:
          plan.info(
              "Executor "
                  + id
                  + " starts to migrate "
                  + Text.count(executor.state.blocks(), "block"));
          plan.migrating.add(id);
          break;
        case REDIRECT_READERS:
          redirect(executor);
          break;
        case STOP:
          executor.isStopped = true;
          relieved.add(current.profile);
          outcomes.add(executor, plan);
          plan.stopped.add(id);
          break;
        default:
      }
    }

    private void redirect(Leaving executor) {
      if (executor.shuffles.isEmpty()) {
        return;
      }
      plan.redirected.add(executor.id);
      if (executor.departure.isRedirected()) {
        int tasks = readers.countAll(executor.shuffles);
        plan.info(
            "Executor "
                + executor.id
                + " has migrated its map outputs"
                + (tasks == 0
                    ? ""
                    : ", and waits for " + Text.count(tasks, "task") + " that may read from it"));
      }
    }
  }

  private static String describeStall(Leaving executor) {
    return "Executor "
        + executor.id
        + " runs no tasks, but stays to serve "
        + Text.count(executor.state.blocks(), "block")
        + ", because "
        + (executor.departure.isMigrating()
            ? "its migration has stalled; check its log, and whether the other executors respond"
            : "no other executor has room and responds");
  }
}
