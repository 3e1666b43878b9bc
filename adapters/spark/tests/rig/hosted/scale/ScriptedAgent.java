import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.spark.SparkConf;

/**
 * Sends the messages of the plugin's agent in one executor. It must follow each change to their
 * format, which also changes the name of the endpoint.
 */
final class ScriptedAgent {
  static final String ENDPOINT = "evenkeel-agents-2";
  private static final long POLL_INTERVAL_MS = 1000;

  private final ScriptedExecutor executor;
  private final ScriptedCluster cluster;

  /** The executors whose blocks may have moved. */
  private final Set<String> moving = new HashSet<>();

  private long version;

  ScriptedAgent(ScriptedExecutor executor) {
    this.executor = executor;
    cluster = executor.cluster;
  }

  static boolean isConfigured(SparkConf conf) {
    return conf.contains("spark.metrics.conf.executor.source.evenkeel.class");
  }

  /** Polls until the executor exits. Runs the action after the first reply. */
  void start(Runnable onPolled) {
    double diskBytes = cluster.workload.get("disk_gb").asDouble() * 1e9;
    long used = executor.storage.diskBytes;
    // The real agent also stays below the kubelet's eviction threshold.
    long room = (long) Math.max(0.85 * diskBytes - used, 0.01 * (diskBytes - used));
    // A fetch takes no time, so the settled version is always the one that has been seen.
    Object[] poll = {
      "poll", executor.id, version, version, "disk-" + executor.id, room, Long.MAX_VALUE
    };
    cluster.ask(
        cluster.agents,
        poll,
        reply -> {
          if (reply == null) {
            throw new IllegalStateException("the driver has not answered an agent's poll");
          }
          Object[] moves = (Object[]) reply;
          boolean hasChanged = (Long) moves[0] != version;
          version = (Long) moves[0];
          moving.addAll(Arrays.asList((String[]) moves[1]));
          onPolled.run();
          executor.after(hasChanged ? 0 : POLL_INTERVAL_MS, () -> start(() -> {}));
        });
  }

  /**
   * Looks up the blocks of the moving sources for one task, which does not wait for the replies.
   *
   * <p>A real task sends a lookup for each such source, so their total grows with the square of the
   * application's size. Those beyond the workload's limit are only counted.
   */
  void locate(int shuffle, List<ScriptedExecutor> sources) {
    List<ScriptedExecutor> due =
        sources.stream()
            .filter(source -> source != executor && moving.contains(source.id))
            .collect(Collectors.toList());
    int sent = Math.min(due.size(), cluster.workload.get("lookups_per_task").asInt());
    cluster.counts.add("lookups sent", sent);
    cluster.counts.add("lookups omitted", due.size() - sent);
    locateNext(shuffle, due.subList(0, sent).iterator());
  }

  private void locateNext(int shuffle, Iterator<ScriptedExecutor> sources) {
    if (sources.hasNext()) {
      long[] maps = sources.next().storage.mapsEverStored(shuffle);
      int[] shuffles = new int[maps.length];
      Arrays.fill(shuffles, shuffle);
      Object[] lookup = {"locate", shuffles, maps};
      cluster.ask(cluster.agents, lookup, reply -> locateNext(shuffle, sources));
    }
  }
}
