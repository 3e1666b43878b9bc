import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.apache.spark.FutureAction;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;

/**
 * The situations that the benchmark measures. Each phase prepares the cluster first, so it can run
 * alone. Its work is proportional to the number of executors, except in {@link #shuffles}.
 */
final class Phases {
  private static final long BUSY_TASK_MS = 4000;
  private static final long PREPARATION_TASK_MS = 1500;
  private static final int READER_TASK_MS = 10_000;
  private static final int TAIL_SECONDS = 20;
  private static final int EVICT_SECONDS = 45;
  private static final int MEMORY_SECONDS = 35;
  private static final int SCALE_IN_SECONDS = 120;

  /** A phase whose work has not ended after this time is reported as unfinished. */
  private static final int LIMIT_SECONDS = 180;

  private static final double EVICTED_SHARE = 0.3;
  private static final int CONCURRENT_SHUFFLES = 16;

  /** The time that the plugin gets to forget the shuffles that Spark has cleaned up. */
  private static final int PRUNING_SECONDS = 11;

  private final ScriptedCluster cluster;
  private final SparkContext sc;
  private final Workload workload;
  private final Counts counts;
  private final Meter meter;
  private final Random random = new Random(2);

  /** The previous phase's job, or null. Its cancellation can be slow, so the next phase does it. */
  private FutureAction<?> leftover;

  Phases(ScriptedCluster cluster) {
    this.cluster = cluster;
    sc = cluster.sc;
    counts = cluster.counts;
    workload = new Workload(cluster);
    meter = new Meter(sc, counts, cluster.workload.get("profile").asBoolean());
  }

  /** Returns the record of the {@link Meter}. */
  Map<String, Object> run(String phase) {
    if (leftover != null) {
      workload.cancel(leftover);
      leftover = null;
    }
    switch (phase) {
      case "busy":
        return busy();
      case "tail":
        prepare();
        return tail(TAIL_SECONDS);
      case "shuffles":
        return shuffles();
      case "evict":
        return evict();
      case "memory":
        return memory();
      case "scale-in":
        return scaleIn();
      default:
        throw new IllegalArgumentException("unknown phase " + phase);
    }
  }

  /** Leaves a full cluster with the large shuffle and the old data. */
  private void prepare() {
    if (workload.shuffle == null) {
      FutureAction<?> job = workload.startMapStage(PREPARATION_TASK_MS);
      workload.addOldData();
      workload.shuffle.gate.complete(null);
      workload.awaitSuccess(job);
    } else {
      workload.restoreSize();
    }
  }

  /** Runs the large map stage in five waves. */
  private Map<String, Object> busy() {
    FutureAction<?> job = workload.startMapStage(BUSY_TASK_MS);
    workload.addOldData();
    meter.begin();
    workload.shuffle.gate.complete(null);
    workload.awaitSuccess(job);
    return meter.end();
  }

  /** Keeps one task running for every 50 executors, in the last stage of a job. */
  private Map<String, Object> tail(int seconds) {
    int stragglers = Math.max(1, workload.size / 50);
    FutureAction<?> job =
        workload.submit(
            new ScriptedStage(sc, stragglers, workload.shuffle, partition -> Workload.ENDLESS));
    workload.await(
        "only the stragglers run",
        () -> cluster.runningTasks() == stragglers && workload.queuedEvents() < 100);
    meter.begin();
    for (ScriptedExecutor executor : cluster.executors.values()) {
      counts.add("busy executors", executor.tasks.isEmpty() ? 0 : 1);
      counts.max("fullest disk GB", executor.storage.diskBytes / 1e9);
    }
    workload.sleep(seconds);
    // The number of exits would include the executors that an earlier phase has replaced.
    counts.add("remaining executors", cluster.executors.size());
    leftover = job;
    return meter.end();
  }

  /** A long tail, in which each executor starts with an equal share of one shuffle. */
  private Map<String, Object> scaleIn() {
    workload.removeData();
    FutureAction<?> job = workload.startMapStage(PREPARATION_TASK_MS);
    workload.shuffle.gate.complete(null);
    workload.awaitSuccess(job);
    return tail(SCALE_IN_SECONDS);
  }

  /** Evicts executors while every slot reads the large shuffle. */
  private Map<String, Object> evict() {
    prepare();
    int waves = LIMIT_SECONDS * 1000 / READER_TASK_MS;
    // The first wave ends at a steady rate, as in the middle of a stage.
    FutureAction<?> job =
        workload.submit(
            new ScriptedStage(
                sc,
                waves * workload.slots,
                workload.shuffle,
                partition ->
                    partition < workload.slots
                        ? 1000 + random.nextInt(READER_TASK_MS)
                        : Workload.around(READER_TASK_MS)));
    workload.await("the readers run", () -> cluster.runningTasks() >= 0.9 * workload.slots);
    workload.sleep(3);
    List<ScriptedExecutor> all = new ArrayList<>(cluster.executors.values());
    Collections.shuffle(all, new Random(3));
    List<ScriptedExecutor> victims = all.subList(0, (int) Math.ceil(EVICTED_SHARE * workload.size));
    List<String> ids = victims.stream().map(victim -> victim.id).collect(Collectors.toList());
    CoarseGrainedSchedulerBackend backend = (CoarseGrainedSchedulerBackend) sc.schedulerBackend();

    meter.begin();
    counts.add("evicted", ids.size());
    Driver.emit("evict", ids);
    Deque<String> active = new ArrayDeque<>(ids);
    BooleanSupplier noneIsSchedulable =
        () -> {
          while (!active.isEmpty() && !backend.isExecutorActive(active.element())) {
            active.remove();
          }
          return active.isEmpty();
        };
    if (workload.waitFor(LIMIT_SECONDS, noneIsSchedulable)) {
      counts.max("unschedulable ms", System.currentTimeMillis());
    }
    observe(
        EVICT_SECONDS,
        () ->
            victims.stream().allMatch(victim -> victim.hasExited)
                && ids.stream().allMatch(id -> backend.getExecutorResourceProfileId(id) < 0)
                && workload.missingOutputs() == 0);
    victims.forEach(victim -> counts.max("last task ms", victim.lastTaskMs));
    leftover = job;
    return meter.end();
  }

  /** Runs a stage in which every tenth task needs a larger heap. */
  private Map<String, Object> memory() {
    prepare();
    int tasks = workload.size * Workload.TASKS_PER_EXECUTOR;
    ScriptedStage stage =
        new ScriptedStage(sc, tasks, null, partition -> Workload.around(BUSY_TASK_MS));
    stage.isOversized = partition -> partition % 10 == 0;
    FutureAction<?> job = workload.fill(stage);
    meter.begin();
    stage.gate.complete(null);
    observe(MEMORY_SECONDS, job::isCompleted);
    if (job.isCompleted()) {
      workload.awaitSuccess(job);
    }
    leftover = job;
    return meter.end();
  }

  /** Extends the phase beyond its usual duration only if its work has not ended. */
  private void observe(int seconds, BooleanSupplier hasEnded) {
    if (workload.waitFor(LIMIT_SECONDS - meter.seconds(), hasEnded)) {
      counts.max("work ended s", meter.seconds());
      workload.sleep(seconds - meter.seconds());
    } else {
      counts.add("unfinished", 1);
    }
  }

  /** Measures the plugin's heap before and after many small jobs with one shuffle each. */
  private Map<String, Object> shuffles() {
    prepare();
    // A task on each executor prevents a scale-in, whose savings could hide a leak.
    FutureAction<?> anchor =
        workload.submit(new ScriptedStage(sc, workload.size, null, partition -> Workload.ENDLESS));
    workload.await("each executor has a task", () -> cluster.runningTasks() >= workload.size);
    int count = cluster.workload.get("shuffles").asInt();
    runAndCleanShuffles(count / 20);
    workload.sleep(PRUNING_SECONDS);
    Map<String, Long> early = HeapCensus.take(sc);
    meter.begin();
    counts.add("shuffles", count);
    runAndCleanShuffles(count);
    workload.sleep(PRUNING_SECONDS);
    Map<String, Object> record = meter.end();
    record.put("heap", List.of(early, HeapCensus.take(sc)));
    leftover = anchor;
    return record;
  }

  private void runAndCleanShuffles(int count) {
    scala.collection.Map<?, ?> registered = cluster.scheduler.mapOutputTracker().shuffleStatuses();
    int before = registered.size();
    runShuffles(count);
    // Spark cleans up a shuffle when its dependency has been collected.
    workload.await(
        "Spark has cleaned up the shuffles",
        () -> {
          System.gc();
          return workload.waitFor(4, () -> registered.size() <= before);
        });
  }

  private void runShuffles(int count) {
    for (int first = 0; first < count; first += CONCURRENT_SHUFFLES) {
      List<FutureAction<?>> jobs = new ArrayList<>();
      while (jobs.size() < Math.min(CONCURRENT_SHUFFLES, count - first)) {
        ScriptedStage maps = new ScriptedStage(sc, 2, null, partition -> 1).writing(1, 1000);
        jobs.add(workload.submit(new ScriptedStage(sc, 1, maps, partition -> 1)));
      }
      jobs.forEach(workload::awaitSuccess);
      workload.await("the listeners have caught up", () -> workload.queuedEvents() < 2000);
    }
  }
}
