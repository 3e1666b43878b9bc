package org.apache.spark.scheduler.cluster.evenkeel.allocator.departure;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.departure.PeerRoom.Storage;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.BlockScan;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Options;

/**
 * Decides which peers have room for the blocks of other executors, under one of two policies.
 * {@link #recipients} is for an executor that could stay, so every limit must hold with a wide
 * margin. {@link #rescuers} is for blocks that would otherwise be lost.
 */
public final class Holdings {
  /** The assumed limit of local directories if neither their size nor their free space is known. */
  static final long UNKNOWN_DISK_LIMIT = 2L << 30;

  /**
   * The share of any limit that a recipient may reach. It needs the rest for its running tasks, and
   * for all new tasks until the executors that have left are replaced.
   */
  private static final double MAX_FILL = 0.25;

  private final BlockScan scan;

  /** The peers to which Spark sends no blocks. */
  private final Set<String> excluded;

  private final Set<String> unresponsive;
  private final int maxReceivers;

  public Holdings(AppView view, Options options) {
    this.scan = view.blocks;
    this.excluded = view.excludedPeers;
    this.unresponsive =
        view.executors.values().stream()
            .filter(executor -> executor.isUnresponsive)
            .map(executor -> executor.id)
            .collect(Collectors.toSet());
    this.maxReceivers = options.maxReceivers;
  }

  private Holding of(String executor) {
    return scan.of(executor);
  }

  /**
   * Returns as many of the {@code idle} executors as can leave together, those of other profiles
   * than the default first, and then those with the least data. {@code peers} are all executors
   * that are not {@code leaving}, and at least one of them stays.
   */
  public List<String> removable(Collection<String> idle, Set<String> peers, Set<String> leaving) {
    List<String> candidates =
        idle.stream()
            .filter(id -> peers.contains(id) && !of(id).isPinned && !of(id).hasUnknownSize)
            .sorted(
                Comparator.<String, Boolean>comparing(
                        id -> of(id).profile == AppView.DEFAULT_PROFILE)
                    .thenComparingLong(id -> of(id).bytes())
                    .thenComparing(Comparator.naturalOrder()))
            .collect(Collectors.toList());
    int fitting = 0;
    int excessive = candidates.size() + 1;
    while (excessive - fitting > 1) {
      int count = (fitting + excessive) / 2;
      List<String> sources = new ArrayList<>(leaving);
      sources.addAll(candidates.subList(0, count));
      Set<String> remaining = new HashSet<>(peers);
      sources.forEach(remaining::remove);
      if (recipients(sources, remaining).isEmpty()) {
        excessive = count;
      } else {
        fitting = count;
      }
    }
    return candidates.subList(0, fitting);
  }

  /**
   * Returns the peers over which the blocks of {@code sources} can be spread. The result is empty
   * if they fit nowhere.
   */
  public Set<String> recipients(Collection<String> sources, Set<String> peers) {
    List<Holding> moving = holdingsWithData(sources);
    Set<Integer> profiles =
        moving.stream().map(source -> source.profile).collect(Collectors.toSet());
    Set<String> fitting = new HashSet<>(sparingCheckpoints(moving, peers));
    fitting.removeIf(
        id -> {
          Holding peer = of(id);
          // The data would keep an executor of a special profile, such as one with a GPU, after
          // its stage has ended.
          boolean isSuitable =
              peer.profile == AppView.DEFAULT_PROFILE || Set.of(peer.profile).containsAll(profiles);
          return !isSuitable
              || excluded.contains(id)
              || unresponsive.contains(id)
              || (peer.hasUnknownSize && !moving.isEmpty());
        });
    Load cache = new Load(moving, holding -> holding.cacheBytes);
    Load disk = new Load(moving, holding -> holding.diskBytes);
    // Each limit may drop peers, which increases the share of the others under the other limits.
    for (int before = -1; fitting.size() != before; ) {
      before = fitting.size();
      fitting = cache.spread(fitting, peer -> new Storage(peer.cacheBytes, peer.cacheLimit));
      fitting = disk.spread(fitting, peer -> new Storage(peer.diskBytes, assumedDiskLimit(peer)));
      fitting = disk.spread(fitting, peer -> new Storage(peer.diskBytes, peer.shuffleLimit));
      fitting = withFreeSpace(disk, fitting);
      fitting = cache.spread(fitting, peer -> new Storage(0, peer.heapRoom));
    }
    return fitting;
  }

  /**
   * Returns the peers that have room for blocks that would be lost with the {@code sources}. If no
   * other has, they include those that were excluded under the stricter policy.
   */
  public Set<String> rescuers(Collection<String> sources, Set<String> peers) {
    List<Holding> moving = holdingsWithData(sources);
    Set<String> fitting = rescuers(moving, admitted(peers));
    if (!fitting.isEmpty() || excluded.isEmpty()) {
      return fitting;
    }
    return rescuers(
        moving,
        peers.stream().filter(id -> !unresponsive.contains(id)).collect(Collectors.toSet()));
  }

  private Set<String> rescuers(List<Holding> moving, Set<String> peers) {
    Set<String> fitting =
        new Load(moving, holding -> holding.cacheBytes)
            .spread(sparingCheckpoints(moving, peers), peer -> new Storage(0, peer.heapRoom));
    // An empty cache has nothing to lose.
    fitting =
        rescuers(
            moving,
            fitting,
            holding ->
                new Storage(
                    holding.cacheBytes,
                    holding.cacheBytes == 0 ? Holding.UNLIMITED : holding.evictionLimit));
    return rescuers(moving, fitting, holding -> new Storage(holding.diskBytes, holding.diskLimit));
  }

  private Set<String> rescuers(
      List<Holding> moving, Set<String> peers, Function<Holding, Storage> storage) {
    return PeerRoom.recipients(
        moving.stream().map(storage).collect(Collectors.toList()), storageOf(peers, storage));
  }

  /** Returns the peers that are not excluded. */
  public Set<String> admitted(Set<String> peers) {
    return peers.stream().filter(id -> !excluded.contains(id)).collect(Collectors.toSet());
  }

  private List<Holding> holdingsWithData(Collection<String> executors) {
    return executors.stream()
        .map(this::of)
        .filter(holding -> holding.bytes() > 0)
        .collect(Collectors.toList());
  }

  /**
   * Returns the peers without those whose local checkpoint the {@code moving} blocks could
   * endanger. A peer's later writes are unknown, so any amount may take it past its disk limit.
   * Only another checkpoint is worth that risk.
   */
  private Set<String> sparingCheckpoints(List<Holding> moving, Set<String> peers) {
    if (moving.isEmpty() || moving.stream().anyMatch(source -> source.hasCheckpoint)) {
      return peers;
    }
    return peers.stream()
        .filter(id -> !of(id).hasCheckpoint || of(id).diskLimit == Holding.UNLIMITED)
        .collect(Collectors.toSet());
  }

  private static long assumedDiskLimit(Holding peer) {
    return peer.diskId == null && peer.diskLimit == Holding.UNLIMITED
        ? UNKNOWN_DISK_LIMIT
        : peer.diskLimit;
  }

  private Set<String> withFreeSpace(Load disk, Set<String> peers) {
    Map<String, Integer> sharers = new HashMap<>();
    peers.forEach(id -> sharers.merge(of(id).diskId, 1, Integer::sum));
    return disk.spread(
        peers,
        peer ->
            new Storage(
                0,
                peer.diskId == null
                    ? Holding.UNLIMITED
                    : peer.diskRoom / sharers.get(peer.diskId)));
  }

  private Map<String, Storage> storageOf(Set<String> peers, Function<Holding, Storage> storage) {
    return peers.stream().collect(Collectors.toMap(id -> id, id -> storage.apply(of(id))));
  }

  /** The bytes of one kind that have to move. */
  private final class Load {
    private long total;
    private long largestBlock;

    Load(List<Holding> moving, ToLongFunction<Holding> bytes) {
      for (Holding source : moving) {
        total += bytes.applyAsLong(source);
        largestBlock =
            Math.max(largestBlock, Math.min(source.largestBlock, bytes.applyAsLong(source)));
      }
    }

    Set<String> spread(Set<String> peers, Function<Holding, Storage> storage) {
      long minShare = Math.max(largestBlock, 2 * total / maxReceivers);
      return total == 0
          ? peers
          : PeerRoom.spread(total, minShare, MAX_FILL, storageOf(peers, storage));
    }
  }
}
