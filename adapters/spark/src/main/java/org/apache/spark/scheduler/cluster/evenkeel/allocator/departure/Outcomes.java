package org.apache.spark.scheduler.cluster.evenkeel.allocator.departure;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Plan;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Text;

/** Describes and counts the departures that have ended. Any thread may read the totals. */
public final class Outcomes {
  private long completed;
  private long interrupted;
  private long movedOutputs;
  private long movedCachedBlocks;

  synchronized void add(Leaving executor, Plan plan) {
    Holding holding = executor.holding;
    movedOutputs += holding.movedOutputs;
    movedCachedBlocks += executor.movedCachedBlocks();
    String moved =
        describe(holding.movedOutputs, executor.movedCachedBlocks())
            + (holding.destinations.isEmpty()
                ? ""
                : "; the map outputs are on " + new TreeSet<>(holding.destinations));
    List<String> losses = new ArrayList<>();
    if (executor.state.blocks() > 0) {
      losses.add("it still held " + Text.count(executor.state.blocks(), "block"));
    }
    if (holding.objectBlocks > 0) {
      losses.add(
          "it cached "
              + Text.count(holding.objectBlocks, "block")
              + " of JVM objects, which don't move");
    }
    if (executor.state.isBusy) {
      losses.add("it was running tasks");
    }
    if (executor.state.hasReaders) {
      losses.add("tasks could still read from it");
    }
    if (executor.state.isUnscanned) {
      losses.add("its blocks were still being listed");
    }
    String subject = "Executor " + executor.id;
    if (losses.isEmpty()) {
      completed++;
      plan.info(subject + " has left without loss, and migrated " + moved);
    } else {
      interrupted++;
      plan.warn(
          subject + " has ended while " + String.join(" and ", losses) + ". It migrated " + moved);
    }
  }

  /** Returns the lines for the application's summary. */
  public synchronized List<String> lines() {
    long all = completed + interrupted;
    return all == 0
        ? List.of()
        : List.of(
            "decommissioned: " + completed + " of " + Text.count(all, "executor") + " without loss",
            "migrated: " + describe(movedOutputs, movedCachedBlocks));
  }

  private static String describe(long outputs, long cachedBlocks) {
    return Text.count(outputs, "map output") + " and " + Text.count(cachedBlocks, "cached block");
  }
}
