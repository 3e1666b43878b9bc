package org.apache.spark.scheduler.cluster.evenkeel.allocator.departure;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.departure.PeerRoom.Storage;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;

/**
 * The bytes of one kind that idle executors have to move. Each source draws a few receivers at
 * random, and a fast receiver gets more blocks than a slow one.
 */
final class Load {
  /** The share of a peer's free room that may be used in any case. */
  private static final double NEGLIGIBLE_SHARE = 0.01;

  /** No peer may come closer to its limit than this. */
  private static final double MAX_FILL = 0.8;

  private final int maxReceivers;
  private long total;
  private long largestSource;
  private long largestBlock;

  Load(List<Holding> sources, ToLongFunction<Holding> kind, int maxReceivers) {
    this.maxReceivers = maxReceivers;
    for (Holding source : sources) {
      long bytes = kind.applyAsLong(source);
      total += bytes;
      largestSource = Math.max(largestSource, bytes);
      largestBlock = Math.max(largestBlock, Math.min(source.largestBlock, bytes));
    }
  }

  /**
   * Returns the largest set of peers that together stay within this share of their limits, and of
   * which even the unluckiest stays within twice that share, and clear of its limit. The sum does
   * not change while the bytes move, so a choice remains valid until the migrations have ended.
   */
  Set<String> spread(Set<String> peers, double fill, Function<String, Storage> storageOf) {
    if (total == 0) {
      return peers;
    }
    Map<String, Storage> storages = peers.stream().collect(Collectors.toMap(id -> id, storageOf));
    double ceiling = Math.min(MAX_FILL, 2 * fill);
    List<String> roomiest = new ArrayList<>(peers);
    roomiest.sort(Comparator.comparingDouble(id -> -storages.get(id).roomWithin(ceiling)));
    int fitting = 0;
    double room = 0;
    for (int count = 1; count <= roomiest.size(); count++) {
      Storage fullest = storages.get(roomiest.get(count - 1));
      room += fullest.roomWithin(fill);
      if (room >= total && fullest.roomWithin(ceiling) >= worstShare(count)) {
        fitting = count;
      }
    }
    if (fitting == 0) {
      roomiest.removeIf(id -> NEGLIGIBLE_SHARE * storages.get(id).roomWithin(1) < total);
      return new HashSet<>(roomiest);
    }
    return new HashSet<>(roomiest.subList(0, fitting));
  }

  /** Returns how much one of that many recipients may get. */
  double worstShare(int recipients) {
    double mean = (double) total / recipients;
    double portion = Math.max(largestBlock, largestSource / Math.min(maxReceivers, recipients));
    // The number of portions that a recipient gets is roughly Poisson distributed.
    double unlucky = mean + 2 * portion + 3 * Math.sqrt(mean * portion);
    return Math.min(total, Math.max(2 * mean, unlucky));
  }
}
