package org.apache.spark.scheduler.cluster.evenkeel.allocator.actions;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.spark.ExceptionFailure;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskFailedReason;
import org.apache.spark.scheduler.ExecutorDecommissionInfo;
import org.apache.spark.scheduler.ExecutorKilled$;
import org.apache.spark.scheduler.TaskInfo;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.departure.DeparturePlan;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.departure.DeparturePlanner;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.AdmittedPods;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.ExecutorRecord;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Disruption;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.scheduler.cluster.evenkeel.internals.AbortableTasks;
import org.apache.spark.scheduler.cluster.evenkeel.internals.BlockManagers;
import org.apache.spark.scheduler.cluster.evenkeel.internals.FailureReasons;
import org.apache.spark.scheduler.cluster.evenkeel.internals.KeptExecutors;
import org.apache.spark.scheduler.cluster.evenkeel.internals.LastHeartbeats;
import org.apache.spark.scheduler.cluster.evenkeel.internals.LeavingMarker;
import org.apache.spark.scheduler.cluster.evenkeel.internals.LocationBroadcasts;
import org.apache.spark.scheduler.cluster.evenkeel.internals.MapEpochs;
import org.apache.spark.scheduler.cluster.evenkeel.internals.PeerList;
import org.apache.spark.scheduler.cluster.evenkeel.internals.SelfDecommission;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Stages;
import org.apache.spark.scheduler.cluster.evenkeel.internals.TaskError;
import org.apache.spark.scheduler.cluster.evenkeel.internals.TaskResults;
import org.slf4j.Logger;
import scala.Option;

/** Connects the {@link DeparturePlanner} to Spark, and executes its plans. */
public final class Decommissioner implements TaskResults.Handler {
  private static final Logger LOG = Loggers.of(Decommissioner.class);
  private static final String STORAGE_ERROR =
      "org.apache.spark.storage.BlockSavedOnDecommissionedBlockManagerException";

  private final Context context;
  private final TaskSchedulerImpl scheduler;
  private final DeparturePlanner planner;
  private final AdmittedPods admitted;
  private final AbortableTasks abortable;
  private final BlockManagers blockManagers;
  private final PeerList peers;
  private final KeptExecutors kept;

  /** The peers that must not get blocks, at most until no executor is leaving. */
  private final Set<String> excluded = new HashSet<>();

  /** The executors whose departure is complete, until they have exited. */
  private final Set<String> stopping = ConcurrentHashMap.newKeySet();

  public Decommissioner(Context context, AdmittedPods admitted, boolean reroutes) {
    this.context = context;
    this.scheduler = context.scheduler;
    this.admitted = admitted;
    this.planner = new DeparturePlanner(context.options);
    this.abortable = new AbortableTasks(scheduler, this::mayRepeat);
    SparkContext sc = scheduler.sc();
    this.blockManagers = new BlockManagers(sc);
    this.peers = new PeerList(sc);
    this.kept = KeptExecutors.install(sc);
    FleetManager manager = context.manager;
    if (reroutes) {
      context.agents.start();
    }
    LastHeartbeats.install(sc, stopping::contains);
    // An executor that has got Spark's signal exits without waiting for a redirect.
    LocationBroadcasts.install(sc, manager.timer, !context.options.hooksSignal);
    if (!context.options.hooksSignal) {
      // This holds all requests for executors.
      manager.requests.submit(
          () -> {
            SelfDecommission.disable(sc);
            return true;
          });
    }
    context.reader.add(this::addToView);
  }

  /**
   * Takes over an executor whose pod the cluster is removing. {@code deletionSeconds} is the
   * deletion's grace period, or null. Any thread may call this.
   */
  void onDisrupted(String id, String reason, Long deletionSeconds) {
    Groups.Group group =
        context.manager.groups.get(context.backend.getExecutorResourceProfileId(id));
    JsonNode spec = group == null || group.spec == null ? MissingNode.getInstance() : group.spec;
    // The preStop hook ends after the pod's own period, even if the deletion allows more.
    long podSeconds =
        spec.at("/template/spec/terminationGracePeriodSeconds")
            .asLong(context.options.gracePeriodMs / 1000);
    long seconds = deletionSeconds == null ? podSeconds : Math.min(deletionSeconds, podSeconds);
    context.disruptions.putIfAbsent(id, new Disruption(Timer.nowMs(), 1000 * seconds, reason));
    context.wake.run();
  }

  /**
   * Doesn't count the failures that come from keeping an executor alive. A disrupted pod's sidecars
   * may have exited, and a task cannot store a block on an executor that is migrating. Under
   * Spark's allocator, such a task would be lost with the executor.
   */
  @Override
  public TaskFailedReason onFailed(
      TaskSetManager tasks, TaskInfo task, ExceptionFailure failure, List<TaskError> errors) {
    if (context.disruptions.containsKey(task.executorId()) && mayRepeat(tasks)) {
      return FailureReasons.lostWithExecutor(
          task,
          "Evenkeel: the task failed while its pod was being removed ("
              + failure.className()
              + ")");
    }
    return Stages.allowsRetry(tasks) && errors.stream().anyMatch(error -> error.is(STORAGE_ERROR))
        ? FailureReasons.lostWithExecutor(
            task, "Evenkeel: the executor is leaving, and stores no more blocks")
        : null;
  }

  @Override
  public TaskFailedReason replaceResult(TaskInfo task) {
    return abortable.reasonFor(task);
  }

  /**
   * Returns whether a task of a disrupted executor may run again. Spark repeats each task that is
   * lost, even if it forbids retries.
   */
  private boolean mayRepeat(TaskSetManager tasks) {
    return !context.options.sparkKeepsTasks || Stages.allowsRetry(tasks);
  }

  private void addToView(AppView.Builder view, Map<String, ExecutorView.Builder> executors) {
    view.excludedPeers = excluded;
    view.isRemovalOverdue |= admitted.isDeletionOverdue();
    boolean isAnyLeaving = view.stages.stream().anyMatch(stage -> !stage.runningTasks.isEmpty());
    for (ExecutorView.Builder executor : executors.values()) {
      executor.isUnresponsive = context.agents.isUnresponsive(executor.id, view.nowMs);
      if (isAnyLeaving) {
        executor.firstReroutedTask = context.agents.firstTaskOf(executor.id);
        executor.confirmedMove = context.agents.confirmedMoveOf(executor.id);
      }
    }
    if (!view.disruptions.isEmpty()) {
      markAbortable(executors, abortable::isCheckpoint, it -> it.isCheckpointing = true);
      if (!context.options.movesObjects && !context.options.migratesOnItsOwn) {
        markAbortable(
            executors, abortable::isCheckpointOfObjects, it -> it.isCheckpointImmovable = true);
      }
      markAbortable(executors, abortable::isBroadcast, it -> it.isBroadcasting = true);
    }
  }

  private void markAbortable(
      Map<String, ExecutorView.Builder> executors,
      Predicate<TaskSetManager> matches,
      Consumer<ExecutorView.Builder> mark) {
    abortable.find(matches).keySet().stream()
        .map(task -> executors.get(task.executorId()))
        .filter(Objects::nonNull)
        .forEach(mark);
  }

  public void tick(AppView view) {
    stopping.removeIf(context.executors::isLost);
    excluded.removeIf(context.executors::isLost);
    context.agents.prune(context.executors::isLost, view.nowMs);
    DeparturePlan plan = planner.plan(view);
    context.begin(view, plan, TargetFloors.Purpose.PEERS, LOG);
    plan.unscheduled.forEach(
        (id, reason) ->
            context.backend.decommissionExecutor(
                id, new ExecutorDecommissionInfo(reason, Option.empty()), false, true));
    kept.set(plan.kept);
    // A request may time out. The planner does not repeat the steps that follow it.
    Timer timer = context.manager.timer;
    timer.attempt(() -> mark(plan.marked));
    timer.attempt(() -> choosePeers(view, plan));
    timer.attempt(() -> abort(plan));
    for (String id : plan.migrating) {
      // Blocks that have moved stay available to running tasks, even if the executor is killed
      // before the last one has.
      context.agents.announceMove(id);
      blockManagers.migrate(id);
      context.reader.recordOf(id).isMigrating = true;
    }
    if (plan.publishesMoves) {
      LocationBroadcasts.publishMoves(scheduler.mapOutputTracker());
    }
    redirect(plan.redirected);
    plan.stopped.forEach(id -> stop(view.executors.get(id)));
    for (String id : plan.podChecks) {
      admitted.ifDeleted(
          id, seconds -> onDisrupted(id, "Evenkeel: the cluster is removing its pod", seconds));
    }
    plan.stalled.forEach(id -> context.reader.recordOf(id).isStalled = true);
    plan.unrerouted.forEach(context.agents::onAwaited);
  }

  private void mark(List<String> executors) {
    if (!executors.isEmpty()) {
      SparkContext sc = scheduler.sc();
      for (var manager :
          Scala.toList(sc.env().blockManager().master().getMemoryStatus().keySet())) {
        if (executors.contains(manager.executorId())) {
          context.reader.recordOf(manager.executorId()).marker = new LeavingMarker(sc, manager);
        }
      }
    }
  }

  private void choosePeers(AppView view, DeparturePlan plan) {
    Set<String> added = new HashSet<>(plan.excluded);
    added.addAll(plan.disrupted);
    peers.readmit(plan.readmitted);
    excluded.removeAll(plan.readmitted);
    if (!plan.readmitted.isEmpty()) {
      added.addAll(view.leaving()); // A readmission can undo an exclusion that Spark has just made.
    }
    peers.exclude(added);
    excluded.addAll(plan.excluded);
  }

  private void abort(DeparturePlan plan) {
    if (!plan.abortedCheckpoints.isEmpty()) {
      abortable.abort(
          tasksOn(plan.abortedCheckpoints, abortable::isCheckpoint),
          "no other could take the task's checkpoint");
    }
    if (!plan.abortedBroadcasts.isEmpty()) {
      abortable.abandon(
          tasksOn(plan.abortedBroadcasts, abortable::isBroadcast),
          "the task's broadcast could time out");
    }
  }

  private Map<TaskInfo, TaskSetManager> tasksOn(
      List<String> executors, Predicate<TaskSetManager> matches) {
    Set<String> ids = Set.copyOf(executors);
    Map<TaskInfo, TaskSetManager> tasks = abortable.find(matches);
    tasks.keySet().removeIf(task -> !ids.contains(task.executorId()));
    return tasks;
  }

  private void redirect(List<String> executors) {
    if (!executors.isEmpty()) {
      long firstTask = MapEpochs.advance(scheduler);
      long version = executors.stream().mapToLong(context.agents::announceMove).max().orElseThrow();
      for (String id : executors) {
        ExecutorRecord record = context.reader.recordOf(id);
        record.firstRedirectedTask = firstTask;
        record.announcedMove = version;
      }
    }
  }

  private void stop(ExecutorView executor) {
    String id = executor.id;
    stopping.add(id);
    // The quota that this executor frees may give the others a peer.
    context.manager.groups.get(executor.profile).overQuotaSinceMs = null;
    if (!context.disruptions.containsKey(id)) {
      context.executors.dismiss(id);
    }
    // Spark asks the executor to exit, and reports the decommissioning's reason instead of this.
    blockManagers.unregister(
        id,
        () ->
            context.manager.timer.after(
                Duration.ZERO,
                () -> context.backend.doRemoveExecutor(id, ExecutorKilled$.MODULE$)));
  }

  /** Returns the number of executors whose pods the cluster is still removing. */
  public long countTerminating() {
    return context.disruptions.keySet().stream()
        .filter(id -> !context.executors.isLost(id))
        .count();
  }

  /** Returns the lines for the application's summary. */
  public List<String> lines() {
    return planner.outcomes.lines();
  }
}
