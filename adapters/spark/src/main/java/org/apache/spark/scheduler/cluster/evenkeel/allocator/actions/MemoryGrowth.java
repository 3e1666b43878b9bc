package org.apache.spark.scheduler.cluster.evenkeel.allocator.actions;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.spark.ExceptionFailure;
import org.apache.spark.SparkConf;
import org.apache.spark.TaskFailedReason;
import org.apache.spark.scheduler.TaskInfo;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.TaskSetManager;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.ExecutorSizes.Executor;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.MemoryErrors.Obstacle;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.MemoryPlan;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.MemoryPlanner;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.MemoryPlanner.Verdict;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.MemoryPlanner.Victim;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.memory.Shortage;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.AllocatorPods;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.OffHeapPool;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.ProfileMemory;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.Checkpoints;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.DriverErrors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.MemoryDiagnosis;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.PodLister;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorLoss;
import org.apache.spark.scheduler.cluster.evenkeel.common.Fleet;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.RunningTasks;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.scheduler.cluster.evenkeel.internals.ExecutorProperties;
import org.apache.spark.scheduler.cluster.evenkeel.internals.FailureReasons;
import org.apache.spark.scheduler.cluster.evenkeel.internals.KillTimeout;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Stages;
import org.apache.spark.scheduler.cluster.evenkeel.internals.TaskError;
import org.apache.spark.scheduler.cluster.evenkeel.internals.TaskResults;
import org.slf4j.Logger;

/**
 * Connects the {@link MemoryPlanner} to Spark, and executes its plans. The scheduler lock guards
 * the planner.
 */
public final class MemoryGrowth implements TaskResults.Handler {
  private static final Logger LOG = Loggers.of(MemoryGrowth.class);

  private final Context context;
  private final TaskSchedulerImpl scheduler;
  private final ProfileMemory memory;
  private final MemoryPlanner planner;
  private final MemoryDiagnosis diagnosis;
  private final TaskPlacement placement;
  private final Checkpoints checkpoints;
  private final PodLister pods;

  /** Whether executors take their pool's size from their pods. It is null until a pool runs out. */
  private Boolean usesStatedPools;

  public MemoryGrowth(Context context, AllocatorPods templates) {
    this.context = context;
    this.scheduler = context.scheduler;
    this.memory = templates.memory;
    this.planner = new MemoryPlanner(context.options, memory.sizes);
    SparkConf conf = scheduler.sc().conf();
    this.diagnosis = new MemoryDiagnosis(conf);
    this.placement = new TaskPlacement(scheduler, planner);
    this.checkpoints = new Checkpoints(scheduler.sc());
    this.pods = new PodLister(context.manager, context.wake);
    // Without the fault handler, a worker's segmentation fault would look like a kill by the
    // kernel.
    if (!MemoryDiagnosis.hasReadOnlyTempDir(templates.defaultGroup().at("/template/spec"))) {
      conf.setIfMissing("spark.python.worker.faulthandler.enabled", "true");
    }
    scheduler.sc().addSparkListener(new DriverErrors(memory.errors::onDriverError));
    context.executors.setLossInspector(this::onLoss);
    context.reader.add(
        (view, executors) -> {
          view.shortages = planner.shortages();
          view.pods = pods.latest();
          view.retries = view.shortages == 0 ? List.of() : placement.read();
        });
  }

  /** Returns whether the plan has removed executors. */
  public boolean tick(AppView view) {
    MemoryPlan plan;
    boolean isAnyWaiting;
    synchronized (scheduler) {
      plan = planner.plan(view);
      isAnyWaiting = plan.offers != null && placement.offer(plan.offers);
    }
    if (plan.reloadsSizes) {
      context.manager.reloadGroups();
    }
    context.begin(view, plan, TargetFloors.Purpose.LARGER_SIZE, LOG);
    plan.removed.forEach(removal -> KillTimeout.without(scheduler, () -> remove(removal)));
    if (!plan.killed.isEmpty()) {
      context.executors.kill(plan.killed);
    }
    if (plan.needsPods) {
      // The lock orders the request after those of every earlier shortage.
      synchronized (scheduler) {
        pods.request();
      }
    }
    if (isAnyWaiting) {
      context.backend.reviveOffers();
    }
    return plan.removesExecutors();
  }

  /** The scheduler lock keeps a task from starting between the check and the removal. */
  private boolean remove(MemoryPlan.Removal removal) {
    if (removal.requiresIdle && context.tasks.hasWorked(removal.executor)) {
      return false;
    }
    if (removal.keepsBlocks) {
      context.reader.recordOf(removal.executor).removal = ExecutorView.Removal.SIZE;
    }
    context.executors.releaseNow(removal.executor, removal.reason);
    return true;
  }

  /** Called before Spark learns of the loss. */
  private void onLoss(String id, ExecutorLoss loss) {
    checkpoints.refresh();
    synchronized (scheduler) {
      Executor known = planner.sizes.get(id);
      Shortage shortage = diagnosis.ofLoss(loss, known == null ? null : known.fatalError);
      Executor executor = shortage != null && canGrow(shortage) ? find(id) : null;
      Obstacle obstacle = shortage == null ? null : obstacleWithoutGrowth(shortage);
      if (executor != null) {
        planner.sizes.onRemoving(executor);
        Verdict verdict = onShortage(executor, shortage, new RunningTasks(scheduler).on(id));
        loss.explainShortage(verdict.message, verdict.isRetryFree);
        obstacle = verdict.obstacle;
      }
      memory.errors.onLoss(id, profileOf(id), shortage, obstacle);
      planner.onLost(id);
    }
  }

  @Override
  public void beforeFailed(List<TaskError> errors) {
    if (diagnosis.ofTask(errors) != null) {
      checkpoints.refresh();
    }
  }

  @Override
  public TaskFailedReason onFailed(
      TaskSetManager tasks, TaskInfo task, ExceptionFailure failure, List<TaskError> errors) {
    Shortage shortage = diagnosis.ofTask(errors);
    if (shortage == null) {
      planner.needs.onOtherFailure(tasks.stageId(), task.partitionId());
      return null;
    }
    Executor executor = find(task.executorId());
    boolean isFatal = MemoryDiagnosis.isFatal(errors);
    if (executor == null) {
      planner.needs.onOtherFailure(tasks.stageId(), task.partitionId());
    } else if (isFatal) {
      executor.fatalError = shortage;
    }
    if (executor == null || !canGrow(shortage)) {
      memory.errors.onTaskError(
          task.executorId(),
          profileOf(task.executorId()),
          shortage,
          obstacleWithoutGrowth(shortage),
          isFatal);
      return null;
    }
    // With more memory, any task may get far enough to end its executor, so executors keep their
    // size while local checkpoints exist.
    if (shortage == Shortage.CONTAINER && !checkpoints.exist()) {
      reportWorkerKill(executor);
    }
    Verdict verdict = onShortage(executor, shortage, Map.of(task, tasks));
    memory.errors.onTaskError(executor.id, executor.profile, shortage, verdict.obstacle, isFatal);
    String message = "Evenkeel: " + verdict.message;
    return verdict.isRetryFree
        ? FailureReasons.uncounted(failure, message)
        : FailureReasons.explained(failure, message);
  }

  /**
   * The driver keeps sending its own size of the pool until a pool has to grow, so an application
   * that has enough memory does not depend on how its image treats the pod's variable. That is
   * still before the first pod with a larger pool is requested.
   */
  private boolean canGrow(Shortage shortage) {
    if (shortage != Shortage.OFF_HEAP) {
      return shortage.canGrow();
    }
    if (usesStatedPools == null) {
      usesStatedPools =
          memory.statesPool()
              && ExecutorProperties.omit(scheduler.sc().env().rpcEnv(), OffHeapPool.SETTING);
    }
    return usesStatedPools;
  }

  private int profileOf(String executor) {
    return context.backend.getExecutorResourceProfileId(executor);
  }

  private static Obstacle obstacleWithoutGrowth(Shortage shortage) {
    return shortage.canGrow() ? Obstacle.FIXED_PROFILE : Obstacle.FIXED_LIMIT;
  }

  private void reportWorkerKill(Executor executor) {
    int kills = planner.countWorkerKill(executor, Timer.nowMs());
    if (kills > 0) {
      context.manager.requests.post(
          "/v1/executors/" + executor.id + "/metrics",
          Fleet.JSON.createObjectNode().put("oom_kills", kills));
    }
  }

  @Override
  public void onSucceeded(TaskSetManager tasks, TaskInfo task) {
    planner.onSucceeded(
        task.executorId(),
        tasks.stageId(),
        task.partitionId(),
        !Stages.hasResultTasks(tasks),
        Timer.nowMs());
  }

  /**
   * Returns null if the executor's profile cannot grow, or if Spark has removed the executor before
   * its size was needed.
   */
  private Executor find(String id) {
    var backend = context.backend;
    if (planner.shortages() == 0) {
      synchronized (backend) {
        Scala.toList(backend.getExecutorsWithRegistrationTs().keySet())
            .forEach(other -> planner.track(other, backend.getExecutorResourceProfileId(other)));
      }
    }
    Executor executor = planner.track(id, backend.getExecutorResourceProfileId(id));
    return executor == null ? planner.sizes.get(id) : executor;
  }

  private Verdict onShortage(
      Executor executor, Shortage shortage, Map<TaskInfo, TaskSetManager> tasks) {
    List<Victim> victims = new ArrayList<>();
    tasks.forEach(
        (task, set) ->
            victims.add(new Victim(set.stageId(), task.partitionId(), Stages.allowsRetry(set))));
    placement.install();
    Verdict verdict = planner.onShortage(executor, shortage, victims, Timer.nowMs());
    if (verdict.hasGrown) {
      context.manager.reloadGroups();
    }
    if (verdict.sparesCheckpoints) {
      planner.spare(executor.profile, checkpoints.holders(), Timer.nowMs());
    }
    if (verdict.isNew) {
      LOG.warn("Evenkeel: {}", verdict.message);
    }
    context.wake.run();
    return verdict;
  }

  /** Returns the lines for the application's summary. */
  public List<String> lines() {
    synchronized (scheduler) {
      List<String> lines = planner.lines();
      lines.addAll(memory.errors.lines());
      String settings =
          memory.suggestedSettings().entrySet().stream()
              .map(Object::toString)
              .collect(Collectors.joining(" "));
      if (!settings.isEmpty()) {
        lines.add("memory settings for the next run: " + settings);
      }
      return lines;
    }
  }
}
