import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.spark.FutureAction;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.SparkContext;
import org.apache.spark.rdd.AsyncRDDActions;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.StorageLevel;
import org.apache.spark.util.ThreadUtils;

/** Submits the jobs and creates the data that the phases need. All amounts are per executor. */
@SuppressWarnings({"rawtypes", "unchecked"})
final class Workload {
  /** The duration of a task that runs until its job is cancelled. */
  static final long ENDLESS = Long.MAX_VALUE;

  static final int TASKS_PER_EXECUTOR = 20;
  private static final int REDUCERS = 2000;
  private static final int OLD_MAPS = 100;
  private static final int OLD_REDUCERS = 200;
  private static final long OLD_OUTPUT_BYTES = 100_000;

  /** Above all task ids, which the other map outputs have as their ids. */
  private static final long FIRST_OLD_MAP = 1L << 40;

  /** Spark drops events if a listener's queue has 10,000. */
  private static final int BLOCKS_PER_BATCH = 4000;

  private static final int TIMEOUT_SECONDS = 420;

  final int size;
  final int slots;

  /** The large map stage. This reference keeps Spark from cleaning up its outputs. */
  ScriptedStage shuffle;

  private final ScriptedCluster cluster;
  private final SparkContext sc;
  private final MapOutputTrackerMaster tracker;
  private final List<Integer> oldShuffles = new ArrayList<>();
  private ScriptedStage cache;
  private int jobs;

  Workload(ScriptedCluster cluster) {
    this.cluster = cluster;
    sc = cluster.sc;
    tracker = cluster.scheduler.mapOutputTracker();
    size = cluster.workload.get("executors").asInt();
    slots = size * sc.conf().getInt("spark.executor.cores", 1);
  }

  /** Returns a random duration within a quarter of the mean. */
  static long around(long meanMs) {
    return ThreadLocalRandom.current().nextLong(meanMs * 3 / 4, meanMs * 5 / 4);
  }

  FutureAction<?> submit(ScriptedStage stage) {
    String name = String.valueOf(jobs++);
    cluster.jobs.put(name, stage);
    sc.setLocalProperty(Driver.JOB, name);
    FutureAction<?> job =
        stage.output == null
            ? new AsyncRDDActions(stage, ExecutorBackend.ANY).countAsync()
            : sc.submitMapStage(stage.output);
    job.onComplete(result -> cluster.jobs.remove(name), ThreadUtils.sameThread());
    return job;
  }

  /** Submits the stage behind a closed gate, and waits until its tasks fill the full cluster. */
  FutureAction<?> fill(ScriptedStage stage) {
    stage.gate = new CompletableFuture<>();
    FutureAction<?> job = submit(stage);
    await("all slots have a task", () -> cluster.runningTasks() >= slots);
    return job;
  }

  /** Replaces the executors that have left, and resets the idle time of the others. */
  void restoreSize() {
    ScriptedStage stage = new ScriptedStage(sc, slots, null, partition -> 0);
    FutureAction<?> job = fill(stage);
    stage.gate.complete(null);
    awaitSuccess(job);
  }

  /** Starts the large map stage. The caller opens its gate. */
  FutureAction<?> startMapStage(long taskMs) {
    long bytes = (long) (cluster.workload.get("gb").asDouble() * 1e9 / TASKS_PER_EXECUTOR);
    shuffle =
        new ScriptedStage(sc, size * TASKS_PER_EXECUTOR, null, partition -> around(taskMs))
            .writing(REDUCERS, bytes);
    return fill(shuffle);
  }

  int missingOutputs() {
    return shuffle.tasks - tracker.getNumAvailableOutputs(shuffle.output.shuffleId());
  }

  /** Registers the cached blocks and the small shuffles of earlier jobs, without running tasks. */
  void addOldData() {
    List<ScriptedExecutor> executors = List.copyOf(cluster.executors.values());
    int blocks = size * cluster.workload.get("cached_blocks").asInt();
    cache = new ScriptedStage(sc, blocks, null, partition -> 0);
    cache.persist(StorageLevel.MEMORY_AND_DISK());
    AtomicInteger pending = new AtomicInteger();
    for (int index = 0; index < blocks; index++) {
      RDDBlockId block = new RDDBlockId(cache.id(), index);
      ScriptedStorage storage = executors.get(index % executors.size()).storage;
      pending.incrementAndGet();
      cluster.after(0, () -> storage.cache(block, pending::decrementAndGet));
      if ((index + 1) % BLOCKS_PER_BATCH == 0 || index + 1 == blocks) {
        await("the blocks are cached", () -> pending.get() == 0 && queuedEvents() < 1000);
      }
    }
    int shuffles = size * cluster.workload.get("old_outputs").asInt() / OLD_MAPS;
    while (oldShuffles.size() < shuffles) {
      cluster.call(() -> addOldShuffle(executors));
    }
  }

  private void addOldShuffle(List<ScriptedExecutor> executors) {
    int id = sc.newShuffleId();
    oldShuffles.add(id);
    tracker.registerShuffle(id, OLD_MAPS, OLD_REDUCERS);
    for (int index = 0; index < OLD_MAPS; index++) {
      ScriptedStorage storage = executors.get(cluster.random.nextInt(executors.size())).storage;
      long map = FIRST_OLD_MAP + (long) id * OLD_MAPS + index;
      tracker.registerMapOutput(id, index, storage.write(id, map, OLD_OUTPUT_BYTES, OLD_REDUCERS));
    }
  }

  void removeData() {
    if (shuffle != null) {
      oldShuffles.add(shuffle.output.shuffleId());
      oldShuffles.forEach(id -> sc.cleaner().get().doCleanupShuffle(id, true));
      oldShuffles.clear();
      shuffle = null;
    }
    if (cache != null) {
      cache.unpersist(true);
      cache = null;
    }
  }

  int queuedEvents() {
    return sc.listenerBus().metrics().metricRegistry().getGauges().values().stream()
        .mapToInt(queue -> (Integer) queue.getValue())
        .sum();
  }

  void cancel(FutureAction<?> job) {
    job.cancel();
    await("the job's tasks have ended", () -> job.isCompleted() && cluster.runningTasks() == 0);
  }

  void awaitSuccess(FutureAction<?> job) {
    await("the job has ended", job::isCompleted);
    job.value().get().get(); // throws the job's error
  }

  void await(String what, BooleanSupplier condition) {
    if (!waitFor(TIMEOUT_SECONDS, condition)) {
      throw new IllegalStateException("timed out waiting until " + what);
    }
  }

  void sleep(double seconds) {
    waitFor(seconds, () -> false);
  }

  /** Returns false after the timeout. */
  boolean waitFor(double seconds, BooleanSupplier condition) {
    long deadlineNs = System.nanoTime() + (long) (seconds * 1e9);
    while (!condition.getAsBoolean()) {
      if (cluster.error != null || sc.isStopped()) {
        throw new IllegalStateException("the application has failed: " + cluster.error);
      }
      if (System.nanoTime() - deadlineNs >= 0) {
        return false;
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(25));
    }
    return true;
  }
}
