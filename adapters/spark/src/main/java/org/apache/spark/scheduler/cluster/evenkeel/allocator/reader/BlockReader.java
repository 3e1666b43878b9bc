package org.apache.spark.scheduler.cluster.evenkeel.allocator.reader;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.SparkContext;
import org.apache.spark.rdd.RDD;
import org.apache.spark.scheduler.MapStatus;
import org.apache.spark.scheduler.cluster.evenkeel.agent.BlockChecks;
import org.apache.spark.scheduler.cluster.evenkeel.agent.ShuffleSupport;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.BlockScan;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.storage.BlockId;
import org.apache.spark.storage.BlockStatus;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.StorageStatus;

/**
 * Finds the map outputs and the cached blocks on the executors. It blocks, and copies the status of
 * every block, so only the thread of the {@link BlockScanner} calls {@link #scan}.
 */
public final class BlockReader {
  private final SparkContext sc;
  private final BlockSettings settings;
  private final boolean migratesOnItsOwn;
  private final BlockChecks checks;
  private final OutputSizes sizes =
      new OutputSizes(this::outputIds, () -> tracker().shuffleStatuses().size());

  /** Returns the number of a shuffle's reducers, or null. */
  private final Function<Integer, Integer> reducers;

  /** Adds the limits that Spark doesn't know to the holdings. */
  private final Consumer<Map<String, Holding.Builder>> limits;

  /** The outputs that have been seen on each leaving executor. Spark updates them in place. */
  private final Map<String, Set<MapStatus>> watched = new HashMap<>();

  public BlockReader(
      SparkContext sc,
      boolean migratesOnItsOwn,
      BlockChecks checks,
      Function<Integer, Integer> reducers,
      Consumer<Map<String, Holding.Builder>> limits) {
    this.sc = sc;
    this.settings = new BlockSettings(sc.conf(), ShuffleSupport.of(sc.env()));
    this.migratesOnItsOwn = migratesOnItsOwn;
    this.checks = checks;
    this.reducers = reducers;
    this.limits = limits;
    sc.addSparkListener(sizes);
  }

  BlockScan scan(Set<String> leaving, long nowMs) {
    Map<String, Holding.Builder> holdings = new HashMap<>();
    Mobility mobility =
        new Mobility(
            settings,
            sc.shuffleDriverComponents().supportsReliableStorage(),
            migratesOnItsOwn,
            checks);
    addCachedBlocks(holdings, leaving, mobility);
    watched.keySet().retainAll(leaving);
    leaving.forEach(id -> watched.putIfAbsent(id, new HashSet<>()));
    forEachShuffle((shuffle, outputs) -> addOutputs(shuffle, outputs, holdings, mobility));
    mobility.forgetOtherBlocks();
    limits.accept(holdings);
    Map<String, Holding> built = new HashMap<>();
    holdings.forEach(
        (id, holding) -> {
          holding.shuffleLimit = settings.shuffleLimit;
          if (leaving.contains(id)) {
            // The migration itself tries the cached blocks, and a check would compete with it.
            holding.unchecked.removeIf(block -> !BlockChecks.isOutput(block));
          }
          addMoves(id, holding);
          built.put(id, holding.build());
        });
    return new BlockScan(nowMs, built, leaving);
  }

  private void addCachedBlocks(
      Map<String, Holding.Builder> holdings, Set<String> leaving, Mobility mobility) {
    Map<Object, RDD<?>> rdds = Scala.toMap(sc.getPersistentRDDs());
    // Spark moves any other block that it evicts to disk.
    boolean dropsBlocks =
        settings.migratesCache
            && rdds.values().stream().anyMatch(rdd -> !rdd.getStorageLevel().useDisk());
    Map<String, Set<BlockId>> onLeaving = new HashMap<>();
    List<Set<BlockId>> onPeers = new ArrayList<>();
    for (StorageStatus storage : sc.env().blockManager().master().getStorageStatus()) {
      Holding.Builder holding = new Holding.Builder();
      holding.cacheLimit =
          storage.maxOnHeapMem().isDefined()
              ? (Long) storage.maxOnHeapMem().get()
              : storage.maxMem();
      holding.evictionLimit = dropsBlocks ? storage.maxMem() : Holding.UNLIMITED;
      String id = storage.blockManagerId().executorId();
      Map<BlockId, BlockStatus> blocks = Scala.toMap(storage.rddBlocks());
      for (var entries = blocks.entrySet().iterator(); entries.hasNext(); ) {
        var entry = entries.next();
        RDDBlockId block = (RDDBlockId) entry.getKey();
        boolean isNeeded =
            mobility.addCached(block, entry.getValue(), rdds.get(block.rddId()), holding);
        if (isNeeded || !leaving.contains(id)) {
          addCached(block, entry.getValue(), holding);
        } else {
          entries.remove(); // It needs no room on a peer, and the executor doesn't wait for it.
        }
      }
      holdings.put(id, holding);
      if (leaving.contains(id)) {
        onLeaving.put(id, blocks.keySet());
      } else if (!storage.blockManagerId().isDriver()) {
        onPeers.add(blocks.keySet());
      }
    }
    // A block needs no migration if an executor that stays has a copy.
    Set<BlockId> unique = new HashSet<>();
    if (settings.migratesCache) {
      onLeaving.values().forEach(unique::addAll);
    }
    if (!unique.isEmpty()) {
      onPeers.forEach(blocks -> blocks.forEach(unique::remove));
    }
    onLeaving.forEach(
        (id, blocks) ->
            holdings.get(id).cachedBlocks = (int) blocks.stream().filter(unique::contains).count());
  }

  private static void addCached(RDDBlockId block, BlockStatus status, Holding.Builder holding) {
    holding.rdds.add(block.rddId());
    holding.cacheBytes += status.memSize();
    holding.diskBytes += status.diskSize();
    holding.largestBlock =
        Math.max(holding.largestBlock, Math.max(status.memSize(), status.diskSize()));
  }

  private void addOutputs(
      Integer shuffle, MapStatus[] outputs, Map<String, Holding.Builder> all, Mobility mobility) {
    Integer blocks = reducers.apply(shuffle);
    long largest = 0;
    List<Holding.Builder> unknown = new ArrayList<>();
    for (MapStatus output : outputs) {
      String executor = output == null ? null : output.location().executorId();
      Holding.Builder holding = all.get(executor);
      if (holding == null || !mobility.addOutput(shuffle, output.mapId(), holding)) {
        continue;
      }
      holding.outputs++;
      if (watched.containsKey(executor)) {
        watched.get(executor).add(output);
      }
      Long bytes = sizes.of(output, blocks);
      if (bytes == null) {
        unknown.add(holding);
      } else {
        largest = Math.max(largest, bytes);
        addOutput(holding, bytes);
      }
    }
    // A rescue has to go ahead, so it assumes the largest known size in the shuffle.
    for (Holding.Builder holding : unknown) {
      holding.hasUnknownSize = true;
      addOutput(holding, largest);
    }
  }

  /** An empty output still has files that need a recipient. */
  private static void addOutput(Holding.Builder holding, long bytes) {
    holding.diskBytes += Math.max(1, bytes);
    holding.largestBlock = Math.max(holding.largestBlock, bytes);
  }

  private void addMoves(String executor, Holding.Builder holding) {
    if (watched.containsKey(executor)) {
      holding.destinations = new HashSet<>();
      for (MapStatus output : watched.get(executor)) {
        String location = output.location().executorId();
        if (!location.equals(executor)) {
          holding.movedOutputs++;
          holding.destinations.add(location);
        }
      }
    }
  }

  /** Passes a copy of each shuffle's outputs, in which a missing output is null. */
  private void forEachShuffle(BiConsumer<Integer, MapStatus[]> action) {
    for (var shuffle : Scala.toList(tracker().shuffleStatuses())) {
      action.accept((Integer) shuffle._1(), shuffle._2().withMapStatuses(MapStatus[]::clone));
    }
  }

  private MapOutputTrackerMaster tracker() {
    return (MapOutputTrackerMaster) sc.env().mapOutputTracker();
  }

  private Set<Long> outputIds() {
    Set<Long> ids = new HashSet<>();
    forEachShuffle(
        (shuffle, outputs) ->
            Stream.of(outputs).filter(Objects::nonNull).forEach(it -> ids.add(it.mapId())));
    return ids;
  }
}
