package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.spark.ExecutorAllocationManager;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.ExecutorDecommissionInfo;
import org.apache.spark.scheduler.ShuffleMapStage;
import org.apache.spark.scheduler.ShuffleMapTask;
import org.apache.spark.scheduler.Stage;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Fleet;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups.Group;
import org.apache.spark.scheduler.cluster.evenkeel.common.KillTimeout;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.scheduler.cluster.evenkeel.common.RunningTasks;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.scheduler.cluster.k8s.KubernetesClusterSchedulerBackend;
import org.apache.spark.scheduler.dynalloc.ExecutorMonitor;
import org.slf4j.Logger;
import scala.Option;

/**
 * Reports to Evenkeel the idle executors whose data fits on their peers
 * (spark.evenkeel.scaleIn.enabled). The core decides which of them leave, and when (SHRINK-2). The
 * {@link Decommissioner} then moves their data.
 *
 * <p>Spark's own idle timeouts stay in effect. They remove the last executor once it holds no data,
 * and cover a hand-over.
 */
final class ScaleIn {
  private static final Logger LOG = Loggers.of(ScaleIn.class);
  private static final String IDLE_TIMEOUT = "spark.dynamicAllocation.executorIdleTimeout";
  private static final String CACHE_TIMEOUT = "spark.dynamicAllocation.cachedExecutorIdleTimeout";
  private static final String SHUFFLE_TIMEOUT = "spark.dynamicAllocation.shuffleTracking.timeout";
  private static final String TOO_MUCH_DELAY = "a new start would delay the application too much";
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** A shorter gap between two tasks needs no explanation. */
  private static final long EXPLAIN_AFTER_MS = 5000;

  /**
   * A restarted Evenkeel has forgotten the reports, and a request that names an executor that has
   * just ended is refused.
   */
  private static final long REPEAT_INTERVAL_MS = 10_000;

  /**
   * A poll copies the status of every block, so the pause after it is at least this multiple of its
   * duration.
   */
  private static final int PAUSE_FACTOR = 10;

  private final KubernetesClusterSchedulerBackend backend;
  private final TaskSchedulerImpl scheduler;
  private final FleetManager manager;
  private final Decommissioner decommissioner;
  private final Activity activity;
  private final ScaleOut scaleOut;
  private final AdmittedPods pods;

  /** The {@code keep} of each executor that Evenkeel believes to be idle. */
  private Map<String, Integer> reported = Map.of();

  /**
   * The data that each executor held when it was last reported as idle. A drain notice may cross a
   * later report.
   */
  private final Map<String, Holdings.Holding> offered = new ConcurrentHashMap<>();

  /** The reasons for staying that the log has given for each executor. */
  private final Map<String, Set<String>> explained = new HashMap<>();

  private long polledAtMs = Timer.nowMs();
  private long nextPollMs = polledAtMs;
  private long nextRepeatMs = polledAtMs;

  ScaleIn(
      KubernetesClusterSchedulerBackend backend,
      TaskSchedulerImpl scheduler,
      FleetManager manager,
      Decommissioner decommissioner,
      Activity activity,
      ScaleOut scaleOut,
      AdmittedPods pods) {
    this.backend = backend;
    this.scheduler = scheduler;
    this.manager = manager;
    this.decommissioner = decommissioner;
    this.activity = activity;
    this.scaleOut = scaleOut;
    this.pods = pods;
  }

  void start() {
    manager.addNoticeListener(this::onNotice);
    // Only the thread of this queue may change the state of dynamic allocation.
    scheduler.sc().listenerBus().addToManagementQueue(scaleOut);
    Timer timer = manager.newTimer();
    timer.every(POLL_INTERVAL, () -> activity.setAwaited(scaleOut.poll()));
    timer.every(POLL_INTERVAL, this::poll);
  }

  /**
   * Adds the keys for scale-in to a group of the fleet file. An application's own idle timeout
   * takes precedence.
   */
  static void configure(SparkConf conf, ObjectNode group) {
    if (new Policies(conf).scalesIn) {
      group
          .put("scale_down", "idle")
          .put("consolidate", true)
          .put("auto_idle_timeout", !conf.contains(IDLE_TIMEOUT))
          .put("idle_timeout", sparkIdleSeconds(conf) + "s");
    }
  }

  private static long sparkIdleSeconds(SparkConf conf) {
    return conf.getTimeAsSeconds(IDLE_TIMEOUT, "60s");
  }

  private void poll() {
    long startMs = Timer.nowMs();
    if (scheduler.sc().isStopped() || startMs < nextPollMs) {
      return;
    }
    Set<String> registered;
    Set<String> leaving;
    synchronized (backend) {
      registered = Scala.toMap(backend.getExecutorsWithRegistrationTs()).keySet();
      leaving = Scala.toMap(backend.executorsPendingDecommission()).keySet();
    }
    Set<String> peers = new HashSet<>(registered);
    peers.removeIf(id -> !backend.isExecutorActive(id));
    Set<String> idle = activity.isStreaming() ? Set.of() : idleSurplus(peers);
    Map<String, Integer> removable = idle.isEmpty() ? Map.of() : removable(idle, peers, leaving);
    offered.keySet().retainAll(registered);
    explained.keySet().retainAll(registered);
    report(removable, peers);
    polledAtMs = startMs;
    nextPollMs = startMs + PAUSE_FACTOR * (Timer.nowMs() - startMs);
  }

  /** Returns the {@code keep} of each idle executor that may leave. */
  private Map<String, Integer> removable(Set<String> idle, Set<String> peers, Set<String> leaving) {
    SparkConf conf = scheduler.sc().conf();
    exclude(idle, id -> excludesOnFailure(conf), "spark.excludeOnFailure is enabled");
    exclude(idle, id -> peers.size() == 1, "it is the last one");
    long allowed = activity.allowedRemovals(expectsWork());
    exclude(idle, id -> allowed == 0, TOO_MUCH_DELAY);
    exclude(idle, id -> decommissioner.hasStalled(), "the blocks of another executor don't move");
    exclude(idle, withRepeatableTasks()::contains, "Spark would repeat its finished tasks");
    if (idle.isEmpty()) {
      return Map.of();
    }
    Holdings holdings = decommissioner.holdings();
    // Spark would report the heartbeat timeout of a leaving executor as a graceful removal.
    exclude(idle, id -> holdings.of(id).isUnresponsive, "it does not respond");
    exclude(idle, id -> holdings.of(id).hasCheckpoint, "it holds a localCheckpoint");
    exclude(idle, id -> holdings.of(id).isPinned, "it holds a block that can't move");
    long cacheSeconds = conf.getTimeAsSeconds(CACHE_TIMEOUT, "0s");
    long shuffleMs = conf.getTimeAsMs(SHUFFLE_TIMEOUT, "0s");
    exclude(
        idle,
        id -> !holdings.of(id).rdds.isEmpty() && activity.idleMs(id) / 1000 < cacheSeconds,
        CACHE_TIMEOUT + " has not passed");
    exclude(
        idle,
        id -> !holdings.of(id).shuffles.isEmpty() && activity.idleMs(id) < shuffleMs,
        SHUFFLE_TIMEOUT + " has not passed");
    exclude(
        idle,
        id -> !holdings.of(id).rdds.isEmpty() && !activity.allowsMovingCache(id),
        "its cached blocks may soon be read again");
    exclude(
        idle,
        pods::outlastsExit,
        "its pod has a sidecar, and a dry run of the pod's deletion fails");
    Map<String, Integer> removable = new HashMap<>();
    List<String> fitting = holdings.removable(idle, peers, leaving);
    List<String> spare = holdings.leavingAtLeast(reserveForSpeculation(conf), fitting, peers);
    int count = (int) Math.min(allowed, spare.size());
    exclude(idle, Set.copyOf(spare.subList(count, spare.size()))::contains, TOO_MUCH_DELAY);
    for (String id : spare.subList(0, count)) {
      removable.put(id, holdings.keep(id));
      offered.put(id, holdings.of(id));
    }
    exclude(
        idle,
        id -> !removable.containsKey(id) && fitting.contains(id),
        "a speculative copy may need it");
    exclude(
        idle,
        id -> !removable.containsKey(id) && removable.size() == peers.size() - 1,
        "one executor must remain, and the others may leave");
    exclude(
        idle,
        id -> !removable.containsKey(id) && holdings.of(id).bytes() > 0,
        "no other executor can take its data");
    return removable;
  }

  /** Returns how many executors a profile keeps. A speculative copy needs a second one. */
  static int reserveForSpeculation(SparkConf conf) {
    return conf.getBoolean("spark.speculation", false) ? 2 : 0;
  }

  /**
   * Returns whether Spark excludes executors on which tasks fail. Fewer executors would each get
   * more of the failures, and Spark kills one with its data if a task is excluded from all of them.
   */
  static boolean excludesOnFailure(SparkConf conf) {
    boolean byDefault =
        conf.getBoolean(
            "spark.excludeOnFailure.enabled", conf.getBoolean("spark.blacklist.enabled", false));
    return conf.getBoolean("spark.excludeOnFailure.taskAndStage.enabled", byDefault)
        || conf.getBoolean("spark.excludeOnFailure.application.enabled", byDefault);
  }

  /** Removes the executors that stay from {@code idle}, and logs the reason once for each. */
  private void exclude(Set<String> idle, Predicate<String> stays, String reason) {
    for (String id : List.copyOf(idle)) {
      if (stays.test(id)) {
        idle.remove(id);
        if (activity.idleMs(id) >= EXPLAIN_AFTER_MS
            && explained.computeIfAbsent(id, key -> new HashSet<>()).add(reason)) {
          LOG.info(
              "Executor {} is idle, but stays while {} (Spark's own timeouts still apply)",
              id,
              reason);
        }
      }
    }
  }

  /**
   * Returns whether the application is between two jobs, or a running stage prepares a wider one.
   */
  private boolean expectsWork() {
    synchronized (scheduler) {
      List<TaskSetManager> running =
          RunningTasks.taskSets(scheduler.rootPool())
              .filter(tasks -> !tasks.isZombie())
              .collect(Collectors.toList());
      return running.isEmpty() || running.stream().anyMatch(this::precedesWiderStage);
    }
  }

  private boolean precedesWiderStage(TaskSetManager tasks) {
    // Another thread changes this map, so the lookup may miss.
    Option<Stage> stage = scheduler.dagScheduler().stageIdToStage().get(tasks.stageId());
    if (stage.isDefined() && stage.get() instanceof ShuffleMapStage) {
      return ((ShuffleMapStage) stage.get()).shuffleDep().partitioner().numPartitions()
          > tasks.runningTasks();
    }
    return stage.isEmpty() || TaskNeeds.isBroadcast(tasks.taskSet().properties());
  }

  /**
   * Returns the executors that have run no task since the last poll, in the profiles that have more
   * executors than Spark wants.
   */
  private Set<String> idleSurplus(Set<String> peers) {
    Map<Integer, Set<String>> profiles = new HashMap<>();
    peers.forEach(
        id ->
            profiles
                .computeIfAbsent(
                    backend.getExecutorResourceProfileId(id), profile -> new HashSet<>())
                .add(id));
    Set<String> idle = new HashSet<>();
    profiles.forEach(
        (profile, executors) -> {
          Group group = manager.groups.get(profile);
          if (group != null && executors.size() > group.target) {
            idle.addAll(executors);
          }
        });
    // An executor that is not reported yet needs no pause, because the core counts its idle time
    // from the report.
    idle.removeIf(
        id ->
            scheduler.isExecutorBusy(id)
                || (reported.containsKey(id) && activity.hasWorkedSince(id, polledAtMs)));
    return idle;
  }

  /**
   * Returns the executors whose removal would repeat a finished task. While a map stage runs, Spark
   * repeats each task with an attempt on a lost executor, unless that attempt's output is now on
   * another host.
   */
  private Set<String> withRepeatableTasks() {
    Set<String> executors = new HashSet<>();
    synchronized (scheduler) {
      RunningTasks.taskSets(scheduler.rootPool())
          .filter(tasks -> !tasks.isZombie() && tasks.tasks()[0] instanceof ShuffleMapTask)
          .flatMap(tasks -> Scala.toList(tasks.taskInfos()).stream())
          .map(entry -> entry._2())
          .filter(task -> task.failed() || sharesHost(task.host()))
          .forEach(task -> executors.add(task.executorId()));
    }
    return executors;
  }

  /** Pods have the same address only in the host's network. */
  private boolean sharesHost(String host) {
    var executors = scheduler.hostToExecutors().get(host);
    return executors.isDefined() && executors.get().size() > 1;
  }

  private void report(Map<String, Integer> removable, Set<String> peers) {
    boolean repeats = Timer.nowMs() >= nextRepeatMs;
    ObjectNode body = Fleet.JSON.createObjectNode();
    ObjectNode idle = body.putObject("idle");
    ArrayNode busy = body.putArray("busy");
    removable.forEach(
        (id, keep) -> {
          if (repeats || !keep.equals(reported.get(id))) {
            idle.put(id, keep);
          }
        });
    (repeats ? offered : reported)
        .keySet().stream()
            .filter(id -> !removable.containsKey(id) && peers.contains(id))
            .forEach(busy::add);
    reported = removable;
    if (repeats) {
      nextRepeatMs = Timer.nowMs() + REPEAT_INTERVAL_MS;
    }
    if (!idle.isEmpty() || !busy.isEmpty()) {
      manager.requests.post("/v1/executors", body);
    }
  }

  /**
   * Runs before the {@code ExecutorTracker} gets the notice, which would ask the executor to
   * decommission itself.
   */
  private void onNotice(JsonNode notice) {
    String id = notice.path("number").asText();
    Holdings.Holding holding = offered.get(id);
    if (holding == null
        || !notice.path("notice").asText().equals("drain")
        || !notice.path("rule").asText().equals("SHRINK-2")
        || scheduler.sc().isStopped()
        || !backend.isExecutorActive(id)) {
      return;
    }
    decommissioner.onIdle(id);
    var reason = new ExecutorDecommissionInfo("Evenkeel: the executor was idle", Option.empty());
    if (KillTimeout.without(
        scheduler, () -> backend.decommissionExecutor(id, reason, false, true))) {
      LOG.info("Removing executor {}, because it is idle", id);
      long timeoutAtMs =
          Timer.nowMs() - activity.idleMs(id) + 1000 * sparkIdleSeconds(scheduler.sc().conf());
      scaleOut.onReleased(new Vacancies.Vacancy(id, timeoutAtMs, holding));
      activity.onReleased(id, timeoutAtMs, scaleOut.usageCheck(holding));
      markDecommissioned(id);
    }
  }

  /**
   * Keeps dynamic allocation from counting the executor toward {@code minExecutors}, and its exit
   * as unexpected.
   */
  private void markDecommissioned(String id) {
    Option<ExecutorAllocationManager> allocation = scheduler.sc().executorAllocationManager();
    // The parameter's type differs between Scala 2.12 and 2.13.
    for (Method method : ExecutorMonitor.class.getMethods()) {
      if (method.getName().equals("executorsDecommissioned") && allocation.isDefined()) {
        try {
          method.invoke(allocation.get().executorMonitor(), Scala.listOf(id));
        } catch (ReflectiveOperationException | IllegalArgumentException e) {
          LOG.debug("Failed to notify dynamic allocation that executor {} leaves", id, e);
        }
      }
    }
  }
}
