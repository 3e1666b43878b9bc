package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.cluster.evenkeel.agent.Agents;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.storage.FallbackStorage;
import org.slf4j.Logger;

/**
 * Measures the room on each executor for {@link PeerRoom} and {@link Holdings}, and keeps
 * migrations away from those without any.
 */
final class Recipients {
  private static final Logger LOG = Loggers.of(Decommissioner.class);
  private static final String SHUFFLE_LIMIT =
      "spark.storage.decommission.shuffleBlocks.maxDiskSize";
  private static final String FALLBACK_STORAGE =
      FallbackStorage.FALLBACK_BLOCK_MANAGER_ID().executorId();

  private final SparkContext sc;
  private final Blocks blocks;
  private final Agents agents;
  private final OutputSizes outputSizes;
  private final ToIntFunction<String> profile;
  private final ToLongFunction<String> diskLimit;

  /**
   * The executors that had no room for blocks, and are excluded as peers until no executor is
   * leaving.
   */
  private final Set<String> excluded = ConcurrentHashMap.newKeySet();

  Recipients(
      SparkContext sc,
      Agents agents,
      ToIntFunction<String> profile,
      ToLongFunction<String> diskLimit) {
    this.sc = sc;
    this.blocks = new Blocks(sc);
    this.agents = agents;
    this.outputSizes = new OutputSizes(blocks::outputIds);
    this.profile = profile;
    this.diskLimit = diskLimit;
    sc.addSparkListener(outputSizes);
  }

  /** Returns what each executor holds, and its room for more. Any thread may call this. */
  Holdings holdings() {
    Map<String, Holdings.Holding> holdings = blocks.holdings(outputSizes);
    long shuffleLimit = sc.conf().getSizeAsBytes(SHUFFLE_LIMIT, PeerRoom.UNLIMITED);
    holdings.forEach(
        (id, holding) -> {
          holding.profile = profile.applyAsInt(id);
          holding.diskLimit = diskLimit.applyAsLong(id);
          holding.shuffleLimit = shuffleLimit;
          holding.disk = agents.diskOf(id);
          holding.heapRoom = agents.heapRoomOf(id);
          holding.isUnresponsive = agents.isUnresponsive(id);
          holding.isExcluded = excluded.contains(id) || holding.isUnresponsive;
        });
    return new Holdings(
        holdings, sc.conf().getInt("spark.storage.decommission.shuffleBlocks.maxThreads", 8));
  }

  /** Returns the peers that are not excluded. */
  Set<String> admitted(Set<String> peers) {
    Set<String> admitted = new HashSet<>(peers);
    admitted.removeAll(excluded);
    return admitted;
  }

  /**
   * Returns the peers that have room for blocks which would otherwise be lost with the {@code
   * leaving} executors.
   */
  Set<String> withRoom(Set<String> leaving, Set<String> peers) {
    Set<String> safe = admitted(peers);
    if (Blocks.hasLocalCheckpoints(sc)
        || safe.stream().anyMatch(id -> agents.heapRoomOf(id) != PeerRoom.UNLIMITED)) {
      Holdings holdings = holdings();
      safe = holdings.withHeapRoom(leaving, holdings.sparingCheckpoints(leaving, safe));
    }
    Map<String, PeerRoom.Storage> caches = blocks.caches();
    Set<String> candidates =
        withRoom(
            leaving,
            safe,
            id -> caches.getOrDefault(id, new PeerRoom.Storage(0, PeerRoom.UNLIMITED)));
    if (candidates.stream().allMatch(id -> diskLimit.applyAsLong(id) == PeerRoom.UNLIMITED)) {
      return candidates;
    }
    Map<String, Long> used = blocks.storedBytes(outputSizes);
    return withRoom(
        leaving,
        candidates,
        id -> new PeerRoom.Storage(used.getOrDefault(id, 0L), diskLimit.applyAsLong(id)));
  }

  private static Set<String> withRoom(
      Set<String> leaving, Set<String> peers, Function<String, PeerRoom.Storage> storage) {
    return PeerRoom.recipients(
        leaving.stream().map(storage).collect(Collectors.toList()),
        peers.stream().collect(Collectors.toMap(id -> id, storage)));
  }

  /** Makes Spark send no blocks to the {@code peers} that are not among the {@code recipients}. */
  void restrict(Set<String> peers, Set<String> recipients) {
    for (String id : peers) {
      if (!recipients.contains(id) && excluded.add(id)) {
        LOG.info(
            "Executor {} receives no blocks, because it has too little room for them, has another resource profile, or does not respond",
            id);
        blocks.excludeAsPeer(id);
      }
    }
  }

  /**
   * Spark treats its fallback storage as one more peer. Files there are slower to read, and outlast
   * the application by default.
   */
  void admitFallbackStorage(boolean isNeeded) {
    if (isNeeded && excluded.contains(FALLBACK_STORAGE)) {
      readmit(Set.of(FALLBACK_STORAGE));
    } else if (!isNeeded && blocks.hasFallbackStorage() && excluded.add(FALLBACK_STORAGE)) {
      blocks.excludeAsPeer(FALLBACK_STORAGE);
    }
  }

  void forget(Predicate<String> hasEnded) {
    excluded.removeIf(hasEnded);
  }

  /** Undoes {@link #restrict}. Call this only while no executor is leaving. */
  void readmit() {
    if (!excluded.isEmpty()) {
      readmit(Set.copyOf(excluded));
    }
  }

  private void readmit(Set<String> peers) {
    try {
      PeerList.readmit(sc, peers);
    } catch (ReflectiveOperationException e) {
      LOG.warn(
          "The executors {} receive no more blocks or replicas, because this build of Spark differs from Apache's",
          peers,
          e);
    }
    excluded.removeAll(peers);
  }
}
