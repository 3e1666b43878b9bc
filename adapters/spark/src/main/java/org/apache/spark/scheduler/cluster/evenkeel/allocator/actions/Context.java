package org.apache.spark.scheduler.cluster.evenkeel.allocator.actions;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.cluster.evenkeel.agent.Agents;
import org.apache.spark.scheduler.cluster.evenkeel.agent.Disk;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.BlockReader;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.BlockScanner;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.TaskLog;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.reader.ViewReader;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Disruption;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Plan;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorTracker;
import org.apache.spark.scheduler.cluster.evenkeel.common.FleetManager;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Backends;
import org.apache.spark.scheduler.cluster.evenkeel.internals.TaskResults;
import org.apache.spark.scheduler.cluster.k8s.KubernetesClusterSchedulerBackend;
import org.slf4j.Logger;

/** The state that the classes which execute plans share. */
public final class Context {
  final KubernetesClusterSchedulerBackend backend;
  final TaskSchedulerImpl scheduler;
  final FleetManager manager;
  final ExecutorTracker executors;
  final Options options;
  final TaskLog tasks;
  final ViewReader reader;

  /** Requests a tick soon. Any thread may call it. */
  final Runnable wake;

  /** The executors whose pods the cluster is removing. Any thread may use this map. */
  final Map<String, Disruption> disruptions = new ConcurrentHashMap<>();

  final Agents agents;

  final BlockScanner scanner;

  private final TargetFloors targets;

  /** {@code diskLimits} takes the id of a profile. */
  public Context(
      KubernetesClusterSchedulerBackend backend,
      FleetManager manager,
      ExecutorTracker executors,
      TargetFloors targets,
      Options options,
      Function<Integer, Long> diskLimits,
      Runnable wake) {
    this.backend = backend;
    this.scheduler = Backends.scheduler(backend);
    this.manager = manager;
    this.executors = executors;
    this.targets = targets;
    this.options = options;
    this.wake = wake;
    this.agents = new Agents(scheduler);
    this.tasks = new TaskLog(scheduler);
    BlockReader blocks =
        new BlockReader(
            scheduler.sc(),
            options.migratesOnItsOwn,
            agents.checks,
            tasks::reducersOf,
            holdings -> addLimits(holdings, diskLimits));
    this.scanner = new BlockScanner(blocks, manager.newTimer("evenkeel-scan"), wake);
    this.reader =
        new ViewReader(backend, manager.groups, executors, targets::requested, tasks, scanner);
  }

  private void addLimits(
      Map<String, Holding.Builder> holdings, Function<Integer, Long> diskLimits) {
    Map<Integer, Long> limits = new HashMap<>();
    holdings.forEach(
        (id, holding) -> {
          holding.profile = backend.getExecutorResourceProfileId(id);
          holding.diskLimit = limits.computeIfAbsent(holding.profile, diskLimits);
          Disk disk = agents.diskOf(id);
          if (disk != null) {
            holding.diskId = disk.id;
            holding.diskRoom = disk.room;
          }
          holding.heapRoom = agents.heapRoomOf(id);
        });
  }

  /** Shows the results of tasks to the view, and then to these handlers. Some may be null. */
  public void interceptResults(TaskResults.Handler... handlers) {
    TaskResults.install(
        scheduler,
        Stream.concat(Stream.of(tasks), Stream.of(handlers))
            .filter(Objects::nonNull)
            .collect(Collectors.toList()));
  }

  public AppView read() {
    disruptions.keySet().removeIf(executors::isLost);
    return reader.read(disruptions);
  }

  /** Executes the parts that all plans have. A floor has to precede the removals of its plan. */
  void begin(AppView view, Plan plan, TargetFloors.Purpose purpose, Logger log) {
    for (Plan.Message message : plan.messages) {
      if (message.isWarning) {
        log.warn("{}", message.text);
      } else {
        log.info("{}", message.text);
      }
    }
    plan.floors.forEach(
        (profile, floor) -> targets.setFloor(manager.groups.get(profile).profile, purpose, floor));
    plan.blockChecks.forEach(id -> agents.checks.request(id, view.blocks.of(id).unchecked));
    if (plan.needsScan) {
      scanner.request(view.leaving(), plan.isScanUrgent);
    }
  }
}
