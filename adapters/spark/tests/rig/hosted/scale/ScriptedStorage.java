import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.scheduler.CompressedMapStatus;
import org.apache.spark.scheduler.MapStatus;
import org.apache.spark.scheduler.MapStatus$;
import org.apache.spark.storage.BlockId;
import org.apache.spark.storage.BlockManagerMessages;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.ShuffleDataBlockId;
import org.apache.spark.storage.ShuffleIndexBlockId;
import org.apache.spark.storage.StorageLevel;
import scala.Option;

/** The block manager of a scripted executor. It keeps the names and sizes of its blocks. */
final class ScriptedStorage {
  static final long CACHED_BLOCK_BYTES = 16_000_000;
  private static final long MEMORY_BYTES = 9_000_000_000L;

  static final class Output {
    final int shuffle;
    final long map;
    final long bytes;
    final boolean hasMoved;

    Output(int shuffle, long map, long bytes, boolean hasMoved) {
      this.shuffle = shuffle;
      this.map = map;
      this.bytes = bytes;
      this.hasMoved = hasMoved;
    }
  }

  /** The files of one shuffle, which stay on the disk after their outputs have moved. */
  private static final class Files {
    final List<Long> maps = new ArrayList<>();
    long bytes;
    int unmoved;
  }

  final ScriptedMigration migration;

  /** The outputs whose upload has not started. */
  final Deque<Output> outputs = new ArrayDeque<>();

  final Deque<RDDBlockId> cached = new ArrayDeque<>();
  volatile long diskBytes;

  private final ScriptedExecutor executor;
  private final ScriptedCluster cluster;
  private final Map<Integer, Files> shuffles = new ConcurrentHashMap<>();

  ScriptedStorage(ScriptedExecutor executor) {
    this.executor = executor;
    cluster = executor.cluster;
    migration = new ScriptedMigration(executor, this);
  }

  void register(Runnable onRegistered) {
    cluster.ask(
        cluster.blockMaster,
        new BlockManagerMessages.RegisterBlockManager(
            executor.blockManager, new String[0], MEMORY_BYTES, 0, executor.endpoint, false),
        reply -> onRegistered.run());
  }

  /** Answers a request of the driver, on the driver's thread. */
  Object reply(Object request) {
    if (request instanceof BlockManagerMessages.RemoveBroadcast) {
      return 0;
    } else if (request instanceof BlockManagerMessages.RemoveRdd) {
      int rdd = ((BlockManagerMessages.RemoveRdd) request).rddId();
      executor.after(0, () -> cached.removeIf(block -> block.rddId() == rdd));
      return 0;
    } else if (request instanceof BlockManagerMessages.GetBlockStatus) {
      return Option.empty();
    } else if (request instanceof BlockManagerMessages.RemoveShuffle) {
      int shuffle = ((BlockManagerMessages.RemoveShuffle) request).shuffleId();
      if (shuffles.containsKey(shuffle)) {
        executor.after(0, () -> removeShuffle(shuffle));
      }
    } else if (request instanceof BlockManagerMessages.DecommissionBlockManager$) {
      executor.after(0, migration::start);
    }
    return true;
  }

  /**
   * Stores a map output. The sizes of its blocks vary by about 10%, which determines how well the
   * locations compress. Spark records each size for up to 2,000 reducers.
   */
  MapStatus write(int shuffle, long map, long bytes, int reducers) {
    store(new Output(shuffle, map, bytes, false));
    // Each step of this logarithmic encoding is 10%.
    int mean = MapStatus$.MODULE$.compressSize(Math.max(2, bytes / reducers));
    byte[] sizes = new byte[reducers];
    cluster.random.nextBytes(sizes);
    for (int reducer = 0; reducer < reducers; reducer++) {
      sizes[reducer] = (byte) (mean - 2 + Integer.bitCount(sizes[reducer] & 0xf));
    }
    return new CompressedMapStatus(executor.blockManager, sizes, map);
  }

  /** Stores an output of a peer. Runs the action when the driver has confirmed both files. */
  void receive(Output output, Runnable onReported) {
    store(new Output(output.shuffle, output.map, output.bytes, true));
    BlockId data = new ShuffleDataBlockId(output.shuffle, output.map, 0);
    BlockId index = new ShuffleIndexBlockId(output.shuffle, output.map, 0);
    StorageLevel disk = StorageLevel.DISK_ONLY();
    report(data, disk, 0, output.bytes, () -> report(index, disk, 0, 1, onReported));
  }

  void onMoved(Output output) {
    Files files = shuffles.get(output.shuffle);
    if (files != null) {
      files.unmoved--;
    }
  }

  void cache(RDDBlockId block, Runnable onReported) {
    cached.add(block);
    report(block, StorageLevel.MEMORY_AND_DISK(), CACHED_BLOCK_BYTES, 0, onReported);
  }

  void uncache(RDDBlockId block, Runnable onReported) {
    cached.remove(block);
    report(block, StorageLevel.NONE(), 0, 0, onReported);
  }

  /** Returns the number of the shuffle's outputs that have not moved away. */
  int outputsOf(int shuffle) {
    Files files = shuffles.get(shuffle);
    return files == null ? 0 : files.unmoved;
  }

  long[] mapsEverStored(int shuffle) {
    return shuffles.getOrDefault(shuffle, new Files()).maps.stream()
        .mapToLong(map -> map)
        .toArray();
  }

  /**
   * Returns the number of outputs and cached blocks that an exit would lose. An output that arrived
   * after its shuffle's cleanup has no reader, and does not count.
   */
  int blocks() {
    MapOutputTrackerMaster tracker = cluster.scheduler.mapOutputTracker();
    return cached.size()
        + shuffles.keySet().stream()
            .filter(tracker::containsShuffle)
            .mapToInt(this::outputsOf)
            .sum();
  }

  private void store(Output output) {
    Files files = shuffles.computeIfAbsent(output.shuffle, key -> new Files());
    files.maps.add(output.map);
    files.bytes += output.bytes;
    files.unmoved++;
    outputs.add(output);
    diskBytes += output.bytes;
    cluster.counts.max("fullest disk GB", diskBytes / 1e9);
  }

  private void removeShuffle(int shuffle) {
    Files files = shuffles.remove(shuffle);
    if (files != null) {
      diskBytes -= files.bytes;
      outputs.removeIf(output -> output.shuffle == shuffle);
    }
  }

  private void report(BlockId block, StorageLevel level, long memory, long disk, Runnable then) {
    cluster.ask(
        cluster.blockMaster,
        new BlockManagerMessages.UpdateBlockInfo(executor.blockManager, block, level, memory, disk),
        reply -> then.run());
  }
}
