package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;

/**
 * The cost of removing one executor, expressed as the idle time that would cost as much. An
 * executor leaves once it has been idle for that long, because a pause that has lasted tends to
 * continue.
 */
final class Price {
  /** A cached block never moves back, so its next reader is likely to fetch it again. */
  private static final int CACHE_TRANSFERS = 2;

  /** How long the executor's data takes to move. */
  final long moveMs;

  final long idleMs;

  /**
   * {@code startMs} is the price of a new start. The move is paid in any case, and the start only
   * if the work returns, so the higher price stands for both.
   */
  Price(Holding holding, double bytesPerMs, long startMs) {
    moveMs = (long) (holding.bytes() / bytesPerMs);
    long transferred = holding.diskBytes + CACHE_TRANSFERS * holding.cacheBytes;
    idleMs = Math.max(startMs, (long) (transferred / bytesPerMs));
  }
}
