package org.apache.spark.scheduler.cluster.evenkeel.allocator.departure;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
   * The share of their limits that the recipients may reach on average. They need the rest for
   * their running tasks, and for all new tasks until the executors that have left are replaced.
   */
  private static final double LIMIT_FILL = 0.25;

  /**
   * The share of a disk's space that they may fill. Unlike a limit, a disk's size is rarely chosen
   * to fit the application.
   */
  private static final double DISK_FILL = 0.5;

  private final BlockScan scan;

  private final Set<String> unresponsive;
  private final int maxReceivers;

  public Holdings(AppView view, Options options) {
    this.scan = view.blocks;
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
              || unresponsive.contains(id)
              || (peer.hasUnknownSize && !moving.isEmpty());
        });
    Load cache = new Load(moving, holding -> holding.cacheBytes, maxReceivers);
    Load disk = new Load(moving, holding -> holding.diskBytes, maxReceivers);
    // Each limit may drop peers, which increases the share of the others under the other limits.
    for (int before = -1; fitting.size() != before; ) {
      before = fitting.size();
      fitting = withinLimit(cache, fitting, it -> new Storage(it.cacheBytes, it.cacheLimit));
      fitting = withinLimit(cache, fitting, it -> new Storage(0, it.heapRoom));
      fitting = withinLimit(disk, fitting, it -> new Storage(it.diskBytes, assumedDiskLimit(it)));
      fitting = withFreeSpace(disk, fitting);
    }
    return fitting;
  }

  private Set<String> withinLimit(
      Load load, Set<String> peers, Function<Holding, Storage> storage) {
    return load.spread(peers, LIMIT_FILL, id -> storage.apply(of(id)));
  }

  /** Returns the peers that have room for blocks that would be lost with the {@code sources}. */
  Set<String> rescuers(Collection<String> sources, Set<String> peers) {
    List<Holding> moving = holdingsWithData(sources);
    Set<String> responsive = new HashSet<>(peers);
    responsive.removeAll(unresponsive);
    Set<String> fitting = rescuers(moving, responsive);
    return fitting.isEmpty() && !unresponsive.isEmpty() ? rescuers(moving, peers) : fitting;
  }

  /**
   * Returns whether these {@link #rescuers} have room only because each source has an empty one.
   */
  boolean isTight(Collection<String> sources, Set<String> rescuers) {
    long total = sources.stream().mapToLong(id -> of(id).diskBytes).sum();
    return !rescuers.isEmpty()
        && total > 0
        && PeerRoom.spread(total, PeerRoom.MAX_FILL, storageOf(rescuers, Holdings::limitedDisk))
            .isEmpty();
  }

  /** Returns whether each of the {@link #rescuers} has room for an unlucky share of the blocks. */
  boolean withstandBadLuck(Collection<String> sources, Set<String> rescuers) {
    Load disk = new Load(holdingsWithData(sources), holding -> holding.diskBytes, maxReceivers);
    return rescuers.stream()
        .allMatch(id -> limitedDisk(of(id)).roomWithin(1) >= disk.worstShare(rescuers.size()));
  }

  /**
   * Returns the recipients that are close to their limit, and that already have their even share of
   * the {@code sources}' data. The others can take the rest.
   */
  Set<String> filled(Collection<String> sources, Set<String> recipients) {
    long total =
        Stream.concat(sources.stream(), recipients.stream())
            .mapToLong(id -> of(id).diskBytes)
            .sum();
    return recipients.stream()
        .filter(id -> limitedDisk(of(id)).roomWithin(PeerRoom.MAX_FILL) < 0)
        .filter(id -> of(id).diskBytes > total / recipients.size())
        .collect(Collectors.toSet());
  }

  private static Storage limitedDisk(Holding holding) {
    return new Storage(holding.diskBytes, holding.diskLimit);
  }

  private Set<String> rescuers(List<Holding> moving, Set<String> peers) {
    Set<String> fitting = sparingCheckpoints(moving, peers);
    long cacheBytes = moving.stream().mapToLong(source -> source.cacheBytes).sum();
    if (cacheBytes > 0) {
      fitting =
          PeerRoom.spread(
              cacheBytes, LIMIT_FILL, storageOf(fitting, it -> new Storage(0, it.heapRoom)));
    }
    // An empty cache has nothing to lose.
    fitting =
        rescuers(
            moving,
            fitting,
            holding ->
                new Storage(
                    holding.cacheBytes,
                    holding.cacheBytes == 0 ? Holding.UNLIMITED : holding.evictionLimit));
    return rescuers(moving, fitting, Holdings::limitedDisk);
  }

  private Set<String> rescuers(
      List<Holding> moving, Set<String> peers, Function<Holding, Storage> storage) {
    return PeerRoom.recipients(
        moving.stream().map(storage).collect(Collectors.toList()), storageOf(peers, storage));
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
    boolean isUnknown = peer.diskId == null && peer.diskLimit == Holding.UNLIMITED;
    return Math.min(peer.shuffleLimit, isUnknown ? UNKNOWN_DISK_LIMIT : peer.diskLimit);
  }

  private Set<String> withFreeSpace(Load disk, Set<String> peers) {
    Map<String, Integer> sharers = new HashMap<>();
    peers.forEach(id -> sharers.merge(of(id).diskId, 1, Integer::sum));
    return disk.spread(
        peers,
        DISK_FILL,
        id -> {
          Holding peer = of(id);
          boolean isKnown = peer.diskId != null && peer.diskRoom != Holding.UNLIMITED;
          return new Storage(
              peer.diskBytes,
              isKnown
                  ? peer.diskBytes + peer.diskRoom / sharers.get(peer.diskId)
                  : Holding.UNLIMITED);
        });
  }

  private Map<String, Storage> storageOf(Set<String> peers, Function<Holding, Storage> storage) {
    return peers.stream().collect(Collectors.toMap(id -> id, id -> storage.apply(of(id))));
  }
}
