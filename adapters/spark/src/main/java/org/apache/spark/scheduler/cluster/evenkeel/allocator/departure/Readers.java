package org.apache.spark.scheduler.cluster.evenkeel.allocator.departure;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.StageView;

/**
 * Counts the running tasks that may still fetch from a leaving executor. Executors that were
 * redirected together have the same readers, so one view needs few passes over the tasks.
 */
final class Readers {
  private final AppView view;
  private final Map<String, Integer> executorsByHost = new HashMap<>();
  private final Map<List<Object>, Integer> counts = new HashMap<>();

  /** The executors without an agent that run one of the tasks that have been counted. */
  final Set<String> unrerouted = new HashSet<>();

  Readers(AppView view) {
    this.view = view;
    view.executors.values().forEach(it -> executorsByHost.merge(it.host, 1, Integer::sum));
  }

  /** Counts all tasks that read one of the shuffles. */
  int countAll(Set<Integer> shuffles) {
    return view.stages.stream()
        .filter(stage -> stage.readsAnyOf(shuffles))
        .mapToInt(stage -> stage.runningTasks.size())
        .sum();
  }

  /** Counts those that began before the source's latest redirect, and don't follow its blocks. */
  int countUnaware(ExecutorView source, Set<Integer> shuffles) {
    // With the host's network, Spark reads the files of an executor on the same node directly.
    String sharedHost = executorsByHost.get(source.host) > 1 ? source.host : "";
    int count = 0;
    for (StageView stage : view.stages) {
      if (stage.readsAnyOf(shuffles)) {
        count +=
            counts.computeIfAbsent(
                List.of(stage, source.firstRedirectedTask, source.announcedMove, sharedHost),
                key -> countUnaware(stage, source, sharedHost));
      }
    }
    return count;
  }

  private int countUnaware(StageView stage, ExecutorView source, String sharedHost) {
    int count = 0;
    for (StageView.RunningTask task : stage.runningTasks) {
      ExecutorView reader = view.executors.get(task.executor);
      boolean follows =
          reader != null
              && task.id >= reader.firstReroutedTask
              && reader.confirmedMove >= source.announcedMove
              && (sharedHost.isEmpty() || !sharedHost.equals(reader.host));
      if (task.id < source.firstRedirectedTask && !follows) {
        count++;
        if (reader != null && reader.firstReroutedTask == Long.MAX_VALUE) {
          unrerouted.add(reader.id);
        }
      }
    }
    return count;
  }
}
