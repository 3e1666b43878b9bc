package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.ExceptionFailure;
import org.apache.spark.TaskFailedReason;
import org.apache.spark.scheduler.ExecutorDecommissionInfo;
import org.apache.spark.scheduler.ExecutorKilled$;
import org.apache.spark.scheduler.MapStatus;
import org.apache.spark.scheduler.TaskInfo;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.evenkeel.agent.Agents;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorTracker;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.scheduler.cluster.evenkeel.internals.LocationBroadcasts;
import org.apache.spark.scheduler.cluster.k8s.KubernetesClusterSchedulerBackend;
import org.apache.spark.storage.BlockManagerId;
import org.slf4j.Logger;
import scala.Option;

/**
 * Removes executors without losing their tasks or data (spark.evenkeel.decommission.enabled). It takes over each executor whose
 * pod is disrupted or that Spark decommissions, and executes the steps of its {@link Departure}. All work happens on one thread.
 */
final class Decommissioner implements TaskResults.Handler {
  private static final Logger LOG = Loggers.of(Decommissioner.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
  private static final String STORAGE_ERROR = "org.apache.spark.storage.BlockSavedOnDecommissionedBlockManagerException";

  /** An executor that is leaving. */
  private static final class Leaving {
    final String id;
    final Departure departure;
    /** The loss reason for Spark, or null if Spark already has one. */
    final String reason;
    /** The map outputs that have been seen on the executor, and their shuffles. */
    final Set<MapStatus> outputs = new HashSet<>();
    final Set<Integer> shuffles = new HashSet<>();
    /** The running tasks that may know the old locations of these outputs. */
    Set<Long> readers = new HashSet<>();
    /** The announcement that the executors of those tasks have to confirm. */
    long move;
    int cachedBlocks;
    int peakCachedBlocks;
    /** Null until the executor has been seen registered. */
    Departure.State state;
    /** Null unless the executor's hook may send a signal. */
    LeavingMarker marker;
    boolean isStopped;

    Leaving(String id, Departure departure, String reason) {
      this.id = id;
      this.departure = departure;
      this.reason = reason;
    }
  }

  private final KubernetesClusterSchedulerBackend backend;
  private final TaskSchedulerImpl scheduler;
  private final ExecutorTracker executors;
  private final Groups groups;
  private final TargetFloors targets;
  private final Timer timer;
  private final Blocks blocks;
  private final Agents agents;
  private final AbortableTasks abortable;
  private final Recipients room;
  private final Duration gracePeriod;
  private final boolean hooksSignal;
  /** Whether Spark's own decommissioning or the application's preStop hook would keep the tasks of a disrupted executor running. */
  private final boolean sparkKeepsTasks;
  private final AdmittedPods admitted;
  /** Whether the application would migrate blocks under Spark's allocator too. */
  private final boolean migratesOnItsOwn;
  private final Map<String, Leaving> leaving = new HashMap<>();
  /** The executors that are about to leave, and that must not lose a block. */
  private final Set<String> optional = ConcurrentHashMap.newKeySet();
  /** The executors that leave only because they are idle. */
  private final Set<String> idle = ConcurrentHashMap.newKeySet();
  /** The executors whose pods the cluster is removing. */
  private final Set<String> disrupted = ConcurrentHashMap.newKeySet();
  /** The executors that stay only because their blocks don't move. */
  private final Set<String> stalled = ConcurrentHashMap.newKeySet();
  /** The executors whose departure is complete, until they have exited. */
  private final Set<String> stopping = ConcurrentHashMap.newKeySet();
  /** The totals for the summary. Only the timer's thread writes them. */
  private volatile long completed;
  private volatile long interrupted;
  private volatile long movedOutputs;
  private volatile long movedCachedBlocks;

  Decommissioner(KubernetesClusterSchedulerBackend backend, TaskSchedulerImpl scheduler, FleetManager manager, ExecutorTracker executors,
      TargetFloors targets, AdmittedPods admitted, boolean migratesOnItsOwn, boolean hasOwnHook) {
    this.admitted = admitted;
    this.migratesOnItsOwn = migratesOnItsOwn;
    this.targets = targets;
    this.backend = backend;
    this.scheduler = scheduler;
    this.executors = executors;
    this.groups = manager.groups;
    this.timer = manager.newTimer();
    this.blocks = new Blocks(scheduler.sc());
    this.abortable = new AbortableTasks(scheduler, this::mayRepeat);
    this.gracePeriod = new Policies(scheduler.sc().conf()).decommissionGracePeriod;
    this.hooksSignal = new Policies(scheduler.sc().conf()).decommissionsOnSignal;
    this.sparkKeepsTasks = hooksSignal || hasOwnHook;
    this.agents = new Agents(scheduler);
    this.room = new Recipients(scheduler.sc(), agents, backend::getExecutorResourceProfileId, this::diskLimit);
    if (new Policies(scheduler.sc().conf()).reroutes) {
      agents.start(timer, executors::isLost);
    }
    LastHeartbeats.install(scheduler.sc(), stopping::contains);
    StorageTotals.install(scheduler.sc());
    LocationBroadcasts.install(scheduler.sc(), timer);
    DecommissionSetup.dropHarmlessWarnings(scheduler.sc());
    DecommissionSetup.configureExecutors(scheduler.sc(), manager.requests);
    timer.every(POLL_INTERVAL, this::poll);
  }

  /** Takes over an executor whose pod the cluster is removing. {@code deletionSeconds} is the deletion's grace period, or null. */
  void onDisrupted(String id, String reason, Long deletionSeconds) {
    long noticedAtMs = Timer.nowMs();
    disrupted.add(id);
    // The preStop hook ends after the pod's own period, even if the deletion allows more.
    long podSeconds = podSpec(id).path("terminationGracePeriodSeconds").asLong(gracePeriod.toSeconds());
    Duration notice = Duration.ofSeconds(deletionSeconds == null ? podSeconds : Math.min(deletionSeconds, podSeconds));
    timer.after(Duration.ZERO, () -> {
      Leaving earlier = leaving.putIfAbsent(id, new Leaving(id, new Departure(noticedAtMs, notice, Departure.Kind.DISRUPTION), reason));
      if (earlier == null || earlier.departure.disrupt(noticedAtMs, notice)) {
        idle.remove(id);
        LOG.info("Executor {} has {} s to leave ({})", id, notice.toSeconds(), reason);
        blocks.excludeAsPeer(id);
        poll();
      }
    });
  }

  /** Returns the spec of an executor's pod, or a missing node if the executor has not registered. */
  private JsonNode podSpec(String id) {
    Groups.Group group = groups.get(backend.getExecutorResourceProfileId(id));
    JsonNode spec = group == null ? null : group.spec;
    return spec == null ? MissingNode.getInstance() : spec.at("/template/spec");
  }

  /** Lets the executor stay until all its blocks have moved. Call this before the executor is drained. */
  void keepBlocksOf(String id) {
    optional.add(id);
  }

  /** Like {@link #keepBlocksOf}, and sends the blocks only to peers that {@link Holdings} accepts. */
  void onIdle(String id) {
    idle.add(id);
    keepBlocksOf(id);
  }

  /** Returns whether an executor stays because its blocks don't move. Any thread may call this. */
  boolean hasStalled() {
    return !stalled.isEmpty();
  }

  /** Returns what each executor holds, and its room for more. Any thread may call this. */
  Holdings holdings() {
    return room.holdings();
  }

  /**
   * Doesn't count the failures that come from keeping an executor alive. A disrupted pod's sidecars may have exited, and a task
   * cannot store a block on an executor that is migrating. Under Spark's allocator, such a task would be lost with the executor.
   */
  @Override
  public TaskFailedReason onFailed(TaskSetManager tasks, TaskInfo task, ExceptionFailure failure, List<TaskError> errors) {
    if (disrupted.contains(task.executorId()) && mayRepeat(tasks)) {
      return TaskResults.lostWithExecutor(task, "Evenkeel: the task failed while its pod was being removed (" + failure.className() + ")");
    }
    return !TaskResults.allowsRetry(tasks) || errors.stream().noneMatch(error -> error.is(STORAGE_ERROR))
        ? null
        : TaskResults.lostWithExecutor(task, "Evenkeel: the executor is leaving, and stores no more blocks");
  }

  @Override
  public TaskFailedReason replaceResult(TaskInfo task) {
    return abortable.reasonFor(task);
  }

  /** Returns whether a task of a disrupted executor may run again. Spark repeats each task that is lost, even if it forbids retries. */
  private boolean mayRepeat(TaskSetManager tasks) {
    return !sparkKeepsTasks || TaskResults.allowsRetry(tasks);
  }

  private void poll() {
    if (scheduler.sc().isStopped()) {
      return;
    }
    List<String> decommissioned;
    synchronized (backend) {
      decommissioned = Scala.toList(backend.executorsPendingDecommission().keySet());
    }
    for (String id : decommissioned) {
      Departure.Kind kind = optional.remove(id) ? Departure.Kind.OPTIONAL : Departure.Kind.SCALE_IN;
      leaving.computeIfAbsent(id, key -> new Leaving(id, new Departure(Timer.nowMs(), gracePeriod, kind), null));
    }
    optional.removeIf(executors::isLost);
    idle.removeIf(executors::isLost);
    disrupted.removeIf(executors::isLost);
    stalled.removeIf(executors::isLost);
    stopping.removeIf(executors::isLost);
    room.forget(executors::isLost);
    for (Leaving executor : List.copyOf(leaving.values())) {
      // A disrupted executor may not have registered yet.
      if (!executors.isRegistered(executor.id) && (executor.state != null || executors.isLost(executor.id))) {
        leaving.remove(executor.id);
        if (executor.state != null && !executor.isStopped) {
          report(executor);
        }
      }
    }
    if (!leaving.isEmpty()) {
      advanceAll();
    } else {
      room.readmit();
    }
    for (Groups.Group group : groups.active()) {
      long needed = leaving.values().stream().filter(executor -> backend.getExecutorResourceProfileId(executor.id) == group.profile.id())
          .filter(executor -> executor.state != null && executor.departure.needsPeer(executor.state)).count();
      targets.setFloor(group.profile, TargetFloors.Purpose.PEERS, (int) needed);
    }
  }

  private void advanceAll() {
    // Read the tasks before the blocks, so that the blocks of a task that ends in between are not missed.
    ShuffleReaders tasks = new ShuffleReaders(scheduler);
    Map<String, List<Blocks.MapOutput>> outputs = blocks.mapOutputs(leaving.keySet());
    Map<String, BlockManagerId> managers = blocks.managers();
    Set<String> peers = new HashSet<>(managers.keySet());
    peers.removeIf(id -> leaving.containsKey(id) || !backend.isExecutorActive(id));
    Map<Integer, Integer> peersByProfile = new HashMap<>();
    peers.forEach(id -> peersByProfile.merge(backend.getExecutorResourceProfileId(id), 1, Integer::sum));
    Set<String> anyRecipients = recipients(peers);
    boolean isIdleWaiting = leaving.values().stream().anyMatch(executor -> idle.contains(executor.id) && !executor.departure.isMigrating());
    Set<String> safeRecipients = isIdleWaiting ? holdings().recipients(leaving.keySet(), peers) : anyRecipients;
    long uploadsSinceMs = leaving.values().stream().filter(executor -> !executor.isStopped)
        .mapToLong(executor -> executor.departure.uploadsSinceMs(Timer.nowMs())).min().orElse(Long.MAX_VALUE);

    for (Leaving executor : leaving.values()) {
      int cachedBlocks = blocks.countCached(managers.get(executor.id), peers);
      // Check this last: the blocks of an executor that Spark has just removed would appear to have moved.
      Groups.Group group = groups.get(backend.getExecutorResourceProfileId(executor.id));
      if (group == null || executor.isStopped) {
        continue;
      }
      record(executor, outputs.get(executor.id), cachedBlocks, tasks);
      if (executor.departure.isRedirected()) {
        executor.readers.removeIf(task -> followsMove(executor, task, tasks.executorOf(task), managers));
      }
      Departure.State state = new Departure.State();
      state.isReplaced = peersByProfile.getOrDefault(group.profile.id(), 0) >= group.target;
      Set<String> recipients = idle.contains(executor.id) ? safeRecipients : anyRecipients;
      state.uploadsSinceMs = uploadsSinceMs;
      state.hasPeer = !recipients.isEmpty();
      // Spark would send the map outputs to the peers too, whether or not they have room.
      state.hasFallbackStorage = blocks.hasFallbackStorage() && !idle.contains(executor.id);
      Long overQuotaSinceMs = group.overQuotaSinceMs;
      state.overQuotaMs = overQuotaSinceMs == null ? 0 : Timer.nowMs() - overQuotaSinceMs;
      state.peerTimeoutMs = gracePeriod.toMillis();
      state.isBusy = tasks.isBusy(executor.id);
      state.isCaching = tasks.isCaching(executor.id);
      // Spark's own decommissioning lets all tasks continue.
      state.isCheckpointing = !hooksSignal && state.isCaching && !abortable.checkpoints(executor.id).isEmpty();
      state.isBroadcasting = !hooksSignal && tasks.isBroadcasting(executor.id) && !abortable.broadcasts(executor.id).isEmpty();
      state.forbidsRetry = tasks.forbidsRetry(executor.id);
      state.mustNotFail = tasks.isReceiving(executor.id) || (state.forbidsRetry && sparkKeepsTasks);
      state.migratesOnItsOwn = migratesOnItsOwn;
      state.outputs = outputs.get(executor.id).size();
      state.cachedBlocks = cachedBlocks;
      state.hasReaders = !executor.readers.isEmpty();
      executor.state = state;
      if (hooksSignal && executor.marker == null && managers.containsKey(executor.id)) {
        executor.marker = new LeavingMarker(scheduler.sc(), managers.get(executor.id));
      }
      if (hooksSignal && (executor.marker == null || !executor.marker.isSettled())) {
        continue;
      }
      Departure.Step step = executor.departure.next(Timer.nowMs(), state);
      if (step == Departure.Step.MIGRATE) {
        room.restrict(peers, recipients);
        room.admitFallbackStorage(!state.hasPeer || leaving.values().stream().anyMatch(other -> !other.departure.isOptional()));
      }
      if (step == Departure.Step.STOP) {
        // The quota that this executor frees may give the others a peer.
        group.overQuotaSinceMs = null;
      }
      execute(executor, step);
      if (executor.departure.checksPod(Timer.nowMs())) {
        admitted.ifDeleted(executor.id, seconds -> onDisrupted(executor.id, "Evenkeel: the cluster is removing its pod", seconds));
      }
      if (executor.departure.isOptional() && executor.departure.isStalled(Timer.nowMs()) && stalled.add(executor.id)) {
        LOG.warn("Executor {} runs no tasks, but stays to serve {}, because {}", executor.id, Summary.count(state.blocks(), "block"),
            executor.departure.isMigrating()
                ? "its migration has stalled; check its log, and whether the other executors respond"
                : "no other executor has room and responds");
      }
    }
  }

  /** Returns whether the task has confirmed that it fetches the executor's map outputs from their new locations. */
  private boolean followsMove(Leaving executor, long task, String reader, Map<String, BlockManagerId> managers) {
    BlockManagerId source = managers.get(executor.id);
    BlockManagerId destination = managers.get(reader);
    // With the host's network, Spark reads the files of an executor on the same node directly.
    return source != null && destination != null && !source.host().equals(destination.host()) && agents.follows(reader, task, executor.move);
  }

  /** Returns the peers that have room for the blocks that are still to move. */
  private Set<String> recipients(Set<String> peers) {
    boolean haveAllStarted = leaving.values().stream().allMatch(executor -> executor.departure.isMigrating());
    // Spark would try every peer, and so would save blocks that a cautious estimate of the room gives up.
    boolean triesAll = migratesOnItsOwn && leaving.values().stream().noneMatch(executor -> executor.departure.isOptional());
    return haveAllStarted || triesAll ? room.admitted(peers) : room.withRoom(leaving.keySet(), peers);
  }

  private long diskLimit(String id) {
    return PeerRoom.limitOf(podSpec(id), admitted.storageLimit(backend.getExecutorResourceProfileId(id)));
  }

  private static void record(Leaving executor, List<Blocks.MapOutput> outputs, int cachedBlocks, ShuffleReaders tasks) {
    for (Blocks.MapOutput output : outputs) {
      executor.outputs.add(output.status);
      executor.shuffles.add(output.shuffle);
    }
    executor.cachedBlocks = cachedBlocks;
    executor.peakCachedBlocks = Math.max(executor.peakCachedBlocks, cachedBlocks);
    if (executor.departure.isRedirected()) {
      executor.readers.retainAll(tasks.of(executor.shuffles));
    } else {
      executor.readers = tasks.of(executor.shuffles);
    }
  }

  private void execute(Leaving executor, Departure.Step step) {
    switch (step) {
      case STOP_SCHEDULING:
        LOG.info("Executor {} gets no more tasks", executor.id);
        backend.decommissionExecutor(executor.id, new ExecutorDecommissionInfo(executor.reason, Option.empty()), false, true);
        break;
      case ABORT_CHECKPOINTS:
        abortable.abort(abortable.checkpoints(executor.id), "no other could take the task's checkpoint");
        break;
      case ABORT_BROADCASTS:
        abortable.abandon(abortable.broadcasts(executor.id), "the task's broadcast could time out");
        break;
      case MIGRATE:
        LOG.info("Executor {} starts to migrate {}", executor.id, Summary.count(executor.state.blocks(), "block"));
        // Blocks that have moved stay available to running tasks, even if the executor is killed before the last one has.
        agents.announceMove(executor.id);
        blocks.migrate(executor.id);
        break;
      case REDIRECT_READERS:
        if (!executor.shuffles.isEmpty()) {
          executor.readers = ShuffleReaders.redirect(scheduler).of(executor.shuffles);
          executor.move = agents.announceMove(executor.id);
          if (executor.departure.isRedirected()) {
            LOG.info("Executor {} has migrated its map outputs{}", executor.id,
                executor.readers.isEmpty() ? "" : ", and waits for " + Summary.count(executor.readers.size(), "task") + " that may read from it");
          }
        }
        break;
      case STOP:
        executor.isStopped = true;
        stopping.add(executor.id);
        report(executor);
        if (!disrupted.contains(executor.id)) {
          executors.dismiss(executor.id);
        }
        // Spark tells the executor to exit, and reports the decommissioning's reason instead of this one.
        blocks.unregister(executor.id, () -> timer.after(Duration.ZERO, () -> backend.doRemoveExecutor(executor.id, ExecutorKilled$.MODULE$)));
        break;
      default:
    }
  }

  /** Logs and counts the outcome of a departure that has ended. */
  private void report(Leaving executor) {
    Set<String> destinations = new TreeSet<>();
    executor.outputs.removeIf(output -> output.location().executorId().equals(executor.id));
    executor.outputs.forEach(output -> destinations.add(output.location().executorId()));
    int cachedBlocks = executor.peakCachedBlocks - executor.cachedBlocks;
    movedOutputs += executor.outputs.size();
    movedCachedBlocks += cachedBlocks;
    String moved = describe(executor.outputs.size(), cachedBlocks) + (destinations.isEmpty() ? "" : "; the map outputs are on " + destinations);

    List<String> losses = new ArrayList<>();
    if (executor.state.blocks() > 0) {
      losses.add("it still held " + Summary.count(executor.state.blocks(), "block"));
    }
    if (executor.state.isBusy) {
      losses.add("it was running tasks");
    }
    if (executor.state.hasReaders) {
      losses.add("tasks could still read from it");
    }
    if (losses.isEmpty()) {
      completed++;
      LOG.info("Executor {} has left without loss, and migrated {}", executor.id, moved);
    } else {
      interrupted++;
      LOG.warn("Executor {} has ended while {}. It migrated {}", executor.id, String.join(" and ", losses), moved);
    }
  }

  /** Returns the number of executors whose pods the cluster is still removing. */
  long countTerminating() {
    return disrupted.stream().filter(id -> !executors.isLost(id)).count();
  }

  /** Returns the lines for the {@link Summary}. */
  List<String> lines() {
    if (completed + interrupted == 0) {
      return List.of();
    }
    return List.of("decommissioned: " + completed + " of " + Summary.count(completed + interrupted, "executor") + " without loss",
        "migrated: " + describe(movedOutputs, movedCachedBlocks));
  }

  private static String describe(long outputs, long cachedBlocks) {
    return Summary.count(outputs, "map output") + " and " + Summary.count(cachedBlocks, "cached block");
  }
}
