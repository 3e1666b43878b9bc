package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.ExecutorView;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Retry;

/**
 * Chooses the waiting tasks that each executor may start. Spark needs an entry for each such pair,
 * so an executor gets only as many as it can use until the next tick.
 */
final class Offers {
  private static final int TASKS_PER_SLOT = 4;

  /** Advances with each offer, so that all tasks get their turn on different executors. */
  private long cursor;

  Map<String, List<Retry>> next(AppView view, TaskNeeds needs, ExecutorSizes sizes) {
    Map<Map.Entry<Integer, MemorySize>, List<Retry>> waiting = new LinkedHashMap<>();
    for (Retry retry : view.retries) {
      TaskNeeds.Need need = needs.of(retry.stage).get(retry.partition);
      if (retry.isPending && !need.hasGivenUp) {
        waiting
            .computeIfAbsent(Map.entry(need.profile, need.size), key -> new ArrayList<>())
            .add(retry);
      }
    }
    Map<String, List<Retry>> offers = new HashMap<>();
    waiting.forEach(
        (need, tasks) -> {
          for (String id : sizes.suitable(need.getKey(), need.getValue())) {
            ExecutorView executor = view.executors.get(id);
            if (executor != null && executor.isActive) {
              int slots = view.profiles.get(executor.profile).tasksPerExecutor;
              List<Retry> offered = offers.computeIfAbsent(id, key -> new ArrayList<>());
              for (int count = Math.min(tasks.size(), TASKS_PER_SLOT * slots); count > 0; count--) {
                offered.add(tasks.get((int) (cursor++ % tasks.size())));
              }
            }
          }
          cursor++;
        });
    return offers;
  }
}
