package org.apache.spark.scheduler.cluster.evenkeel.agent;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/**
 * An agent's copy of the {@link MoveLog}, and the versions under which its open fetches have begun.
 * This class does no I/O.
 */
final class KnownMoves {
  private final Set<String> executors = new HashSet<>();

  /** The number of blocks in flight for each version. */
  private final TreeMap<Long, Integer> openBlocks = new TreeMap<>();

  private long version;

  synchronized void update(Messages.Moves moves) {
    executors.addAll(List.of(moves.executors));
    version = moves.version;
  }

  synchronized long seen() {
    return version;
  }

  /** Returns the highest version that all open fetches knew when they began. */
  synchronized long settled() {
    return openBlocks.isEmpty() ? version : openBlocks.firstKey();
  }

  /**
   * Registers a fetch before its destination is chosen. Pass the result to {@link #end} once for
   * each block.
   */
  synchronized long begin(int blocks) {
    if (blocks > 0) {
      openBlocks.merge(version, blocks, Integer::sum);
    }
    return version;
  }

  synchronized void end(long version) {
    openBlocks.computeIfPresent(version, (key, blocks) -> blocks == 1 ? null : blocks - 1);
  }

  synchronized boolean contains(String executor) {
    return executors.contains(executor);
  }
}
