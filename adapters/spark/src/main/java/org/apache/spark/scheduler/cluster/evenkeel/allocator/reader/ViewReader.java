package org.apache.spark.scheduler.cluster.evenkeel.allocator.reader;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Disruption;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ProfileView;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorTracker;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Backends;
import scala.Option;

/** Reads the {@link AppView} for one tick. Only the control loop uses it. */
public final class ViewReader {
  /** A part of the view that one option adds. It is called with the scheduler lock. */
  public interface Part {
    void addTo(AppView.Builder view, Map<String, ExecutorView.Builder> executors);
  }

  private final CoarseGrainedSchedulerBackend backend;
  private final TaskSchedulerImpl scheduler;
  private final Groups groups;
  private final ExecutorTracker tracker;
  private final ToIntFunction<ResourceProfile> requested;
  private final BlockScanner scanner;
  private final StageReader stages;
  private final List<Part> parts = new ArrayList<>();
  private final Map<String, ExecutorRecord> records = new HashMap<>();
  private final Map<Integer, StartTimes> startTimes = new HashMap<>();

  /** {@code requested} returns the target that Spark has set. */
  public ViewReader(
      CoarseGrainedSchedulerBackend backend,
      Groups groups,
      ExecutorTracker tracker,
      ToIntFunction<ResourceProfile> requested,
      TaskLog tasks,
      BlockScanner scanner) {
    this.backend = backend;
    this.scheduler = Backends.scheduler(backend);
    this.groups = groups;
    this.tracker = tracker;
    this.requested = requested;
    this.scanner = scanner;
    this.stages = new StageReader(scheduler, tasks);
  }

  public void add(Part part) {
    parts.add(part);
  }

  /** Returns the record of an executor in the latest view. */
  public ExecutorRecord recordOf(String executor) {
    return records.get(executor);
  }

  /** {@code disruptions} are those that have been noticed so far. */
  public AppView read(Map<String, Disruption> disruptions) {
    AppView.Builder view = new AppView.Builder();
    // The scan comes first: an executor that is still registered afterward has lost no blocks.
    view.blocks = scanner.latest();
    view.disruptions.putAll(disruptions);
    Map<String, ExecutorView.Builder> executors = readExecutors();
    Map<String, Long> ends;
    synchronized (scheduler) {
      view.nowMs = Timer.nowMs();
      ends = stages.read(view, executors);
      parts.forEach(part -> part.addTo(view, executors));
    }
    for (ExecutorView.Builder executor : executors.values()) {
      ExecutorRecord record = records.get(executor.id);
      record.workedAtMs =
          executor.isBusy
              ? view.nowMs
              : Math.max(record.workedAtMs, ends.getOrDefault(executor.id, AppView.NEVER));
      executor.workedAtMs = record.workedAtMs;
      record.hasStarted |= executor.isBusy;
      executor.isStarting = !record.hasStarted;
      view.isRemovalOverdue |= record.isStalled;
      view.executors.put(executor.id, executor.build());
    }
    groups.active().forEach(group -> view.profiles.put(group.profile.id(), profileOf(group)));
    return view.build();
  }

  private Map<String, ExecutorView.Builder> readExecutors() {
    Map<String, ExecutorView.Builder> executors = new LinkedHashMap<>();
    synchronized (backend) {
      for (var entries = backend.getExecutorsWithRegistrationTs().iterator(); entries.hasNext(); ) {
        var entry = entries.next();
        ExecutorView.Builder executor = new ExecutorView.Builder();
        executor.id = entry._1();
        ExecutorRecord record =
            records.computeIfAbsent(executor.id, id -> newRecord((Long) entry._2()));
        record.hasStarted = record.hasStarted || hasFreeCores(executor.id);
        executor.profile = backend.getExecutorResourceProfileId(executor.id);
        executor.isActive = backend.isExecutorActive(executor.id);
        executor.isDecommissioned = backend.executorsPendingDecommission().contains(executor.id);
        executors.put(executor.id, executor);
      }
    }
    Set<Integer> profiles = new HashSet<>();
    groups.active().forEach(group -> profiles.add(group.profile.id()));
    executors.values().removeIf(executor -> !profiles.contains(executor.profile));
    records.keySet().retainAll(executors.keySet());
    executors.values().forEach(this::addRecord);
    return executors;
  }

  /** Spark counts an executor's cores only once it has reported the end of its start. */
  private boolean hasFreeCores(String executor) {
    Option<?> cores = backend.getExecutorAvailableCpus(executor);
    return cores.isDefined() && ((Number) cores.get()).doubleValue() > 0;
  }

  /** Without an option, the first view of an executor may be read long after its registration. */
  private static ExecutorRecord newRecord(long registeredAtWallMs) {
    long ageMs = Math.max(0, System.currentTimeMillis() - registeredAtWallMs);
    return new ExecutorRecord(Timer.nowMs() - ageMs);
  }

  private void addRecord(ExecutorView.Builder executor) {
    ExecutorRecord record = records.get(executor.id);
    Long createdAtMs = record.isStartMeasured ? null : tracker.takeCreationTime(executor.id);
    if (createdAtMs != null) {
      record.isStartMeasured = true;
      startTimes
          .computeIfAbsent(executor.profile, id -> new StartTimes())
          .add(record.registeredAtMs - createdAtMs);
    }
    executor.node = tracker.nodeOf(executor.id);
    executor.removal = record.removal;
    executor.isMigrating = record.isMigrating;
    executor.isMarked = record.marker != null;
    executor.maySignal = record.marker != null && !record.marker.isSettled();
    executor.firstRedirectedTask = record.firstRedirectedTask;
    executor.announcedMove = record.announcedMove;
  }

  private ProfileView profileOf(Groups.Group group) {
    ProfileView.Builder profile = new ProfileView.Builder();
    profile.id = group.profile.id();
    profile.requested = requested.applyAsInt(group.profile);
    profile.target = group.target;
    profile.tasksPerExecutor =
        Math.max(1, group.profile.maxTasksPerExecutor(scheduler.sc().conf()));
    profile.overQuotaSinceMs = group.overQuotaSinceMs;
    profile.queuedPods = group.queuedPods;
    StartTimes times = startTimes.get(profile.id);
    profile.medianStartupMs = times == null ? null : Long.valueOf(times.median());
    return profile.build();
  }
}
