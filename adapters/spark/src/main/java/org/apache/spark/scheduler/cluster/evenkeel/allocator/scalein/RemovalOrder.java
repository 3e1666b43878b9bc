package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;

/**
 * Orders the executors that may leave: the least data first, and then so that nodes become empty.
 */
final class RemovalOrder {
  private RemovalOrder() {}

  static void sort(List<ExecutorView> removable, AppView view) {
    Map<String, Integer> running = new HashMap<>();
    view.executors.values().forEach(executor -> running.merge(executor.node, 1, Integer::sum));
    Map<String, Integer> staying = new HashMap<>(running);
    removable.forEach(executor -> staying.merge(executor.node, -1, Integer::sum));
    removable.sort(
        Comparator.<ExecutorView>comparingInt(it -> magnitude(view.blocks.of(it.id).bytes()))
            .thenComparing(it -> staying.get(it.node))
            .thenComparing(it -> running.get(it.node))
            .thenComparing(it -> it.node)
            .thenComparingLong(it -> it.workedAtMs));
  }

  /** Rises by one when the amount doubles, from 64 MiB. Similar amounts tie. */
  static int magnitude(long bytes) {
    return bytes == 0 ? 0 : 1 + Long.SIZE - Long.numberOfLeadingZeros(bytes >> 26);
  }
}
