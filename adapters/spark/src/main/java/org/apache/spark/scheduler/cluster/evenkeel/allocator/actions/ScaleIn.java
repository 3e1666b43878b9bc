package org.apache.spark.scheduler.cluster.evenkeel.allocator.actions;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.ExecutorDecommissionInfo;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerExecutorAdded;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.ScaleInInputs;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.report.Activity;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein.FinalCheck;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein.ScaleInPlan;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein.ScaleInPlanner;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein.Vacancies;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.DataIds;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;
import org.apache.spark.scheduler.cluster.evenkeel.common.CachedObjects;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.RunningTasks;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.scheduler.cluster.evenkeel.internals.DefaultParallelism;
import org.apache.spark.scheduler.cluster.evenkeel.internals.IdleTracking;
import org.apache.spark.scheduler.cluster.evenkeel.internals.KillTimeout;
import org.apache.spark.scheduler.cluster.evenkeel.internals.LocalityWaits;
import org.apache.spark.scheduler.cluster.evenkeel.internals.ServedFiles;
import org.slf4j.Logger;
import scala.Option;

/** Connects the {@link ScaleInPlanner} to Spark, and executes its plans. */
public final class ScaleIn extends SparkListener {
  private static final Logger LOG = Loggers.of(ScaleIn.class);

  private final Context context;
  private final SparkContext sc;
  private final ScaleInPlanner planner;
  private final Activity activity;
  private final Runnable reportRegistrations;
  private final IdleTracking idleTracking;
  private final DefaultParallelism parallelism;
  private final LocalityWaits locality;

  /** The cores of an executor in each profile. */
  private final Map<Integer, Integer> cores = new ConcurrentHashMap<>();

  private volatile DataIds liveData = DataIds.NONE;
  private volatile boolean hasVacancies;

  /** {@code reportRegistrations} reports the registered executors to Evenkeel. */
  public ScaleIn(Context context, Activity activity, Runnable reportRegistrations) {
    this.context = context;
    this.sc = context.scheduler.sc();
    this.activity = activity;
    this.reportRegistrations = reportRegistrations;
    this.planner = new ScaleInPlanner(context.options, Timer.nowMs());
    this.idleTracking = IdleTracking.install(sc);
    this.parallelism = new DefaultParallelism(context.backend);
    this.locality = new LocalityWaits(sc.conf());
    ServedFiles.install(sc);
    sc.listenerBus().addToManagementQueue(this);
    context.reader.add(new ScaleInInputs(sc, activity));
  }

  /** Returns whether the application would have more executors without scale-in. */
  public boolean hasVacancies() {
    return hasVacancies;
  }

  @Override
  public void onExecutorAdded(SparkListenerExecutorAdded added) {
    cores.put(added.executorInfo().resourceProfileId(), added.executorInfo().totalCores());
    if (hasVacancies) {
      context.wake.run();
    }
  }

  /** The default parallelism is too low until the next tick. */
  @Override
  public void onExecutorRemoved(SparkListenerExecutorRemoved removed) {
    if (hasVacancies) {
      context.wake.run();
    }
  }

  public void tick(AppView view) {
    liveData = view.liveData;
    ScaleInPlan plan = planner.plan(view);
    if (!plan.floors.isEmpty()) {
      // A lower floor would otherwise delete an executor that has just registered, as a pending
      // pod.
      reportRegistrations.run();
    }
    context.begin(view, plan, TargetFloors.Purpose.VACANCIES, LOG);
    parallelism.setAddedCores(
        plan.absent.entrySet().stream()
            .mapToInt(absent -> absent.getValue() * cores.getOrDefault(absent.getKey(), 1))
            .sum());
    updateLocality(plan.movedData);
    plan.retained.forEach((id, data) -> idleTracking.retain(id, data.shuffles, data.rdds));
    activity.setAwaited(plan.awaited);
    hasVacancies = plan.hasVacancies;
    List<Vacancies.Vacancy> removed = new ArrayList<>();
    for (Vacancies.Vacancy vacancy : plan.removed) {
      BooleanSupplier removal = () -> removeIfStillIdle(view, vacancy.executor, removed.size());
      if (KillTimeout.without(context.scheduler, removal)) {
        removed.add(vacancy);
        onRemoved(vacancy);
      }
    }
  }

  /** A task that doesn't wait for the executor of a block of objects would read a copy of them. */
  private void updateLocality(DataIds moved) {
    boolean skipsWaits =
        !moved.isEmpty() && (context.options.movesObjects || !CachedObjects.mayExist(sc));
    locality.update(skipsWaits && !moved.shuffles.isEmpty(), skipsWaits && !moved.rdds.isEmpty());
  }

  /** Requires the scheduler lock, which keeps a task from starting after the check. */
  private boolean removeIfStillIdle(AppView view, String id, int removed) {
    var backend = context.backend;
    FinalCheck check = new FinalCheck();
    check.hasWorked = context.tasks.hasWorked(id);
    check.target = context.manager.groups.get(view.executors.get(id).profile).target;
    synchronized (backend) {
      int leaving = backend.executorsPendingDecommission().size();
      check.executors = backend.totalRegisteredExecutors().get() - leaving + removed;
    }
    check.disruptions = context.disruptions.size();
    RunningTasks.taskSets(context.scheduler).forEach(tasks -> check.stages.add(tasks.name()));
    var reason = new ExecutorDecommissionInfo("Evenkeel: the executor was idle", Option.empty());
    return check.allows(view, id) && backend.decommissionExecutor(id, reason, false, true);
  }

  private void onRemoved(Vacancies.Vacancy vacancy) {
    String id = vacancy.executor;
    LOG.info("Removing executor {}, because it is idle", id);
    context.reader.recordOf(id).removal = ExecutorView.Removal.IDLE;
    context.executors.onShrunk(id);
    idleTracking.markDecommissioned(id);
    activity.onReleased(id, vacancy.timeoutAtMs, () -> vacancy.data.overlaps(liveData));
    hasVacancies = true;
    context.wake.run();
  }
}
