package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.SparkContext;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerBlockUpdated;
import org.apache.spark.scheduler.SparkListenerExecutorAdded;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.evenkeel.common.RunningTasks;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.storage.BlockId;
import org.apache.spark.storage.BlockManagerId;
import org.apache.spark.storage.BlockUpdatedInfo;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.ShuffleDataBlockId;
import org.apache.spark.storage.StorageLevel;
import scala.Option;

/**
 * Undoes {@link ScaleIn} when the application has work again. The cores of the {@link Vacancies}
 * stay in the default parallelism, from which Spark derives the number of tasks of a new query.
 * Tasks that wait then raise the target.
 */
final class ScaleOut extends SparkListener {
  private final CoarseGrainedSchedulerBackend backend;
  private final TaskSchedulerImpl scheduler;
  private final SparkContext sc;
  private final TargetFloors targets;
  private final Runnable reportRegistrations;
  private final LocalityWaits locality;

  /** The keys of both maps are profile ids. */
  private final Map<Integer, Vacancies> profiles = new HashMap<>();

  private final Map<Integer, Integer> executorCores = new HashMap<>();

  /** The data that the predecessors of each replacement held. */
  private final Map<String, Holdings.Holding> inherited = new HashMap<>();

  /**
   * The cores that this class has added to the backend's total, which only the default parallelism
   * uses on Kubernetes.
   */
  private int addedCores;

  private volatile boolean hasVacancies;

  ScaleOut(
      CoarseGrainedSchedulerBackend backend,
      TaskSchedulerImpl scheduler,
      TargetFloors targets,
      Runnable reportRegistrations) {
    this.backend = backend;
    this.scheduler = scheduler;
    this.sc = scheduler.sc();
    this.targets = targets;
    this.reportRegistrations = reportRegistrations;
    this.locality = new LocalityWaits(sc.conf());
    ServedFiles.install(sc);
  }

  /** Call this once the executor is being decommissioned. */
  synchronized void onReleased(Vacancies.Vacancy vacancy) {
    locality.onMoved(vacancy.holding);
    Holdings.Holding earlier = inherited.remove(vacancy.executor);
    if (earlier != null) {
      vacancy.holding.shuffles.addAll(earlier.shuffles);
      vacancy.holding.rdds.addAll(earlier.rdds);
    }
    int profile = backend.getExecutorResourceProfileId(vacancy.executor);
    if (profile != ResourceProfile.UNKNOWN_RESOURCE_PROFILE_ID()) {
      profiles
          .computeIfAbsent(profile, id -> new Vacancies())
          .add(vacancy, countActive(profile, registered()));
      hasVacancies = true;
    }
  }

  /** Returns whether the application would have more executors without scale-in. */
  boolean hasVacancies() {
    return hasVacancies;
  }

  /** Updates the targets. Returns the number of removed executors for which tasks are waiting. */
  synchronized int poll() {
    if (sc.isStopped()) {
      return 0;
    }
    locality.update(this::shuffleExists, this::isCached);
    if (profiles.isEmpty()) {
      return 0;
    }
    profiles.values().forEach(vacancies -> vacancies.expire(Timer.nowMs(), this::isStillUsed));
    observeExecutors();
    // A lower target would otherwise delete an executor that has just registered, as a pending pod.
    reportRegistrations.run();
    profiles.forEach(
        (id, vacancies) -> {
          ResourceProfile profile = sc.resourceProfileManager().resourceProfileFromId(id);
          targets.setFloor(
              profile,
              TargetFloors.Purpose.VACANCIES,
              vacancies.floor(Timer.nowMs(), countNeeded(profile)));
        });
    profiles.values().removeIf(vacancies -> vacancies.isEmpty() && !vacancies.awaitsSuccessor());
    hasVacancies = !profiles.values().stream().allMatch(Vacancies::isEmpty);
    return profiles.values().stream().mapToInt(Vacancies::countAwaited).sum();
  }

  @Override
  public synchronized void onExecutorAdded(SparkListenerExecutorAdded added) {
    executorCores.put(added.executorInfo().resourceProfileId(), added.executorInfo().totalCores());
    observeExecutors();
    Vacancies vacancies = profiles.get(added.executorInfo().resourceProfileId());
    if (vacancies != null) {
      vacancies.inherit().ifPresent(holding -> retain(added.executorId(), holding));
    }
  }

  /**
   * Makes dynamic allocation keep a replacement for as long as it would have kept the original. Its
   * idle timeout would otherwise cause waits beyond the {@link DelayBudget}.
   */
  private void retain(String executor, Holdings.Holding holding) {
    holding.shuffles.removeIf(shuffle -> !shuffleExists(shuffle));
    holding.rdds.removeIf(rdd -> !isCached(rdd));
    inherited.put(executor, holding);
    holding.shuffles.forEach(
        shuffle -> reportBlock(executor, new ShuffleDataBlockId(shuffle, 0, 0)));
    holding.rdds.forEach(rdd -> reportBlock(executor, new RDDBlockId(rdd, 0)));
  }

  /** Only dynamic allocation gets this event, and it reads only the ids and the storage level. */
  private void reportBlock(String executor, BlockId block) {
    BlockManagerId manager = BlockManagerId.apply(executor, "unused", 1, Option.empty());
    var update = new BlockUpdatedInfo(manager, block, StorageLevel.MEMORY_ONLY(), 0, 0);
    sc.executorAllocationManager()
        .get()
        .executorMonitor()
        .onBlockUpdated(new SparkListenerBlockUpdated(update));
  }

  @Override
  public synchronized void onExecutorRemoved(SparkListenerExecutorRemoved removed) {
    inherited.remove(removed.executorId());
    observeExecutors();
  }

  private void observeExecutors() {
    int cores = 0;
    for (var profile : profiles.entrySet()) {
      Set<String> registered = registered();
      Vacancies vacancies = profile.getValue();
      vacancies.setActive(countActive(profile.getKey(), registered));
      cores += vacancies.countExited(registered) * executorCores.getOrDefault(profile.getKey(), 1);
    }
    backend.totalCoreCount().addAndGet(cores - addedCores);
    addedCores = cores;
  }

  private Set<String> registered() {
    synchronized (backend) {
      return Scala.toMap(backend.getExecutorsWithRegistrationTs()).keySet();
    }
  }

  private int countActive(int profile, Set<String> registered) {
    return (int)
        registered.stream()
            .filter(
                id ->
                    backend.getExecutorResourceProfileId(id) == profile
                        && backend.isExecutorActive(id))
            .count();
  }

  private long countNeeded(ResourceProfile profile) {
    int slots = Math.max(1, profile.maxTasksPerExecutor(sc.conf()));
    synchronized (scheduler) {
      long unfinished =
          RunningTasks.taskSets(scheduler.rootPool())
              .filter(tasks -> tasks.taskSet().resourceProfileId() == profile.id())
              .mapToLong(
                  tasks ->
                      tasks.isZombie()
                          ? tasks.runningTasks()
                          : tasks.numTasks() - tasks.tasksSuccessful())
              .sum();
      return (unfinished + slots - 1) / slots;
    }
  }

  /** Returns a check of whether any of the data still exists. Any thread may call that check. */
  synchronized BooleanSupplier usageCheck(Holdings.Holding holding) {
    Holdings.Holding copy = new Holdings.Holding();
    copy.shuffles.addAll(holding.shuffles);
    copy.rdds.addAll(holding.rdds);
    return () -> isStillUsed(copy);
  }

  private boolean isStillUsed(Holdings.Holding holding) {
    return holding.shuffles.stream().anyMatch(this::shuffleExists)
        || holding.rdds.stream().anyMatch(this::isCached);
  }

  private boolean shuffleExists(int shuffle) {
    return ((MapOutputTrackerMaster) sc.env().mapOutputTracker()).containsShuffle(shuffle);
  }

  private boolean isCached(int rdd) {
    return sc.persistentRdds().contains(rdd);
  }
}
