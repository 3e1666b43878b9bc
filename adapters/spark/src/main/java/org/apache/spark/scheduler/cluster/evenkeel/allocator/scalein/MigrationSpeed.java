package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

import java.util.List;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.BlockScan;

/** Measures how fast one executor sends or receives blocks, from consecutive scans. */
final class MigrationSpeed {
  /** The speed that is assumed until one has been measured. Most clusters are faster. */
  private static final double ASSUMED_BYTES_PER_MS = 100_000;

  /**
   * The speed that is assumed for the one executor whose move provides the first measurement. Few
   * clusters are faster.
   */
  private static final double TRIAL_BYTES_PER_MS = 1_000_000;

  /** Smaller amounts show the delays around a migration instead of the bandwidth. */
  private static final double MIN_BYTES = 256 << 20;

  /** Older samples lose weight once the samples cover this time. */
  private static final double WINDOW_MS = 300_000;

  /** A hung peer must not make all later moves look hopeless. */
  private static final double MIN_BYTES_PER_MS = 5000;

  private BlockScan previous = BlockScan.NONE;

  /** The executors that were migrating when the previous scan was seen. */
  private List<String> sources = List.of();

  private double bytes;
  private double linkMs;

  /** The time since a block has last arrived, which counts when the next one does. */
  private double pendingMs;

  /** Call this for each new scan. */
  void observe(AppView view) {
    long moved = 0;
    int sending = 0;
    for (String id : sources) {
      // A source that has finished may have been idle for most of the interval.
      long left = view.blocks.of(id).bytes();
      if (left > 0) {
        moved += Math.max(0, previous.of(id).bytes() - left);
        sending++;
      }
    }
    long receiving =
        view.executors.values().stream()
            .filter(it -> view.stays(it) && !view.excludedPeers.contains(it.id))
            .count();
    pendingMs =
        sending == 0
            ? 0
            : pendingMs
                + Math.min(sending, receiving) * (view.blocks.startedAtMs - previous.startedAtMs);
    if (moved > 0) {
      double weight = Math.min(1, WINDOW_MS / Math.max(1, linkMs));
      bytes = weight * bytes + moved;
      linkMs = weight * linkMs + pendingMs;
      pendingMs = 0;
    }
    previous = view.blocks;
    sources =
        view.executors.values().stream()
            .filter(executor -> executor.isMigrating)
            .map(executor -> executor.id)
            .collect(Collectors.toList());
  }

  boolean isMeasured() {
    return bytes >= MIN_BYTES && linkMs > 0;
  }

  double bytesPerMs() {
    return isMeasured() ? Math.max(MIN_BYTES_PER_MS, bytes / linkMs) : ASSUMED_BYTES_PER_MS;
  }

  /**
   * Returns the speed for a move that runs alone. Without such a move, nothing is ever measured.
   */
  double trialBytesPerMs() {
    return isMeasured() ? bytesPerMs() : TRIAL_BYTES_PER_MS;
  }
}
