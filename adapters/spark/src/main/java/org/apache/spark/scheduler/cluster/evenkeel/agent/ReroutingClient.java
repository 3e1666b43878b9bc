package org.apache.spark.scheduler.cluster.evenkeel.agent;

import com.codahale.metrics.MetricSet;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.apache.spark.network.buffer.ManagedBuffer;
import org.apache.spark.network.shuffle.BlockFetchingListener;
import org.apache.spark.network.shuffle.BlockPushingListener;
import org.apache.spark.network.shuffle.BlockStoreClient;
import org.apache.spark.network.shuffle.DownloadFileManager;
import org.apache.spark.network.shuffle.MergeFinalizerListener;
import org.apache.spark.network.shuffle.MergedBlocksMetaListener;
import org.apache.spark.network.shuffle.checksum.Cause;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.storage.BlockManagerId;
import org.slf4j.Logger;

/**
 * Wraps an executor's shuffle client, and fetches each block from where it is now. It asks the
 * driver only about blocks that are addressed to an executor of the {@link MoveLog}, or whose fetch
 * has failed.
 */
final class ReroutingClient extends BlockStoreClient {
  private static final Logger LOG = Loggers.of(ReroutingClient.class);

  /** The executor id that Spark gives to its fallback storage. */
  private static final String FALLBACK_STORAGE = "fallback";

  /** Finds shuffle blocks by their names. Both methods may block. */
  interface BlockFinder {
    /** Returns the current location of each block, or null for a block that is lost. */
    BlockManagerId[] locate(List<String> blocks) throws Exception;

    ManagedBuffer readFromFallbackStorage(String block) throws Exception;
  }

  private final BlockStoreClient spark;
  private final KnownMoves moves;
  private final BlockFinder finder;

  /**
   * Looks up the blocks that have failed. Spark reports them on its network threads, which must not
   * block.
   */
  private final Executor retries;

  ReroutingClient(BlockStoreClient spark, KnownMoves moves, BlockFinder finder, Executor retries) {
    this.spark = spark;
    this.moves = moves;
    this.finder = finder;
    this.retries = retries;
  }

  @Override
  public void fetchBlocks(
      String host,
      int port,
      String executor,
      String[] blocks,
      BlockFetchingListener listener,
      DownloadFileManager files) {
    Route addressed = new Route(new Fetch(blocks, listener, files), host, port, executor);
    addressed.send(moves.contains(executor) ? addressed.reroute(List.of(blocks)) : List.of(blocks));
  }

  /**
   * One request of a task, which may be split over several executors. The listener gets one result
   * for each block, because Spark's reader only counts its results.
   */
  private final class Fetch {
    private final BlockFetchingListener listener;
    private final DownloadFileManager files;
    private final Set<String> open = ConcurrentHashMap.newKeySet();
    private final long version;

    Fetch(String[] blocks, BlockFetchingListener listener, DownloadFileManager files) {
      this.listener = listener;
      this.files = files;
      open.addAll(List.of(blocks));
      version = moves.begin(open.size());
    }

    void succeed(String block, ManagedBuffer data) {
      if (close(block)) {
        listener.onBlockFetchSuccess(block, data);
      }
    }

    void fail(String block, Throwable error) {
      if (close(block)) {
        listener.onBlockFetchFailure(block, error);
      }
    }

    private boolean close(String block) {
      boolean wasOpen = open.remove(block);
      if (wasOpen) {
        moves.end(version);
      }
      return wasOpen;
    }
  }

  /** The part of a fetch that goes to one executor. */
  private final class Route implements BlockFetchingListener {
    private final Fetch fetch;
    private final String host;
    private final int port;
    private final String executor;

    /** The blocks with a result. Without retries, Spark's client can report a block many times. */
    private final Set<String> reported = ConcurrentHashMap.newKeySet();

    /** The blocks that wait for a lookup. Many usually fail at once, and share one. */
    private Map<String, Throwable> failed = new LinkedHashMap<>();

    Route(Fetch fetch, String host, int port, String executor) {
      this.fetch = fetch;
      this.host = host;
      this.port = port;
      this.executor = executor;
    }

    void send(List<String> blocks) {
      if (executor.equals(FALLBACK_STORAGE)) {
        blocks.forEach(this::readFromFallbackStorage);
      } else if (!blocks.isEmpty()) {
        try {
          spark.fetchBlocks(host, port, executor, blocks.toArray(new String[0]), this, fetch.files);
        } catch (RuntimeException e) { // On a thread of the retries, the task would wait forever.
          blocks.forEach(block -> fetch.fail(block, e));
        }
      }
    }

    private void readFromFallbackStorage(String block) {
      try {
        fetch.succeed(block, finder.readFromFallbackStorage(block));
      } catch (Exception | OutOfMemoryError e) {
        fetch.fail(block, e);
      }
    }

    /** Fetches the blocks that have moved from their new locations, and returns the others. */
    List<String> reroute(List<String> blocks) {
      BlockManagerId[] locations;
      try {
        locations = finder.locate(blocks);
      } catch (Exception | LinkageError e) {
        if (e instanceof InterruptedException) {
          Thread.currentThread().interrupt(); // The task is being killed.
        } else {
          LOG.warn("Failed to look up the blocks that were on executor {}", executor, e);
        }
        return blocks;
      }
      List<String> unmoved = new ArrayList<>();
      Map<BlockManagerId, List<String>> moved = new HashMap<>();
      for (int index = 0; index < locations.length; index++) {
        BlockManagerId location = locations[index];
        boolean hasMoved = location != null && !location.executorId().equals(executor);
        (hasMoved ? moved.computeIfAbsent(location, key -> new ArrayList<>()) : unmoved)
            .add(blocks.get(index));
      }
      moved.forEach(
          (location, some) ->
              new Route(fetch, location.host(), location.port(), location.executorId()).send(some));
      return unmoved;
    }

    @Override
    public void onBlockFetchSuccess(String block, ManagedBuffer data) {
      reported.add(block);
      fetch.succeed(block, data);
    }

    @Override
    public void onBlockFetchFailure(String block, Throwable error) {
      if (!reported.add(block)) {
        return;
      }
      if (error instanceof OutOfMemoryError) {
        fetch.fail(block, error); // Spark repeats the fetch when Netty has memory again.
        return;
      }
      boolean isFirst;
      synchronized (this) {
        isFirst = failed.isEmpty();
        failed.put(block, error);
      }
      if (isFirst) {
        retries.execute(this::retry);
      }
    }

    private void retry() {
      Map<String, Throwable> errors;
      synchronized (this) {
        errors = failed;
        failed = new LinkedHashMap<>();
      }
      reroute(List.copyOf(errors.keySet())).forEach(block -> fetch.fail(block, errors.get(block)));
    }
  }

  /** Does nothing, because the block manager closes the wrapped client itself. */
  @Override
  public void close() {}

  @Override
  public Cause diagnoseCorruption(
      String host,
      int port,
      String executor,
      int shuffle,
      long map,
      int reduce,
      long checksum,
      String algorithm) {
    return spark.diagnoseCorruption(
        host, port, executor, shuffle, map, reduce, checksum, algorithm);
  }

  @Override
  public MetricSet shuffleMetrics() {
    return spark.shuffleMetrics();
  }

  @Override
  public void setAppAttemptId(String id) {
    spark.setAppAttemptId(id);
  }

  @Override
  public String getAppAttemptId() {
    return spark.getAppAttemptId();
  }

  @Override
  public void getHostLocalDirs(
      String host, int port, String[] executors, CompletableFuture<Map<String, String[]>> result) {
    spark.getHostLocalDirs(host, port, executors, result);
  }

  @Override
  public void pushBlocks(
      String host,
      int port,
      String[] blocks,
      ManagedBuffer[] buffers,
      BlockPushingListener listener) {
    spark.pushBlocks(host, port, blocks, buffers, listener);
  }

  @Override
  public void finalizeShuffleMerge(
      String host, int port, int shuffle, int merge, MergeFinalizerListener listener) {
    spark.finalizeShuffleMerge(host, port, shuffle, merge, listener);
  }

  @Override
  public void getMergedBlockMeta(
      String host,
      int port,
      int shuffle,
      int merge,
      int reduce,
      MergedBlocksMetaListener listener) {
    spark.getMergedBlockMeta(host, port, shuffle, merge, reduce, listener);
  }

  @Override
  public boolean removeShuffleMerge(String host, int port, int shuffle, int merge) {
    return spark.removeShuffleMerge(host, port, shuffle, merge);
  }
}
