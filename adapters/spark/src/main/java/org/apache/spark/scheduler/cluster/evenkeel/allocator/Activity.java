package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.resource.TaskResourceRequest;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerExecutorAdded;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;
import org.apache.spark.scheduler.SparkListenerJobStart;
import org.apache.spark.scheduler.SparkListenerStageCompleted;
import org.apache.spark.scheduler.SparkListenerStageSubmitted;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
import org.apache.spark.scheduler.SparkListenerTaskStart;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;

/**
 * Follows the executors' tasks through Spark's events, for the {@link Bill} and for {@link
 * ScaleIn}.
 */
final class Activity extends SparkListener {
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(200);

  /** The bounds keep one unusual start from distorting the estimates. */
  private static final long MIN_STARTUP_MS = 5000;

  private static final long MAX_STARTUP_MS = 600_000;

  /** How long after a micro-batch the application counts as a stream. */
  private static final long STREAMING_MS = 15 * 60_000;

  private static final List<String> STREAMING_PROPERTIES =
      List.of("sql.streaming.queryId", "spark.streaming.internal.batchTime");

  private final SparkContext sc;
  private final Bill bill;
  private final DelayBudget budget;
  private final LongSupplier startupMs;
  private final LongSupplier sidecarGraceMs;
  private final BiConsumer<String, Runnable> whenPodEnds;
  private final double defaultTaskCores;

  /** The cores of a task, for the running stages whose profile sets them. */
  private final Map<Integer, Double> taskCores = new ConcurrentHashMap<>();

  private volatile long streamingUntilMs = Long.MIN_VALUE;

  /**
   * {@code startupMs} returns how long an executor has taken to start, and {@code sidecarGraceMs}
   * how long its pod may outlast it. {@code whenPodEnds} registers a listener for the pod of an
   * executor that scale-in has removed.
   */
  Activity(
      SparkContext sc,
      Timer timer,
      LongSupplier startupMs,
      LongSupplier sidecarGraceMs,
      BiConsumer<String, Runnable> whenPodEnds) {
    SparkConf conf = sc.conf();
    this.sc = sc;
    // Spark ignores an invalid minimum without dynamic allocation.
    int minExecutors =
        conf.getBoolean("spark.dynamicAllocation.enabled", false)
            ? conf.getInt("spark.dynamicAllocation.minExecutors", 0)
            : 0;
    this.bill = new Bill(new Policies(conf).scalesIn, minExecutors, Timer.nowMs());
    this.budget = new DelayBudget(Timer.nowMs(), new CreationLimits(conf));
    this.startupMs = startupMs;
    this.sidecarGraceMs = sidecarGraceMs;
    this.whenPodEnds = whenPodEnds;
    this.defaultTaskCores = conf.getDouble("spark.task.cpus", 1);
    timer.every(SAMPLE_INTERVAL, this::sample);
  }

  private void sample() {
    bill.sample(Timer.nowMs(), boundedStartupMs(), replacementMs());
  }

  private long boundedStartupMs() {
    return Math.min(MAX_STARTUP_MS, Math.max(MIN_STARTUP_MS, startupMs.getAsLong()));
  }

  /** Returns the additional pod time of a replacement. Under a full quota, tasks wait that long. */
  private long replacementMs() {
    return boundedStartupMs() + sidecarGraceMs.getAsLong();
  }

  /** An application that has not used its idle executors yet is probably preparing wider jobs. */
  long allowedRemovals(boolean expectsWork) {
    return budget.allowedRemovals(
        Timer.nowMs(), replacementMs(), expectsWork || !bill.hasBeenBusier());
  }

  boolean allowsMovingCache(String executor) {
    return DelayBudget.allowsMovingCache(idleMs(executor), boundedStartupMs());
  }

  long idleMs(String executor) {
    return bill.idleMs(executor, Timer.nowMs());
  }

  /**
   * Returns whether a stream is running. Its executors are idle between two batches, but hold the
   * state for the next one.
   */
  boolean isStreaming() {
    return Timer.nowMs() < streamingUntilMs;
  }

  boolean hasWorkedSince(String executor, long timeMs) {
    return bill.hasWorkedSince(executor, timeMs);
  }

  void setAwaited(int executors) {
    bill.setAwaited(executors);
  }

  void onReleased(String executor, long timeoutAtMs, BooleanSupplier hasData) {
    budget.onRemoved();
    bill.onReleased(executor, timeoutAtMs, hasData);
  }

  /** Returns the lines for the {@link Summary}. */
  List<String> lines() {
    sample();
    return bill.lines();
  }

  @Override
  public void onJobStart(SparkListenerJobStart job) {
    Properties properties = job.properties();
    if (properties != null
        && STREAMING_PROPERTIES.stream().anyMatch(name -> properties.getProperty(name) != null)) {
      streamingUntilMs = Timer.nowMs() + STREAMING_MS;
    }
  }

  @Override
  public void onStageSubmitted(SparkListenerStageSubmitted stage) {
    TaskResourceRequest cpus =
        sc.resourceProfileManager()
            .resourceProfileFromId(stage.stageInfo().resourceProfileId())
            .taskResourcesJMap()
            .get("cpus");
    if (cpus != null) {
      taskCores.put(stage.stageInfo().stageId(), cpus.amount());
    }
  }

  @Override
  public void onStageCompleted(SparkListenerStageCompleted stage) {
    taskCores.remove(stage.stageInfo().stageId());
  }

  @Override
  public void onExecutorAdded(SparkListenerExecutorAdded added) {
    budget.onAdded(Timer.nowMs(), boundedStartupMs());
    bill.onAdded(added.executorId(), added.executorInfo().totalCores(), Timer.nowMs());
  }

  @Override
  public void onExecutorRemoved(SparkListenerExecutorRemoved removed) {
    String id = removed.executorId();
    if (bill.onRemoved(id)) {
      whenPodEnds.accept(id, () -> bill.onPodEnded(id));
    }
  }

  @Override
  public void onTaskStart(SparkListenerTaskStart task) {
    bill.onTask(
        task.taskInfo().executorId(),
        1,
        taskCores.getOrDefault(task.stageId(), defaultTaskCores),
        Timer.nowMs());
  }

  @Override
  public void onTaskEnd(SparkListenerTaskEnd task) {
    bill.onTask(
        task.taskInfo().executorId(),
        -1,
        taskCores.getOrDefault(task.stageId(), defaultTaskCores),
        Timer.nowMs());
  }
}
