package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.agent.Disk;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.PeerRoom.Storage;
import org.apache.spark.scheduler.cluster.evenkeel.common.Groups;

/**
 * The data on each executor and the room for more. It decides which idle executors can hand their
 * data to the others. Unlike after an eviction, nothing is lost if they stay, so every limit must
 * hold. This class does no I/O.
 */
final class Holdings {
  /** The assumed limit of local directories if neither their size nor their free space is known. */
  static final long UNKNOWN_DISK_LIMIT = 2L << 30;

  /**
   * The share of any limit that a recipient may reach. It needs the rest for its running tasks, and
   * for all new tasks until the executors that have left are replaced.
   */
  private static final double MAX_FILL = 0.25;

  /** The data and the limits of one executor, in bytes. */
  static final class Holding {
    int profile = Groups.DEFAULT_PROFILE;

    /** Map outputs and cached blocks in the local directories. */
    long diskBytes;

    long diskLimit = PeerRoom.UNLIMITED;

    /** The amount of shuffle data from which the executor rejects further map outputs. */
    long shuffleLimit = PeerRoom.UNLIMITED;

    /** Null if the executor has no agent. */
    Disk disk;

    long cacheBytes;
    long cacheLimit = PeerRoom.UNLIMITED;

    /** How much more heap fits into the container beside its other processes. */
    long heapRoom = PeerRoom.UNLIMITED;

    /** The largest block, which one peer has to take whole. */
    long largestBlock;

    /** The ids of the RDDs of which the executor has a block, in memory or on disk. */
    final Set<Integer> rdds = new HashSet<>();

    /** The ids of the shuffles of which the executor has a map output. */
    final Set<Integer> shuffles = new HashSet<>();

    /** Whether the executor has a block of a local checkpoint, which Spark cannot compute again. */
    boolean hasCheckpoint;

    /** Whether Spark currently sends the executor no blocks, or the executor does not respond. */
    boolean isExcluded;

    boolean isUnresponsive;

    /** Whether the executor has a block that must not move, or that can't. */
    boolean isPinned;

    long bytes() {
      return diskBytes + cacheBytes;
    }
  }

  private final Map<String, Holding> executors;

  /**
   * How many peers an executor sends map outputs to. Spark has a thread for each, and the others
   * get none.
   */
  private final int maxReceivers;

  Holdings(Map<String, Holding> executors, int maxReceivers) {
    this.maxReceivers = maxReceivers;
    this.executors = executors;
  }

  /** Returns the executor's holding, which is empty if it has no block manager. */
  Holding of(String executor) {
    return executors.getOrDefault(executor, new Holding());
  }

  /**
   * Returns the executor's {@code keep}, which rises by one when its data doubles. Similar amounts
   * tie, and the node then decides.
   */
  int keep(String executor) {
    long bytes = of(executor).bytes();
    return bytes == 0 ? 0 : 1 + Long.SIZE - Long.numberOfLeadingZeros(bytes >> 26);
  }

  /**
   * Returns as many of the {@code idle} executors as can leave together, those of other profiles
   * than the default first, and then those with the least data. {@code peers} are all executors
   * that are not {@code leaving}, and at least one of them stays.
   */
  List<String> removable(Collection<String> idle, Set<String> peers, Set<String> leaving) {
    List<String> candidates =
        idle.stream()
            .filter(id -> peers.contains(id) && !of(id).isPinned)
            .sorted(
                Comparator.<String, Boolean>comparing(
                        id -> of(id).profile == Groups.DEFAULT_PROFILE)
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
   * Returns the first {@code candidates} whose removal leaves each profile with this many of the
   * {@code peers}.
   */
  List<String> leavingAtLeast(int reserve, List<String> candidates, Set<String> peers) {
    Map<Integer, Integer> remaining = new HashMap<>();
    peers.forEach(id -> remaining.merge(of(id).profile, 1, Integer::sum));
    List<String> removable = new ArrayList<>();
    for (String id : candidates) {
      if (remaining.merge(of(id).profile, -1, Integer::sum) >= reserve) {
        removable.add(id);
      }
    }
    return removable;
  }

  /**
   * Returns the peers over which the blocks of {@code sources} can be spread. The result is empty
   * if they fit nowhere.
   */
  Set<String> recipients(Collection<String> sources, Set<String> peers) {
    // The data would keep an executor of a special profile, such as one with a GPU, after its stage
    // has ended.
    Predicate<Holding> isSuitable =
        peer ->
            peer.profile == Groups.DEFAULT_PROFILE
                || sources.stream()
                    .map(this::of)
                    .allMatch(source -> source.bytes() == 0 || source.profile == peer.profile);
    Set<String> fitting =
        sparingCheckpoints(sources, peers).stream()
            .filter(id -> !of(id).isExcluded && isSuitable.test(of(id)))
            .collect(Collectors.toSet());
    // Each limit may drop peers, which increases the share of the others under the other limits.
    for (int before = -1; fitting.size() != before; ) {
      before = fitting.size();
      fitting =
          withRoom(
              sources, fitting, holding -> new Storage(holding.cacheBytes, holding.cacheLimit));
      fitting =
          withRoom(
              sources,
              fitting,
              holding ->
                  new Storage(
                      holding.diskBytes,
                      holding.disk == null && holding.diskLimit == PeerRoom.UNLIMITED
                          ? UNKNOWN_DISK_LIMIT
                          : holding.diskLimit));
      fitting =
          withRoom(
              sources, fitting, holding -> new Storage(holding.diskBytes, holding.shuffleLimit));
      fitting = withHeapRoom(sources, withFreeSpace(sources, fitting));
    }
    return fitting;
  }

  /**
   * Returns the peers without those whose local checkpoint the blocks of {@code sources} could
   * endanger. A peer's later writes are unknown, so any amount may take it past its disk limit.
   * Only another checkpoint is worth that risk.
   */
  Set<String> sparingCheckpoints(Collection<String> sources, Set<String> peers) {
    if (sources.stream().allMatch(id -> of(id).bytes() == 0)
        || sources.stream().anyMatch(id -> of(id).hasCheckpoint)) {
      return peers;
    }
    return peers.stream()
        .filter(id -> !of(id).hasCheckpoint || of(id).diskLimit == PeerRoom.UNLIMITED)
        .collect(Collectors.toSet());
  }

  /** Returns the peers that can cache the blocks of {@code sources} without an OOM kill. */
  Set<String> withHeapRoom(Collection<String> sources, Set<String> peers) {
    return spread(
        sources,
        holding -> holding.cacheBytes,
        peers.stream().collect(Collectors.toMap(id -> id, id -> new Storage(0, of(id).heapRoom))));
  }

  private Set<String> withRoom(
      Collection<String> sources, Set<String> peers, Function<Holding, Storage> storage) {
    return spread(
        sources,
        holding -> storage.apply(holding).used,
        peers.stream().collect(Collectors.toMap(id -> id, id -> storage.apply(of(id)))));
  }

  private Set<String> withFreeSpace(Collection<String> sources, Set<String> peers) {
    Map<String, Integer> sharers = new HashMap<>();
    peers.stream()
        .map(id -> of(id).disk)
        .filter(disk -> disk != null)
        .forEach(disk -> sharers.merge(disk.id, 1, Integer::sum));
    Map<String, Storage> free = new HashMap<>();
    for (String peer : peers) {
      Disk disk = of(peer).disk;
      free.put(
          peer,
          new Storage(0, disk == null ? PeerRoom.UNLIMITED : disk.room / sharers.get(disk.id)));
    }
    return spread(sources, holding -> holding.diskBytes, free);
  }

  private Set<String> spread(
      Collection<String> sources, ToLongFunction<Holding> bytes, Map<String, Storage> peers) {
    long total = sources.stream().map(this::of).mapToLong(bytes).sum();
    long largest =
        sources.stream()
            .map(this::of)
            .mapToLong(holding -> Math.min(holding.largestBlock, bytes.applyAsLong(holding)))
            .max()
            .orElse(0);
    return PeerRoom.spread(total, Math.max(largest, 2 * total / maxReceivers), MAX_FILL, peers);
  }
}
