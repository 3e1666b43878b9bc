import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.spark.FetchFailed;
import org.apache.spark.GetMapOutputStatuses;
import org.apache.spark.TaskState;
import org.apache.spark.storage.BlockManagerId;

/** Scripts how the tasks of one executor find and fetch their input. No data is transferred. */
final class ShuffleReader {
  private final ScriptedExecutor executor;
  private final ScriptedCluster cluster;

  /** The executors with outputs of each shuffle. The list is empty if an output is missing. */
  private final Map<Integer, CompletableFuture<List<ScriptedExecutor>>> sources = new HashMap<>();

  private long epoch;

  ShuffleReader(ScriptedExecutor executor) {
    this.executor = executor;
    cluster = executor.cluster;
  }

  /**
   * Returns a future that completes when the task has the locations. The task then fetches all its
   * blocks at once, after a quarter of its duration.
   */
  CompletableFuture<?> read(long task, long taskEpoch, ScriptedStage input, long durationMs) {
    if (taskEpoch > epoch) {
      epoch = taskEpoch;
      sources.clear();
    }
    int shuffle = input.output.shuffleId();
    int maps = input.tasks;
    return sources
        .computeIfAbsent(shuffle, key -> requestLocations(shuffle, maps))
        .thenAccept(
            known -> {
              if (durationMs != Workload.ENDLESS) {
                executor.after(durationMs / 4, () -> fetch(task, shuffle, known));
              }
            });
  }

  /** The request makes the driver serialize the locations. Their broadcast is not downloaded. */
  private CompletableFuture<List<ScriptedExecutor>> requestLocations(int shuffle, int maps) {
    CompletableFuture<List<ScriptedExecutor>> result = new CompletableFuture<>();
    cluster.ask(
        cluster.locations,
        new GetMapOutputStatuses(shuffle),
        reply -> {
          cluster.counts.add("location requests", 1);
          List<ScriptedExecutor> holders = new ArrayList<>();
          int available = 0;
          for (ScriptedExecutor other : cluster.executors.values()) {
            int outputs = other.storage.outputsOf(shuffle);
            available += outputs;
            if (outputs > 0) {
              holders.add(other);
            }
          }
          result.complete(available >= maps ? holders : List.of());
        });
    return result;
  }

  private void fetch(long task, int shuffle, List<ScriptedExecutor> known) {
    if (!executor.tasks.containsKey(task)) {
      return;
    }
    if (known.isEmpty()) {
      fail(task, shuffle, null);
      return;
    }
    for (ScriptedExecutor source : known) {
      // An agent finds the outputs that have moved before their executor exited.
      if (source.hasExited && (executor.agent == null || source.storage.outputsOf(shuffle) > 0)) {
        fail(task, shuffle, source.blockManager);
        return;
      }
    }
    if (executor.agent != null) {
      executor.agent.locate(shuffle, known);
    }
  }

  private void fail(long task, int shuffle, BlockManagerId source) {
    cluster.counts.add("failed fetches", 1);
    sources.remove(shuffle);
    Object reason = new FetchFailed(source, shuffle, -1, -1, 0, "an output is missing");
    executor.end(task, TaskState.FAILED(), ExecutorBackend.serialize(reason));
  }
}
